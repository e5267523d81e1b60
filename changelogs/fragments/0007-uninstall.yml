---
minor_changes:
  - >-
    Uninstall - an add-on that was marked (playbook ``mark_uninstall``, module ``addon_mark_uninstall``) is uninstalled when its
    definition file leaves git, with the delete hooks and in the reverse order of the applied version. What holds data is kept
    and listed, and a later install takes it back without an adoption.
  - >-
    Check mode rehearses an uninstall, with ``addon_rehearse_uninstall`` also while the file is in git. It tells what goes, what
    stays and why, which finalizers will hang, and who still depends on the add-on.
  - >-
    A sync saves delete hooks, inventory and order of what it applies in the Secret ``addon-NAME-applied``, and the blob of the
    definition file in the annotation ``rendimiento.ai/source-blob``. Add-ons that run already get both with their next sync.
