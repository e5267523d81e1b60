"""Stop workloads before a power outage, and restore them afterward. Storms use neither git nor helm."""
