---
# One add-on that left git with a mark, under its lock. A step that fails ends it there, and the next run goes on.
- name: Read the delete hooks of the applied version
  rendimiento.addons.addon_render:
    run: "{{ _addon_run.run }}"
    name: "{{ _addon_name }}"

- name: Plan the uninstall
  rendimiento.addons.addon_diff:
    run: "{{ _addon_run.run }}"
    name: "{{ _addon_name }}"
  register: _addon_plan

- name: Others depend on it, or not all is known
  rendimiento.addons.addon_status:
    run: "{{ _addon_run.run }}"
    name: "{{ _addon_name }}"
    state: end
    phase: Blocked
    message: "{{ _addon_plan.gate_reason }}"
  when: _addon_plan.gate == "uninstall"

# Any other gate (missing rights, not what was reviewed) fails the first of these steps.
- name: Uninstall
  when: _addon_plan.gate != "uninstall"
  block:
    - name: Run the pre-delete hooks
      rendimiento.addons.addon_hooks:
        run: "{{ _addon_run.run }}"
        name: "{{ _addon_name }}"
        event: pre-delete

    - name: Plan again, since hooks may have deleted or changed its objects
      rendimiento.addons.addon_diff:
        run: "{{ _addon_run.run }}"
        name: "{{ _addon_name }}"
      when: _addon_plan.pre_event is truthy

    - name: Delete its objects, but for what is protected
      rendimiento.addons.addon_prune:
        run: "{{ _addon_run.run }}"
        name: "{{ _addon_name }}"

    - name: Run the post-delete hooks
      rendimiento.addons.addon_hooks:
        run: "{{ _addon_run.run }}"
        name: "{{ _addon_name }}"
        event: post-delete

    - name: Remember what was kept, and drop the record
      rendimiento.addons.addon_status:
        run: "{{ _addon_run.run }}"
        name: "{{ _addon_name }}"
        state: drop
