---
bugfixes:
  - >-
    addon_render - with Helm 4.2 and older, a chart that uses ``lookup`` was rendered as if an API group did not exist
    when discovery of that group failed temporarily. The render now fails with a request to try again, as with Helm 4.3.
