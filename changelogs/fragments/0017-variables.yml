---
minor_changes:
  - Add ``docs/reference/playbooks.md``, which lists the variables of each playbook.
breaking_changes:
  - All playbooks and the addon role - a misspelled variable such as ``addon_contex``, or an unknown ``addon_*`` extra
    variable, is now an error. So is ``addon_name`` in place of ``addon_only``, and the reverse.
bugfixes:
  - addon_definitions - reject an empty ``repo``.
