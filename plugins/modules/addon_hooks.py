"""Run the Helm hooks of an add-on for one event."""

from __future__ import annotations

DOCUMENTATION = r"""
module: addon_hooks
short_description: Run the Helm hooks of an add-on for one event
version_added: 0.1.0
author:
  - The rendimiento.addons authors (@rendimiento)
description:
  - Runs the pending hooks of an event as Helm does. Creates them in order of weight, name and kind, waits up to
    C(hookTimeout) for each Job and Pod, and applies their delete policies.
  - Stops at the first failed hook and prints the end of its log, with secret values redacted.
  - Saves its progress in the Addon resource. A later run skips the hooks that succeeded, and waits for a running Job
    instead of starting it again.
  - Hooks can change any object, so call M(rendimiento.addons.addon_diff) again before the apply.
  - Fails if a gate stops the plan, or if the run has not locked the add-on with
    O(rendimiento.addons.addon_status#module:state=begin).
options:
  event:
    description:
      - The hook event. The module does nothing for an event that is not in the plan, such as V(pre-install) in an
        upgrade.
      - V(test) runs the test hooks of a synced add-on. It requires only M(rendimiento.addons.addon_definitions),
        acquires the lock itself, and replaces the stored plan.
    type: str
    required: true
    choices: [pre-install, post-install, pre-upgrade, post-upgrade, pre-delete, post-delete, test]
extends_documentation_fragment:
  - rendimiento.addons._attributes
  - rendimiento.addons._run
  - rendimiento.addons._run.name
attributes:
  check_mode:
    details:
      - Lists the pending hooks without running them.
  diff_mode:
    support: full
  idempotent:
    support: partial
    details:
      - A hook runs once per revision of an add-on. Test hooks run every time.
seealso:
  - module: rendimiento.addons.addon_diff
  - module: rendimiento.addons.addon_apply
  - name: Chart hooks
    description: The Helm documentation of the hook annotations.
    link: https://helm.sh/docs/topics/charts_hooks/
"""

EXAMPLES = r"""
---
- name: Run the pre-install or pre-upgrade hooks
  rendimiento.addons.addon_hooks:
    run: "{{ definitions.run }}"
    name: dashboard
    event: "{{ plan.pre_event }}"
  when: plan.pre_event is truthy

- name: Run the chart's tests
  rendimiento.addons.addon_hooks:
    run: "{{ definitions.run }}"
    name: dashboard
    event: test
"""

RETURN = r"""
hooks:
  description: The pending hooks of the event, in execution order.
  returned: success, or if a hook fails
  type: list
  elements: str
  sample: [ServiceAccount monitoring/migrate, Job monitoring/migrate]
runs:
  description: The result of each hook. Empty in check mode.
  returned: success, or if a hook fails
  type: list
  elements: dict
  contains:
    name:
      description: The kind, namespace and name.
      type: str
    event:
      description: The hook event.
      type: str
    outcome:
      description: V(Succeeded) or V(Failed).
      type: str
    started:
      description: The start time in UTC, which may be in an earlier run.
      type: str
    seconds:
      description: The duration.
      type: int
    message:
      description: The error, or a warning about a successful hook.
      type: str
    log:
      description: The last log lines. A successful hook has them only with C(helm.sh/hook-output-log-policy).
      type: list
      elements: str
  sample:
    - name: Job monitoring/migrate
      event: pre-upgrade
      outcome: Failed
      started: "2026-03-01T09:30:00Z"
      seconds: 12
      message: "BackoffLimitExceeded: Job has reached the specified backoff limit"
      log: ["migrate-x7k2p/main: the table boards is locked"]
diff:
  description: One diff per hook, in the format of M(rendimiento.addons.addon_diff).
  returned: always, empty without diff mode
  type: list
  elements: dict
reason:
  description: The reason code of the failure.
  returned: failure
  type: str
  sample: HookFailed
"""

from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.base import run_module
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.steps import addon_hooks


def main() -> None:
    """Run the module."""
    run_module(addon_hooks)


if __name__ == "__main__":
    main()
