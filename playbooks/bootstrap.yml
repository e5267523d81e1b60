---
- name: Prepare a cluster for add-ons
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Install or remove the CRD, the RBAC objects and the hash key
      rendimiento.addons.addon_bootstrap:
        kubeconfig: "{{ addon_kubeconfig | default(omit, true) }}"
        context: "{{ addon_context | default(omit, true) }}"
        state_namespace: "{{ addon_state_namespace | default(omit, true) }}"
        state: "{{ addon_bootstrap_state | default(omit, true) }}"
        purge: "{{ addon_bootstrap_purge | default(omit, true) }}"
        platform_subjects: "{{ addon_platform_subjects | default(omit) }}"
        previewer_subjects: "{{ addon_previewer_subjects | default(omit) }}"
        viewer_subjects: "{{ addon_viewer_subjects | default(omit) }}"
