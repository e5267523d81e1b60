"""The command lines of the cluster components. All components listen only on 127.0.0.1."""

from __future__ import annotations

from pathlib import Path

from .certificates import Certificates
from .directory import ClusterDirectory
from .ports import Ports
from .processes import Component

PACKAGE_DIRECTORY = Path(__file__).resolve().parent
SERVICE_CIDR = "10.96.0.0/16"

# High enough to disable client-side throttling, which a local cluster does not need.
REQUESTS_PER_SECOND = 5000


def etcd(directory: ClusterDirectory, certificates: Certificates, ports: Ports) -> Component:
    """Return the etcd component."""
    return Component(
        name="etcd",
        binary="etcd",
        arguments=(
            "--name=local-cluster",
            f"--data-dir={directory.etcd_data}",
            # Data survives a process crash, but not a power failure.
            "--unsafe-no-fsync",
            "--log-level=warn",
            f"--listen-client-urls=https://127.0.0.1:{ports.etcd}",
            f"--advertise-client-urls=https://127.0.0.1:{ports.etcd}",
            "--client-cert-auth",
            f"--trusted-ca-file={certificates.etcd_ca_cert}",
            f"--cert-file={certificates.cert_path('etcd')}",
            f"--key-file={certificates.key_path('etcd')}",
            # etcd requires a peer port even without peers.
            "--listen-peer-urls=http://127.0.0.1:0",
        ),
    )


def api_server(directory: ClusterDirectory, certificates: Certificates, ports: Ports) -> Component:
    """Return the kube-apiserver component."""
    return Component(
        name="kube-apiserver",
        binary="kube-apiserver",
        arguments=(
            f"--etcd-servers=https://127.0.0.1:{ports.etcd}",
            f"--etcd-cafile={certificates.etcd_ca_cert}",
            f"--etcd-certfile={certificates.cert_path('etcd-client')}",
            f"--etcd-keyfile={certificates.key_path('etcd-client')}",
            "--bind-address=127.0.0.1",
            f"--secure-port={ports.api_server}",
            f"--tls-cert-file={certificates.cert_path('kube-apiserver')}",
            f"--tls-private-key-file={certificates.key_path('kube-apiserver')}",
            f"--client-ca-file={certificates.ca_cert}",
            "--authorization-mode=RBAC",
            "--service-account-issuer=https://kubernetes.default.svc",
            f"--service-account-key-file={certificates.service_account_public_key}",
            f"--service-account-signing-key-file={certificates.service_account_key}",
            f"--service-cluster-ip-range={SERVICE_CIDR}",
            # The endpoint reconciler rejects a loopback address for the `kubernetes` Service.
            "--endpoint-reconciler-type=none",
            "--allow-privileged=true",
            "--profiling=false",
            # By default, the API server connects to a kubelet by node name, which does not resolve here.
            "--kubelet-preferred-address-types=InternalIP",
            f"--requestheader-client-ca-file={certificates.front_proxy_ca_cert}",
            "--requestheader-allowed-names=front-proxy-client",
            "--requestheader-username-headers=X-Remote-User",
            "--requestheader-group-headers=X-Remote-Group",
            "--requestheader-extra-headers-prefix=X-Remote-Extra-",
            f"--proxy-client-cert-file={certificates.cert_path('front-proxy-client')}",
            f"--proxy-client-key-file={certificates.key_path('front-proxy-client')}",
            f"--audit-policy-file={PACKAGE_DIRECTORY / 'audit-policy.yaml'}",
            f"--audit-log-path={directory.audit_log}",
            # Disable log rotation, because tests read the log from a saved offset.
            "--audit-log-maxsize=0",
        ),
    )


def controller_manager(directory: ClusterDirectory, certificates: Certificates) -> Component:
    """Return the kube-controller-manager component."""
    return Component(
        name="kube-controller-manager",
        binary="kube-controller-manager",
        arguments=(
            f"--kubeconfig={directory.internal_kubeconfig('kube-controller-manager')}",
            f"--service-account-private-key-file={certificates.service_account_key}",
            f"--root-ca-file={certificates.ca_cert}",
            "--leader-elect=false",
            "--secure-port=0",
            # There is no metrics API, so this controller would only write error conditions at unpredictable times.
            "--controllers=*,-horizontalpodautoscaling",
            # By default, a PVC that is created before its PV waits up to 15 seconds to be bound.
            "--pvclaimbinder-sync-period=1s",
            f"--kube-api-qps={REQUESTS_PER_SECOND}",
            f"--kube-api-burst={2 * REQUESTS_PER_SECOND}",
        ),
    )


def scheduler(directory: ClusterDirectory) -> Component:
    """Return the kube-scheduler component."""
    return Component(
        name="kube-scheduler",
        binary="kube-scheduler",
        arguments=(
            f"--kubeconfig={directory.internal_kubeconfig('kube-scheduler')}",
            "--leader-elect=false",
            "--secure-port=0",
            f"--kube-api-qps={REQUESTS_PER_SECOND}",
            f"--kube-api-burst={2 * REQUESTS_PER_SECOND}",
        ),
    )


def kubelet(directory: ClusterDirectory) -> Component:
    """Return the kubelet simulator component."""
    return Component(name="kubelet", binary="python", arguments=("-m", "local_cluster.kubelet", str(directory.path)))
