---
name: mail-relay
title: Mail relay
category: messaging
description: Relays mail from applications to the mail provider.
namespace: mail
createNamespace: true
git:
  path: mail-relay
# The relay was installed with kubectl. Adopt its objects if that does not change them.
adopt: true
