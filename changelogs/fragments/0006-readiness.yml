---
minor_changes:
  - addon_apply - watches objects while it waits for them to be ready, one list and one watch per kind and namespace,
    and goes on after watches and connections that break; it used to ask again and again.
  - addon_apply - follows the rules in C(ready) of a definition, a condition, a field or not to wait, instead of what is
    known of a kind.
  - addon_apply - ends a wait early when a workload's pods can't start any more, and says of workloads that are not ready
    which pod is why, and what it logged last.
  - addon_apply - waits until every version of a new kind is served, and tells what is ready in part only, such as an
    autoscaler without metrics.
  - addon_apply - what a long wait is for is repeated less and less often.
bugfixes:
  - addon_apply - a pod that is not always restarted has to succeed, unless a container has a readiness probe; it used to count
    as ready while it ran, also when it failed a moment later.
  - addon_apply - a pod that crashed or lacks its image is waited for; that used to count as final at once.
  - addon_apply - a Job that failed and was removed by its C(ttlSecondsAfterFinished) is an Error and is created again by the
    next sync, as is one that was deleted before it was complete; both used to count as done.
  - addon_status - the condition C(Synced) of an add-on that is not ready is true only when everything that left the source
    is gone.
  - addon_apply - a Deployment whose progress deadline had passed before the run gets a minute to recover, since what its pods
    lacked may have come; it used to count as failed at once, also in the run that mended it.
  - addon_apply - a claim that waits for its first consumer is ready also where the acting account may not read storage classes.
  - addon_apply - tells what it waits for while new kinds and APIs are not served yet.
  - addon_apply - an object that became ready just while it was first looked at was noticed up to 30 seconds late, too late for a
    short C(wait).
