//! Reads where EC2 and Kubernetes have the cluster's EBS volumes.

use super::plan::{Placement, Record};
use super::{DETACH_ANNOTATION, DRIVER, attachment_name};
use crate::deploy::deployed::Target;
use anyhow::Result;
use k8s_openapi::api::coordination::v1::Lease;
use k8s_openapi::api::core::v1::{Node, PersistentVolume};
use k8s_openapi::api::storage::v1::VolumeAttachment;
use kube::api::{Api, ListParams};
use kube::{Client, ResourceExt as _};
use std::collections::BTreeMap;

/// Lists each bound volume on each of the `nodes` where EC2 or Kubernetes has it.
pub(super) async fn placements(client: &Client, target: &Target, nodes: &[(&str, &str)]) -> Result<Vec<Placement>> {
    let all = ListParams::default();
    let volumes = Api::<PersistentVolume>::all(client.clone()).list(&all).await?;
    let volumes: Vec<_> = volumes.iter().filter_map(|one| Some((bound_ebs_volume(one)?, one.name_any()))).collect();
    if volumes.is_empty() {
        return Ok(Vec::new());
    }

    let attachments = Api::<VolumeAttachment>::all(client.clone()).list(&all).await?;
    let records: BTreeMap<_, _> = attachments.iter().map(|one| (one.name_any(), record(one))).collect();
    let leases = Api::<Lease>::namespaced(client.clone(), "kube-node-lease");

    let mut placements = Vec::new();
    for &(name, instance) in nodes {
        let in_ec2 = Box::pin(target.aws.volumes(&[("attachment.instance-id", instance)])).await?;
        let heartbeat = leases.get_opt(name).await?.and_then(|lease| lease.spec?.renew_time).map(|time| time.0);
        let Some(node) = Api::<Node>::all(client.clone()).get_opt(name).await? else { continue };

        for (volume, persistent_volume) in &volumes {
            let record = records.get(&attachment_name(volume, name)).copied().unwrap_or(Record::Missing);
            let is_attached = in_ec2.iter().any(|one| one.id == *volume);
            if record == Record::Missing && !is_attached {
                continue;
            }

            let (is_managed, is_mounted) = usage(&node, volume);
            placements.push(Placement {
                volume: (*volume).into(),
                persistent_volume: persistent_volume.clone(),
                node: name.into(),
                instance: instance.into(),
                is_attached,
                // Kubernetes may have adopted what an interrupted run left.
                record: if record == Record::LeftOver && is_managed { Record::Attached } else { record },
                is_mounted,
                heartbeat,
            });
        }
    }
    Ok(placements)
}

/// Returns the volume ID. An unbound volume has no Pod, so whoever attached it did that by hand.
fn bound_ebs_volume(volume: &PersistentVolume) -> Option<&str> {
    let source = volume.spec.as_ref()?.csi.as_ref()?;
    let is_bound = volume.status.as_ref()?.phase.as_deref() == Some("Bound");
    (is_bound && source.driver == DRIVER).then_some(source.volume_handle.as_str())
}

fn record(attachment: &VolumeAttachment) -> Record {
    if attachment.metadata.deletion_timestamp.is_some() {
        Record::InProgress
    } else if attachment.annotations().contains_key(DETACH_ANNOTATION) {
        Record::LeftOver
    } else if attachment.status.as_ref().is_some_and(|status| status.attached) {
        Record::Attached
    } else {
        Record::InProgress
    }
}

/// Returns whether the attach/detach controller, and the kubelet, list the volume in the Node's status.
fn usage(node: &Node, volume: &str) -> (bool, bool) {
    let Some(status) = &node.status else { return (false, false) };
    let unique_name = format!("kubernetes.io/csi/{DRIVER}^{volume}");

    let is_managed = status.volumes_attached.iter().flatten().any(|one| one.name == unique_name);
    let is_mounted = status.volumes_in_use.iter().flatten().any(|name| *name == unique_name);
    (is_managed, is_mounted)
}
