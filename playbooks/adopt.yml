---
- name: Adopt installed software as an add-on
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Generate the definition and compare it with the cluster
      rendimiento.addons.addon_adopt:
        repo: "{{ addon_repo | default('') }}"
        namespace: "{{ addon_adopt_namespace | default('') }}"
        release: "{{ addon_adopt_release | default(omit, true) }}"
        chart_repo: "{{ addon_adopt_chart_repo | default(omit, true) }}"
        chart_path: "{{ addon_adopt_chart_path | default(omit, true) }}"
        selector: "{{ addon_adopt_selector | default(omit, true) }}"
        directory: "{{ addon_adopt_directory | default(omit, true) }}"
        secrets: "{{ addon_adopt_secrets | default(omit, true) }}"
        not_secret: "{{ addon_adopt_not_secret | default(omit, true) }}"
        name: "{{ addon_name | default(omit, true) }}"
        path: "{{ addon_path | default(omit, true) }}"
        kubeconfig: "{{ addon_kubeconfig | default(omit, true) }}"
        context: "{{ addon_context | default(omit, true) }}"
        impersonate: "{{ addon_impersonate | default(omit, true) }}"
        state_namespace: "{{ addon_state_namespace | default(omit, true) }}"
        helm: "{{ addon_helm | default(omit, true) }}"
        command_timeout: "{{ addon_command_timeout | default(omit, true) }}"
        cache_dir: "{{ addon_cache_dir | default(omit, true) }}"
