---
# addon_hooks: one Pod before an installation, in check mode and for real; then once more.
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
