---
- name: Request the uninstall of add-ons
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Set or withdraw the uninstall request
      rendimiento.addons.addon_mark_uninstall:
        kubeconfig: "{{ addon_kubeconfig | default(omit, true) }}"
        context: "{{ addon_context | default(omit, true) }}"
        name: "{{ addon_name | default([], true) }}"
        state: "{{ addon_mark_state | default(omit, true) }}"
      register: _addon_request

    - name: Preview the uninstall
      ansible.builtin.include_role:
        name: rendimiento.addons.addon
      vars:
        addon_only: "{{ _addon_request.marked }}"
        addon_preview_uninstall: "{{ _addon_request.marked }}"
      when: ansible_check_mode and _addon_request.marked | length > 0
