---
- name: Stop add-ons before a power outage
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Pause the add-ons and stop their workloads
      rendimiento.addons.addon_storm:
        state: stopped
        kubeconfig: "{{ addon_kubeconfig | default(omit, true) }}"
        context: "{{ addon_context | default(omit, true) }}"
        impersonate: "{{ addon_impersonate | default(omit, true) }}"
        state_namespace: "{{ addon_state_namespace | default(omit, true) }}"
        name: "{{ addon_name | default(omit, true) }}"
        all: "{{ addon_all | default(omit, true) }}"
        keep: "{{ addon_storm_keep | default(omit, true) }}"
        workloads: "{{ addon_storm_workloads | default(omit, true) }}"
        reason: "{{ addon_reason | default(omit, true) }}"
        end_time: "{{ addon_until | default(omit, true) }}"
        started_by: "{{ addon_started_by | default(omit, true) }}"
        timeout: "{{ addon_storm_timeout | default(omit) }}"
        sync_timeout: "{{ addon_storm_sync_timeout | default(omit) }}"
