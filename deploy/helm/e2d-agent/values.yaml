# Replace localhost with your registry. Restore drills need an image with your etcd's minor version.
image: localhost/e2d:0.4.0-etcd-3.6.16
imagePullPolicy: ""
imagePullSecrets: []

# The DaemonSet's name. The default is the release's, so a second alias in a parent chart needs this.
fullnameOverride: ""

# Required: the backup store, as s3://BUCKET/PREFIX/, az://CONTAINER/PREFIX/ or gs://BUCKET/PREFIX/.
# A file:// store must be on a shared volume in extraVolumes.
snapshotUrl: ""

# An existing Secret whose entry `backup.key` is the master key. It is mounted at /etc/e2d.
keySecret: ""

# An existing Secret of environment variables, such as AWS_ACCESS_KEY_ID or ETCDCTL_USER.
envSecret: ""

# Let `e2d keys restore` and `control-plane undo` write to etcd through the agent.
allowWrites: false

# Adds the container in which `kubectl e2d history` and `kubectl e2d undo` run, and implies allowWrites.
# Whoever may exec into the agent's Pods, or create Pods in its namespace, is then cluster-admin.
undo:
  enabled: false
  # The default is control-plane, from the registry and in the version of `image`.
  image: ""
  # The API server's --encryption-provider-config, if it has one: a file on each node, or an existing Secret with the
  # entry `encryption.yaml`. A user other than root needs the Secret.
  encryptionConfig: ""
  encryptionSecret: ""
  apiServer: https://127.0.0.1:6443
  resources: {}

# Any other setting, such as E2D_SNAPSHOT_INTERVAL: "30m". Values are literal strings, and override all others.
env: {}

# Entries of the container's `env`, for variables with `valueFrom`.
extraEnv: []

# The defaults are kubeadm's. ../values has those of k3s, RKE2 and Talos.
etcd:
  # Name all members, as a list or separated by commas, so that the agent notices one that has split from the others.
  # On Helm's command line, a list needs braces: --set 'etcd.endpoints={URL1,URL2,URL3}'
  endpoints: https://127.0.0.1:2379
  # Files on the node. They are not mounted if every endpoint begins with http://.
  cacert: /etc/kubernetes/pki/etcd/ca.crt
  cert: /etc/kubernetes/pki/etcd/healthcheck-client.crt
  key: /etc/kubernetes/pki/etcd/healthcheck-client.key
  # An existing Secret with the entries `ca.crt`, `tls.crt` and `tls.key`, which replaces the three files.
  tlsSecret: ""

# The directory for the admin socket, the decision log and scratch files.
dataDir: /var/lib/e2d-agent

# hostPath: dataDir is on the node. If it exists, it must belong to the agent's user; only root's is created.
# emptyDir: it is deleted with the Pod. The default is hostPath for root, and emptyDir for any other user.
dataVolume: ""

# The agent runs as root unless one of these sets runAsNonRoot or runAsUser. Another user usually needs etcd.tlsSecret.
podSecurityContext: {}
# Merged over: no capabilities, no privilege escalation, a read-only root file system and the default seccomp profile.
securityContext: {}

# An existing ServiceAccount, such as one with an IAM role. Its API token is mounted only for `undo`.
serviceAccountName: ""
podAnnotations: {}
podLabels: {}

# ClusterFirstWithHostNet resolves Services, and makes backups depend on cluster DNS.
dnsPolicy: Default

# maxSurge must be 0, because two agents on a node would need the same port.
updateStrategy: {}

# The port of the kubelet's probes, on the node's loopback address.
probePort: 7979

# The port of the metrics, on all of the node's IPv4 addresses, without TLS or authentication. 0 serves none.
metricsPort: 0

# If you set a memory limit, allow for the second etcd that a restore drill starts.
resources:
  requests: {cpu: 50m, memory: 64Mi}

# For this label, "" matches any value, and null removes the requirement. Other labels and `affinity` apply in addition.
nodeSelector:
  node-role.kubernetes.io/control-plane: ""
affinity: {}
tolerations:
  - operator: Exists
priorityClassName: system-cluster-critical

extraVolumes: []
extraVolumeMounts: []
