---
# Add one file named <issue>-<topic>.yml to fragments/ for each change.
# `antsibull-changelog release` builds CHANGELOG.md from these files.
title: rendimiento.addons
notesdir: fragments
changes_file: changelog.yaml
changes_format: combined
changelog_nice_yaml: true
changelog_sort: alphanumerical
output:
  - file: CHANGELOG.md
    format: md
prelude_section_name: release_summary
prelude_section_title: Release Summary
trivial_section_name: trivial
new_plugins_after_name: removed_features
sections:
  - - major_changes
    - Major Changes
  - - minor_changes
    - Minor Changes
  - - breaking_changes
    - Breaking Changes
  - - deprecated_features
    - Deprecated Features
  - - removed_features
    - Removed Features
  - - security_fixes
    - Security Fixes
  - - bugfixes
    - Bugfixes
  - - known_issues
    - Known Issues
add_plugin_period: true
ignore_other_fragment_extensions: true
keep_fragments: false
mention_ancestor: false
sanitize_changelog: true
use_fqcn: true
vcs: auto
