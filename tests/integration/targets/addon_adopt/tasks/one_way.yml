---
- name: Install something with kubectl
  ansible.builtin.command:
    argv: ["{{ addon_test_kubectl }}", --kubeconfig, "{{ addon_test_kubeconfig }}", apply, --filename, "-"]
    stdin: |
      apiVersion: v1
      kind: ConfigMap
      metadata: {name: by-hand, namespace: default, labels: {app: by-hand}}
      data: {level: info}
  changed_when: true

- name: Preview its files
  rendimiento.addons.addon_adopt:
    repo: "{{ addon_test_repository }}"
    kubeconfig: "{{ addon_test_kubeconfig }}"
    cache_dir: "{{ addon_test_repository }}-{{ way }}"
    name: by-hand
    namespace: default
    selector: app=by-hand
  check_mode: true
  diff: true
  register: drafted

- name: Fail without a release of this name
  rendimiento.addons.addon_adopt:
    repo: "{{ addon_test_repository }}"
    kubeconfig: "{{ addon_test_kubeconfig }}"
    namespace: default
    release: nobody
  register: unknown
  ignore_errors: true

- name: Check what came out
  ansible.builtin.assert:
    that:
      - drafted.proven
      - drafted.written == ["by-hand/configmap-by-hand.yaml", "addons/by-hand.yaml"]
      - "'has no Helm release nobody' in unknown.msg"
    quiet: true

- name: Keep it
  ansible.builtin.set_fact:
    both_ways: "{{ both_ways | default({}) | combine({way: {'drafted': drafted, 'unknown': unknown}}) }}"
