//! The flags and settings that `control-plane` owns, and that a cluster file therefore cannot set.
//!
//! A table lists what boot generates, except for tunable defaults, and what would override or contradict that. A test
//! compares the tables with the generated configuration.

/// Rows of whitespace-separated names, and the cluster file field to use instead, if any. A final `*` matches any
/// suffix.
pub(super) type Table = &'static [(&'static str, Option<&'static str>)];

/// The flags that every Kubernetes component owns.
pub(super) const COMMON_FLAGS: Table = &[
    ("feature-gates", Some("feature_gates")),
    ("bind-address cert-dir client-ca-file help profiling tls-cert-file tls-private-key-file version", None),
];

pub(super) const API_SERVER_FLAGS: Table = &[
    ("admission-control-config-file", Some("pod_security")),
    ("audit-policy-file", Some("audit_rules")),
    ("authentication-config oidc-*", Some("oidc_providers")),
    ("authentication-token-webhook-config-file authentication-token-webhook-version", Some("enable_iam_authenticator")),
    ("secure-port", Some("api_port")),
    ("service-account-issuer", Some("service_account_issuers")),
    ("service-cluster-ip-range", Some("service_cidr")),
    (
        "admission-control advertise-address allow-privileged anonymous-auth audit-log-path authorization-config
        authorization-mode enable-aggregator-routing enable-bootstrap-token-auth encryption-provider-config
        etcd-cafile etcd-certfile etcd-keyfile etcd-prefix etcd-servers etcd-servers-overrides
        kubelet-certificate-authority kubelet-client-certificate kubelet-client-key kubelet-preferred-address-types
        proxy-client-cert-file proxy-client-key-file requestheader-allowed-names requestheader-client-ca-file
        requestheader-extra-headers-prefix requestheader-group-headers requestheader-username-headers
        service-account-key-file service-account-signing-endpoint service-account-signing-key-file
        shutdown-delay-duration shutdown-send-retry-after shutdown-watch-termination-grace-period",
        None,
    ),
];

const LOCAL_SERVING_FLAGS: &str =
    "authentication-kubeconfig authorization-kubeconfig kubeconfig leader-elect master secure-port";

pub(super) const CONTROLLER_MANAGER_FLAGS: Table = &[
    ("cluster-name", Some("name")),
    (LOCAL_SERVING_FLAGS, None),
    (
        "cluster-signing-cert-file cluster-signing-key-file root-ca-file service-account-private-key-file
        use-service-account-credentials",
        None,
    ),
];

pub(super) const SCHEDULER_FLAGS: Table = &[(LOCAL_SERVING_FLAGS, None)];

/// Includes the flags that would override [`KUBELET_CONFIG`].
pub(super) const KUBELET_FLAGS: Table = &[
    ("cgroup-driver", Some("cgroup_driver")),
    ("cluster-dns", Some("coredns_clusterip_index")),
    ("cluster-domain", Some("cluster_domain")),
    ("config config-dir", Some("components.kubelet.config")),
    ("fail-cgroupv1", Some("fail_cgroup_v1")),
    ("node-labels", Some("node_groups[].labels")),
    ("register-with-taints", Some("node_groups[].taints")),
    (
        "anonymous-auth authentication-token-webhook authorization-mode bootstrap-kubeconfig container-runtime-endpoint
        enable-server healthz-bind-address healthz-port hostname-override image-credential-provider-bin-dir
        image-credential-provider-config kubeconfig node-ip pod-manifest-path port provider-id read-only-port
        register-node root-dir rotate-certificates rotate-server-certificates",
        None,
    ),
];

pub(super) const KUBELET_CONFIG: Table = &[
    ("cgroupDriver", Some("cgroup_driver")),
    ("clusterDNS", Some("coredns_clusterip_index")),
    ("clusterDomain", Some("cluster_domain")),
    ("failCgroupV1", Some("fail_cgroup_v1")),
    ("featureGates", Some("feature_gates")),
    ("registerWithTaints", Some("node_groups[].taints")),
    (
        "apiVersion authentication authorization containerRuntimeEndpoint enableServer healthzBindAddress healthzPort
        kind port providerID readOnlyPort registerNode rotateCertificates serverTLSBootstrap staticPodPath tlsCertFile
        tlsPrivateKeyFile",
        None,
    ),
];

/// The etcd flags that e2d manages and that have a replacement. e2d's own parser knows the others.
pub(super) const ETCD_FLAGS: Table = &[
    ("auto-compaction-mode auto-compaction-retention", Some("components.e2d.etcd-compaction")),
    ("election-timeout", Some("components.e2d.etcd-election-ms")),
    ("heartbeat-interval", Some("components.e2d.etcd-heartbeat-ms")),
    ("quota-backend-bytes", Some("components.e2d.etcd-quota-bytes")),
];

pub(super) const E2D_SETTINGS: Table = &[
    ("etcd-arg", Some("components.etcd.flags")),
    ("required-cluster-size", Some("controller_count")),
    ("snapshot-backup-url snapshot-url", Some("backups_bucket")),
    ("snapshot-retention-time", Some("e2d_snapshot_retention_time")),
    (
        "bootstrap-addrs ca-cert ca-restart data-dir drain-wait-file gossip-key-file host name peer-cert peer-discovery
        peer-key quorum-loss-policy resume server-cert server-key snapshot-kms-key snapshot-lifecycle",
        None,
    ),
];

/// The e2d settings that a cluster file may change. They are listed because e2d only warns about an unknown variable.
pub(super) const TUNABLE_E2D_SETTINGS: [&str; 26] = [
    "delta-backlog-limit",
    "delta-interval",
    "delta-size",
    "drill-interval",
    "etcd-compaction",
    "etcd-defrag",
    "etcd-election-ms",
    "etcd-heartbeat-ms",
    "etcd-quota-bytes",
    "health-check-interval",
    "health-check-timeout",
    "log-format",
    "log-level",
    "restore-as-of",
    "restore-at",
    "restore-from",
    "restore-from-kms-key",
    "restore-revision",
    "snapshot-interval",
    "snapshot-keep",
    "snapshot-replica-interval",
    "snapshot-replica-keep",
    "snapshot-replica-kms-key",
    "snapshot-replica-sse",
    "snapshot-replica-url",
    "snapshot-sse",
];

/// The admission plugins that the cluster's security depends on.
pub(super) const ADMISSION_PLUGINS: [&str; 2] = ["NodeRestriction", "PodSecurity"];

/// Explains why `name` cannot be set, or returns `None` if the table does not list it.
pub(super) fn refusal(table: Table, name: &str) -> Option<String> {
    let matches = |owned: &str| owned.strip_suffix('*').map_or(owned == name, |prefix| name.starts_with(prefix));
    let (_, instead) = table.iter().find(|(names, _)| names.split_whitespace().any(matches))?;
    let fix = instead.map_or_else(|| "remove it".into(), |field| format!("use `{field}` instead"));
    Some(format!("is managed by control-plane; {fix}"))
}
