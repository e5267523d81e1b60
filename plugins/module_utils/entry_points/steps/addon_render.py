"""The entry point of `addon_render`."""

from __future__ import annotations

from ...engine.run.context import AddonContext
from ...engine.sync.prepare import render_addon
from ..base import Invocation, Parameters, Result, run_step
from ..options import STEP_SPEC

ARGUMENT_SPEC = STEP_SPEC

RETURNS = ("path", "source", "commit", "revision", "digest", "objects", "hooks", "from_cache", "started")


def call(parameters: Parameters, invocation: Invocation) -> Result:
    """Render an add-on to a bundle."""
    return run_step(parameters, invocation, _render)


def _render(addon: AddonContext) -> Result:
    bundle = render_addon(addon)
    return Result(
        values={
            "path": str(addon.directory.path / "bundle" / f"{addon.name}.json"),
            "source": bundle.source_kind,
            "commit": bundle.commit,
            "revision": bundle.revision,
            "digest": bundle.digest,
            "objects": len(bundle.objects),
            "hooks": [str(hook.key) for hook in bundle.hooks],
            "from_cache": bundle.from_cache,
            "started": bundle.commands_run,
        },
        warnings=[f"add-on {addon.name}: {warning}" for warning in bundle.warnings],
    )
