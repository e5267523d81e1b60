---
# Reconcile one add-on under its lock. Each branch is a condition on a value that a module returned.
- name: Reconcile the add-on
  block:
    - name: "Lock and refresh the add-on {{ _addon_name }}"
      rendimiento.addons.addon_status:
        run: "{{ _addon_run.run }}"
        name: "{{ _addon_name }}"
        state: begin
      register: _addon_begin

    - name: Orphan the objects if the definition was removed
      rendimiento.addons.addon_status:
        run: "{{ _addon_run.run }}"
        name: "{{ _addon_name }}"
        state: remove
      when: _addon_begin.removed

    - name: Uninstall if the definition was removed after an uninstall request
      ansible.builtin.include_tasks: uninstall.yml
      when: _addon_begin.uninstall

    - name: Stop if the add-on is suspended or paused
      rendimiento.addons.addon_status:
        run: "{{ _addon_run.run }}"
        name: "{{ _addon_name }}"
        state: end
        phase: Suspended
        reason: "{{ _addon_begin.reason }}"
        message: "{{ _addon_begin.message }}"
      when: _addon_begin.suspended

    - name: Sync the add-on
      when: _addon_begin.active
      block:
        - name: Refresh the rendered manifests
          rendimiento.addons.addon_render:
            run: "{{ _addon_run.run }}"
            name: "{{ _addon_name }}"

        - name: Refresh the plan
          rendimiento.addons.addon_diff:
            run: "{{ _addon_run.run }}"
            name: "{{ _addon_name }}"
          register: _addon_plan

        - name: Stop if the adoption check fails
          rendimiento.addons.addon_status:
            run: "{{ _addon_run.run }}"
            name: "{{ _addon_name }}"
            state: end
            phase: Blocked
            reason: "{{ _addon_plan.gate_reason }}"
            message: "{{ _addon_plan.gate_message }}"
          when: _addon_plan.gate == "adoption"

        - name: Stop if the plan differs from the approved plan
          rendimiento.addons.addon_status:
            run: "{{ _addon_run.run }}"
            name: "{{ _addon_name }}"
            state: end
            phase: Error
            reason: "{{ _addon_plan.gate_reason }}"
            message: "{{ _addon_plan.gate_message }}"
          when: _addon_plan.gate == "review"

        - name: Stop if the changes need approval
          rendimiento.addons.addon_status:
            run: "{{ _addon_run.run }}"
            name: "{{ _addon_name }}"
            state: end
            phase: OutOfSync
            reason: "{{ _addon_plan.gate_reason }}"
            message: "{{ _addon_plan.gate_message }}"
          when: _addon_plan.gate == "manual-sync"

        # If the preflight gate stops the plan, the first task fails with the gate's reason.
        - name: Apply the plan
          when: _addon_plan.gate in ["", "preflight"]
          block:
            - name: Apply namespaces and CRDs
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

            - name: Refresh the plan after the hooks
              rendimiento.addons.addon_diff:
                run: "{{ _addon_run.run }}"
                name: "{{ _addon_name }}"
              when: _addon_plan.pre_event is truthy

            - name: Apply the other objects and wait until they are ready
              rendimiento.addons.addon_apply:
                run: "{{ _addon_run.run }}"
                name: "{{ _addon_name }}"
                stage: all

            - name: Prune stale objects
              rendimiento.addons.addon_prune:
                run: "{{ _addon_run.run }}"
                name: "{{ _addon_name }}"

            - name: Run the post-install or post-upgrade hooks
              rendimiento.addons.addon_hooks:
                run: "{{ _addon_run.run }}"
                name: "{{ _addon_name }}"
                event: "{{ _addon_plan.post_event }}"
              when: _addon_plan.post_event is truthy

            - name: Set the phase to Synced
              rendimiento.addons.addon_status:
                run: "{{ _addon_run.run }}"
                name: "{{ _addon_name }}"
                state: end
                phase: Synced

  rescue:
    - name: Set the phase to Error
      rendimiento.addons.addon_status:
        run: "{{ _addon_run.run }}"
        name: "{{ _addon_name }}"
        state: end
        phase: Error
        reason: "{{ ansible_failed_result.reason | default('') | string }}"
        message: "{{ ansible_failed_result.msg | default('a task failed without a message') | string }}"

  always:
    - name: Release the lock
      rendimiento.addons.addon_status:
        run: "{{ _addon_run.run }}"
        name: "{{ _addon_name }}"
        state: release
