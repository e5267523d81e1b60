---
minor_changes:
  - addon_prune - objects go in the inverted order of applying, each when what was applied after it is gone, custom resources before
    the workloads, Services and rights that may have to finish them, webhook configurations first. What does not go within a
    minute (or C(wait)) is told with its finalizers, and the next run goes on.
  - addon_prune - dependents of workloads are waited for. One object that can't be deleted holds up only what goes after it.
  - addon_diff, addon_prune - what owns a claim, volume, namespace, storage class or kind, directly or not, is kept.
  - addon_diff, addon_prune - VolumeSnapshots and their content are never deleted, as they may be all that is left of some data.
  - addon_diff - marks of Rancher Fleet, kluctl and werf that mean "do not delete" are honoured, too.
  - addon_diff - C(maxDelete) of at least as many objects as would go is the permission to prune with an empty source.
  - addon_diff - when a record was lost and no tombstone is left, labelled objects are found whatever their kind. They hold the
    add-on back until C(adopt) confirms them; what is not in the source is kept in that run, and pruned later.
  - addon_definitions - records say which cluster they are about; an add-on whose record is about another one is an Error.
  - addon_definitions - a folder that defines add-ons which the cluster has from another folder, that still has their files, is
    refused; it used to replace and prune what ran.
  - addon_diff - after a lost record, kinds that could not be looked for are named and hold the add-on back.
  - addon_definitions - which cluster a record is about is no longer left open when the server does not say it; a missing right is
    a warning.
  - addon_status - the table tells what an inventory lets go of, and why.
bugfixes:
  - addon_apply, addon_status - what a killed run made again, or a restore from a backup, is pruned when it leaves the source; it used
    to be kept for ever as somebody else's.
  - addon_prune - ConfigMaps, Secrets, ServiceAccounts and rights that left the source stay while the add-on is not ready, since pods
    of the version before may need them; the second run used to delete them.
  - addon_diff - what leaves an add-on stays while another one of the same namespace can't be rendered, since it may have moved there; it
    used to be deleted and made anew.
  - addon_prune - C(deleted) and the diffs are in the order of the plan, as in check mode; it used to differ from run to run.
  - addon_prune - C(kept) also has what stays until the add-on is ready.
