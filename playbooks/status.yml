---
- name: Show the status of add-ons
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Read the Addon resources and check their health
      rendimiento.addons.addon_info:
        kubeconfig: "{{ addon_kubeconfig | default(omit, true) }}"
        context: "{{ addon_context | default(omit, true) }}"
        impersonate: "{{ addon_impersonate | default(omit, true) }}"
        state_namespace: "{{ addon_state_namespace | default(omit, true) }}"
        name: "{{ addon_name | default(omit, true) }}"
        status_file: "{{ addon_status_file | default(omit, true) }}"
