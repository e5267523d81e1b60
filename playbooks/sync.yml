---
- name: Sync add-ons from a git repository
  hosts: localhost
  connection: local
  gather_facts: false
  roles:
    - role: rendimiento.addons.addon
