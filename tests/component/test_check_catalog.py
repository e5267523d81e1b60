"""The maintainer script detects catalog entries that do not match their chart."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.commands.catalog.entry import parse_entry
from scripts.check_catalog import check_entry
from tests.support.chart_repository import write_chart

TEMPLATE = """
apiVersion: v1
kind: ConfigMap
metadata:
  name: web
data:
  password: {{ randAlphaNum 20 }}
  replicas: {{ .Values.replicas | quote }}
  port: {{ .Values.port | quote }}
  mode: {{ required "set mode" .Values.mode }}
"""
ENTRY = """
id: web
title: Web
category: apps
description: A site.
namespace: web
helm: {repo: "https://charts.example.com", chart: web, version: 1.0.0}
values: {mode: fast, unused: true}
fields:
  - {path: replicas, label: Correct, type: number}
  - {path: replicaCount, label: Wrong path, type: number}
  - {path: port, label: Wrong type, type: string}
"""


@pytest.mark.long
def test_reports_wrong_version_path_type_and_starting_value(
    binary_paths: dict[str, Path], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("PATH", str(binary_paths["helm"].parent), prepend=os.pathsep)
    files = {"values.yaml": "{replicas: 1, port: 80}", "templates/web.yaml": TEMPLATE}

    problems = check_entry(parse_entry(ENTRY, "web.yaml"), write_chart(tmp_path, "web", "2.0.0", files))

    for problem, subject in zip(problems, ["2.0.0", "replicaCount", "port", "unused"], strict=True):
        assert subject in problem
