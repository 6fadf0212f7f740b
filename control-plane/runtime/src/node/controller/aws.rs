//! The AWS resources that a controller uses, and the services that depend on them.

use super::Controller;
use super::RouteTarget;
use super::node_controller::IDENTITY;
use crate::node::service::Service;
use clap::Args;
use std::collections::{BTreeMap, BTreeSet};

/// While this file exists, e2d delays its drain for the API server. It is in the runtime directory of the unit that
/// creates it, which systemd removes if that process exits.
pub(crate) const SERVING_FILE: &str = "/run/kube-drain/serving";

/// Optional AWS integration. The stack's user data sets all of it; the default changes nothing.
#[derive(Clone, Debug, Default, Args)]
#[command(next_help_heading = "AWS")]
pub struct AwsResources {
    /// KMS key that encrypts the backups
    #[arg(long, value_name = "ARN", requires = "backups")]
    pub backup_kms_key: Option<String>,
    /// Auto Scaling groups of all controllers; enables unattended recovery and graceful termination
    #[arg(long, value_name = "NAME,...", value_delimiter = ',', requires = "backups")]
    pub auto_scaling_groups: Vec<String>,
    /// Route the Service CIDR in these route tables to this controller, with failover; repeat for each controller
    #[arg(long = "route-target", value_name = "ADDRESS,ENI[,TABLE...]")]
    pub route_targets: Vec<RouteTarget>,
}

impl Controller {
    pub(super) fn e2d_on_aws(&self) -> BTreeMap<&'static str, String> {
        let AwsResources { backup_kms_key, auto_scaling_groups: groups, .. } = &self.aws;
        let mut environment = BTreeMap::new();
        environment.extend(backup_kms_key.clone().map(|key| ("E2D_SNAPSHOT_KMS_KEY", key)));
        if !groups.is_empty() {
            environment.extend([
                ("AWS_REGION", self.machine.region.clone()),
                ("E2D_PEER_DISCOVERY", format!("aws-autoscaling-group:{}", groups.join(","))),
                ("E2D_QUORUM_LOSS_POLICY", "auto".into()),
                // Instances exist only while the cluster should run, so scaling up ends a pause.
                ("E2D_RESUME", "true".into()),
                // The stack owns the bucket's lifecycle rules.
                ("E2D_SNAPSHOT_LIFECYCLE", "check".into()),
                ("E2D_DRAIN_WAIT_FILE", SERVING_FILE.into()),
            ]);
        }
        environment
    }

    pub(super) fn drain(&self) -> Option<Service> {
        let is_needed = !self.aws.auto_scaling_groups.is_empty();
        is_needed.then(|| Service::daemon("kube-drain", vec!["drain-on-termination".into()]))
    }

    /// Shares the node controller's user and kubeconfig.
    pub(super) fn route_failover(&self) -> Option<Service> {
        let targets = &self.aws.route_targets;
        let cidr = self.cluster.service_cidr.trunc().to_string();
        let environment = [("SERVICE_CIDR".into(), cidr.clone())].into();
        let mut arguments = vec![
            "route-failover".into(),
            format!("--kubeconfig={}", self.path(&format!("{IDENTITY}.yaml"))),
            format!("--region={}", self.machine.region),
            format!("--address={}", self.machine.address),
            format!("--service-cidr={cidr}"),
        ];
        arguments.extend(targets.iter().map(|target| format!("--route-target={target}")));
        targets
            .iter()
            .any(|target| !target.tables.is_empty())
            .then(|| Service { environment, ..Service::daemon("kube-route-failover", arguments) })
    }

    pub(super) fn route_problems(&self) -> impl Iterator<Item = String> {
        let targets = &self.aws.route_targets;
        let addresses: BTreeSet<_> = targets.iter().map(|target| target.address).collect();
        let tables = || targets.iter().flat_map(|target| &target.tables);
        let checks = [
            (addresses == self.controllers && addresses.len() == targets.len(), "must be given once per controller"),
            (tables().collect::<BTreeSet<_>>().len() == tables().count(), "must not list a route table twice"),
            (self.cluster.service_cidr.addr().is_ipv4(), "requires an IPv4 service_cidr"),
        ];
        let failed = checks.into_iter().filter(move |(holds, _)| !holds && !targets.is_empty());
        failed.map(|(_, rule)| format!("--route-target {rule}"))
    }
}
