---
- name: Begin with nothing
  ansible.builtin.include_role:
    name: setup_both_ways
    tasks_from: reset

- name: Make the record of an add-on with manualSync
  ansible.builtin.command:
    argv: ["{{ addon_test_kubectl }}", --kubeconfig, "{{ addon_test_kubeconfig }}", create, --filename=-]
    stdin: |
      apiVersion: rendimiento.ai/v1alpha1
      kind: Addon
      metadata: {name: both-ways}
      spec: {namespace: both-ways, git: {path: both-ways}, manualSync: true}
  changed_when: true

- name: Ask
  module_defaults:
    rendimiento.addons.addon_request_sync:
      kubeconfig: "{{ addon_test_kubeconfig }}"
      expect_digest: 0c1d5f0a3ce24e1c8f0a5f7d5a3f9b1e
  block:
    - name: Preview
      rendimiento.addons.addon_request_sync:
        name: both-ways
      check_mode: true
      register: previewed

    - name: Request
      rendimiento.addons.addon_request_sync:
        name: both-ways
      register: requested

    - name: Request again
      rendimiento.addons.addon_request_sync:
        name: both-ways
      register: requested_again

    - name: Fail without a record
      rendimiento.addons.addon_request_sync:
        name: misspelt
      register: unknown
      ignore_errors: true

- name: Check what came out
  ansible.builtin.assert:
    that:
      - previewed.changed
      - requested.changed
      - requested.requests["both-ways"].number == 1
      - not requested_again.changed
      - previewed.requests == requested.requests == requested_again.requests
      - "'add-on misspelt: has no record' in unknown.msg"
    quiet: true

- name: Keep it
  ansible.builtin.set_fact:
    both_ways: "{{ both_ways | default({}) | combine({way: results}) }}"
  vars:
    results:
      previewed: "{{ previewed }}"
      requested: "{{ requested }}"
      requested_again: "{{ requested_again }}"
      unknown: "{{ unknown }}"
