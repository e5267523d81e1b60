---
- name: Look at what the last run says
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Read the summary
      ansible.builtin.slurp:
        src: "{{ molecule_folder }}/summary.json"
      register: summary

    - name: Everything is in sync, and the second run had nothing to do
      ansible.builtin.assert:
        that:
          - addons | length == 3
          - addons | map(attribute="phase") | unique == ["Synced"]
          - addons | map(attribute="created") | sum == 0
          - addons | map(attribute="unchanged") | min > 0
      vars:
        addons: "{{ (summary.content | b64decode | from_json).addons.values() | list }}"
