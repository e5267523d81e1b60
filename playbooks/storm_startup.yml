---
- name: Restore add-ons after a power outage
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Restore the workloads and resume the add-ons
      rendimiento.addons.addon_storm:
        state: started
        kubeconfig: "{{ addon_kubeconfig | default(omit, true) }}"
        context: "{{ addon_context | default(omit, true) }}"
        impersonate: "{{ addon_impersonate | default(omit, true) }}"
        state_namespace: "{{ addon_state_namespace | default(omit, true) }}"
        timeout: "{{ addon_storm_timeout | default(omit) }}"
