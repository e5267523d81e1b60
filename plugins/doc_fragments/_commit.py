"""Options of the modules that commit changes to definition files."""

from __future__ import annotations


class ModuleDocFragment:
    """This fragment is private to the collection."""

    DOCUMENTATION = r"""
options:
  repo:
    description:
      - A git checkout, a directory in a checkout, or a repository URL without credentials.
      - For a checkout, the commit is built on the branch of the same name on the remote. The module never pushes your
        own commits, and never changes uncommitted or staged files. It then fast-forwards the checkout, or warns if that
        is not possible.
      - The module uses the branch's own remote, or else C(origin). It ignores C(remote.pushDefault). If the checkout
        has no remote, the module only commits.
    type: str
    required: true
  revision:
    description:
      - The branch that is synced. Defaults to the current branch of a checkout, and to the default branch for a URL.
    type: str
    default: ''
  path:
    description:
      - The directory that contains the definitions.
    type: str
    default: addons
  branch:
    description:
      - A branch for a pull request, which receives the commit instead of O(revision).
      - A new branch starts from O(revision). If the branch exists, the commit is added to it.
    type: str
    default: ''
  push:
    description:
      - Set to V(false) to commit on top of the local branch of a checkout, without contacting its remote.
    type: bool
    default: true
  commit_message:
    description:
      - Replaces the generated subject of the commit message.
    type: str
    default: ''
  reason:
    description:
      - An explanation for the body of the commit message.
    type: str
    default: ''
  author_name:
    description:
      - The name of the author and committer. Defaults to C(user.name) in the git configuration.
    type: str
    default: ''
  author_email:
    description:
      - The email address of the author and committer. Defaults to C(user.email) in the git configuration.
    type: str
    default: ''
  started_by:
    description:
      - The user or job to name in the commit message. Defaults to the current AWX, GitHub Actions, GitLab or Jenkins
        job.
    type: str
    default: ''
  command_timeout:
    description:
      - The timeout in seconds for each git command that contacts the remote.
    type: int
    default: 120
  cache_dir:
    description:
      - The cache directory for clones. Defaults to C(rendimiento-addons/sources) in E(XDG_CACHE_HOME) or C(~/.cache).
    type: path
    default: ''
notes:
  - If another push changes the branch first, the module repeats the change on the new head. It never uses force.
  - The module rejects Ansible Vault data in the definition and the commit message. It cannot detect a decrypted value
    that a template joins with other text, changes with a filter, or reads with a lookup.
  - Commits are signed if C(commit.gpgSign) is set. Local git hooks do not run.
  - Check mode does not push, so it cannot detect a protected branch or missing write permissions.
requirements:
  - git
  - ruamel.yaml
"""

    FIELDS = r"""
options:
  version:
    description:
      - The version of the chart (C(helm.version)), or the revision of another git repository (C(git.revision)).
    type: str
    default: ''
  values:
    description:
      - Helm values to merge into the definition, as a map or a YAML string. Maps are merged, and lists are replaced.
      - Ansible evaluates Jinja expressions in this option. For values that contain Helm templates, use O(values_file).
    type: raw
  values_file:
    description:
      - A YAML file with Helm values to merge into the definition. Its content is never templated. O(values) takes
        precedence.
    type: path
    default: ''
  set:
    description:
      - Definition fields to set, by dotted path. Existing keys, annotations, labels and node selectors can contain
        dots. In any other new key, write a dot as C(\.).
      - Accepts a map, a list of C(PATH=VALUE) strings, or one string with commas or newlines between them, such as
        V(prune=true,values.image.tag=1.10).
      - In C(PATH=VALUE), a Helm value that replaces a string or a list keeps that type. A new value is a number only if
        it is written as in JSON, and a boolean only if it is V(true) or V(false). Use brackets for a new list.
    type: raw
  unset:
    description:
      - The dotted paths of the definition fields to remove. They are removed before other fields are set.
    type: list
    elements: str
    default: []
  not_secret:
    description:
      - The module rejects new values that look like secrets. List the paths of false positives here, such as
        V(values.tls.secret).
    type: list
    elements: str
    default: []
"""
