---
minor_changes:
  - Add the ``install``, ``edit``, ``suspend``, ``unsuspend`` and ``remove`` playbooks, and the ``addon_install``,
    ``addon_edit`` and ``addon_remove`` modules. They validate, commit and push changes to definition files, and require
    ``ruamel.yaml``.
  - Accept ``git://`` repository URLs on the loopback interface.
