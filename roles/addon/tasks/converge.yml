---
# One add-on, under its lock. Reads like the flow chart: each gate is a condition on facts that a module returned.
- name: Converge
  block:
    - name: "Take the lock and read the record again: {{ _addon_name }}"
      rendimiento.addons.addon_status:
        run: "{{ _addon_run.run }}"
        name: "{{ _addon_name }}"
        state: begin
      register: _addon_begin

    - name: Removed from git, so keep everything running, leave a tombstone, drop the record
      rendimiento.addons.addon_status:
        run: "{{ _addon_run.run }}"
        name: "{{ _addon_name }}"
        state: drop
      when: _addon_begin.removed

    - name: Removed from git and marked for uninstall
      ansible.builtin.include_tasks: uninstall.yml
      when: _addon_begin.uninstall

    - name: Suspended or paused
      rendimiento.addons.addon_status:
        run: "{{ _addon_run.run }}"
        name: "{{ _addon_name }}"
        state: end
        phase: Suspended
        message: "{{ _addon_begin.reason }}"
      when: _addon_begin.suspended

    - name: Converge the objects
      when: _addon_begin.active
      block:
        - name: Render
          rendimiento.addons.addon_render:
            run: "{{ _addon_run.run }}"
            name: "{{ _addon_name }}"

        - name: Plan
          rendimiento.addons.addon_diff:
            run: "{{ _addon_run.run }}"
            name: "{{ _addon_name }}"
          register: _addon_plan

        - name: Adopting, and something would change
          rendimiento.addons.addon_status:
            run: "{{ _addon_run.run }}"
            name: "{{ _addon_name }}"
            state: end
            phase: Blocked
            message: "{{ _addon_plan.gate_reason }}"
          when: _addon_plan.gate == "adoption"

        - name: Not what was reviewed
          rendimiento.addons.addon_status:
            run: "{{ _addon_run.run }}"
            name: "{{ _addon_name }}"
            state: end
            phase: Error
            message: "{{ _addon_plan.gate_reason }}"
          when: _addon_plan.gate == "review"

        - name: Manual sync, and changes are pending
          rendimiento.addons.addon_status:
            run: "{{ _addon_run.run }}"
            name: "{{ _addon_name }}"
            state: end
            phase: OutOfSync
            message: "{{ _addon_plan.gate_reason }}"
          when: _addon_plan.gate == "manual-sync"

        - name: Carry out the plan
          when: _addon_plan.gate in ["", "refused"]
          block:
            - name: Apply its own namespaces and kinds
              rendimiento.addons.addon_apply:
                run: "{{ _addon_run.run }}"
                name: "{{ _addon_name }}"
                stage: prerequisites

            - name: Run the pre-install or pre-upgrade hooks
              rendimiento.addons.addon_hooks:
                run: "{{ _addon_run.run }}"
                name: "{{ _addon_name }}"
                event: "{{ _addon_plan.pre_event }}"
              when: _addon_plan.pre_event is truthy

            - name: Plan again, since hooks may have changed what runs
              rendimiento.addons.addon_diff:
                run: "{{ _addon_run.run }}"
                name: "{{ _addon_name }}"
              when: _addon_plan.pre_event is truthy

            - name: Apply everything else and wait until it is ready
              rendimiento.addons.addon_apply:
                run: "{{ _addon_run.run }}"
                name: "{{ _addon_name }}"
                stage: all

            - name: Prune what left the source
              rendimiento.addons.addon_prune:
                run: "{{ _addon_run.run }}"
                name: "{{ _addon_name }}"

            - name: Run the post-install or post-upgrade hooks
              rendimiento.addons.addon_hooks:
                run: "{{ _addon_run.run }}"
                name: "{{ _addon_name }}"
                event: "{{ _addon_plan.post_event }}"
              when: _addon_plan.post_event is truthy

            - name: Synced
              rendimiento.addons.addon_status:
                run: "{{ _addon_run.run }}"
                name: "{{ _addon_name }}"
                state: end
                phase: Synced

  rescue:
    - name: Record the error
      rendimiento.addons.addon_status:
        run: "{{ _addon_run.run }}"
        name: "{{ _addon_name }}"
        state: end
        phase: Error
        message: "{{ ansible_failed_result.msg | default('failed without a message') | string }}"

  always:
    - name: Give the lock back
      rendimiento.addons.addon_status:
        run: "{{ _addon_run.run }}"
        name: "{{ _addon_name }}"
        state: release
