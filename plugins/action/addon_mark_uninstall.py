"""Runs the module ``addon_mark_uninstall`` inside the controller process."""

from __future__ import annotations

from typing import ClassVar

from ..module_utils.entry_points import addon_mark_uninstall
from ..module_utils.entry_points.base import EntryPoint
from ..plugin_utils._action import AddonAction


class ActionModule(AddonAction):
    ENTRY_POINT: ClassVar[EntryPoint] = addon_mark_uninstall
