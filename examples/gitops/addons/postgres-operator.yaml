---
name: postgres-operator
title: Postgres operator
category: databases
description: Manages Postgres clusters and their backups.
namespace: postgres-operator
createNamespace: true
git:
  path: postgres-operator
