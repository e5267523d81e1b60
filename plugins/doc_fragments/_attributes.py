"""Attributes and notes that apply to all modules."""

from __future__ import annotations


class ModuleDocFragment:
    """This fragment is private to the collection."""

    DOCUMENTATION = r"""
options: {}
attributes:
  check_mode:
    description: Can run in check mode and predict the result without changing the cluster.
    support: full
  diff_mode:
    description: Returns details on what has changed, or would change in check mode.
  idempotent:
    description: Changes nothing when it runs again with the same input.
  action:
    description: Has an action plugin, so that it can run on the controller.
    support: full
    details:
      - With the C(local) connection and without become, the task runs in the controller process and shows progress.
      - Otherwise, it runs on the target host, and all paths and binaries refer to that host. All steps of a run must
        use the same host.
  async:
    description: Supports the C(async) keyword.
    support: none
  action_group:
    description: Can be used with action groups in C(module_defaults).
    support: full
    details:
      - Each default must be an option of every module that the play uses. Modules that have the C(run) option do not
        accept connection options.
    membership:
      - rendimiento.addons.addon
notes:
  - A failed task returns a message in C(msg) and a code in RV(reason). Values that it could not determine are V(null).
"""
