---
- name: Sync the first commit
  ansible.builtin.include_role:
    name: setup_both_ways
    tasks_from: sync

- name: Preview
  rendimiento.addons.addon_mark_uninstall:
    kubeconfig: "{{ addon_test_kubeconfig }}"
    name: both-ways
  check_mode: true
  register: previewed

- name: Mark none, since one is unknown
  rendimiento.addons.addon_mark_uninstall:
    kubeconfig: "{{ addon_test_kubeconfig }}"
    name: [both-ways, nobody]
  ignore_errors: true
  register: unknown

- name: Mark
  rendimiento.addons.addon_mark_uninstall:
    kubeconfig: "{{ addon_test_kubeconfig }}"
    name: both-ways
  register: marked

- name: Mark again
  rendimiento.addons.addon_mark_uninstall:
    kubeconfig: "{{ addon_test_kubeconfig }}"
    name: both-ways
  register: marked_again

- name: Take it back
  rendimiento.addons.addon_mark_uninstall:
    kubeconfig: "{{ addon_test_kubeconfig }}"
    name: both-ways
    state: absent
  register: taken_back

- name: Mark for good
  rendimiento.addons.addon_mark_uninstall:
    kubeconfig: "{{ addon_test_kubeconfig }}"
    name: both-ways

- name: Sync the commit without its file
  ansible.builtin.include_role:
    name: rendimiento.addons.addon
  vars:
    addon_repo: "{{ addon_test_repository }}"
    addon_revision: last
    addon_only: [both-ways]
    addon_kubeconfig: "{{ addon_test_kubeconfig }}"

- name: Look at what is left
  ansible.builtin.command:
    argv:
      - "{{ addon_test_kubectl }}"
      - --kubeconfig={{ addon_test_kubeconfig }}
      - get
      - configmaps
      - --all-namespaces
      - --selector=rendimiento.ai/addon=both-ways
      - --output=name
  changed_when: false
  register: left

- name: Check what came out
  ansible.builtin.assert:
    that:
      - previewed.changed
      - "'add-on nobody: has no record' in unknown.msg"
      - marked.changed
      - marked.marked == ["both-ways"]
      - not marked_again.changed
      - taken_back.changed
      - taken_back.files == []
      - left.stdout_lines == ["configmap/retained"]
    quiet: true

- name: Keep it
  ansible.builtin.set_fact:
    both_ways: "{{ both_ways | default({}) | combine({way: results}) }}"
  vars:
    results:
      previewed: "{{ previewed }}"
      unknown: "{{ unknown }}"
      marked: "{{ marked }}"
      taken_back: "{{ taken_back }}"
