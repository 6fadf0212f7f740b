//! Performs a prune, one disk at a time, with a new observation before each step.

use super::observe::{cluster_disks, observe};
use super::plan::{Decision, ReleasedDisk, Step, Verdict, Volume, World};
use super::request_failed;
use crate::code::Code;
use crate::deploy::deployed::Target;
use crate::deploy::operation::Lock;
use crate::support::progress;
use anyhow::Result;
use control_plane_aws::ErrorKind;
use jiff::Timestamp;
use k8s_openapi::api::core::v1::PersistentVolume;
use kube::api::{Api, DeleteParams, Patch, PatchParams, Preconditions};
use serde_json::json;

const MAX_STEPS: usize = 10;

pub(super) struct Pruner<'a> {
    pub(super) target: &'a Target,
    pub(super) api: &'a kube::Client,
    pub(super) lock: &'a Lock,
    pub(super) cutoff: Timestamp,
}

impl Pruner<'_> {
    /// Carries out the decisions that were planned from `world`, and replaces their verdicts with the outcomes.
    pub(super) async fn apply(&self, world: &World, decisions: &mut [Decision]) -> Result<()> {
        for decision in decisions {
            // An interrupted run may have fenced a volume that must now be kept.
            let is_fenced = world.volume_of(&decision.disk).and_then(Volume::fenced_uid).is_some();
            if decision.verdict == Verdict::Delete || is_fenced {
                decision.verdict = Box::pin(self.prune(&decision.disk)).await?;
            }
        }
        Ok(())
    }

    async fn prune(&self, disk: &ReleasedDisk) -> Result<Verdict> {
        for _ in 0..MAX_STEPS {
            self.lock.renew().await?;
            let world = observe(self.api, cluster_disks(self.target).await?).await?;
            let Some(volume) = world.volume_of(disk) else {
                return Ok(Verdict::Keep("its PersistentVolume was deleted meanwhile"));
            };

            match world.next_step(volume, self.cutoff) {
                Step::Keep(reason) => return Ok(Verdict::Keep(reason)),
                Step::SetClaimUid(uid) => self.set_claim_uid(volume, &uid).await?,
                Step::DeleteDiskAndVolume => {
                    self.delete_disk(volume).await?;
                    return self.delete_volume(volume).await;
                }
                Step::DeleteVolume => return self.delete_volume(volume).await,
            }
        }

        let error = Code::DiskRequestFailed.error(format!("the PersistentVolume of {} kept changing", disk.id));
        Err(error.hint(Code::DiskRequestFailed.step()).into())
    }

    /// Does nothing if the volume has changed since it was observed.
    async fn set_claim_uid(&self, volume: &Volume, uid: &str) -> Result<()> {
        let patch =
            json!({"metadata": {"resourceVersion": volume.resource_version}, "spec": {"claimRef": {"uid": uid}}});
        let response = self.volumes().patch(&volume.name, &PatchParams::default(), &Patch::Merge(patch)).await;
        ignore_conflict(response.map(drop), &format!("update pv/{}", volume.name))
    }

    async fn delete_disk(&self, volume: &Volume) -> Result<()> {
        let Err(error) = Box::pin(self.target.aws.delete_volume(&volume.disk)).await else {
            progress::line(&format!("deleted {}", volume.disk));
            return Ok(());
        };

        // After any other error, the disk may be gone, so the fence stays for the next run.
        let is_refused = error.kind == ErrorKind::Denied || error.is("VolumeInUse");
        if is_refused && let Some(uid) = volume.fenced_uid() {
            self.set_claim_uid(volume, uid).await?;
        }
        Err(error.into())
    }

    async fn delete_volume(&self, volume: &Volume) -> Result<Verdict> {
        let same_volume = Preconditions { uid: Some(volume.uid.clone()), resource_version: None };
        let response = self.volumes().delete(&volume.name, &DeleteParams::default().preconditions(same_volume)).await;
        ignore_conflict(response.map(drop), &format!("delete pv/{}", volume.name))?;
        Ok(Verdict::Deleted)
    }

    fn volumes(&self) -> Api<PersistentVolume> {
        Api::all(self.api.clone())
    }
}

fn ignore_conflict(response: Result<(), kube::Error>, action: &str) -> Result<()> {
    match response {
        Err(kube::Error::Api(status)) if matches!(status.code, 404 | 409) => Ok(()),
        other => other.map_err(|error| request_failed(action, &error)),
    }
}
