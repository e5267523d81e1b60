---
# Plan all add-ons, reconcile those that have changes, and print a summary.
- name: Sync the add-ons
  block:
    - name: Start the run
      ansible.builtin.import_tasks: start.yml

    - name: Render the manifests
      rendimiento.addons.addon_render:
        run: "{{ _addon_run.run }}"
        name: "{{ item }}"
      loop: "{{ _addon_run.names }}"
      register: _addon_rendered
      ignore_errors: true

    - name: Plan the changes
      rendimiento.addons.addon_diff:
        run: "{{ _addon_run.run }}"
        name: "{{ item }}"
      loop: "{{ _addon_run.names }}"
      register: _addon_planned
      ignore_errors: true

    - name: Check the plans and queue the add-ons that have changes
      rendimiento.addons.addon_status:
        run: "{{ _addon_run.run }}"
        state: queue
      register: _addon_queue

    - name: Reconcile the queued add-ons
      ansible.builtin.include_tasks: reconcile.yml
      loop: "{{ _addon_queue.reconcile }}"
      loop_control:
        loop_var: _addon_name
      when: not ansible_check_mode

  always:
    - name: Print the summary
      rendimiento.addons.addon_status:
        run: "{{ _addon_run.run }}"
        state: summary
        fail_on: "{{ addon_fail_on }}"
        # The filters prevent a type error here, which would leave the credentials in the run directory.
        summary_file: "{{ addon_summary_file | string if addon_summary_file else omit }}"
        preview_file: "{{ addon_preview_file | string if addon_preview_file else omit }}"
        preview_size: "{{ addon_preview_size | int }}"
        plan_file: "{{ addon_plan_file | string if addon_plan_file else omit }}"
        keep_run: "{{ addon_keep_run }}"
      when: _addon_run.run | default(none) is not none
