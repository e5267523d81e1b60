---
- name: Begin with nothing
  ansible.builtin.include_role:
    name: setup_both_ways
    tasks_from: reset

- name: Plan
  ansible.builtin.include_role:
    name: setup_both_ways
    tasks_from: plan
  vars:
    setup_both_ways_revision: hooked

- name: Preview
  rendimiento.addons.addon_hooks: &pre_install
    run: "{{ opened.run }}"
    name: both-ways
    event: pre-install
  check_mode: true
  diff: true
  register: previewed

- name: Take the lock
  rendimiento.addons.addon_status:
    run: "{{ opened.run }}"
    name: both-ways
    state: begin

- name: Run the hook
  rendimiento.addons.addon_hooks: *pre_install
  diff: true
  register: ran

- name: Ask for it again
  rendimiento.addons.addon_hooks: *pre_install
  register: ran_again

- name: End
  ansible.builtin.include_role:
    name: setup_both_ways
    tasks_from: close

- name: Check what came out
  ansible.builtin.assert:
    that:
      - previewed.changed
      - previewed.hooks == ["Pod both-ways/prepare"]
      - previewed.runs == []
      - ran.changed
      - ran.runs | map(attribute="outcome") == ["Succeeded"]
      - ran.diff == previewed.diff
      - not ran_again.changed
    quiet: true

- name: Keep it
  ansible.builtin.set_fact:
    both_ways: "{{ both_ways | default({}) | combine({way: results}) }}"
  vars:
    results:
      previewed: "{{ previewed }}"
      ran: "{{ ran }}"
      ran_again: "{{ ran_again }}"
