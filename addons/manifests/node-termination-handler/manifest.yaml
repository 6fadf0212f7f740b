apiVersion: v1
kind: ServiceAccount
metadata:
  name: aws-node-termination-handler
  namespace: kube-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: aws-node-termination-handler
rules:
- apiGroups: [""]
  resources: [nodes]
  verbs: [get, list, patch, update]
- apiGroups: [""]
  resources: [pods]
  verbs: [get, list]
- apiGroups: [""]
  resources: [pods/eviction]
  verbs: [create]
- apiGroups: [apps]
  resources: [daemonsets]
  verbs: [get]
- apiGroups: ["", events.k8s.io]
  resources: [events]
  verbs: [create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: aws-node-termination-handler
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: aws-node-termination-handler}
subjects:
- {kind: ServiceAccount, name: aws-node-termination-handler, namespace: kube-system}
---
$if: "${termination.webhook}"
apiVersion: v1
kind: Secret
metadata:
  name: aws-node-termination-handler
  namespace: kube-system
type: Opaque
data: "${termination.webhook}"
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: aws-node-termination-handler
  namespace: kube-system
spec:
  replicas: 1
  selector:
    matchLabels: {k8s-app: aws-node-termination-handler}
  template:
    metadata:
      labels: {k8s-app: aws-node-termination-handler}
      annotations:
        iam.amazonaws.com/role: "${pod_role.node-termination-handler}"
        checksum/webhook: "${termination.checksum}"
        ad.datadoghq.com/aws-node-termination-handler.check_names: '["openmetrics"]'
        ad.datadoghq.com/aws-node-termination-handler.init_configs: '[{}]'
        ad.datadoghq.com/aws-node-termination-handler.instances: >-
          [{"openmetrics_endpoint": "http://%%host%%:9092/metrics", "namespace": "kubernetes.aws-node-termination-handler", "metrics": ["actions_node", "events_error"]}]
    spec:
      serviceAccountName: aws-node-termination-handler
      priorityClassName: system-cluster-critical
      nodeSelector: {kubernetes.io/os: linux, node-role.kubernetes.io/control-plane: ""}
      tolerations:
      - {key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule}
      - {key: node-role.kubernetes.io/master, operator: Exists, effect: NoSchedule}
      securityContext: {runAsNonRoot: true, runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000}
      containers:
      - name: aws-node-termination-handler
        image: "${image.node-termination-handler}"
        env:
        - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: AWS_REGION, value: "${aws.region}"}
        - {name: AWS_ROLE_ARN, value: "${role_arn.node-termination-handler}", $if: "${web_identity}"}
        - {name: AWS_WEB_IDENTITY_TOKEN_FILE, value: "${web_identity.file}", $if: "${web_identity}"}
        - {name: AWS_STS_REGIONAL_ENDPOINTS, value: regional, $if: "${web_identity}"}
        - {name: QUEUE_URL, value: "${facts.termination_queue_url}"}
        - {name: ENABLE_SQS_TERMINATION_DRAINING, value: "true"}
        # These two poll instance metadata; the queue delivers the same events.
        - {name: ENABLE_SPOT_INTERRUPTION_DRAINING, value: "false"}
        - {name: ENABLE_SCHEDULED_EVENT_DRAINING, value: "false"}
        - {name: CHECK_TAG_BEFORE_DRAINING, value: "true"}
        - {name: MANAGED_TAG, value: "${tag_prefix}k8s-nodegroup"}
        - {name: USE_PROVIDER_ID, value: "true"}
        - {name: EXCLUDE_FROM_LOAD_BALANCERS, value: "true", $if: "${enabled.aws-load-balancer-controller}"}
        - {name: EMIT_KUBERNETES_EVENTS, value: "true"}
        - {name: JSON_LOGGING, value: "true"}
        - {name: ENABLE_PROMETHEUS_SERVER, value: "true"}
        - {name: PROMETHEUS_SERVER_PORT, value: "9092"}
        - {name: ENABLE_PROBES_SERVER, value: "true"}
        - {name: PROBES_SERVER_PORT, value: "8080"}
        ports:
        - {name: health, containerPort: 8080, protocol: TCP}
        - {name: metrics, containerPort: 9092, protocol: TCP}
        livenessProbe:
          httpGet: {path: /healthz, port: health}
          initialDelaySeconds: 30
          timeoutSeconds: 5
          failureThreshold: 5
        envFrom:
          $if: "${termination.webhook}"
          $value: [{secretRef: {name: aws-node-termination-handler}}]
        resources:
          requests: {cpu: 100m, memory: 128Mi}
          limits: {memory: 256Mi}
        securityContext: "${security.restricted}"
        volumeMounts: {$if: "${web_identity}", $value: ["${web_identity.mount}"]}
      volumes: {$if: "${web_identity}", $value: ["${web_identity.volume}"]}
