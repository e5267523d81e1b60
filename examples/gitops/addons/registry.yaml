---
name: registry
title: Container registry
category: delivery
description: A container registry for CI builds.
namespace: registry
createNamespace: true
git:
  path: registry
prune: true
# The database migration and the rollout take longer than the default of 300 seconds.
wait: 600
