"""The action plugin of `addon_definitions`."""

from __future__ import annotations

from typing import ClassVar

from ..module_utils.entry_points.base import EntryPoint
from ..module_utils.entry_points.steps import addon_definitions
from ..plugin_utils._action import AddonAction


class ActionModule(AddonAction):
    """Run `addon_definitions` in the controller process if possible."""

    ENTRY_POINT: ClassVar[EntryPoint] = addon_definitions
