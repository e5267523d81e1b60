---
- name: Resume add-ons
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Remove the pause annotations
      rendimiento.addons.addon_pause:
        kubeconfig: "{{ addon_kubeconfig | default(omit, true) }}"
        context: "{{ addon_context | default(omit, true) }}"
        name: "{{ addon_name | default(omit, true) }}"
        all: "{{ addon_all | default(omit, true) }}"
        state: absent
