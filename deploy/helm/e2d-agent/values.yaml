# Replace localhost with your registry. Restore drills need an image with your etcd's minor version.
image: localhost/e2d:0.3.0-etcd-3.6.16
imagePullSecrets: []

# Required: the backup store, such as s3://BUCKET/PREFIX/. A file:// store must be on a shared volume in extraVolumes.
snapshotUrl: ""

# An existing Secret whose entry `backup.key` is the master key. It is mounted at /etc/e2d.
keySecret: ""

# An existing Secret of environment variables, such as AWS_ACCESS_KEY_ID or ETCDCTL_USER.
envSecret: ""

# Let `e2d keys restore` and `control-plane undo` write to etcd through the agent.
allowWrites: false

# Any other setting, such as E2D_SNAPSHOT_INTERVAL: "30m". Values are literal strings, and override all others.
env: {}

# The defaults are kubeadm's. The files are on the node.
etcd:
  # List all members, separated by commas, so that the agent notices one that has split from the others.
  endpoints: https://127.0.0.1:2379
  cacert: /etc/kubernetes/pki/etcd/ca.crt
  cert: /etc/kubernetes/pki/etcd/healthcheck-client.crt
  key: /etc/kubernetes/pki/etcd/healthcheck-client.key

# A directory on the node for the admin socket and scratch files. If it exists, it must belong to root.
dataDir: /var/lib/e2d-agent

# The port of the kubelet's probes, on the node's loopback address.
probePort: 7979

# The port of the metrics, on all of the node's IPv4 addresses, without TLS or authentication. 0 serves none.
metricsPort: 0

# If you set a memory limit, allow for the second etcd that a restore drill starts.
resources:
  requests: {cpu: 50m, memory: 64Mi}

nodeSelector:
  node-role.kubernetes.io/control-plane: ""
tolerations:
  - operator: Exists
priorityClassName: system-cluster-critical

extraVolumes: []
extraVolumeMounts: []
