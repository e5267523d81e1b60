---
- name: Create the gitops repository
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Copy the example
      ansible.builtin.copy:
        src: "{{ molecule_checkout }}/examples/gitops/"
        dest: "{{ molecule_directory }}/gitops/"
        mode: preserve

    # The git module cannot commit.
    - name: Commit the example # noqa: command-instead-of-module
      ansible.builtin.shell: |
        git init --quiet --initial-branch main
        git add --all
        git -c user.name=molecule -c user.email=molecule@example.com commit --quiet --message "Add the example"
      args:
        chdir: "{{ molecule_directory }}/gitops"
        creates: "{{ molecule_directory }}/gitops/.git"

- name: Bootstrap the cluster
  ansible.builtin.import_playbook: rendimiento.addons.bootstrap
  vars:
    addon_kubeconfig: "{{ molecule_kubeconfig }}"
