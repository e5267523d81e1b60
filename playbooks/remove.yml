---
- name: Remove an add-on
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Commit the removal of the definition
      diff: true
      rendimiento.addons.addon_remove:
        name: "{{ addon_name | default('') }}"
        uninstall: "{{ addon_uninstall | default(omit, true) }}"
        kubeconfig: "{{ addon_kubeconfig | default(omit, true) }}"
        context: "{{ addon_context | default(omit, true) }}"
        repo: "{{ addon_repo | default('') }}"
        revision: "{{ addon_revision | default(omit, true) }}"
        path: "{{ addon_path | default(omit, true) }}"
        branch: "{{ addon_branch | default(omit, true) }}"
        push: "{{ addon_push | default(omit) }}"
        commit_message: "{{ addon_commit_message | default(omit, true) }}"
        reason: "{{ addon_reason | default(omit, true) }}"
        author_name: "{{ addon_author_name | default(omit, true) }}"
        author_email: "{{ addon_author_email | default(omit, true) }}"
        started_by: "{{ addon_started_by | default(omit, true) }}"
        command_timeout: "{{ addon_command_timeout | default(omit, true) }}"
        cache_dir: "{{ addon_cache_dir | default(omit, true) }}"
