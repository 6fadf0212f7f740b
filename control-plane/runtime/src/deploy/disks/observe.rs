//! Reads the cluster's disks from EC2, and all claims and volumes from Kubernetes.

use super::plan::{Volume, World};
use super::request_failed;
use crate::deploy::deployed::Target;
use anyhow::Result;
use control_plane_aws::EbsVolume;
use jiff::Timestamp;
use k8s_openapi::api::core::v1::{PersistentVolume, PersistentVolumeClaim};
use kube::api::{Api, ListParams};

/// Lists the disks that this cluster's EBS driver created.
pub(crate) async fn cluster_disks(target: &Target) -> Result<Vec<EbsVolume>> {
    let Target { aws, names, .. } = target;

    // The `ebs-csi` add-on sets these tags.
    let [environment, role, group] = ["sysenv", "role", "group"].map(|name| format!("tag:{}", names.tag(name)));
    let filters: [(&str, &str); 3] = [(&environment, &names.environment), (&role, "volume"), (&group, &names.cluster)];
    Ok(Box::pin(aws.volumes(&filters)).await?)
}

/// Both lists are consistent reads. The volumes come last, so that they are the newest evidence before a deletion.
pub(super) async fn observe(api: &kube::Client, disks: Vec<EbsVolume>) -> Result<World> {
    let claims = Api::<PersistentVolumeClaim>::all(api.clone()).list(&ListParams::default()).await;
    let claims = claims.map_err(|error| request_failed("list the PersistentVolumeClaims", &error))?;

    let volumes = Api::<PersistentVolume>::all(api.clone()).list(&ListParams::default()).await;
    let volumes = volumes.map_err(|error| request_failed("list the PersistentVolumes", &error))?;

    Ok(World {
        now: Timestamp::now(),
        disks: disks.into_iter().map(|disk| (disk.id.clone(), disk)).collect(),
        volumes: volumes.items.into_iter().filter_map(summarize).collect(),
        claimed_volumes: claims.items.into_iter().filter_map(|claim| claim.spec?.volume_name).collect(),
    })
}

/// Returns `None` if the volume cannot refer to an EBS volume.
fn summarize(volume: PersistentVolume) -> Option<Volume> {
    let spec = volume.spec?;
    let status = volume.status.unwrap_or_default();
    let claim = spec.claim_ref.unwrap_or_default();

    // Any CSI driver counts, because the EBS driver can have another name. An in-tree ID may be `aws://ZONE/ID`.
    let handle = match spec.csi {
        Some(csi) => csi.volume_handle,
        None => spec.aws_elastic_block_store?.volume_id,
    };
    let disk = handle.split('/').find(|part| part.starts_with("vol-"))?;

    Some(Volume {
        name: volume.metadata.name.unwrap_or_default(),
        uid: volume.metadata.uid.unwrap_or_default(),
        resource_version: volume.metadata.resource_version.unwrap_or_default(),
        disk: disk.into(),
        class: spec.storage_class_name,
        claim: claim.namespace.zip(claim.name).map(|(namespace, name)| format!("{namespace}/{name}")),
        claim_uid: claim.uid.unwrap_or_default(),
        is_released: status.phase.as_deref() == Some("Released"),
        is_retained: spec.persistent_volume_reclaim_policy.as_deref() == Some("Retain"),
        is_terminating: volume.metadata.deletion_timestamp.is_some(),
        phase_since: status.last_phase_transition_time.map(|time| time.0),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn csi_and_in_tree_volumes_name_their_disk() {
        for (spec, expected) in [
            (json!({"csi": {"driver": "ebs.csi.aws.com", "volumeHandle": "vol-1"}}), Some("vol-1")),
            (json!({"awsElasticBlockStore": {"volumeID": "vol-1"}}), Some("vol-1")),
            (json!({"awsElasticBlockStore": {"volumeID": "aws://us-east-1a/vol-1/"}}), Some("vol-1")),
            (json!({"hostPath": {"path": "/vol-1"}}), None),
        ] {
            let volume = serde_json::from_value(json!({"metadata": {}, "spec": spec})).unwrap();
            assert_eq!(summarize(volume).map(|volume| volume.disk).as_deref(), expected);
        }
    }
}
