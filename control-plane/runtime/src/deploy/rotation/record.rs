//! The progress of a rotation, in the operation record. It holds no secret.

use super::credential::Credential;
use super::plan::{self, Action, Command, Phase, Step};
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rotation {
    pub(super) credentials: BTreeSet<Credential>,
    /// The digest of each new credential. A revocation removes the admin CA's, which it supersedes.
    pub(super) staged: BTreeMap<Credential, String>,
    pub(super) completed: Option<Step>,
    /// The instances that ran when the store last changed, and that the next roll replaces.
    pub(super) stale: Vec<String>,
    /// Since when a machine that joins gets the new Kubernetes CA.
    pub(super) trusted_at: Option<Timestamp>,
    /// Since when every controller signs with the new keys.
    pub(super) issued_at: Option<Timestamp>,
}

impl Rotation {
    pub(super) fn has(&self, credential: Credential) -> bool {
        self.credentials.contains(&credential)
    }

    pub(super) fn remaining(&self) -> impl Iterator<Item = Step> + use<> {
        let completed = self.completed;
        plan::steps(&self.credentials).into_iter().filter(move |step| Some(*step) > completed)
    }

    /// Returns the phase of the next step.
    pub fn phase(&self) -> Phase {
        self.remaining().next().map_or(Phase::Drop, |step| step.phase)
    }

    pub(super) fn next_command(&self) -> Command {
        self.phase().command()
    }

    /// Returns the command that continues the rotation without cutting off a client that has yet to be updated.
    pub fn next_command_line(&self) -> &'static str {
        if self.phase() == Phase::Trust && self.needs_distribution() {
            return "control-plane rotate start --trust-only";
        }
        self.next_command().line()
    }

    /// Returns whether the phase `issue` cuts off clients that only the operator can update: those with a copy of a
    /// kubeconfig, and advertisers with a copy of the pool key.
    pub fn needs_distribution(&self) -> bool {
        self.has(Credential::KubernetesCa) || self.has(Credential::PoolKey)
    }

    /// Records a step. `stale` has the instances that the step has listed, if any.
    pub(super) fn complete(&mut self, step: Step, stale: Vec<String>, now: Timestamp) {
        match (step.phase, step.action) {
            // The result holds only for the step that follows at once, so a later run checks again.
            (_, Action::CheckDependents) => return,
            (Phase::Trust, Action::Store) => self.trusted_at = Some(now),
            (Phase::Issue, Action::Verify) => self.issued_at = Some(now),
            _ => {}
        }
        self.completed = Some(step);
        self.stale = stale;
    }
}
