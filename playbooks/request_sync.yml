---
- name: Approve the pending changes of manualSync add-ons
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Request a sync of the reviewed plan
      rendimiento.addons.addon_request_sync:
        kubeconfig: "{{ addon_kubeconfig | default(omit, true) }}"
        context: "{{ addon_context | default(omit, true) }}"
        name: "{{ addon_name | default(omit, true) }}"
        expect_plan: "{{ addon_expect_plan | default(omit) }}"
        expect_digest: "{{ addon_expect_digest | default(omit) }}"
