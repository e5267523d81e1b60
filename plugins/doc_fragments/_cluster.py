"""Options for the connection to the cluster."""

from __future__ import annotations


class ModuleDocFragment:
    """This fragment is private to the collection."""

    DOCUMENTATION = r"""
options:
  kubeconfig:
    description:
      - The path of a kubeconfig file, or several paths separated by C(:). Inline content is not supported.
      - If not set, the module tries O(host) (unless O(context) is set), E(KUBECONFIG), C(~/.kube/config) and the
        in-cluster service account, in this order.
      - Can also be set with the E(K8S_AUTH_KUBECONFIG) environment variable.
    type: path
  context:
    description:
      - The kubeconfig context. Defaults to the current context.
      - Can also be set with the E(K8S_AUTH_CONTEXT) environment variable.
    type: str
  host:
    description:
      - The URL of the API server. With O(kubeconfig) or O(context), it overrides only the server address.
      - Can also be set with the E(K8S_AUTH_HOST) environment variable.
    type: str
  api_key:
    description:
      - The bearer token.
      - Can also be set with the E(K8S_AUTH_API_KEY) environment variable.
    type: str
  username:
    description:
      - The user name for basic authentication.
      - Can also be set with the E(K8S_AUTH_USERNAME) environment variable.
    type: str
  password:
    description:
      - The password for basic authentication.
      - Can also be set with the E(K8S_AUTH_PASSWORD) environment variable.
    type: str
  ca_cert:
    description:
      - The path of the CA bundle for verifying the API server.
      - Can also be set with the E(K8S_AUTH_SSL_CA_CERT) environment variable.
    type: path
    aliases: [ssl_ca_cert]
  client_cert:
    description:
      - The path of the client certificate.
      - Can also be set with the E(K8S_AUTH_CERT_FILE) environment variable.
    type: path
    aliases: [cert_file]
  client_key:
    description:
      - The path of the client key. Omit it if O(client_cert) contains the key.
      - Can also be set with the E(K8S_AUTH_KEY_FILE) environment variable.
    type: path
    aliases: [key_file]
  validate_certs:
    description:
      - Set to V(false) to skip the verification of the API server's certificate. Overrides the kubeconfig.
      - Can also be set with the E(K8S_AUTH_VERIFY_SSL) environment variable.
    type: bool
    aliases: [verify_ssl]
  proxy:
    description:
      - The URL of the proxy. Defaults to C(proxy-url) in the kubeconfig, or else to E(HTTPS_PROXY) and E(NO_PROXY).
      - Can also be set with the E(K8S_AUTH_PROXY) environment variable.
    type: str
  no_proxy:
    description:
      - A comma-separated list of hosts that bypass any proxy.
      - Can also be set with the E(K8S_AUTH_NO_PROXY) environment variable.
    type: str
  tls_server_name:
    description:
      - The name to verify in the API server's certificate, if it differs from the host in the URL.
      - Can also be set with the E(K8S_AUTH_TLS_SERVER_NAME) environment variable.
    type: str
notes:
  - O(api_key), O(username) and O(client_cert) override the credentials in the kubeconfig.
  - With the C(local) connection, the files in O(kubeconfig), O(ca_cert), O(client_cert) and O(client_key) can be
    encrypted with Ansible Vault. The controller decrypts them. Only the cluster and credentials of the selected context
    are written to the run directory.
requirements:
  - python >= 3.11
  - kubernetes
  - PyYAML
  - jsonpatch
  - jsonschema
"""

    STATE_NAMESPACE = r"""
options:
  state_namespace:
    description:
      - The namespace for the hash key, locks, tombstones and the impersonated service account.
    type: str
    default: rendimiento-system
"""

    IMPERSONATE = r"""
options:
  impersonate:
    description:
      - The user to impersonate when reading and writing the objects of add-ons, such as
        V(system:serviceaccount:rendimiento-system:rendimiento-addons).
      - Addon resources and the state namespace are always accessed without impersonation.
    type: str
    default: ''
"""
