"""Queue and lock add-ons, write their status, and summarize a run."""

from __future__ import annotations

DOCUMENTATION = r"""
module: addon_status
short_description: Queue and lock add-ons, write their status, and summarize a run
version_added: 0.1.0
author:
  - The rendimiento.addons authors (@rendimiento)
description:
  - Performs the steps of a run before and after the apply. O(state) selects the step.
  - O(state=end) and O(state=release) save errors instead of failing, so they are safe in C(rescue) and C(always)
    sections. O(state=summary) then fails.
options:
  state:
    description:
      - V(queue) checks all plans against each other, for example for ownership conflicts, and returns the add-ons to
        reconcile. Call it after all add-ons are planned.
      - V(begin) locks the add-on, reads its Addon resource again, and returns the branch to take. It waits up to 75
        seconds for another run to release the lock.
      - V(end) writes the phase, conditions, inventory and history to the Addon resource if they have changed.
      - V(remove) deletes the Addon resource of an add-on whose definition was removed. It saves the inventory of the
        remaining objects in a tombstone Secret.
      - V(release) releases the lock if this run holds it.
      - V(summary) prints the results, writes the report files, removes the run directory, and fails according to
        O(fail_on).
    type: str
    required: true
    choices: [queue, begin, end, remove, release, summary]
  name:
    description:
      - The name of the add-on. Required if O(state) is V(begin), V(end), V(remove) or V(release).
    type: str
  phase:
    description:
      - The final phase of the add-on. Required if O(state=end).
    type: str
    choices: [Synced, OutOfSync, Blocked, Error, Suspended]
  reason:
    description:
      - The reason code for O(state=end), as another module of this collection returned it.
      - If the code is empty or unknown, the module uses V(Synced) or V(Suspended) for these phases, and
        V(UnexpectedError) for the others.
    type: str
    default: ''
  message:
    description:
      - The status message for O(state=end).
    type: str
    default: ''
  fail_on:
    description:
      - The results that fail O(state=summary). A failure to write a status or release a lock always fails it.
      - V(Error), V(Blocked) and V(OutOfSync) match the phase of an add-on. V(unknown) matches objects that could not be
        checked. V(changes) matches changes that are still pending, which includes all changes in check mode.
      - V(PauseExpired) matches an add-on that is still paused after the end time of its pause.
    type: list
    elements: str
    choices: [Error, Blocked, OutOfSync, unknown, changes, PauseExpired]
    default: [Error]
  summary_file:
    description:
      - With O(state=summary), writes the summary to this file as JSON.
    type: path
  preview_file:
    description:
      - With O(state=summary), writes all plans to this file as Markdown for a pull request comment. Secrets are
        redacted.
    type: path
  preview_size:
    description:
      - The maximum size of O(preview_file) in bytes. Use at least V(500), or V(0) for no limit. The default fits in a
        GitHub comment.
    type: int
    default: 60000
  plan_file:
    description:
      - With O(state=summary), writes all plans to this file as JSON. Secrets are redacted. See
        C(docs/plan.schema.json) for the format.
    type: path
  keep_run:
    description:
      - With O(state=summary), keeps the run directory for debugging. The directory contains the cluster credentials.
    type: bool
    default: false
extends_documentation_fragment:
  - rendimiento.addons._attributes
  - rendimiento.addons._run
attributes:
  check_mode:
    details:
      - V(queue) and V(summary) work as usual, and V(summary) writes its files. V(queue) reports a change if an add-on
        would be orphaned. The other states do nothing, and V(begin) returns RV(active=true).
  diff_mode:
    support: none
  idempotent:
    support: partial
    details:
      - V(remove) always reports a change. V(begin), V(end) and V(release) write locks and statuses, but never
        report a change.
seealso:
  - module: rendimiento.addons.addon_definitions
"""

EXAMPLES = r"""
---
- name: Queue the add-ons that have changes
  rendimiento.addons.addon_status:
    run: "{{ definitions.run }}"
    state: queue
  register: queue

- name: Lock an add-on
  rendimiento.addons.addon_status:
    run: "{{ definitions.run }}"
    name: dashboard
    state: begin
  register: dashboard

- name: Set the phase if the add-on is suspended or paused
  rendimiento.addons.addon_status:
    run: "{{ definitions.run }}"
    name: dashboard
    state: end
    phase: Suspended
    reason: "{{ dashboard.reason }}"
    message: "{{ dashboard.message }}"
  when: dashboard.suspended

- name: Release the lock
  rendimiento.addons.addon_status:
    run: "{{ definitions.run }}"
    name: dashboard
    state: release

- name: Print the summary, and fail if changes are pending
  rendimiento.addons.addon_status:
    run: "{{ definitions.run }}"
    state: summary
    fail_on: [Error, Blocked, changes]
    summary_file: /tmp/addons.json
"""

RETURN = r"""
reconcile:
  description: The add-ons that have objects or a status to write, in the order in which to reconcile them.
  returned: when O(state=queue)
  type: list
  elements: str
  sample: [postgres-clusters]
skip:
  description:
    - For O(state=queue), the C(reason) and C(message) of each add-on that is skipped because of a dependency, by name.
    - For O(state=begin), V(true) if a dependency has failed since then.
  returned: when O(state) is V(queue) or V(begin)
  type: raw
  sample: {postgres-clusters: {reason: DependencyFailed, message: dependency postgres-operator failed}}
active:
  description: V(true) if the add-on should be synced. Exactly one of the five flags is V(true).
  returned: when O(state=begin)
  type: bool
  sample: true
removed:
  description: V(true) if the definition was removed without an uninstall request. Continue with O(state=remove).
  returned: when O(state=begin)
  type: bool
  sample: false
uninstall:
  description: V(true) if the definition was removed after an uninstall request.
  returned: when O(state=begin)
  type: bool
  sample: false
suspended:
  description: V(true) if the add-on is suspended by its definition or paused by the annotation.
  returned: when O(state=begin)
  type: bool
  sample: false
phase:
  description: The phase in this run. Empty if no step has set it, and after V(remove).
  returned: when O(state) is V(end), V(remove) or V(release)
  type: str
  sample: Synced
reason:
  description: The reason code of the failure, the branch or the phase. Empty if there is none.
  returned: failure, or when O(state) is V(begin), V(end), V(remove) or V(release)
  type: str
  sample: Paused
message:
  description: The message for RV(reason).
  returned: when O(state) is V(begin), V(end), V(remove) or V(release)
  type: str
  sample: "paused by annotation: disk replacement"
addons:
  description:
    - The result of each add-on, by name. In check mode, the counts are predictions.
    - The module also saves this value in O(summary_file) and in the C(addon_summary) stat. In check mode with
      O(plan_file), it saves an outline of the plans in the C(addon_plan) stat.
  returned: success, when O(state=summary)
  type: dict
  contains:
    phase:
      description: The phase, or V(-) if the Addon resource was deleted.
      type: str
    reason:
      description: The reason code.
      type: str
    message:
      description: The error, or a description of the result.
      type: str
    created:
      description: The number of created objects.
      type: int
    updated:
      description: The number of updated or replaced objects.
      type: int
    adopted:
      description: The number of objects for which only the label and field ownership changed.
      type: int
    unchanged:
      description: The number of objects that already matched the source.
      type: int
    pruned:
      description: The number of deleted objects.
      type: int
    kept:
      description: The number of stale objects that were not deleted.
      type: int
    unknown:
      description: The number of objects that could not be checked.
      type: int
    pending:
      description: V(true) if changes are still pending.
      type: bool
    kept_objects:
      description: The stale objects that were not deleted. Each entry has C(object), C(reason) and C(message).
      type: list
      elements: dict
    blocked_objects:
      description: The objects that were skipped because of a dependency, in the same format as C(kept_objects).
      type: list
      elements: dict
    hook_runs:
      description: The results of the hooks, as M(rendimiento.addons.addon_hooks) returns them.
      type: list
      elements: dict
    pod_logs:
      description: The last log lines of the pods that are not ready.
      type: list
      elements: str
"""

from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.base import run_module
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.steps import addon_status


def main() -> None:
    """Run the module."""
    run_module(addon_status, required_if=addon_status.REQUIRED_IF)


if __name__ == "__main__":
    main()
