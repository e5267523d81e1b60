---
# One run: definitions, PLAN for every add-on, CONVERGE for those that have something to do, summary.
- name: Keep the add-ons equal to git
  block:
    - name: Read the definitions and make the records match
      rendimiento.addons.addon_definitions:
        repo: "{{ addon_repo }}"
        revision: "{{ addon_revision }}"
        path: "{{ addon_path }}"
        only: "{{ addon_only }}"
        rehearse_uninstall: "{{ addon_rehearse_uninstall }}"
        kubeconfig: "{{ addon_kubeconfig or omit }}"
        context: "{{ addon_context or omit }}"
        impersonate: "{{ addon_impersonate }}"
        state_namespace: "{{ addon_state_namespace }}"
        workers: "{{ addon_workers }}"
        helm: "{{ addon_helm }}"
        kustomize: "{{ addon_kustomize }}"
        kustomize_allow: "{{ addon_kustomize_allow }}"
        program_seconds: "{{ addon_program_seconds }}"
        cache_dir: "{{ addon_cache_dir }}"
        expect_plan: "{{ addon_expect_plan }}"
        expect_digest: "{{ addon_expect_digest }}"
        started_by: "{{ addon_started_by }}"
      register: _addon_run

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
