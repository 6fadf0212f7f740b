//! The context of commands that operate on a cluster in AWS.

mod admin;

pub use admin::Admin;

use crate::cluster::{Cluster, ClusterFile};
use crate::code::Code;
use crate::deploy::kubeconfig::Endpoint;
use crate::deploy::operation::Store;
use crate::node::controller::SharedSecrets;
use crate::support::progress;
use anyhow::Result;
use control_plane_aws::{Aws, Group, Parameters, Stack};
use control_plane_stack::{FeatureOutputs, Names, Outputs};
use e2d_terminal::output;
use std::collections::BTreeSet;
use std::time::Duration;

/// Bounds a lookup that only serves a note.
const NOTE_TIMEOUT: Duration = Duration::from_secs(5);

/// A cluster of the cluster file and its AWS account. The cluster need not exist yet.
#[derive(Clone)]
pub struct Target {
    pub aws: Aws,
    pub file: ClusterFile,
    pub cluster: Cluster,
    pub name: String,
    pub names: Names,
    pub(crate) account: String,
    pub(crate) caller_arn: String,
}

impl Target {
    /// Connects to the cluster's region and checks the credentials.
    pub async fn connect(file: ClusterFile, cluster: Cluster) -> Result<Self> {
        let names = file.names(&cluster)?;
        let aws = Aws::connect(Some(&names.region)).await.with_parameter_tags(&cluster.tags);
        let caller = aws.caller().await?;
        let name = names.cluster.clone();
        Ok(Self { aws, file, cluster, name, names, account: caller.account, caller_arn: caller.arn })
    }

    /// Returns the target for the resources with other names in the same account, such as those of a replica.
    pub(crate) async fn at(&self, names: Names) -> Self {
        let aws = Aws::connect(Some(&names.region)).await.with_parameter_tags(&self.cluster.tags);
        Self { aws, name: names.cluster.clone(), names, ..self.clone() }
    }

    /// Returns the target of the cluster file's `backup_replica`.
    pub(crate) async fn replica(&self) -> Option<Self> {
        Some(self.at(self.names.replica(&self.cluster.backup_replica.as_ref()?.region)).await)
    }

    /// Returns the cluster's secret store, which encrypts new secrets with the cluster's key.
    pub fn secret_store(&self) -> Parameters {
        self.aws.secret_store(&self.names.secrets_path()).with_key(self.names.key_alias())
    }

    /// Reads the cluster's CAs and shared keys from Parameter Store.
    pub async fn secrets(&self) -> Result<SharedSecrets> {
        Ok(SharedSecrets::read(&self.secret_store()).await?)
    }

    /// Returns the name of the backup bucket.
    pub(crate) fn bucket(&self) -> String {
        self.names.bucket(&self.account)
    }

    /// Returns the store of the cluster's operation lock and record.
    pub fn operations(&self) -> Store {
        Store::new(&self.aws, &self.bucket(), &self.name)
    }

    /// Names the region's clusters that the file does not define, since an edit of `name` or `sysenv` leaves the old
    /// one running. Prints nothing if the lookup fails.
    ///
    /// It finds the stacks by their Auto Scaling groups, because the operator policy does not allow listing stacks.
    pub(crate) async fn note_undefined_clusters(&self) {
        let Self { aws, file, names, .. } = self;
        let is_replica = file.region.as_ref() != Some(&names.region);
        if is_replica {
            return;
        }

        let mut tags = names.controller_tags();
        tags.remove(&names.tag("sysenv"));
        tags.remove(&names.tag("group"));
        let Ok(Ok(groups)) = tokio::time::timeout(NOTE_TIMEOUT, Box::pin(aws.groups_tagged(&tags))).await else {
            return;
        };

        // A group's name is that of its stack, followed by its zone.
        let zone = format!("-{}", names.region);
        let mut stacks: BTreeSet<&str> =
            groups.iter().filter_map(|group| group.name.rsplit_once(zone.as_str())).map(|(stack, _)| stack).collect();
        for defined in file.clusters.iter().filter_map(|cluster| file.names(cluster).ok()) {
            stacks.remove(defined.stack().as_str());
        }

        if !stacks.is_empty() {
            output::note(&format!(
                "{} has the stacks of clusters that this file does not define: {}. If you changed `name` or `sysenv`, \
                 change it back; a new name is a new cluster, and the old one keeps running",
                names.region,
                Vec::from_iter(stacks).join(", ")
            ));
        }
    }

    /// Names the cluster with its account and region, for prompts and errors.
    pub fn describe(&self) -> String {
        format!("cluster {} (account {}, {})", self.name, self.account, self.names.region)
    }
}

/// A cluster whose stack has been created.
#[derive(Clone)]
pub struct Deployed {
    pub target: Target,
    pub stack: Stack,
    pub outputs: Outputs,
    pub features: FeatureOutputs,
}

impl Deployed {
    /// Reads the cluster's stack.
    pub async fn load(target: &Target) -> Result<Self> {
        let name = target.names.stack();
        let state = match target.aws.stack(&name).await? {
            Some(stack) if !stack.outputs.is_empty() => return Self::new(target, stack),
            Some(stack) => format!("is {}", stack.status),
            None => {
                Box::pin(target.note_undefined_clusters()).await;
                "does not exist".into()
            }
        };
        let error = Code::StackNotFound.error(format!("{} is not deployed: stack {name} {state}", target.describe()));
        Err(error.hint("check --cluster and AWS_PROFILE, or create the cluster with `control-plane up`").into())
    }

    /// Parses the outputs of the cluster's stack.
    pub(crate) fn new(target: &Target, stack: Stack) -> Result<Self> {
        let (outputs, features) = (Outputs::parse(&stack.outputs)?, FeatureOutputs::parse(&stack.outputs)?);
        Ok(Self { target: target.clone(), stack, outputs, features })
    }

    /// Describes the controllers' Auto Scaling groups.
    pub async fn groups(&self) -> Result<Vec<Group>> {
        let names: Vec<String> = self.outputs.controllers.iter().map(|one| one.group.clone()).collect();
        Ok(self.target.aws.groups(&names).await?)
    }

    /// Describes the Auto Scaling groups of the stack's node groups.
    pub async fn node_groups(&self) -> Result<Vec<Group>> {
        let names: Vec<String> = self.features.node_groups.values().map(|one| one.group.clone()).collect();
        Ok(self.target.aws.groups(&names).await?)
    }

    /// Returns the IDs of the controllers' network interfaces.
    pub(crate) fn interfaces(&self) -> Vec<String> {
        self.outputs.controllers.iter().map(|one| one.network_interface_id.clone()).collect()
    }

    /// Deletes the VPC routes that point to a controller.
    pub(crate) async fn remove_routes(&self) -> Result<()> {
        for table in self.target.aws.remove_routes(&self.outputs.vpc_id, &self.interfaces()).await? {
            progress::line(&format!("  removed a route from {table}"));
        }
        Ok(())
    }

    /// Returns the kubeconfig entry for the cluster's DNS name.
    pub fn endpoint(&self) -> Endpoint<'_> {
        let Target { file, cluster, name, .. } = &self.target;
        let server = format!("https://{}:{}", self.outputs.endpoint, self.outputs.api_port);
        Endpoint { file, cluster, name, server, tls_server_name: None }
    }

    /// Issues an in-memory admin certificate. Does not contact the API servers.
    pub(crate) async fn admin(&self) -> Result<Admin> {
        Admin::new(&self.outputs, &self.target.secrets().await?).await
    }
}
