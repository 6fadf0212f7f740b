//! Describes what `down` deletes and what it leaves.

use super::plan::Action;
use crate::deploy::cloudformation::Layer;
use crate::deploy::deployed::Target;
use crate::deploy::disks::{self, ReleasedDisk};
use anyhow::Result;
use jiff::Timestamp;

pub(super) fn describe(target: &Target, action: Action) -> String {
    let names = &target.names;
    match action {
        Action::FinalSnapshot => "stop etcd and take a final snapshot".into(),
        Action::MarkStopping => "record that the cluster is stopping".into(),
        Action::StopWorkers => "terminate the workers of the node groups".into(),
        Action::StopControllers => "terminate the controllers".into(),
        Action::RemoveRoutes => "remove routes to the controllers".into(),
        Action::DeletePodInterfaces => "delete leftover Pod network interfaces".into(),
        Action::DeleteServiceBalancers => "delete the load balancers of Services, and with them their addresses".into(),
        Action::DeleteServiceSecurityGroups => "delete the security groups of those load balancers".into(),
        Action::DeleteStack(layer) => format!("delete stack {}", layer.stack(names)),
        Action::ResetRecord => "clear the operation record".into(),
        Action::UnpublishOutputs => "delete the outputs from Parameter Store".into(),
        Action::DeleteArtifacts => "delete the uploaded packages".into(),
        Action::EmptyIssuerBucket => "delete the issuer's discovery document and public keys".into(),
        Action::DeleteReleases => "delete the recorded checksums of Kubernetes releases".into(),
        Action::DeleteBackups => format!("delete all backups in {}", names.backup_url(&target.account)),
        Action::DeleteSecrets => format!("delete all secrets in {}", names.secrets_path()),
        Action::DeleteKey => format!("schedule KMS key {} for deletion in 30 days", names.key_alias()),
        Action::ReleaseBucket => format!("delete bucket {} and its stack, unless it has other data", target.bucket()),
    }
}

/// Lists what is left in the account after `down`, one item per line, for the operator.
pub(super) async fn remaining(target: &Target, released: &[ReleasedDisk]) -> Result<String> {
    let Target { aws, names, account, .. } = target;
    let mut lines = Vec::new();

    if let Some(issuer) = aws.stack(&Layer::Issuer.stack(names)).await? {
        lines.push(format!("Kept service account issuer: stack {}", issuer.name));
    }

    // The KMS key is deleted after the backups and secrets that it encrypts, so its stack is taken as the sign that all
    // three were kept.
    if aws.stack(&names.key_stack()).await?.is_some() {
        lines.push(format!("Kept backups: {}", names.backup_url(account)));
        lines.push(format!("Kept secrets: ssm:{}", names.secrets_path()));
        lines.push(format!("Kept KMS key: {}", names.key_alias()));
        lines
            .push("`control-plane up` restores from these; `control-plane down --delete-backups` deletes them.".into());
    } else if aws.stack(&names.backups_stack()).await?.is_some() {
        lines.push(format!("Kept shared bucket: {}", target.bucket()));
    }

    if let Some(replica) = &target.cluster.backup_replica {
        let url = names.replica(&replica.region).backup_url(account);
        lines.push(format!("Not deleted: replica {url}; `control-plane down --replica-only` deletes it."));
    }
    // Groups of workers that were created outside the cluster's stack.
    for group in aws.groups_tagged(&names.agent_tags()).await? {
        lines.push(format!("Not deleted: node group {} (instances: {})", group.name, group.instances.len()));
    }

    let kept_disks = disks::cluster_disks(target).await?;
    for disk in &kept_disks {
        let description = disks::report::leftover(disk, released, Timestamp::now());
        lines.push(format!("Not deleted: persistent volume {description}"));
    }
    if !kept_disks.is_empty() {
        lines.push(format!(
            "AWS charges for these volumes, and no backup has their data. To delete one, run \
             `aws ec2 delete-volume --region {} --volume-id ID`.",
            names.region
        ));
    }

    Ok(lines.into_iter().map(|line| line + "\n").collect())
}
