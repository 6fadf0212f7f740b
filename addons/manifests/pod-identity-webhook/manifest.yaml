apiVersion: v1
kind: ServiceAccount
metadata:
  name: pod-identity-webhook
  namespace: kube-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: pod-identity-webhook
rules:
- apiGroups: [""]
  resources: [serviceaccounts]
  verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: pod-identity-webhook
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: pod-identity-webhook}
subjects:
- {kind: ServiceAccount, name: pod-identity-webhook, namespace: kube-system}
---
$if: "${tls.certificate}"
apiVersion: v1
kind: Secret
metadata:
  name: pod-identity-webhook-tls
  namespace: kube-system
type: kubernetes.io/tls
data: {tls.crt: "${tls.certificate}", tls.key: "${tls.key}"}
---
apiVersion: v1
kind: Service
metadata:
  name: pod-identity-webhook
  namespace: kube-system
spec:
  selector: {k8s-app: pod-identity-webhook}
  ports:
  - {name: https, port: 443, targetPort: https, protocol: TCP}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: pod-identity-webhook
  namespace: kube-system
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {k8s-app: pod-identity-webhook}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: pod-identity-webhook
  namespace: kube-system
spec:
  replicas: 2
  selector:
    matchLabels: {k8s-app: pod-identity-webhook}
  template:
    metadata:
      labels: {k8s-app: pod-identity-webhook}
    spec:
      serviceAccountName: pod-identity-webhook
      priorityClassName: system-cluster-critical
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels: {k8s-app: pod-identity-webhook}
      # It can change any Pod, which is too privileged for a worker.
      nodeSelector: {kubernetes.io/os: linux, node-role.kubernetes.io/control-plane: ""}
      tolerations:
      - {key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule}
      - {key: node-role.kubernetes.io/master, operator: Exists, effect: NoSchedule}
      securityContext: {runAsNonRoot: true, runAsUser: 65534, runAsGroup: 65534, fsGroup: 65534}
      containers:
      - name: webhook
        image: "${image.pod-identity-webhook}"
        command: [/webhook]
        args:
        - --port=8443
        # Read the certificate from files instead of submitting a CSR.
        - --in-cluster=false
        - --tls-cert=/tls/tls.crt
        - --tls-key=/tls/tls.key
        - --token-audience=sts.amazonaws.com
        - --aws-default-region=${aws.region}
        - --sts-regional-endpoint=true
        # A Pod that is created together with its service account can arrive before the cache has the account.
        - --service-account-lookup-grace-period=1s
        ports:
        - {name: https, containerPort: 8443, protocol: TCP}
        - {name: metrics, containerPort: 9999, protocol: TCP}
        livenessProbe:
          httpGet: {path: /healthz, port: https, scheme: HTTPS}
          initialDelaySeconds: 30
          timeoutSeconds: 5
          failureThreshold: 5
        readinessProbe:
          httpGet: {path: /healthz, port: https, scheme: HTTPS}
          periodSeconds: 5
          timeoutSeconds: 5
        # Keep serving until the API servers have seen the endpoint go.
        lifecycle:
          preStop:
            sleep: {seconds: 5}
        resources:
          requests: {cpu: 10m, memory: 32Mi}
        securityContext: "${security.restricted}"
        volumeMounts:
        - {name: tls, mountPath: /tls, readOnly: true}
      volumes:
      - {name: tls, secret: {secretName: pod-identity-webhook-tls}}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  name: pod-identity-webhook
webhooks:
- name: pod-identity-webhook.amazonaws.com
  clientConfig:
    service: {name: pod-identity-webhook, namespace: kube-system, path: /mutate, port: 443}
    caBundle: "${tls.certificate}"
  rules:
  - {operations: [CREATE], apiGroups: [""], apiVersions: [v1], resources: [pods]}
  objectSelector:
    matchExpressions:
    - {key: eks.amazonaws.com/skip-pod-identity-webhook, operator: DoesNotExist}
  # With Fail, no Pod could start while the webhook is down, including its own and the CNI's.
  failurePolicy: Ignore
  timeoutSeconds: 5
  # Covers the sidecars that later webhooks add.
  reinvocationPolicy: IfNeeded
  sideEffects: None
  # It answers with no other version.
  admissionReviewVersions: [v1beta1]
# Refuses the Pods that may have a role while the webhook is down. An admission policy could read the role from its
# parameter, but then no aggregated API server would become ready without permission to list service accounts.
- name: required.pod-identity-webhook.amazonaws.com
  clientConfig:
    service: {name: pod-identity-webhook, namespace: kube-system, path: /mutate, port: 443}
    caBundle: "${tls.certificate}"
  rules:
  - {operations: [CREATE], apiGroups: [""], apiVersions: [v1], resources: [pods]}
  namespaceSelector:
    matchExpressions:
    - {key: kubernetes.io/metadata.name, operator: NotIn, values: [kube-system]}
    - {key: control-plane.e2d/pod-identity, operator: NotIn, values: [optional]}
  objectSelector:
    matchExpressions:
    - {key: eks.amazonaws.com/skip-pod-identity-webhook, operator: DoesNotExist}
  matchConditions:
  - name: has-own-service-account
    expression: object.spec.?serviceAccountName.orValue('default') != 'default'
  # A CNI uses the host's network, and the webhook cannot start without it.
  - name: uses-pod-network
    expression: "!object.spec.?hostNetwork.orValue(false)"
  - name: has-no-token
    expression: >-
      !object.spec.?volumes.orValue([]).exists(volume, volume.name == 'aws-iam-token') &&
      !object.spec.containers.exists(container,
      container.?env.orValue([]).exists(variable, variable.name == 'AWS_WEB_IDENTITY_TOKEN_FILE'))
  failurePolicy: Fail
  timeoutSeconds: 5
  sideEffects: None
  admissionReviewVersions: [v1beta1]
