//! Maps a cluster file to the input of the `control-plane-stack` crate.

use super::components::{built_in_issuer, flags};
use super::{Cluster, ClusterFile, SshUser};
use control_plane_stack::{Config, Error, Features, Issuer, IssuerPhase, Names, user_data};
use serde_json::json;

/// The top-level fields that `join` reads.
const JOIN_FIELDS: &[&str] = &["public_base_domain", "tag_namespace", "tag_separator"];
/// The top-level fields that `boot` reads.
const BOOT_FIELDS: &[&str] = &["public_base_domain", "tag_namespace", "tag_separator", "e2d_snapshot_retention_time"];
/// The fields of a cluster that `boot` and `join` read.
const NODE_FIELDS: &[&str] = &[
    "api_port",
    "cgroup_driver",
    "cluster_domain",
    "components",
    "coredns_clusterip_index",
    "docker_registry_cache",
    "enable_clusterip_routes",
    "enable_iam_authenticator",
    "fail_cgroup_v1",
    "name",
    "service_cidr",
    "session_manager",
];
/// The fields of a cluster that only `boot` reads.
const CONTROLLER_FIELDS: &[&str] = &[
    "api_sans",
    "audit_rules",
    "key_type",
    "legacy_master_taint",
    "oidc_providers",
    "pod_security",
    "pod_security_exempt_namespaces",
    "service_account_issuers",
];

impl ClusterFile {
    /// The names of a cluster's AWS resources. Unlike [`Self::stack`], this accepts a file that cannot be deployed.
    pub fn names(&self, cluster: &Cluster) -> Result<Names, Error> {
        let region = self.region.clone().ok_or_else(|| missing("region", "set it to a region such as us-east-1"))?;
        let environment = self.environment();
        let environment =
            environment.ok_or_else(|| missing("sysenv", "set it, or `namespace`, `purpose` and `phase`"))?;
        let tag = |value: &Option<String>| value.clone().filter(|value| !value.is_empty());
        Ok(Names {
            cluster: cluster.name.clone().unwrap_or_else(|| environment.clone()),
            environment,
            region,
            tag_prefix: format!("{}{}", self.tag_namespace, self.tag_separator),
            team: tag(&self.team),
            purpose: tag(&self.purpose),
            phase: tag(&self.phase),
            custom_bucket: self.backups_bucket.clone(),
        })
    }

    /// The validated stack configuration of one of the clusters.
    pub fn stack(&self, cluster: &Cluster) -> Result<Config, Error> {
        refuse_unsupported(cluster)?;

        let addons = self.addons(cluster, addons::Facts::default());
        let config = Config {
            names: self.names(cluster)?,
            cluster_file: self.for_boot(cluster),
            kubernetes_version: cluster.kubernetes_version().into(),
            downloads: cluster.downloads.clone(),
            endpoint: addons
                .api_host
                .ok_or_else(|| missing("public_base_domain", "without a domain, use `internal`"))?,
            api_port: cluster.api_port,
            service_cidr: cluster.service_cidr,
            dns_address: addons.dns_address.ok_or_else(|| missing("coredns_clusterip_index", "keep it in range"))?,
            cluster_domain: addons.domain,
            clusterip_routes: cluster.enable_clusterip_routes,
            controller_count: cluster.controller_count.into(),
            instance_type: cluster.instance_type.clone(),
            root_volume_gib: cluster.rootfs_size_gb,
            key_pair: self.key_pair.clone(),
            ssh_users: self.ssh_users.iter().cloned().map(ssh_user).collect(),
            prompt_color: self.prompt_color.clone(),
            peered_cidrs: self.peered_cidrs.clone(),
            api_access_cidrs: cluster.api_access_cidrs.clone(),
            ssh_access_cidrs: cluster.ssh_access_cidrs.clone(),
            agent_name_prefixes: cluster.agent_name_prefixes.clone(),
            datadog_path: self.datadog_secrets(cluster).and_then(|store| store.strip_prefix("ssm:").map(Into::into)),
        };

        config.check()?;
        // Only validates the features.
        self.features(cluster, &config)?;
        Ok(config)
    }

    /// The validated settings of a cluster's workers and load balancer, without the results of discovery.
    pub fn features(&self, cluster: &Cluster, config: &Config) -> Result<Features, Error> {
        if cluster.workload_identity && config.names.partition() != "aws" {
            let region = &config.names.region;
            return Err(Error::Invalid(format!(
                "`workload_identity` needs CloudFront, which is not supported in {region}"
            )));
        }
        let mut features = super::customization::features(cluster);
        features.load_balancer.clone_from(&cluster.load_balancer);
        features.api_load_balancer.clone_from(&cluster.api_load_balancer);
        features.load_balancer_services = cluster.load_balancer_services;
        features.rootfs_iops = cluster.rootfs_iops;
        features.rootfs_throughput_mib = cluster.rootfs_throughput_mib;
        features.session_manager = cluster.session_manager;
        features.replica = cluster.backup_replica.as_ref().map(|replica| config.names.replica(&replica.region));
        features.metrics_ports = cluster.components.metrics_ports();
        features.worker_cluster_file = self.for_join(cluster);
        features.check(config)?;
        Ok(features)
    }

    /// The cluster file for user data. Other fields may hold secrets, and changing them must not require a roll.
    pub fn for_boot(&self, cluster: &Cluster) -> String {
        self.for_node(cluster, BOOT_FIELDS, &[NODE_FIELDS, CONTROLLER_FIELDS].concat())
    }

    /// Like [`Self::for_boot`], with the settings that follow from `features`. The API servers also accept tokens of
    /// the `inherited` issuers, but never sign as one of them.
    pub fn for_boot_in(&self, account: &str, cluster: &Cluster, features: &Features, inherited: &[String]) -> String {
        let mut cluster = cluster.clone();
        for (names, url, key) in [
            (&features.replica, "snapshot-replica-url", "snapshot-replica-kms-key"),
            (&features.restore_source, "restore-from", "restore-from-kms-key"),
        ] {
            let settings =
                names.iter().flat_map(|names| [(url, names.backup_url(account)), (key, names.key_alias_arn(account))]);
            cluster.components.e2d.extend(settings.map(|(name, value)| (name.into(), value.into())));
        }
        if !inherited.is_empty() {
            cluster.service_account_issuers = self.token_issuers(&cluster, inherited);
        }
        features.issuer.as_ref().map_or_else(|| self.for_boot(&cluster), |issuer| self.for_boot_with(&cluster, issuer))
    }

    /// Returns a cluster's configured and built-in service account issuers, followed by `others`.
    pub(crate) fn token_issuers(&self, cluster: &Cluster, others: &[String]) -> Vec<String> {
        let mut issuers = cluster.service_account_issuers.clone();
        for issuer in self.endpoint(cluster).as_deref().map(built_in_issuer).iter().chain(others) {
            if !issuers.contains(issuer) {
                issuers.push(issuer.clone());
            }
        }
        issuers
    }

    /// Like [`Self::for_boot`], with the public issuer among the service account issuers.
    pub(crate) fn for_boot_with(&self, cluster: &Cluster, issuer: &Issuer) -> String {
        let (mut cluster, url) = (cluster.clone(), issuer.url());
        let built_in = self.endpoint(&cluster).map(|endpoint| built_in_issuer(&endpoint));
        let issuers = &mut cluster.service_account_issuers;
        issuers.retain(|other| *other != url);
        // The first one signs.
        if issuer.phase == IssuerPhase::Accepted {
            issuers.extend(built_in.filter(|_| issuers.is_empty()));
            issuers.push(url);
        } else {
            issuers.insert(0, url);
        }
        self.for_boot(&cluster)
    }

    /// Leaves out the controllers' settings, so that changing them does not replace the workers.
    fn for_join(&self, cluster: &Cluster) -> String {
        let cluster =
            Cluster { components: cluster.components.for_workers(), dd_forward_audit_logs: false, ..cluster.clone() };
        self.for_node(&cluster, JOIN_FIELDS, NODE_FIELDS)
    }

    fn for_node(&self, cluster: &Cluster, file_fields: &[&str], cluster_fields: &[&str]) -> String {
        let select = |mut all: serde_json::Value, fields: &[&str]| {
            if let Some(object) = all.as_object_mut() {
                object.retain(|field, _| fields.contains(&field.as_str()));
            }
            all
        };
        let mut selected = select(json!(cluster), cluster_fields);
        cluster.add_datadog_fields(&mut selected);
        if let Some(registry) = &cluster.addons.image_registry {
            selected["addons"]["image_registry"] = json!(registry);
        }
        let mut file = select(json!(self), file_fields);
        file["sysenv"] = json!(self.environment());
        file["region"] = json!(self.region);
        file["clusters"] = json!([selected]);
        file.to_string()
    }
}

impl Cluster {
    /// Returns whether `components.e2d` has a setting whose name starts with `prefix`.
    pub fn has_e2d_setting(&self, prefix: &str) -> bool {
        flags::entries(&self.components.e2d).any(|(name, _)| name.starts_with(prefix))
    }
}

fn refuse_unsupported(cluster: &Cluster) -> Result<(), Error> {
    let has_setting = |prefix: &str| cluster.has_e2d_setting(prefix);
    let requires_tls_13 = flags::entries(&cluster.components.api_server.flags)
        .any(|(name, values)| name == "tls-min-version" && values == ["VersionTLS13"]);

    let problem = if cluster.dd_forward_audit_logs && !cluster.has_datadog() {
        "`dd_forward_audit_logs` needs the Datadog agent; set `addons.enabled.datadog: true`, or remove it"
    } else if cluster.backup_replica.is_some() && has_setting("snapshot-replica-url") {
        "`backup_replica` and `components.e2d.snapshot-replica-url` both name a replica; remove one"
    } else if cluster.backup_replica.is_none()
        && has_setting("snapshot-replica-")
        && !has_setting("snapshot-replica-url")
    {
        "`components.e2d` has settings for a replica, but `backup_replica` is not set"
    } else if cluster.api_load_balancer.is_some() && requires_tls_13 {
        "the health checks of `api_load_balancer` need TLS 1.2; remove the API server's `tls-min-version` flag"
    } else if cluster.mirror().is_some_and(|url| url.contains(['@', '?'])) {
        "`docker_registry_cache` must not contain credentials or a query, because user data is not secret"
    } else {
        return Ok(());
    };
    Err(Error::Invalid(problem.into()))
}

fn missing(field: &str, fix: &str) -> Error {
    Error::Invalid(format!("`{field}` is required on AWS; {fix}"))
}

fn ssh_user(SshUser { name, groups, ssh_authorized_keys }: SshUser) -> user_data::SshUser {
    user_data::SshUser { name, groups, ssh_authorized_keys }
}
