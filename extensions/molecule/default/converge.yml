---
- name: Sync the add-ons
  hosts: localhost
  gather_facts: false
  pre_tasks:
    - name: Find helm and kustomize
      ansible.builtin.command:
        argv:
          - "{{ ansible_playbook_python }}"
          - -m
          - local_cluster
          - binaries
        chdir: "{{ molecule_checkout }}"
      register: molecule_binaries
      changed_when: false
  roles:
    - role: rendimiento.addons.addon
      vars:
        addon_repo: "{{ molecule_directory }}/gitops"
        addon_kubeconfig: "{{ molecule_kubeconfig }}"
        addon_summary_file: "{{ molecule_directory }}/summary.json"
        # One add-on of each source type: plain YAML, a kustomization and a chart.
        addon_only: [dashboard, search, uptime]
        addon_helm: "{{ molecule_binaries.stdout | regex_search('^helm=(.+)$', '\\1', multiline=true) | first }}"
        addon_kustomize: "{{ molecule_binaries.stdout | regex_search('^kustomize=(.+)$', '\\1', multiline=true) | first }}"
        addon_cache_dir: "{{ molecule_directory }}/cache"
