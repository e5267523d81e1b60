---
minor_changes:
  - The playbook ``rendimiento.addons.adopt`` and the module ``addon_adopt`` write a definition from a Helm release or
    from labelled objects, prove that it renders what runs, and tell how the old tool lets go without deleting anything.
  - A chart that is taken over is rendered as installation or upgrade, whichever matches what runs, until it changes.
    Run the bootstrap playbook again, since the record has a new field for that.
bugfixes:
  - A Deployment keeps its generation when it is taken over; the former tool's annotations go with its first change.
  - An object that could not be dry-run is taken over only with ``allowAdoptChanges``, and the former tool's fields in it
    are absorbed, too. So are those of ``kubectl run``, ``expose`` and ``autoscale``.
