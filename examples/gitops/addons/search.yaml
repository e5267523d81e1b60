---
name: search
title: Search
category: databases
description: Full-text search for the shop.
namespace: search
createNamespace: true
git:
  path: search/overlays/production
# Each change renames the generated ConfigMap. Pruning deletes the old one.
prune: true
