# RBAC for control plane components. The controller manager, the scheduler and kubelets use built-in roles.

# API server access to kubelets: logs, exec, port-forward.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: system:kube-apiserver-to-kubelet
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "system:kubelet-api-admin"}
subjects:
- {apiGroup: rbac.authorization.k8s.io, kind: User, name: kube-apiserver-kubelet-client}
---
# Monitoring agents that scrape the components' metrics.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: thunder:controller-metrics
rules:
- nonResourceURLs: [/healthz, /livez, /metrics, /metrics/slis, /readyz, /version]
  verbs: [get]
- apiGroups: [""]
  resources: [nodes/metrics, nodes/stats]
  verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: thunder:controller-metrics
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "thunder:controller-metrics"}
subjects:
- {apiGroup: rbac.authorization.k8s.io, kind: Group, name: "thunder:controller-monitoring"}
---
# aws-iam-authenticator: reads identity mappings from the aws-auth ConfigMap and its custom resources.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: aws-iam-authenticator
rules:
- apiGroups: [iamauthenticator.k8s.aws]
  resources: [iamidentitymappings]
  verbs: [get, list, watch]
- apiGroups: [iamauthenticator.k8s.aws]
  resources: [iamidentitymappings/status]
  verbs: [patch, update]
- apiGroups: [""]
  resources: [events]
  verbs: [create, patch, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: aws-iam-authenticator
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: aws-iam-authenticator}
subjects:
- {apiGroup: rbac.authorization.k8s.io, kind: Group, name: aws-iam-authenticator}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: aws-iam-authenticator
  namespace: kube-system
rules:
- apiGroups: [""]
  resources: [configmaps]
  resourceNames: [aws-auth]
  verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: aws-iam-authenticator
  namespace: kube-system
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: aws-iam-authenticator}
subjects:
- {apiGroup: rbac.authorization.k8s.io, kind: Group, name: aws-iam-authenticator}
---
# Workers may submit CSRs. The `nodeclient` role is deliberately not bound: it would approve any Node name,
# including a controller's. The node controller approves first certificates instead.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: control-plane:kubelet-bootstrap
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "system:node-bootstrapper"}
subjects:
- {apiGroup: rbac.authorization.k8s.io, kind: Group, name: "system:bootstrappers"}
---
# RBAC cannot limit which fields of a Node the node controller patches.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: node-controller.control-plane.e2d
spec:
  matchConstraints:
    resourceRules:
    - {operations: [UPDATE], apiGroups: [""], apiVersions: [v1], resources: [nodes]}
  matchConditions:
  - name: is-node-controller
    expression: "'cloud-lifecycle-controller' in request.userInfo.?groups.orValue([])"
  validations:
  - message: the node controller may change only the out-of-service taint
    reason: Forbidden
    expression: >-
      object.spec.?taints.orValue([]).filter(taint, taint.key != 'node.kubernetes.io/out-of-service') ==
      oldObject.spec.?taints.orValue([]).filter(taint, taint.key != 'node.kubernetes.io/out-of-service')
  - message: the node controller may label only a Node that registered as a controller
    reason: Forbidden
    expression: >-
      object.metadata.?labels.orValue({}) == oldObject.metadata.?labels.orValue({}) ||
      'node.kubernetes.io/controller' in oldObject.metadata.?labels.orValue({})
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: node-controller.control-plane.e2d
spec:
  policyName: node-controller.control-plane.e2d
  validationActions: [Deny]
---
# Separate from the role cloud-lifecycle-controller, which a controller of an earlier release resets when it boots.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: control-plane:node-controller
rules:
# Frees the Pods and volumes of terminated instances.
- apiGroups: [""]
  resources: [nodes]
  verbs: [patch]
- apiGroups: [""]
  resources: [pods]
  verbs: [list, delete]
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [list]
- apiGroups: [storage.k8s.io]
  resources: [volumeattachments]
  verbs: [list]
# Repairs workloads after an outage of the Pod identity webhook.
- apiGroups: [""]
  resources: [serviceaccounts]
  verbs: [list]
- apiGroups: [""]
  resources: [pods/eviction]
  verbs: [create]
- apiGroups: [apps]
  resources: [daemonsets, replicasets, statefulsets]
  verbs: [list]
- apiGroups: [apps]
  resources: [daemonsets/status, replicasets/status, statefulsets/status]
  verbs: [patch]
# Exists only with the add-on aws-load-balancer-controller, which grants the further permissions.
- apiGroups: [""]
  resources: [configmaps]
  resourceNames: [load-balancer-services]
  verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: control-plane:node-controller
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "control-plane:node-controller"}
subjects:
- {apiGroup: rbac.authorization.k8s.io, kind: Group, name: cloud-lifecycle-controller}
---
# The node controller: approves kubelet CSRs and deletes the Nodes of terminated instances.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cloud-lifecycle-controller
rules:
- apiGroups: [""]
  resources: [nodes]
  verbs: [get, list, watch, delete]
- apiGroups: [certificates.k8s.io]
  resources: [certificatesigningrequests]
  verbs: [list]
- apiGroups: [certificates.k8s.io]
  resources: [certificatesigningrequests/approval]
  verbs: [update]
- apiGroups: [certificates.k8s.io]
  resources: [signers]
  resourceNames: [kubernetes.io/kubelet-serving, kubernetes.io/kube-apiserver-client-kubelet]
  verbs: [approve]
- apiGroups: ["", events.k8s.io]
  resources: [events]
  verbs: [create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: cloud-lifecycle-controller
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cloud-lifecycle-controller}
subjects:
- {apiGroup: rbac.authorization.k8s.io, kind: Group, name: cloud-lifecycle-controller}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: cloud-lifecycle-controller
  namespace: kube-system
rules:
# Leader election and instance history. The second name is for images that still run cloud-lifecycle-controller.
- apiGroups: ["", coordination.k8s.io]
  resources: [configmaps, leases]
  verbs: [create]
- apiGroups: ["", coordination.k8s.io]
  resources: [configmaps, leases]
  resourceNames: [node-controller, cloud-lifecycle-controller.nxtlytics.com]
  verbs: [get, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: cloud-lifecycle-controller
  namespace: kube-system
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: cloud-lifecycle-controller}
subjects:
- {apiGroup: rbac.authorization.k8s.io, kind: Group, name: cloud-lifecycle-controller}
---
# The DNS server for Nodes.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: control-plane:dns
rules:
- apiGroups: [""]
  resources: [nodes]
  verbs: [list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: control-plane:dns
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "control-plane:dns"}
subjects:
- {apiGroup: rbac.authorization.k8s.io, kind: Group, name: "control-plane:dns"}
---
# Route failover: one heartbeat Lease per controller. Server-side apply names the Lease even when it creates it.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: route-failover
  namespace: kube-system
rules:
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [list]
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  resourceNames: [route-failover-0, route-failover-1, route-failover-2, route-failover-3, route-failover-4]
  verbs: [create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: route-failover
  namespace: kube-system
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: route-failover}
subjects:
- {apiGroup: rbac.authorization.k8s.io, kind: Group, name: cloud-lifecycle-controller}
