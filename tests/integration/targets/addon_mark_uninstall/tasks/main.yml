---
# addon_mark_uninstall: a mark is previewed, set twice, taken back and set again; then the add-on is uninstalled.
- name: Run it in the controller's process, then shipped
  ansible.builtin.include_tasks: one_way.yml
  loop: [local, shipped]
  loop_control:
    loop_var: way
  vars:
    ansible_connection: "{{ way }}"

- name: Compare
  ansible.builtin.include_role:
    name: setup_both_ways
    tasks_from: compare
