---
bugfixes:
  - local cluster - a start failed when another program, or a second cluster, took a chosen port before its server listened. It
    goes on with other ports.
