"""The action plugin of `addon_install`."""

from __future__ import annotations

from typing import ClassVar

from ..module_utils.entry_points.base import EntryPoint
from ..module_utils.entry_points.commands import addon_install
from ..module_utils.entry_points.editing import COMMITTED_OPTIONS
from ..plugin_utils._action import AddonAction


class ActionModule(AddonAction):
    """Run `addon_install` in the controller process if possible."""

    ENTRY_POINT: ClassVar[EntryPoint] = addon_install
    PUBLIC_OPTIONS = COMMITTED_OPTIONS
