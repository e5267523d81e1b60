---
name: postgres-clusters
title: Postgres clusters
category: databases
description: The Postgres databases of the application teams.
namespace: databases
createNamespace: true
git:
  path: postgres-clusters
# The operator's add-on installs the CRDs for these custom resources.
dependsOn:
  - postgres-operator
