//! Maps a cluster file to the input of the `addons` crate.

use super::{Cluster, ClusterFile, HelmChart, PeerDomain, Secret};
use addons::{Chart, Facts, Input, LoadBalancerFacts, Peer, Settings, Spec};
use serde::Serialize;

const DEFAULT_NAMESPACES: [&str; 2] = ["frontend", "backend"];

/// What the add-ons need to know about AWS, in the format of the facts file. The other fields set
/// [`addons::Features`].
#[derive(Default, Serialize)]
pub struct AddonFacts {
    #[serde(flatten)]
    pub resources: Facts,
    pub public_pod_subnets: bool,
    pub web_identity: bool,
    pub load_balancer_hostname: Option<String>,
    pub load_balancer_services: Option<LoadBalancerFacts>,
}

impl ClusterFile {
    /// The add-on configuration of one of the clusters, with its features.
    pub fn addon_spec(&self, cluster: &Cluster, facts: AddonFacts) -> Spec {
        // Without facts about the roles, as in `addons list`, assume the state that the file asks for.
        let assumes_web_identity = cluster.workload_identity && facts.resources.addon_role_arns.is_empty();
        let mut spec = Spec::from(self.addons(cluster, facts.resources));
        spec.features.web_identity = facts.web_identity || assumes_web_identity;
        spec.features.tags.clone_from(&cluster.tags);
        spec.features.public_pod_subnets = facts.public_pod_subnets;
        spec.features.ingress_namespaces.clone_from(&cluster.ingress_namespaces);
        spec.features.ingress_hostname = cluster.ingress_hostname.clone().or(facts.load_balancer_hostname);
        spec.features.ingress_metrics_port = cluster.ingress_metrics_port;
        spec.features.load_balancer_services = facts.load_balancer_services;
        spec
    }

    /// The add-on configuration of one of the clusters, without its [`addons::Features`].
    ///
    /// To apply [`Cluster::ingress_namespaces`] or web identity, convert the result to a [`Spec`] and set them there.
    #[must_use]
    pub fn addons(&self, cluster: &Cluster, facts: Facts) -> Input {
        let name = self.name(cluster).unwrap_or_default();
        let domain = |custom: &Option<String>, name: &str| {
            custom.clone().unwrap_or_else(|| format!("{name}.{}", self.tag_namespace))
        };
        let peer = |peer: &PeerDomain| Peer { zone: domain(&peer.domain, &peer.sysenv), resolver: peer.resolver };

        let tags =
            [("sysenv", &self.environment()), ("team", &self.team), ("purpose", &self.purpose), ("phase", &self.phase)];
        let default_namespaces: &[&str] = if cluster.install_default_namespaces { &DEFAULT_NAMESPACES } else { &[] };
        let namespaces = default_namespaces.iter().copied().map(String::from).chain(cluster.extra_namespaces.clone());

        Input {
            domain: domain(&cluster.cluster_domain, &name),
            cluster: name,
            kubernetes_version: cluster.kubernetes_version().into(),
            dns_address: cluster.dns_address(),
            peers: cluster.coredns_domains.iter().map(peer).collect(),
            api_host: self.endpoint(cluster),
            api_port: cluster.api_port,
            region: self.region.clone(),
            tag_namespace: self.tag_namespace.clone(),
            tag_separator: self.tag_separator.clone(),
            tags: tags.into_iter().filter_map(|(key, value)| Some((key.into(), value.clone()?))).collect(),
            namespaces: namespaces.collect(),
            secrets: cluster.extra_secrets.iter().cloned().map(secret).collect(),
            charts: cluster.extra_helm_charts.iter().cloned().map(chart).collect(),
            termination_webhook_url: cluster.node_termination_webhook_url.clone(),
            termination_webhook_template: cluster.node_termination_webhook_template.clone(),
            settings: settings(cluster),
            facts,
        }
    }
}

/// Folds the top-level switches into `addons.enabled`, which takes precedence.
fn settings(cluster: &Cluster) -> Settings {
    let mut settings = cluster.addons.clone();
    for (addon, enabled) in [
        ("aws-load-balancer-controller", cluster.load_balancer_services),
        ("coredns", cluster.enable_coredns),
        ("dashboard", cluster.install_default_services),
        ("iam-authenticator", cluster.enable_iam_authenticator && settings.aws),
        ("kube-network-policies", cluster.network_policy),
        ("kube2iam", cluster.install_default_services && settings.aws),
        ("pod-identity-webhook", cluster.workload_identity && settings.aws),
        ("sealed-secrets", cluster.enable_sealed_secrets),
    ] {
        settings.enabled.entry(addon.into()).or_insert(enabled);
    }
    settings
}

fn secret(Secret { name, namespace, string_data, labels, annotations }: Secret) -> addons::Secret {
    addons::Secret { name, namespace, data: string_data, labels, annotations }
}

fn chart(HelmChart { chart, namespace, repo, version, values, skip_crd_rendering }: HelmChart) -> Chart {
    Chart { name: chart, namespace, repo, version, values: values.into_iter().collect(), skip_crds: skip_crd_rendering }
}
