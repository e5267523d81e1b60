---
# Uninstall one add-on under its lock. If a task fails, the next run resumes the uninstall.
- name: Load the delete hooks of the applied revision
  rendimiento.addons.addon_render:
    run: "{{ _addon_run.run }}"
    name: "{{ _addon_name }}"

- name: Plan the uninstall
  rendimiento.addons.addon_diff:
    run: "{{ _addon_run.run }}"
    name: "{{ _addon_name }}"
  register: _addon_plan

- name: Stop if the uninstall is blocked
  rendimiento.addons.addon_status:
    run: "{{ _addon_run.run }}"
    name: "{{ _addon_name }}"
    state: end
    phase: Blocked
    reason: "{{ _addon_plan.gate_reason }}"
    message: "{{ _addon_plan.gate_message }}"
  when: _addon_plan.gate == "uninstall"

# If the preflight or review gate stops the plan, the first task fails with the gate's reason.
- name: Uninstall the add-on
  when: _addon_plan.gate != "uninstall"
  block:
    - name: Run the pre-delete hooks
      rendimiento.addons.addon_hooks:
        run: "{{ _addon_run.run }}"
        name: "{{ _addon_name }}"
        event: pre-delete

    - name: Refresh the plan after the hooks
      rendimiento.addons.addon_diff:
        run: "{{ _addon_run.run }}"
        name: "{{ _addon_name }}"
      when: _addon_plan.pre_event is truthy

    - name: Delete all objects that are not protected
      rendimiento.addons.addon_prune:
        run: "{{ _addon_run.run }}"
        name: "{{ _addon_name }}"

    - name: Run the post-delete hooks
      rendimiento.addons.addon_hooks:
        run: "{{ _addon_run.run }}"
        name: "{{ _addon_name }}"
        event: post-delete

    - name: Delete the Addon resource
      rendimiento.addons.addon_status:
        run: "{{ _addon_run.run }}"
        name: "{{ _addon_name }}"
        state: remove
