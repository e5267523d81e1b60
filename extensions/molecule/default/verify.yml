---
- name: Verify the last run
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Read the summary
      ansible.builtin.slurp:
        src: "{{ molecule_directory }}/summary.json"
      register: summary

    - name: Assert that all add-ons are Synced and unchanged
      ansible.builtin.assert:
        that:
          - addons | length == 3
          - addons | map(attribute="phase") | unique == ["Synced"]
          - addons | map(attribute="created") | sum == 0
          - addons | map(attribute="unchanged") | min > 0
      vars:
        addons: "{{ (summary.content | b64decode | from_json).addons.values() | list }}"
