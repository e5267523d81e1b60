---
- name: Pause add-ons
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Set the pause annotations
      rendimiento.addons.addon_pause:
        kubeconfig: "{{ addon_kubeconfig | default(omit, true) }}"
        context: "{{ addon_context | default(omit, true) }}"
        name: "{{ addon_name | default(omit, true) }}"
        all: "{{ addon_all | default(omit, true) }}"
        reason: "{{ addon_reason | default(omit, true) }}"
        end_time: "{{ addon_until | default(omit, true) }}"
        started_by: "{{ addon_started_by | default(omit, true) }}"
