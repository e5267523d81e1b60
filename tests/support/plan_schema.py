"""The published JSON Schema of the plan file."""

import json
from pathlib import Path

PLAN_JSON_SCHEMA = json.loads((Path(__file__).parents[2] / "docs/plan.schema.json").read_text())
