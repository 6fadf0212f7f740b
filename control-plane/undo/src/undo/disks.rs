//! Saves the disks of claims that are being deleted, by setting their volumes' reclaim policy to `Retain`.
//!
//! The change goes to etcd, so that no webhook can delay it.

use super::plan::risks::Risk;
use super::{Cluster, Request};
use crate::code::Code;
use crate::e2d_api::KeyWrite;
use crate::e2d_api::key_write::Operation;
use crate::edit::retain_volume;
use crate::object::{Details, Object};
use anyhow::Result;
use e2d_terminal::output::note;
use std::collections::BTreeSet;

const MAX_ATTEMPTS: usize = 10;

#[derive(Default)]
pub(super) struct Protection {
    /// The risks that a preview has reported.
    reported: BTreeSet<Risk>,
}

impl Protection {
    /// Retains the volumes, or in a preview reports them.
    pub(super) async fn protect(&mut self, cluster: &Cluster, request: &Request, risks: Vec<Risk>) -> Result<()> {
        if !request.is_confirmed {
            self.report(risks);
            return Ok(());
        }

        retain_all(cluster, &risks).await
    }

    pub(super) fn are_safe(&self) -> bool {
        self.reported.is_empty()
    }

    fn report(&mut self, risks: Vec<Risk>) {
        for risk in risks {
            if self.reported.insert(risk.clone()) {
                let Risk { volume, claim, .. } = risk;
                note(&format!(
                    "the disk of {volume} is at risk: Kubernetes deletes it as soon as {claim} is gone; \
                     --yes first sets its reclaim policy to Retain"
                ));
            }
        }
    }
}

pub(super) async fn retain_all(cluster: &Cluster, risks: &[Risk]) -> Result<()> {
    let mut missed = Vec::new();
    for risk in risks {
        let Risk { volume, claim, .. } = risk;
        if retain(cluster, risk).await? {
            note(&format!("set the reclaim policy of {volume} to Retain, so that its disk outlives {claim}"));
        } else {
            missed.push(volume.to_string());
        }
    }
    if missed.is_empty() {
        return Ok(());
    }

    let message = format!("cannot retain {}: the volume or its claim changed meanwhile", missed.join(", "));
    Err(Code::UndoIncomplete.error(message).hint("run the command again now").into())
}

/// Sets a volume's reclaim policy to `Retain` in etcd, so that its disk survives the deletion of its claim.
///
/// Returns `true` if that was written while the claim still existed; any later, the disk may already be gone. Returns
/// `false` if either object is gone, they are no longer bound, or every attempt conflicted with another write.
async fn retain(cluster: &Cluster, risk: &Risk) -> Result<bool> {
    for _ in 0..MAX_ATTEMPTS {
        let Some(claim) = cluster.get(&risk.claim).await? else { break };
        let Some(stored) = cluster.etcd.get(&risk.volume.key()).await? else { break };

        let volume = Object::decode(&risk.volume, stored.mod_revision, &stored.value, &cluster.keyring);
        let is_bound = matches!(&volume.details, Details::Volume { claim: Some((_, uid)), .. } if *uid == claim.uid);
        if !is_bound {
            break;
        }

        let claim_unchanged = KeyWrite {
            operation: Operation::Check.into(),
            key: risk.claim.key().into(),
            expected_revision: claim.revision,
            ..KeyWrite::default()
        };
        let update_volume = KeyWrite {
            operation: Operation::Put.into(),
            key: risk.volume.key().into(),
            expected_revision: volume.revision,
            value: cluster.keyring.edit(&risk.volume, &stored.value, retain_volume)?,
            ..KeyWrite::default()
        };
        let conflicts = cluster.etcd.write(vec![claim_unchanged, update_volume]).await?;
        if conflicts.is_empty() {
            return Ok(true);
        }
    }
    Ok(false)
}
