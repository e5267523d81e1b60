---
# The test hooks of add-ons, on demand.
- name: Test the add-ons
  block:
    - name: Open the run, and leave the records as the last sync made them
      ansible.builtin.import_tasks: open.yml
      check_mode: true

    - name: Run the test hooks
      rendimiento.addons.addon_hooks:
        run: "{{ _addon_run.run }}"
        name: "{{ item }}"
        event: test
      loop: "{{ _addon_run.names }}"
      register: _addon_tested
      ignore_errors: true

  always:
    - name: Sum up
      rendimiento.addons.addon_status:
        run: "{{ _addon_run.run }}"
        state: summary
        summary_file: "{{ addon_summary_file | string if addon_summary_file else omit }}"
      when: _addon_run.run | default(none) is not none
