---
# Run the test hooks of the add-ons, as `helm test` does.
- name: Test the add-ons
  block:
    - name: Start the run without updating the Addon resources
      ansible.builtin.import_tasks: start.yml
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
    - name: Print the summary
      rendimiento.addons.addon_status:
        run: "{{ _addon_run.run }}"
        state: summary
        summary_file: "{{ addon_summary_file | string if addon_summary_file else omit }}"
      when: _addon_run.run | default(none) is not none
