apiVersion: v1
kind: ServiceAccount
metadata:
  name: kube-network-policies
  namespace: kube-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: kube-network-policies
rules:
- apiGroups: [""]
  resources: [namespaces, pods]
  verbs: [list, watch]
- apiGroups: [networking.k8s.io]
  resources: [networkpolicies]
  verbs: [list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: kube-network-policies
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: kube-network-policies}
subjects:
- {kind: ServiceAccount, name: kube-network-policies, namespace: kube-system}
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: kube-network-policies
  namespace: kube-system
spec:
  updateStrategy: {type: RollingUpdate, rollingUpdate: {maxUnavailable: 10%}}
  selector:
    matchLabels: {k8s-app: kube-network-policies}
  template:
    metadata:
      labels: {k8s-app: kube-network-policies}
    spec:
      serviceAccountName: kube-network-policies
      priorityClassName: system-node-critical
      hostNetwork: true
      hostAliases: "${api.host_aliases}"
      nodeSelector: {kubernetes.io/os: linux}
      tolerations:
      - {operator: Exists}
      containers:
      - name: kube-network-policies
        image: "${image.kube-network-policies}"
        command: [/bin/netpol]
        args:
        - --hostname-override=$(NODE_NAME)
        - --nfqueue-id=98
        # By default, a crashed enforcer or a full queue would admit every packet.
        - --fail-open=false
        - --disable-nri
        # ClusterIP routing opens most ports of a controller to the VPC.
        - --metrics-bind-address=127.0.0.1:9080
        env:
        - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
        # A new node's Pods are not isolated until the enforcer runs, so it must not wait for kube-proxy.
        - {name: KUBERNETES_SERVICE_HOST, value: "${api.host}"}
        - {name: KUBERNETES_SERVICE_PORT, value: "${api.port}"}
        readinessProbe:
          httpGet: {host: 127.0.0.1, path: /metrics, port: 9080}
          timeoutSeconds: 5
        resources:
          requests: {cpu: 50m, memory: 64Mi}
        # Upstream's manifest is privileged and mounts containerd's NRI socket, to learn local Pod addresses sooner.
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities: {add: [NET_ADMIN], drop: [ALL]}
          seccompProfile: {type: RuntimeDefault}
