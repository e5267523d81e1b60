---
minor_changes:
  - addon role - C(addon_expect_plan) and C(addon_expect_digest) bind a sync to a review. What moved since is refused by name.
    A preview prints its digests, and with C(addon_plan_file) sets the stat C(addon_plan) for workflows of AWX.
  - addon_request_sync - new module, with the playbook C(request_sync). It approves the pending changes of an add-on with
    C(manualSync), bound to the digest that was reviewed.
  - addon_status - the history also tells of failed and killed syncs, of the user as the cluster knows it, of the job
    (C(addon_started_by)), and of the approval.
bugfixes:
  - addon_status - a sync request that came during a sync was used up by it; one whose sync failed let later commits through; and
    after a definition returned from a tombstone, requests were ignored until they passed the old counter.
  - addon_apply - a status write to a custom resource without a status subresource does not count as an edit since the plan.
