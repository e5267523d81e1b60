---
- name: Mark add-ons for uninstall; in check mode, rehearse it
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Bind the mark to the definition file, or take it back
      rendimiento.addons.addon_mark_uninstall:
        kubeconfig: "{{ addon_kubeconfig | default(omit, true) }}"
        context: "{{ addon_context | default(omit, true) }}"
        name: "{{ addon_name | default([], true) }}"
        state: "{{ addon_mark_state | default(omit, true) }}"
      register: _addon_marks

    - name: Rehearse the uninstall
      ansible.builtin.include_role:
        name: rendimiento.addons.addon
      vars:
        addon_only: "{{ _addon_marks.marked }}"
        addon_rehearse_uninstall: "{{ _addon_marks.marked }}"
      when: ansible_check_mode and _addon_marks.marked | length > 0
