---
- name: Destroy the test cluster
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Stop the local cluster
      ansible.builtin.command:
        argv:
          - "{{ ansible_playbook_python }}"
          - -m
          - local_cluster
          - down
          - --dir
          - "{{ molecule_directory }}/cluster"
        chdir: "{{ molecule_checkout }}"
        removes: "{{ molecule_kubeconfig }}"

    - name: Remove the cluster and the repository
      ansible.builtin.file:
        path: "{{ molecule_directory }}/{{ item }}"
        state: absent
      loop: [cluster, gitops]
