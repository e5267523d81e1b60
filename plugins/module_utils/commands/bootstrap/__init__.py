"""Install and remove the CRD, the state namespace and the RBAC objects."""
