---
- name: Show the catalog
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Read the catalog
      rendimiento.addons.addon_catalog:
        entry: "{{ addon_entry | default(omit, true) }}"
        catalog_dirs: "{{ addon_catalog_dirs | default(omit, true) }}"
