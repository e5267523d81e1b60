"""Who a client is to the API server."""

from __future__ import annotations

from .client import ApiError, Client

_REVIEWS = "/apis/authentication.k8s.io/v1/selfsubjectreviews"


def user_of(client: Client) -> str:
    """The name that the audit log has, too; empty when the server does not tell, as before Kubernetes 1.28.

    :raises ClusterError: the server does not answer.
    """
    review = {"apiVersion": "authentication.k8s.io/v1", "kind": "SelfSubjectReview"}
    try:
        return str(client.post(_REVIEWS, review).body["status"]["userInfo"]["username"])
    except ApiError:
        return ""
