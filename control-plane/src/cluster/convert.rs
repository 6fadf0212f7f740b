//! Converts the released types of the cluster file to and from the internal ones, which define the format.

use super::components::DEFAULT_CLUSTER;
use super::{Cluster, ClusterFile, Components};
use control_plane_runtime::cluster as internal;
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::borrow::Cow;

/// A struct literal of type `$target`, with the listed fields of `$source`, and then `$rest`.
macro_rules! with_fields {
    ($target:path, $source:ident, [$($field:ident),*], $($rest:tt)*) => {{
        $target { $($field: $source.$field,)* $($rest)* }
    }};
}

/// [`with_fields`] for all released fields of a cluster file but `clusters`.
macro_rules! with_file_fields {
    ($target:path, $source:ident, $($rest:tt)*) => {
        with_fields!($target, $source, [
            namespace, purpose, phase, region, sysenv, public_base_domain, tag_namespace, tag_separator, team,
            vpc_id, subnet_ids, pod_subnet_ids, peered_cidrs, hosted_zone_id, sso_admin_role_arn, cni_registry,
            key_pair, ssh_users, prompt_color, ami_owner, ami_id, ami_name_prefix, backups_bucket,
            e2d_snapshot_retention_time
        ], $($rest)*)
    };
}

/// [`with_fields`] for all released fields of a cluster but `components`.
macro_rules! with_cluster_fields {
    ($target:path, $source:ident, $($rest:tt)*) => {
        with_fields!($target, $source, [
            name, service_cidr, cluster_domain, coredns_clusterip_index, api_port, api_sans, cgroup_driver,
            fail_cgroup_v1, legacy_master_taint, key_type, enable_iam_authenticator, service_account_issuers,
            controller_count, kubernetes_version, downloads, api_access_cidrs, ssh_access_cidrs,
            agent_name_prefixes, instance_type, rootfs_size_gb, cni_provider, enable_coredns, coredns_domains,
            enable_sealed_secrets, enable_clusterip_routes, install_default_namespaces, install_default_services,
            extra_namespaces, extra_helm_charts, extra_secrets, node_termination_webhook_url,
            node_termination_webhook_template, datadog_secrets, dd_forward_audit_logs, docker_registry_cache,
            node_groups, load_balancer, ingress_namespaces, workload_identity, backup_replica, session_manager,
            pod_security, pod_security_exempt_namespaces, oidc_providers, audit_rules, addons
        ], $($rest)*)
    };
}

impl ClusterFile {
    pub(super) fn from_internal(file: internal::ClusterFile) -> Self {
        with_file_fields!(Self, file, clusters: file.clusters.into_iter().map(Cluster::from_internal).collect())
    }

    pub(super) fn to_internal(&self) -> internal::ClusterFile {
        let file = self.clone();
        with_file_fields!(internal::ClusterFile, file, clusters: file.clusters.iter().map(Cluster::to_internal).collect())
    }
}

impl Cluster {
    fn from_internal(cluster: internal::Cluster) -> Self {
        let default = DEFAULT_CLUSTER.clone();
        let rest = with_cluster_fields!(internal::Cluster, default, ..cluster.clone());

        with_cluster_fields!(Self, cluster, components: Components { rest: Box::new(rest) })
    }

    pub(crate) fn to_internal(&self) -> internal::Cluster {
        let cluster = self.clone();
        with_cluster_fields!(internal::Cluster, cluster, ..*cluster.components.rest)
    }
}

impl Components {
    fn from_internal(components: internal::Components) -> Self {
        Self { rest: Box::new(internal::Cluster { components, ..DEFAULT_CLUSTER.clone() }) }
    }

    fn to_internal(&self) -> internal::Components {
        self.rest.components.clone()
    }
}

/// Gives a released type the serialized form and the JSON Schema of the internal type of the same name.
macro_rules! delegate_format {
    ($name:ident) => {
        impl Serialize for $name {
            fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                self.to_internal().serialize(serializer)
            }
        }

        impl<'de> Deserialize<'de> for $name {
            fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                internal::$name::deserialize(deserializer).map(Self::from_internal)
            }
        }

        impl JsonSchema for $name {
            fn schema_name() -> Cow<'static, str> {
                internal::$name::schema_name()
            }

            fn schema_id() -> Cow<'static, str> {
                internal::$name::schema_id()
            }

            fn json_schema(generator: &mut SchemaGenerator) -> Schema {
                internal::$name::json_schema(generator)
            }
        }
    };
}

delegate_format!(ClusterFile);
delegate_format!(Cluster);
delegate_format!(Components);
