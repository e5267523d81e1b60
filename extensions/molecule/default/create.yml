---
- name: Create the test cluster
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Start the local cluster
      ansible.builtin.command:
        argv:
          - "{{ ansible_playbook_python }}"
          - -m
          - local_cluster
          - up
          - --dir
          - "{{ molecule_directory }}/cluster"
        chdir: "{{ molecule_checkout }}"
        creates: "{{ molecule_kubeconfig }}"
