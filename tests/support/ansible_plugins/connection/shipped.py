"""A local connection under another name, so that the action plugins ship their modules as they do to remote hosts."""

from __future__ import annotations

from ansible.plugins.connection.local import Connection as LocalConnection

DOCUMENTATION = """
name: shipped
short_description: Local connection that makes Ansible ship modules
version_added: 0.1.0
description:
  - Behaves like P(ansible.builtin.local#connection).
author:
  - The rendimiento.addons authors (@rendimiento)
extends_documentation_fragment:
  - connection_pipelining
options:
  become_success_timeout:
    description: See P(ansible.builtin.local#connection).
    type: int
    default: 10
  become_strip_preamble:
    description: See P(ansible.builtin.local#connection).
    type: bool
    default: true
"""


class Connection(LocalConnection):  # type: ignore[misc]
    transport = "shipped"
