# Three members with mutual TLS, and backups in a shared volume. See docs/e2d/container.md.

x-container: &container
  image: ${E2D_IMAGE:-localhost/e2d:0.4.0-etcd-3.6.16}
  read_only: true
  cap_drop: [ALL]

x-member: &member
  <<: *container
  command: [run]
  restart: unless-stopped
  # A graceful stop backs up the last writes.
  stop_grace_period: 120s
  tmpfs: [/tmp]
  depends_on:
    keys: {condition: service_completed_successfully}
  healthcheck:
    test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:7982/readyz"]
    interval: 5s

x-settings: &settings
  E2D_REQUIRED_CLUSTER_SIZE: "3"
  E2D_BOOTSTRAP_ADDRS: etcd-1,etcd-2,etcd-3
  E2D_GOSSIP_POOL: compose
  E2D_SNAPSHOT_URL: file:///backups/
  E2D_CA_CERT: /keys/ca.crt
  # With this key, the members renew their certificates. The gossip key derives from it, so a restore needs it.
  E2D_CA_KEY: /keys/ca.key
  E2D_SERVER_CERT: /keys/server.crt
  E2D_SERVER_KEY: /keys/server.key
  E2D_PEER_CERT: /keys/peer.crt
  E2D_PEER_KEY: /keys/peer.key
  ETCDCTL_CACERT: /keys/ca.crt
  ETCDCTL_CERT: /keys/client.crt
  ETCDCTL_KEY: /keys/client.key

services:
  keys:
    <<: *container
    entrypoint: [sh, -ec]
    command:
      - |
        cd /keys
        test -e ca.crt || e2d pki init
        e2d pki gencerts --hosts etcd-1,etcd-2,etcd-3
    volumes: ["keys:/keys"]

  etcd-1:
    <<: *member
    environment: {<<: *settings, E2D_NAME: etcd-1, E2D_ADVERTISE_HOST: etcd-1}
    volumes: ["data-1:/var/lib/etcd", "backups:/backups", "keys:/keys"]

  etcd-2:
    <<: *member
    environment: {<<: *settings, E2D_NAME: etcd-2, E2D_ADVERTISE_HOST: etcd-2}
    volumes: ["data-2:/var/lib/etcd", "backups:/backups", "keys:/keys"]

  etcd-3:
    <<: *member
    environment: {<<: *settings, E2D_NAME: etcd-3, E2D_ADVERTISE_HOST: etcd-3}
    volumes: ["data-3:/var/lib/etcd", "backups:/backups", "keys:/keys"]

volumes:
  keys:
  backups:
  data-1:
  data-2:
  data-3:
