---
argument_specs:
  main:
    short_description: Sync Kubernetes add-ons from a git repository
    version_added: 0.1.0
    description:
      - Reads the add-on definitions at one commit, plans each add-on against the cluster, and applies the changes in
        dependency order. The C(rendimiento.addons.sync) playbook runs this role.
      - If an add-on fails, the role skips its dependents and continues with the others. O(addon_fail_on) determines whether
        the play fails at the end.
      - Run the C(rendimiento.addons.bootstrap) playbook once before you use this role.
      - Check mode previews the changes and writes nothing to the cluster. Diff mode shows one diff per object.
      - Use C(connection=local) without become. Otherwise, each step runs as a module on the target host, and all paths refer
        to that host.
    author:
      - The rendimiento.addons authors
    options:
      addon_repo: &repo
        description:
          - Required. A git checkout, a directory in a checkout, or a repository URL. Other repository paths are relative to it.
          - Only committed files are synced.
          - A URL has the form V(https://), V(ssh://), V(git@host:path) or V(file://), and must not contain credentials.
            Configure a git credential helper or an SSH key instead.
        type: str
        default: ""
      addon_revision: &revision
        description:
          - The branch, tag or commit. Defaults to C(HEAD) for a checkout, and to the default branch for a URL.
          - If a branch and a tag have the same name, use V(refs/heads/NAME) or V(refs/tags/NAME).
        type: str
        default: ""
      addon_path: &path
        description:
          - The directory that contains the add-on definitions. To manage several clusters, use one directory for each.
        type: str
        default: addons
      addon_only: &only
        description:
          - Limits the run to these add-ons.
        type: list
        elements: str
        default: []
      addon_preview_uninstall:
        description:
          - Previews the uninstall of these add-ons. Requires check mode.
        type: list
        elements: str
        default: []
      addon_kubeconfig: &kubeconfig
        description:
          - The path of the kubeconfig file.
          - If empty, the collection tries E(K8S_AUTH_KUBECONFIG) and the other C(K8S_AUTH_*) variables, E(KUBECONFIG),
            C(~/.kube/config) and the in-cluster service account, in this order.
        type: path
        default: ""
      addon_context: &context
        description:
          - The kubeconfig context. Defaults to E(K8S_AUTH_CONTEXT), or else to the current context.
        type: str
        default: ""
      addon_impersonate: &impersonate
        description:
          - The user to impersonate when reading and writing the objects of add-ons. The bootstrap playbook creates
            V(system:serviceaccount:rendimiento-system:rendimiento-addons) for this purpose.
          - Addon resources and locks are always written without impersonation.
        type: str
        default: ""
      addon_state_namespace: &state_namespace
        description:
          - The namespace for the hash key, locks and tombstones. Use the same value as for the bootstrap playbook.
        type: str
        default: rendimiento-system
      addon_helm: &helm
        description:
          - The name or path of the Helm binary. Defaults to C(helm) in E(PATH). Only charts require it.
        type: str
        default: ""
      addon_kustomize: &kustomize
        description:
          - The name or path of the kustomize binary. Defaults to C(kustomize) in E(PATH). Only kustomizations and
            C(patches) require it.
        type: str
        default: ""
      addon_kustomize_allow: &kustomize_allow
        description:
          - The kustomize features to enable. V(remote) allows remote bases and files, V(helm) allows C(helmCharts), and
            V(plugins) allows exec and container plugins.
          - These features let anyone who can commit to the repository access the network or run commands on this host.
        type: list
        elements: str
        choices: [remote, helm, plugins]
        default: []
      addon_command_timeout: &command_timeout
        description:
          - The timeout in seconds for each C(helm), C(kustomize) or C(git fetch) command.
        type: int
        default: 120
      addon_cache_dir: &cache_dir
        description:
          - The cache directory for charts, clones and rendered manifests. Keep it private, because it contains rendered Secrets.
          - Defaults to C(rendimiento-addons/sources) in E(XDG_CACHE_HOME) or C(~/.cache).
        type: path
        default: ""
      addon_expect_plan:
        description:
          - The reviewed plan. Pass the path or the content of a preview's O(addon_plan_file), or its C(addon_plan) stat.
          - An add-on fails without any change if its plan differs from the reviewed plan, or if it has unreviewed changes.
          - An empty string is rejected, so that an unset pipeline variable cannot skip the review.
        type: raw
        default: null
      addon_expect_digest:
        description:
          - The digests of the reviewed plans, as an alternative to O(addon_expect_plan). Pass one digest, a string of the form
            V(NAME:DIGEST,NAME:DIGEST) as the preview prints it, or a map of add-on names to digests.
        type: raw
        default: null
      addon_started_by:
        description:
          - The user or job to name in the sync history.
          - Defaults to the current AWX, GitHub Actions, GitLab or Jenkins job, or else to C(user@host).
        type: str
        default: ""
      addon_fail_on:
        description:
          - The results that fail the play. A failure to write a status or release a lock always fails it.
          - V(Error), V(Blocked) and V(OutOfSync) match the phase of an add-on. V(unknown) matches objects that could not be
            checked. V(changes) matches changes that are still pending, which includes all changes in check mode.
          - V(PauseExpired) matches an add-on that is still paused after the end time of its pause.
        type: list
        elements: str
        choices: [Error, Blocked, OutOfSync, unknown, changes, PauseExpired]
        default: [Error]
      addon_workers:
        description:
          - The maximum number of concurrent API requests.
        type: int
        default: 8
      addon_summary_file: &summary_file
        description:
          - Writes the summary to this file as JSON, also in check mode.
        type: path
        default: ""
      addon_preview_file:
        description:
          - Writes all plans to this file as Markdown for a pull request comment, also in check mode. Secrets are redacted.
        type: path
        default: ""
      addon_preview_size:
        description:
          - The maximum size of O(addon_preview_file) in bytes. Use at least V(500), or V(0) for no limit. The default fits
            in a GitHub comment.
        type: int
        default: 60000
      addon_plan_file:
        description:
          - Writes all plans to this file as JSON, also in check mode. Secrets are redacted. See C(docs/plan.schema.json) for
            the format.
        type: path
        default: ""
      addon_keep_run:
        description:
          - Keeps the run directory for debugging. The directory contains the cluster credentials.
        type: bool
        default: false

  tests:
    short_description: Run the test hooks of add-ons
    version_added: 0.1.0
    description:
      - Runs the C(test) hooks of the add-ons that are synced at this commit, as C(helm test) does. The
        C(rendimiento.addons.tests) playbook runs this entry point.
      - If a test fails, the role prints the end of its log, tests the other add-ons, and then fails the play. The phase of
        the Addon resource does not change.
      - Check mode counts the tests without running them. Add diff mode to show them.
    author:
      - The rendimiento.addons authors
    options:
      addon_repo: *repo
      addon_revision: *revision
      addon_path: *path
      addon_only: *only
      addon_kubeconfig: *kubeconfig
      addon_context: *context
      addon_impersonate: *impersonate
      addon_state_namespace: *state_namespace
      addon_helm: *helm
      addon_kustomize: *kustomize
      addon_kustomize_allow: *kustomize_allow
      addon_command_timeout: *command_timeout
      addon_cache_dir: *cache_dir
      addon_summary_file: *summary_file
