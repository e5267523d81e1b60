---
minor_changes:
  - Add the ``storm_shutdown`` and ``storm_startup`` playbooks and the ``addon_storm`` module. They stop workloads before a
    power outage and restore them afterward.
  - The demo installs an add-on from a catalog and runs a storm.
