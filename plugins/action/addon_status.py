"""The action plugin of `addon_status`."""

from __future__ import annotations

from typing import Any, ClassVar

from ..module_utils.entry_points.base import EntryPoint
from ..module_utils.entry_points.steps import addon_status
from ..plugin_utils._action import AddonAction


class ActionModule(AddonAction):
    """Run `addon_status` in the controller process if possible."""

    ENTRY_POINT: ClassVar[EntryPoint] = addon_status
    CONSTRAINTS: ClassVar[dict[str, Any]] = {"required_if": addon_status.REQUIRED_IF}
