//! Makes the EBS attachments agree with a restored cluster.
//!
//! Kubernetes never detaches a volume whose `VolumeAttachment` the restore removed, and never attaches one whose
//! restored `VolumeAttachment` says that it is attached. Both are corrected through the CSI driver, so the operator
//! needs no permission to attach or detach.

mod observe;
mod plan;

use crate::code::Code;
use crate::deploy::maintenance::Clients;
use crate::deploy::operation::Lock;
use crate::support::progress::{self, Progress};
use anyhow::{Context as _, Result};
use aws_lc_rs::digest::{SHA256, digest};
use k8s_openapi::api::storage::v1::VolumeAttachment;
use kube::api::{Api, DeleteParams, Patch, PatchParams, PostParams};
use plan::{Correction, Placement};
use serde_json::json;
use std::time::Duration;

const DRIVER: &str = "ebs.csi.aws.com";
/// Marks a `VolumeAttachment` that was created only to be deleted, so that a rerun recognizes it.
const DETACH_ANNOTATION: &str = "control-plane.e2d/detach-after-restore";
/// The time between two observations. A kubelet reports its mounts and renews its Lease every 10 seconds.
const CONFIRMATION_DELAY: Duration = Duration::from_secs(25);
/// How long a Node gets to stop the Pods that the restore removed.
const UNMOUNT_TIMEOUT: Duration = Duration::from_mins(3);

/// Corrects the attachments, and returns an instruction for each one that is left.
///
/// `nodes` has the name and the instance ID of each running Node.
pub(super) async fn correct(clients: &Clients, lock: Option<&Lock>, nodes: &[(&str, &str)]) -> Result<Vec<String>> {
    let client = clients.admin.client().await?;
    let attachments = Api::all(client.clone());
    let mut progress = Progress::start();
    let mut earlier = Vec::new();

    loop {
        if let Some(lock) = lock {
            lock.renew().await?;
        }
        let current = Box::pin(observe::placements(&client, &clients.deployed.target, nodes)).await?;

        let mut waiting = Vec::new();
        for placement in &current {
            match plan::correction(placement, &earlier) {
                Correction::None => {}
                Correction::Wait => waiting.push(format!("{} on {}", placement.volume, placement.node)),
                Correction::Detach => detach(&attachments, placement).await?,
                Correction::Attach => attach(&attachments, placement).await?,
            }
        }

        if waiting.is_empty() || progress.elapsed() >= UNMOUNT_TIMEOUT {
            return Ok(waiting.iter().map(|placement| instruction(placement)).collect());
        }

        let message = format!("waiting for volumes that moved after the restore point: {}", waiting.join(", "));
        progress.report(Code::RestorePending, &message);
        earlier = current;
        tokio::time::sleep(CONFIRMATION_DELAY).await;
    }
}

fn instruction(placement: &str) -> String {
    format!(
        "Volume {placement} was not moved: its Node has not confirmed the unmount. Wait until the Node is Ready and \
         has stopped the volume's Pod, or terminate its instance."
    )
}

/// Creates and deletes a `VolumeAttachment`, whose finalizer makes the driver detach the volume.
async fn detach(attachments: &Api<VolumeAttachment>, placement: &Placement) -> Result<()> {
    let Placement { volume, persistent_volume, node, instance, .. } = placement;
    let name = attachment_name(volume, node);
    let failure = || format!("cannot detach {volume} from {node}");

    if placement.record == plan::Record::Missing {
        let attachment = serde_json::from_value(json!({
            "metadata": {
                "name": name,
                "annotations": {DETACH_ANNOTATION: "true", "csi.alpha.kubernetes.io/node-id": instance},
                "finalizers": ["external-attacher/ebs-csi-aws-com"],
            },
            "spec": {"attacher": DRIVER, "nodeName": node, "source": {"persistentVolumeName": persistent_volume}},
        }))?;

        match attachments.create(&PostParams::default(), &attachment).await.map(drop) {
            // Kubernetes has just claimed the volume for a Pod on this Node.
            Err(kube::Error::Api(status)) if status.code == 409 => return Ok(()),
            response => response.with_context(failure)?,
        }
    }

    attachments.delete(&name, &DeleteParams::default()).await.with_context(failure)?;
    progress::line(&format!("detaching {volume} from {node}, where no restored Pod uses it"));
    Ok(())
}

/// Resets the status of a `VolumeAttachment`, which makes the driver attach the volume.
async fn attach(attachments: &Api<VolumeAttachment>, Placement { volume, node, .. }: &Placement) -> Result<()> {
    let patch = Patch::Merge(json!({"status": {"attached": false, "attachmentMetadata": null}}));
    let response = attachments.patch_status(&attachment_name(volume, node), &PatchParams::default(), &patch).await;
    response.with_context(|| format!("cannot attach {volume} to {node}"))?;

    progress::line(&format!("attaching {volume} to {node}, where it was at the restore point"));
    Ok(())
}

/// Returns the name that Kubernetes uses, so that it cannot attach the volume to the Node during a detach.
fn attachment_name(volume: &str, node: &str) -> String {
    let hash = digest(&SHA256, format!("{volume}{DRIVER}{node}").as_bytes());
    format!("csi-{}", hex::encode(hash))
}
