---
bugfixes:
  - addon_render - with Helm 3, render a chart that uses C(lookup) with the Kubernetes version and API list of the cluster. It
    received the built-in defaults of Helm instead.
  - addon_render - report the warnings of Helm 3, such as a deprecated chart or an unknown hook. They were dropped.
