---
# The first task of both main.yml and tests.yml.
- name: Read the definitions and update the Addon resources
  rendimiento.addons.addon_definitions:
    repo: "{{ addon_repo }}"
    revision: "{{ addon_revision }}"
    path: "{{ addon_path }}"
    only: "{{ addon_only }}"
    preview_uninstall: "{{ addon_preview_uninstall }}"
    kubeconfig: "{{ addon_kubeconfig or omit }}"
    context: "{{ addon_context or omit }}"
    impersonate: "{{ addon_impersonate }}"
    state_namespace: "{{ addon_state_namespace }}"
    workers: "{{ addon_workers }}"
    helm: "{{ addon_helm }}"
    kustomize: "{{ addon_kustomize }}"
    kustomize_allow: "{{ addon_kustomize_allow }}"
    command_timeout: "{{ addon_command_timeout }}"
    cache_dir: "{{ addon_cache_dir }}"
    expect_plan: "{{ addon_expect_plan }}"
    expect_digest: "{{ addon_expect_digest }}"
    started_by: "{{ addon_started_by }}"
  register: _addon_run
