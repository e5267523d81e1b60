---
- name: Run the test hooks of add-ons
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Test the add-ons
      ansible.builtin.import_role:
        name: rendimiento.addons.addon
        tasks_from: tests
