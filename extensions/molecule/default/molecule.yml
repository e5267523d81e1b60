---
# Run the role twice against a local cluster, and verify that the second run changes nothing.
# Use `make test-long`, or `molecule test` in the `extensions` directory.
driver:
  name: default
platforms:
  - name: localhost
provisioner:
  name: ansible
  config_options:
    defaults:
      display_skipped_hosts: false
      localhost_warning: false
  inventory:
    host_vars:
      localhost:
        ansible_connection: local
        ansible_python_interpreter: "{{ ansible_playbook_python }}"
        molecule_checkout: "{{ lookup('ansible.builtin.env', 'MOLECULE_PROJECT_DIRECTORY') | dirname }}"
        molecule_directory: "{{ lookup('ansible.builtin.env', 'MOLECULE_EPHEMERAL_DIRECTORY') }}"
        molecule_kubeconfig: "{{ molecule_directory }}/cluster/kubeconfig"
scenario:
  test_sequence:
    - destroy
    - syntax
    - create
    - prepare
    - converge
    - idempotence
    - verify
    - destroy
