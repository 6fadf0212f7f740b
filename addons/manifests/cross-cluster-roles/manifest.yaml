apiVersion: v1
kind: ServiceAccount
metadata:
  name: thunder-cross-cluster-admin
  namespace: kube-system
---
# roleRef is immutable, so the name includes the role.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: "thunder-cross-cluster:${cross_cluster.role}"
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "${cross_cluster.role}"}
subjects:
- {kind: ServiceAccount, name: thunder-cross-cluster-admin, namespace: kube-system}
---
$each: "${cross_cluster.namespaces}"
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: thunder-cross-cluster-admin
  namespace: "${item}"
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: admin}
subjects:
- {kind: ServiceAccount, name: thunder-cross-cluster-admin, namespace: kube-system}
