---
minor_changes:
  - Add the ``pause`` and ``resume`` playbooks and the ``addon_pause`` module. A pause records its reason, user and end
    time.
  - Report an expired pause in every sync. Add ``PauseExpired`` to ``addon_fail_on`` to fail the play.
  - Report the pending changes of a suspended or paused add-on in the summary, in ``--diff`` and in ``status.preview``.
bugfixes:
  - Keep the Addon resource and the objects of a paused add-on whose definition file was removed, until it is resumed.
  - Report a source error of a suspended or paused add-on in the same way in a preview and in a sync.
