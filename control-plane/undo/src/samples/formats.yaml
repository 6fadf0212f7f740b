# The objects that capture-formats.sh creates.
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, labels: {app: web}, annotations: {team: shop, deployment.kubernetes.io/revision: "7"}}
spec:
  replicas: 0
  selector: {matchLabels: {app: web}}
  strategy: {rollingUpdate: {maxSurge: 50%, maxUnavailable: 0}}
  template:
    metadata: {labels: {app: web}}
    spec:
      automountServiceAccountToken: false
      securityContext: {supplementalGroups: [0, 300]}
      tolerations: [{operator: Exists, effect: NoExecute, tolerationSeconds: -1}]
      volumes: [{name: scratch, emptyDir: {}}, {name: settings, configMap: {name: web}}]
      containers:
        - name: web
          image: web:1
          args: [serve, ""]
          resources: {limits: {cpu: 500m, memory: 1Gi}}
          readinessProbe: {grpc: {port: 80}}
---
apiVersion: v1
kind: Node
metadata: {name: web, labels: {empty: ""}}
spec: {unschedulable: true}
status: {capacity: {cpu: "2"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: web}
rules: []
aggregationRule: {clusterRoleSelectors: [{matchLabels: {app: web}}]}
---
apiVersion: batch/v1
kind: Job
metadata: {name: web}
spec:
  manualSelector: true
  selector: {matchLabels: {app: job}}
  template: {metadata: {labels: {app: job}}, spec: {restartPolicy: Never, containers: [{name: job, image: job}]}}
---
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata: {name: web}
spec: {renewTime: "2026-01-02T03:04:05.678900Z"}
---
apiVersion: v1
kind: Secret
metadata:
  name: web
  labels: {owner: helm, status: uninstalling}
  annotations: {kubernetes.io/service-account.uid: account}
  finalizers: [example.com/cleanup]
  ownerReferences:
    - {apiVersion: v1, kind: Node, name: a, uid: first, controller: true}
    - {apiVersion: v1, kind: Node, name: b, uid: second}
data: {binary: /wD+, empty: ""}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  type: LoadBalancer
  clusterIP: 10.96.0.77
  externalTrafficPolicy: Local
  healthCheckNodePort: 30001
  selector: {app: web}
  ports: [{port: 80, targetPort: http, nodePort: 30077}]
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: web, annotations: {team: shop, pv.kubernetes.io/bind-completed: "yes"}}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}, volumeName: web}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: web}
spec:
  accessModes: [ReadWriteOnce]
  capacity: {storage: 1Gi}
  persistentVolumeReclaimPolicy: Delete
  awsElasticBlockStore: {volumeID: "aws://us-east-1a/vol-1"}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: widgets.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {plural: widgets, kind: Widget}
  # With one version, the API server never calls the webhook.
  conversion: {strategy: Webhook, webhook: {conversionReviewVersions: [v1], clientConfig: {url: "https://127.0.0.1:6443"}}}
  versions:
    - name: v1
      served: true
      storage: true
      schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
      subresources: {scale: {specReplicasPath: .spec.replicas, statusReplicasPath: .status.replicas}}
      additionalPrinterColumns: [{name: Size, type: integer, jsonPath: .spec.size}]
