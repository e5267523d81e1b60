---
minor_changes:
  - addon_info - add the module and the C(status) playbook, which show the phase, live health, revision, pending changes, pause
    and last change of each add-on, as a table and as JSON.
  - addon_definitions - record invalid definition files in the ConfigMap C(rendimiento-addons-invalid-files) for the status. Run the
    C(bootstrap) playbook again to update the roles.
