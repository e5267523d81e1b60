---
argument_specs:
  main:
    short_description: Keep the add-ons of a cluster equal to a gitops repository
    version_added: 0.1.0
    description:
      - Reads the definition files of a gitops repository at one commit, plans every add-on against the live cluster, and then
        converges those that have something to do, one after another with dependencies first.
      - One add-on's failure is its own. The others go on, and those that depend on it are skipped with the reason. What makes
        the play fail is decided at the end, by O(addon_fail_on).
      - The cluster has to be prepared once with the playbook C(rendimiento.addons.bootstrap).
      - The playbook C(rendimiento.addons.sync) is a play with this role.
      - The role is for one host with C(connection=local) and without become. On another host all steps run as modules, and all
        paths are those of that host.
      - Check mode is supported in full. It ends after the plans and the summary, and writes nothing to the cluster.
      - Diff mode is supported in full. In check mode it shows every object that would change, otherwise every object that did,
        and what is held back.
      - A second run with nothing changed reports no change and writes nothing to what add-ons install or to their records.
    author:
      - The rendimiento.addons authors
    options:
      addon_repo: &repo
        description:
          - A git checkout, a folder inside one, or the URL of a git repository. All paths are relative to it.
          - What is read is a commit, never uncommitted changes. Those are named in a warning.
          - A URL is V(https://), V(ssh://), V(git@host:path) or V(file://), without credentials in it. It is fetched into
            O(addon_cache_dir), and git logs in by its own configuration, such as a credential helper or an SSH key.
        type: str
        required: true
      addon_revision: &revision
        description:
          - Branch, tag or commit to read. If empty, the checkout's C(HEAD), or the default branch of the URL.
          - Where a branch and a tag have the same name, write V(refs/heads/NAME) or V(refs/tags/NAME).
        type: str
        default: ""
      addon_path: &path
        description:
          - Folder with the definition files. With one folder per cluster, one repository can serve several clusters.
        type: str
        default: addons
      addon_only: &only
        description:
          - Names of the add-ons that this run is about; all if empty. The others stay untouched.
        type: list
        elements: str
        default: []
      addon_rehearse_uninstall:
        description:
          - Add-ons that a preview takes for marked and removed, so that it rehearses their uninstall. Check mode only.
        type: list
        elements: str
        default: []
      addon_kubeconfig: &kubeconfig
        description:
          - Kubeconfig file. If empty, the environment variable E(K8S_AUTH_KUBECONFIG) and the other C(K8S_AUTH_*) variables are
            used, then E(KUBECONFIG), then C(~/.kube/config), then the service account of the pod that this runs in.
        type: path
        default: ""
      addon_context: &context
        description:
          - Context of the kubeconfig. If empty, E(K8S_AUTH_CONTEXT), then the current one.
        type: str
        default: ""
      addon_impersonate: &impersonate
        description:
          - User that the run acts as in everything that add-ons install. The account that the bootstrap makes is
            V(system:serviceaccount:rendimiento-system:rendimiento-addons). Records and locks are always written by the caller.
          - If empty, the caller does it all.
        type: str
        default: ""
      addon_state_namespace: &state_namespace
        description:
          - Namespace of the hash key, the locks and the tombstones. The same as for the bootstrap.
        type: str
        default: rendimiento-system
      addon_helm: &helm
        description:
          - The C(helm) program, version 4, a name or a path. If empty, C(helm) is looked for in E(PATH). Only add-ons that
            are charts need it.
        type: str
        default: ""
      addon_kustomize: &kustomize
        description:
          - The C(kustomize) program, a name or a path. If empty, C(kustomize) is looked for in E(PATH). Only add-ons that are
            kustomizations, or have C(patches), need it.
        type: str
        default: ""
      addon_kustomize_allow: &kustomize_allow
        description:
          - What a kustomization may do beyond reading files of its repository. Each of these lets whoever writes to the
            repository reach the network, or run programs, on the machine that runs this.
          - V(remote) allows bases and files from other places, V(helm) allows C(helmCharts), V(plugins) allows generators and
            transformers that are programs or containers.
        type: list
        elements: str
        choices:
          - remote
          - helm
          - plugins
        default: []
      addon_program_seconds: &program_seconds
        description:
          - How long one call of C(helm), C(kustomize) or a fetch of C(git) may take, at least 1.
        type: int
        default: 120
      addon_cache_dir: &cache_dir
        description:
          - Folder for charts, renders and clones that later runs use again, for this user alone. It holds Secrets as they are
            rendered. A run without it does the same, and takes longer.
          - If empty, C(rendimiento-addons/sources) in E(XDG_CACHE_HOME) or C(~/.cache).
        type: path
        default: ""
      addon_expect_plan:
        description:
          - The plan that was reviewed, as the path of the file that a preview wrote to O(addon_plan_file), as its content,
            or as the stat C(addon_plan) of that preview.
          - An add-on that moved since, or that has changes and was not reviewed, ends as Error that names the objects.
            Nothing of it is applied.
          - An empty text is refused, so that a variable which a pipeline did not set approves nothing.
        type: raw
        default: null
      addon_expect_digest:
        description:
          - The same by digests alone, as one digest, as V(NAME:DIGEST,NAME:DIGEST) like a preview prints it, or as a mapping
            of names to digests. The error names the add-on.
        type: raw
        default: null
      addon_started_by:
        description:
          - Who or what started the run, for the history of the records.
          - If empty, the job of AWX, GitHub Actions, GitLab or Jenkins that the environment tells, else C(account@host).
        type: str
        default: ""
      addon_fail_on:
        description:
          - What makes the play fail at the end.
          - V(Error), V(Blocked) and V(OutOfSync) are phases. V(unknown) means objects that could not be checked. V(changes)
            means changes that are still pending at the end, which in check mode are all of them.
          - Records and locks that could not be written make it fail in any case.
        type: list
        elements: str
        choices:
          - Error
          - Blocked
          - OutOfSync
          - unknown
          - changes
        default:
          - Error
      addon_workers:
        description:
          - Requests that one step sends at the same time.
        type: int
        default: 8
      addon_summary_file: &summary_file
        description:
          - File that the summary is written to, as JSON, in check mode, too. None if empty.
        type: path
        default: ""
      addon_preview_file:
        description:
          - File that a preview of all plans is written to, as Markdown for a comment at a pull request, in check mode, too.
            In a real run it holds what was planned. Secrets are masked. None if empty.
        type: path
        default: ""
      addon_preview_size:
        description:
          - Most bytes of O(addon_preview_file), at least 500; V(0) for no limit. What is cut is told in it. The default is
            what a comment on GitHub can take.
        type: int
        default: 60000
      addon_plan_file:
        description:
          - File that all plans are written to, as JSON with a patch (RFC 6902) for each object that would change, secrets
            masked. C(docs/plan.schema.json) of the collection is its JSON Schema. None if empty.
        type: path
        default: ""
      addon_keep_run:
        description:
          - Whether the run directory stays, to look at. It holds the login of the run.
        type: bool
        default: false

  tests:
    short_description: Run the test hooks of add-ons
    version_added: 0.1.0
    description:
      - Runs the hooks of the event C(test), as C(helm test) does, for add-ons that are synced at this commit. It syncs nothing.
      - A test that fails shows the end of its log, and fails the play when all add-ons are through. The phase of the record
        stays as it is.
      - In check mode it tells how many tests there are, with diff mode which.
      - The playbook C(rendimiento.addons.tests) is a play with this entry point.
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
      addon_program_seconds: *program_seconds
      addon_cache_dir: *cache_dir
      addon_summary_file: *summary_file
