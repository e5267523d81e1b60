---
# How both entry points begin.
- name: Read the definitions and make the records match
  rendimiento.addons.addon_definitions:
    repo: "{{ addon_repo }}"
    revision: "{{ addon_revision }}"
    path: "{{ addon_path }}"
    only: "{{ addon_only }}"
    rehearse_uninstall: "{{ addon_rehearse_uninstall }}"
    kubeconfig: "{{ addon_kubeconfig or omit }}"
    context: "{{ addon_context or omit }}"
    impersonate: "{{ addon_impersonate }}"
    state_namespace: "{{ addon_state_namespace }}"
    workers: "{{ addon_workers }}"
    helm: "{{ addon_helm }}"
    kustomize: "{{ addon_kustomize }}"
    kustomize_allow: "{{ addon_kustomize_allow }}"
    program_seconds: "{{ addon_program_seconds }}"
    cache_dir: "{{ addon_cache_dir }}"
    expect_plan: "{{ addon_expect_plan }}"
    expect_digest: "{{ addon_expect_digest }}"
    started_by: "{{ addon_started_by }}"
  register: _addon_run
