//! Decides which disks are released, which of them to delete, and the next step for each. Pure.
//!
//! An undo can recreate a claim without changing its volume, so a check alone would race with it. A prune therefore
//! first *fences* the volume: it changes the UID in `claimRef`, after which no claim can bind and an undo refuses. Only
//! an observation from after the fence permits the deletion. The volume is deleted last, so that a rerun finds it.

use control_plane_aws::EbsVolume;
use jiff::Timestamp;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};

/// The class of the `ebs-retain` add-on.
const CLASS: &str = "ebs-retain";
/// Precedes the claim's UID in a fenced volume.
const FENCE: &str = "pruning-";

#[derive(Debug, Default)]
pub(super) struct World {
    pub(super) now: Timestamp,
    /// This cluster's disks by ID.
    pub(super) disks: BTreeMap<String, EbsVolume>,
    pub(super) volumes: Vec<Volume>,
    /// The `volumeName` of every claim.
    pub(super) claimed_volumes: BTreeSet<String>,
}

#[derive(Debug, Default)]
pub(super) struct Volume {
    pub(super) name: String,
    pub(super) uid: String,
    pub(super) resource_version: String,
    pub(super) disk: String,
    pub(super) class: Option<String>,
    pub(super) claim: Option<String>,
    /// Empty if the volume is free, or reserved for a future claim.
    pub(super) claim_uid: String,
    pub(super) is_released: bool,
    pub(super) is_retained: bool,
    pub(super) is_terminating: bool,
    pub(super) phase_since: Option<Timestamp>,
}

/// A disk whose volume is `Released` or gone. Field names are a stable interface.
#[derive(Debug, Default, Serialize)]
pub struct ReleasedDisk {
    pub(super) id: String,
    /// `None` if an interrupted prune has deleted the disk, but not its volume.
    pub(super) size_gib: Option<i32>,
    pub(super) persistent_volume: Option<String>,
    pub(super) storage_class: Option<String>,
    /// `NAMESPACE/NAME`.
    pub(super) claim: Option<String>,
    pub(super) released_at: Option<Timestamp>,
    pub(super) age_seconds: Option<i64>,
}

#[derive(Debug, Serialize)]
pub struct Decision {
    #[serde(flatten)]
    pub(super) disk: ReleasedDisk,
    #[serde(flatten)]
    pub verdict: Verdict,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(tag = "action", content = "reason", rename_all = "lowercase")]
pub enum Verdict {
    Keep(&'static str),
    Delete,
    Deleted,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Step {
    Keep(&'static str),
    /// Sets or removes the fence, unless the volume has changed. A new observation must follow.
    SetClaimUid(String),
    DeleteDiskAndVolume,
    DeleteVolume,
}

impl Decision {
    pub fn id(&self) -> &str {
        &self.disk.id
    }
}

/// Drops the decisions about other disks, so that not even a fenced one is touched. An empty list keeps all.
pub(super) fn limit(mut decisions: Vec<Decision>, only: &[String]) -> Vec<Decision> {
    decisions.retain(|decision| only.is_empty() || only.contains(&decision.disk.id));
    decisions
}

impl Volume {
    /// Returns the claim's real UID if the volume is fenced.
    pub(super) fn fenced_uid(&self) -> Option<&str> {
        self.claim_uid.strip_prefix(FENCE)
    }
}

impl World {
    pub(super) fn volume_of(&self, disk: &ReleasedDisk) -> Option<&Volume> {
        let name = disk.persistent_volume.as_ref()?;
        self.volumes.iter().find(|volume| volume.name == *name && volume.disk == disk.id)
    }

    /// Lists the released disks: those of unknown age, and then the oldest first.
    pub(super) fn released(&self) -> Vec<ReleasedDisk> {
        let mut released = Vec::new();
        for volume in self.volumes.iter().filter(|volume| volume.is_released) {
            let disk = self.disks.get(&volume.disk);
            if disk.is_none() && volume.fenced_uid().is_none() {
                continue;
            }
            released.push(ReleasedDisk {
                id: volume.disk.clone(),
                size_gib: disk.map(|disk| disk.size_gib),
                persistent_volume: Some(volume.name.clone()),
                storage_class: volume.class.clone(),
                claim: volume.claim.clone(),
                released_at: volume.phase_since,
                age_seconds: volume.phase_since.map(|time| self.now.duration_since(time).as_secs().max(0)),
            });
        }

        let referenced: BTreeSet<&String> = self.volumes.iter().map(|volume| &volume.disk).collect();
        for disk in self.disks.values().filter(|disk| !referenced.contains(&disk.id)) {
            released.push(ReleasedDisk {
                id: disk.id.clone(),
                size_gib: Some(disk.size_gib),
                claim: original_claim(disk),
                ..ReleasedDisk::default()
            });
        }

        released.sort_by_key(|disk| disk.released_at);
        released
    }

    pub(super) fn plan(&self, cutoff: Timestamp) -> Vec<Decision> {
        let decide = |disk: ReleasedDisk| {
            let reason = match self.volume_of(&disk) {
                Some(volume) => self.reason_to_keep(volume, cutoff),
                None => Some("without a PersistentVolume, its release time is unknown"),
            };
            Decision { disk, verdict: reason.map_or(Verdict::Delete, Verdict::Keep) }
        };
        self.released().into_iter().map(decide).collect()
    }

    pub(super) fn next_step(&self, volume: &Volume, cutoff: Timestamp) -> Step {
        match (self.reason_to_keep(volume, cutoff), volume.fenced_uid()) {
            (Some(reason), None) => Step::Keep(reason),
            (Some(_), Some(uid)) => Step::SetClaimUid(uid.into()),
            (None, None) => Step::SetClaimUid(format!("{FENCE}{}", volume.claim_uid)),
            (None, Some(_)) if self.disks.contains_key(&volume.disk) => Step::DeleteDiskAndVolume,
            (None, Some(_)) => Step::DeleteVolume,
        }
    }

    fn reason_to_keep(&self, volume: &Volume, cutoff: Timestamp) -> Option<&'static str> {
        let Some(disk) = self.disks.get(&volume.disk) else {
            return volume.fenced_uid().is_none().then_some("it is gone, or lacks this cluster's tags");
        };

        if volume.class.as_deref() != Some(CLASS) {
            return Some("its StorageClass is not ebs-retain");
        }
        if !volume.is_retained || volume.is_terminating {
            return Some("Kubernetes is deleting its PersistentVolume");
        }

        // The phase lags behind a change of `claimRef` or a new claim.
        let is_wanted = volume.claim_uid.is_empty() || self.claimed_volumes.contains(&volume.name);
        if is_wanted || !volume.is_released {
            return Some("it is being bound again");
        }
        let is_shared = self.volumes.iter().any(|other| other.disk == volume.disk && other.name != volume.name);
        if is_shared {
            return Some("another PersistentVolume refers to it");
        }
        if !disk.is_available {
            return Some("EC2 reports it as attached or unavailable");
        }

        match volume.phase_since {
            None => Some("its release time is unknown"),
            Some(released_at) if released_at >= cutoff => Some("it was released within the history"),
            Some(_) => None,
        }
    }
}

/// Returns the claim that the EBS driver created a disk for.
pub(super) fn original_claim(disk: &EbsVolume) -> Option<String> {
    let namespace = disk.tags.get("kubernetes.io/created-for/pvc/namespace")?;
    let name = disk.tags.get("kubernetes.io/created-for/pvc/name")?;
    Some(format!("{namespace}/{name}"))
}

#[cfg(test)]
mod tests;
