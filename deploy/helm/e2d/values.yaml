# In a checkout, replace localhost with your registry. A tag with another etcd version upgrades etcd.
image: localhost/e2d:0.4.0-etcd-3.6.16
imagePullPolicy: ""
imagePullSecrets: []

# Required: this cluster's own backup store, as s3://BUCKET/PREFIX/, az://CONTAINER/PREFIX/ or gs://BUCKET/PREFIX/.
# A file:// store must be on a volume in extraVolumes that all members share.
snapshotUrl: ""

# Starts a new cluster from the URL of another backup store or of a snapshot file. snapshotUrl must then be empty.
# With `upload`, the members wait until you send them a file.
restoreFrom: ""

# An existing Secret whose entry `backup.key` encrypts the backups.
keySecret: ""

# An existing Secret of environment variables, such as AWS_ACCESS_KEY_ID. Renewed credentials need no restart.
envSecret: ""

# Any other setting, such as E2D_SNAPSHOT_INTERVAL: "30m". Values are literal strings.
env: {}

# Entries of the container's `env`, for variables with `valueFrom`.
extraEnv: []

# 1, 3 or 5 members. 0 pauses the cluster. An upgrade to another size is refused, with the steps that resize.
replicas: 3
# The size of a paused cluster. Only tools that render without access to Kubernetes need it.
pausedSize: 0

# The name of the StatefulSet and the client Service. The default is RELEASE-etcd, or RELEASE if that contains "etcd".
fullnameOverride: ""
clusterDomain: cluster.local

# Mutual TLS. Without `secret` or `issuerRef`, a Job creates a CA, and a CronJob renews the certificates.
tls:
  enabled: true
  # An existing Secret with the entries `ca.crt`, `tls.crt` and `tls.key`, for server and client authentication.
  secret: ""
  # A cert-manager issuer that fills in `ca.crt`, such as {name: etcd-ca, kind: Issuer}.
  issuerRef: {}
  # The CAs to trust instead of that `ca.crt`, such as a bundle of trust-manager. Set `configMap` or `secret`.
  trustBundle:
    configMap: ""
    secret: ""
    key: ca.crt
  # Further names or IP addresses under which clients connect.
  extraHosts: []

# An existing Secret with the entry `gossip.key`. By default, a Job creates NAME-gossip. A restore needs this key.
gossipSecret: ""

# An existing Secret with root's password, which turns on etcd authentication.
auth:
  secret: ""
  key: etcd-root-password
  # During a rotation, the entry that has the old password.
  previousKey: ""

# Kubernetes does not let an upgrade change these. For a larger size, Helm prints the steps.
persistence:
  # Enough for the default quota of 8 GiB and a restore drill. For another quota, allow 2.25 times as much, plus 1.5 GiB.
  size: 20Gi
  storageClassName: ""
  # ReadWriteOncePod, where the CSI driver has it, also keeps a second Pod on the same node from the volume.
  accessMode: ReadWriteOnce

# The client Service. `spec` takes any field, such as `type`.
service:
  annotations: {}
  spec: {}

networkPolicy:
  enabled: true
  # Entries of `from` for the client port and the metrics. Empty allows everyone.
  clients: []
  monitoring: []

metrics:
  # Serves /metrics and /metrics/etcd on port 7982, without TLS or authentication.
  enabled: false
  # These need the Prometheus Operator. The rules cover all clusters, so enable them in one release only.
  podMonitor: false
  rules: false
  labels: {}

disruptionBudget: true

# soft: members prefer different nodes. hard: they require them. `affinity.podAntiAffinity` replaces either.
podAntiAffinity: soft
affinity: {}
# The default prefers different zones.
topologySpreadConstraints: []
nodeSelector: {}
tolerations: []
priorityClassName: ""

# How long your DNS caches a record. A member does not stop until this long after another has moved.
dnsCacheSeconds: 30
# A graceful stop waits for that, and then backs up the last writes, which can take a snapshot.
terminationGracePeriodSeconds: 120

# If you set a memory limit, allow for the second etcd that a restore drill starts.
resources:
  requests: {cpu: 100m, memory: 256Mi}

# Leaves the three IDs below to OpenShift.
openshift: false
# Keep the same user for the life of the volumes.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  seccompProfile: {type: RuntimeDefault}
securityContext:
  allowPrivilegeEscalation: false
  capabilities: {drop: [ALL]}
  readOnlyRootFilesystem: true

# An existing ServiceAccount for the members, such as one with an IAM role. Its API token is not mounted.
serviceAccountName: ""
# For the Pods of the members and of the Jobs.
podAnnotations: {}
podLabels: {}
# Overrides podAnnotations for the Jobs, which never end while a service mesh's sidecar runs.
jobPodAnnotations: {}

extraVolumes: []
extraVolumeMounts: []
