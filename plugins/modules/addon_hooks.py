"""Runs one add-on's Helm hooks of one event."""

from __future__ import annotations

DOCUMENTATION = r"""
module: addon_hooks
short_description: Run an add-on's Helm hooks of one event
version_added: 0.1.0
description:
  - Runs the hooks that the plan of M(rendimiento.addons.addon_diff) has due at an event, as Helm does. They are created
    one after the other by weight, name and kind. Each Job and Pod is waited for, at most C(hookTimeout) of the
    definition. When all have succeeded, their delete policies are carried out in reverse order.
  - The first hook that fails ends the event, and the end of its log is shown, with secret values masked.
  - What ran is recorded in the add-on's record as it ends. A later run repeats nothing that succeeded, and waits for a
    Job that an earlier one started instead of starting it again.
  - Hooks may change any object. Call M(rendimiento.addons.addon_diff) again between a pre event and the apply.
  - Fails when a gate holds the plan back, or when M(rendimiento.addons.addon_status) with
    O(rendimiento.addons.addon_status#module:state=begin) did not take the add-on's lock.
options:
  event:
    description:
      - Nothing is done for an event that the plan does not have, such as V(pre-install) in an upgrade.
      - V(test) runs the test hooks of an add-on that is synced, each time. It needs nothing but
        M(rendimiento.addons.addon_definitions) before it, takes the lock by itself, and replaces the run's plan.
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
      - It returns what the plan says, and starts nothing.
  diff_mode:
    support: full
    details:
      - One diff per hook, with the object that is created.
  idempotent:
    support: partial
    details:
      - A hook runs once for one version of an add-on. Tests run whenever they are asked for.
author:
  - The rendimiento.addons authors (@rendimiento)
seealso:
  - module: rendimiento.addons.addon_diff
  - module: rendimiento.addons.addon_apply
  - name: Chart hooks
    description: Helm's documentation of the annotations.
    link: https://helm.sh/docs/topics/charts_hooks/
"""

EXAMPLES = r"""
---
- name: Run the pre-install or pre-upgrade hooks, whichever are due
  rendimiento.addons.addon_hooks:
    run: "{{ opened.run }}"
    name: dashboard
    event: "{{ planned.pre_event }}"
  when: planned.pre_event is truthy

- name: Run the tests of the chart
  rendimiento.addons.addon_hooks:
    run: "{{ opened.run }}"
    name: dashboard
    event: test
"""

RETURN = r"""
hooks:
  description: The hooks that were due, in their order.
  returned: always, V(null) when the module fails for another reason than a hook
  type: list
  elements: str
  sample:
    - ServiceAccount monitoring/migrate
    - Job monitoring/migrate
runs:
  description: How each hook ended; empty in check mode.
  returned: always, V(null) when the module fails for another reason than a hook
  type: list
  elements: dict
  contains:
    name:
      description: The hook.
      type: str
    event:
      description: The event.
      type: str
    outcome:
      description: V(Succeeded) or V(Failed).
      type: str
    started:
      description: When it was started, in UTC; an earlier run may have done that.
      type: str
    seconds:
      description: From then until its end was seen.
      type: int
    message:
      description: Why it failed, or what is in doubt about its success.
      type: str
    log:
      description:
        - The last lines of its containers, masked. Of a success only where C(helm.sh/hook-output-log-policy) asks.
      type: list
      elements: str
  sample:
    - name: Job monitoring/migrate
      event: pre-upgrade
      outcome: Failed
      started: "2026-03-01T09:30:00Z"
      seconds: 12
      message: "BackoffLimitExceeded: Job has reached the specified backoff limit"
      log:
        - "migrate-x7k2p/main: the table boards is locked"
diff:
  description: One entry per hook that was, or would be, run, in the form of M(rendimiento.addons.addon_diff).
  returned: always, empty without diff mode
  type: list
  elements: dict
"""

from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points import addon_hooks
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.base import run_module


def main() -> None:
    run_module(addon_hooks)


if __name__ == "__main__":
    main()
