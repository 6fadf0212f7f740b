//! `--epoch` and `--branch`: select one of the separate histories in a backup store.

use super::catalog::missing_key_advice;
use super::store_failure;
use crate::code::Code;
use crate::exit::{Exit, Failure};
use crate::output::note;
use clap::Args;
use e2d_backup::catalogue::UnreadableSnapshot;
use e2d_core::base::id::Epoch;
use e2d_runtime::store::scope::{EpochRef, Scope, ScopeError};

#[derive(Clone, Copy, Debug, Default, Args)]
pub struct EpochFlag {
    /// Epoch of an agent's backups, or `latest` [default: that of the time or revision, or else the latest]
    #[arg(long, value_name = "EPOCH", global = true)]
    pub(crate) epoch: Option<EpochRef>,
    /// Read the history that ends in this branch, as after a rollback [default: that of the time, or else the live one]
    #[arg(long, value_name = "NUMBER", global = true, conflicts_with = "epoch")]
    pub(crate) branch: Option<u32>,
}

impl EpochFlag {
    /// Says which epoch was chosen for the operator, if there was a choice.
    pub(super) fn report(self, scope: &Scope) {
        let Scope { epoch, others, .. } = scope;
        match self.epoch {
            None if scope.has_ended => note(&format!(
                "reading epoch {epoch}, which has ended; it lacks whatever etcd did after its last backup"
            )),
            None if !others.0.is_empty() => {
                note(&format!("reading epoch {epoch}, the latest; the store also has {others}, for --epoch"));
            }
            _ => {}
        }
    }
}

/// Adds the epoch to the hint of a failure, because the revisions that it names may be in others too.
pub(crate) fn name_epoch(mut failure: Failure, scope: Option<&Scope>) -> Failure {
    if let Some(Scope { epoch, others, .. }) = scope
        && !others.0.is_empty()
        && let Failure::Other { complaints, .. } = &mut failure
    {
        for hint in complaints.iter_mut().filter_map(|complaint| complaint.hint.as_mut()) {
            *hint = format!("{hint}; this is `--epoch {epoch}`, and the store also has {others}");
        }
    }
    failure
}

pub(super) fn scope_failure(error: ScopeError, unreadable: &[UnreadableSnapshot]) -> Failure {
    let choose = "choose one with --epoch; `e2d snapshot list` shows their times";
    match error {
        ScopeError::AmbiguousRevision(..) => Failure::failed_with_hint(error, choose).reason(Code::RevisionAmbiguous),
        ScopeError::AmbiguousTime(..) => Failure::failed_with_hint(error, choose).reason(Code::RestoreTimeAmbiguous),
        ScopeError::NoSnapshot(epoch, _) => {
            let hint = how_to_read(epoch, unreadable).unwrap_or_else(|| choose.to_owned());
            Failure::failed_with_hint(error, hint).reason(Code::EpochUnavailable)
        }
        ScopeError::Unreadable(_, epoch, _) | ScopeError::UnreadableRevision(_, epoch, _) => {
            let read = how_to_read(epoch, unreadable).unwrap_or_else(|| "pass that epoch's master key".to_owned());
            let hint = format!("{read}; or choose another epoch with --epoch");
            Failure::failed_with_hint(error, hint).reason(Code::EpochUnavailable)
        }
        ScopeError::NotAnAgent => Failure::with_hint(Exit::Usage, error, "omit --epoch").reason(Code::EpochUnavailable),
        ScopeError::Store(cause) => store_failure(cause, ScopeError::Store, "check --snapshot-url, and retry"),
    }
}

/// Says how to read an epoch that the configured master keys do not open.
fn how_to_read(epoch: Epoch, unreadable: &[UnreadableSnapshot]) -> Option<String> {
    let newest = unreadable.iter().rfind(|snapshot| snapshot.name.epoch == epoch)?;
    if !newest.is_unencrypted() {
        return missing_key_advice(newest);
    }

    Some(format!(
        "epoch {epoch} is not encrypted, so anyone who can write to the store could have forged it; if you trust it, \
         read it with `--epoch {epoch}` and without the master key"
    ))
}
