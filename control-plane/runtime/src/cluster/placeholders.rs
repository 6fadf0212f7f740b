//! Stand-ins for the IDs that come from AWS, so that a cluster can be rendered and validated offline.

use super::{AddonFacts, Cluster, ClusterFile};
use control_plane_stack::components::{Architecture, Download};
use control_plane_stack::{Config, Error, Facts, Features, Image, Issuer, IssuerPhase, Names, Subnet};
use ipnet::{IpNet, Ipv4Net};
use std::net::Ipv4Addr;

const ACCOUNT: &str = "000000000000";
const ROOT_DEVICE: &str = "/dev/xvda";
/// Stands for the DNS name of an issuer whose stack does not exist yet.
pub(crate) const ISSUER_HOST: &str = "issuer.placeholder.invalid";
/// Reserved for documentation, so it overlaps no real network.
const VPC_CIDR: IpNet = IpNet::V4(Ipv4Net::new_assert(Ipv4Addr::new(203, 0, 113, 0), 24));

impl ClusterFile {
    /// Facts for the stack templates. IDs that the file sets are kept, and its subnets are assumed to be in different zones.
    pub fn placeholder_stack_facts(&self, config: &Config) -> Facts {
        let subnets: Vec<Subnet> = subnets(&self.subnet_ids, config.controller_count.max(3))
            .map(|(zone, id)| Subnet { id, zone, public: self.vpc_id.as_deref() == Some("default") })
            .collect();
        let route_table = |subnet: &Subnet| (subnet.zone.clone(), vec![format!("rtb-placeholder{}", subnet.zone)]);
        let image = self.ami_id.clone().unwrap_or_else(|| "ami-placeholder".into());
        let architecture = Architecture::of_instance_type(&config.instance_type);

        Facts {
            account_id: ACCOUNT.into(),
            vpc_id: self.vpc_id.clone().filter(|id| id != "default").unwrap_or_else(|| "vpc-placeholder".into()),
            vpc_cidrs: vec![VPC_CIDR],
            route_tables: subnets.iter().map(route_table).collect(),
            subnets,
            hosted_zone_id: self.hosted_zone_id.clone(),
            image: Image { id: image, root_device: ROOT_DEVICE.into(), architecture },
            package: Download { url: "s3://placeholder/package.tar".into(), sha256: "0".repeat(64) },
            ..Facts::default()
        }
    }

    /// The stack's inputs for a new cluster, with a stand-in for the issuer.
    pub fn placeholder_stack(&self, cluster: &Cluster) -> Result<(Config, Features), Error> {
        let mut config = self.stack(cluster)?;
        let mut features = self.features(cluster, &config)?;
        features.uploads_settings = true;
        features.issuer =
            cluster.workload_identity.then(|| Issuer { host: ISSUER_HOST.into(), phase: IssuerPhase::Active });
        if let Some(issuer) = &features.issuer {
            config.cluster_file = self.for_boot_with(cluster, issuer);
        }

        let architecture = features.architectures.of(&cluster.instance_type).other();
        let url = format!("s3://placeholder/package-{architecture}.tar");
        features.other_package = Some(Download { url, sha256: "0".repeat(64) });
        if self.group_needing_other_image(cluster, &features.architectures)?.is_some() {
            let id = format!("ami-placeholder{architecture}");
            features.other_image = Some(Image { id, root_device: ROOT_DEVICE.into(), architecture });
        }
        Ok((config, features))
    }

    /// Facts for the add-ons.
    pub fn placeholder_addon_facts(&self, cluster: &Cluster, names: &Names, account: Option<&str>) -> AddonFacts {
        let account = account.unwrap_or(ACCOUNT);
        let role = |name: &str| format!("arn:{}:iam::{account}:role/placeholder-{name}", names.partition());
        let roles = ["aws-load-balancer-controller", "cluster-autoscaler", "ebs-csi", "node-termination-handler"];
        let resources = addons::Facts {
            account_id: Some(account.into()),
            pod_subnets: subnets(&[], 3).map(|(zone, id)| (format!("{}{zone}", names.region), id)).collect(),
            pod_security_groups: vec!["sg-placeholder".into()],
            bootstrap_role_arn: Some(role("bootstrap")),
            admin_role_arn: Some(role("admin")),
            sso_admin_role_arn: self.sso_admin_role_arn.clone(),
            addon_role_arns: roles.map(|name| (name.to_owned(), role(name))).into(),
            termination_queue_url: Some("https://placeholder.invalid".into()),
            cni_registry: self.cni_registry.clone(),
            ..addons::Facts::default()
        };
        let load_balancer_hostname = cluster.load_balancer.is_some().then(|| "placeholder.invalid".into());

        let mut balancers = addons::LoadBalancerFacts::default();
        balancers.stack_name = names.stack();
        balancers.vpc_id = "vpc-placeholder".into();
        AddonFacts {
            resources,
            public_pod_subnets: false,
            web_identity: cluster.workload_identity,
            load_balancer_hostname,
            load_balancer_services: cluster.load_balancer_services.then_some(balancers),
        }
    }
}

/// Pairs zone letters with the subnets in `ids`, or with `count` placeholders if there are none.
fn subnets(ids: &[String], count: usize) -> impl Iterator<Item = (String, String)> {
    let zones = ('a'..='z').take(if ids.is_empty() { count } else { ids.len() }).enumerate();
    zones.map(|(index, zone)| {
        (zone.to_string(), ids.get(index).cloned().unwrap_or_else(|| format!("subnet-placeholder{zone}")))
    })
}
