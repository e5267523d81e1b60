---
# One run: definitions, PLAN for every add-on, CONVERGE for those that have something to do, summary.
- name: Keep the add-ons equal to git
  block:
    - name: Open the run
      ansible.builtin.import_tasks: open.yml

    - name: Render
      rendimiento.addons.addon_render:
        run: "{{ _addon_run.run }}"
        name: "{{ item }}"
      loop: "{{ _addon_run.names }}"
      register: _addon_rendered
      ignore_errors: true

    - name: Plan
      rendimiento.addons.addon_diff:
        run: "{{ _addon_run.run }}"
        name: "{{ item }}"
      loop: "{{ _addon_run.names }}"
      register: _addon_planned
      ignore_errors: true

    - name: Judge all plans together
      rendimiento.addons.addon_status:
        run: "{{ _addon_run.run }}"
        state: queue
      register: _addon_queue

    - name: Converge
      ansible.builtin.include_tasks: converge.yml
      loop: "{{ _addon_queue.converge }}"
      loop_control:
        loop_var: _addon_name
      when: not ansible_check_mode

  always:
    - name: Sum up
      rendimiento.addons.addon_status:
        run: "{{ _addon_run.run }}"
        state: summary
        fail_on: "{{ addon_fail_on }}"
        # Of another type, these would be refused, and the run would end without its summary and leave its login behind.
        summary_file: "{{ addon_summary_file | string if addon_summary_file else omit }}"
        preview_file: "{{ addon_preview_file | string if addon_preview_file else omit }}"
        preview_size: "{{ addon_preview_size | int }}"
        plan_file: "{{ addon_plan_file | string if addon_plan_file else omit }}"
        keep_run: "{{ addon_keep_run }}"
      when: _addon_run.run | default(none) is not none
