//! Conditions that put the cluster at risk. Each shows in `e2d status`, in the log and in `e2d_degraded`.

use crate::code::{Code, remedy};
use crate::config::RawConfig;
use crate::proto::Condition;
use e2d_core::base::code::Code as CoreCode;
use std::collections::BTreeMap;
use std::fmt::Display;
use std::sync::{Mutex, PoisonError};

/// Returns the reason codes of all conditions, which are the labels of `e2d_degraded`.
pub(crate) fn reasons() -> [String; 26] {
    [
        Code::EtcdCrashLoop.to_string(),
        Code::PeerCertificateRejected.to_string(),
        CoreCode::SnapshotDamaged.to_string(),
        Code::LifecycleRuleDangerous.to_string(),
        Code::LifecycleRulesUnreadable.to_string(),
        Code::DiscoveryFailed.to_string(),
        Code::LifecycleHookFailed.to_string(),
        CoreCode::EtcdAuthEnabled.to_string(),
        Code::ReplicaRefused.to_string(),
        Code::ReplicaFailed.to_string(),
        Code::ReplicaLagging.to_string(),
        Code::BackupsIncomplete.to_string(),
        Code::BackupsAhead.to_string(),
        Code::BackupAuditFailed.to_string(),
        Code::BackupSettingsDiffer.to_string(),
        Code::StoreImmutable.to_string(),
        Code::StoreCredentialsExpiring.to_string(),
        e2d_agent::Code::SnapshotOverdue.to_string(),
        Code::DrillOverdue.to_string(),
        CoreCode::InsufficientDiskSpace.to_string(),
        Code::AddressLost.to_string(),
        Code::CertificateInvalid.to_string(),
        Code::CaChangeStalled.to_string(),
        Code::RestoreFromIgnored.to_string(),
        Code::ScratchDirUnusable.to_string(),
        Code::VariableMisspelled.to_string(),
    ]
}

/// The messages of the active conditions, by reason code.
#[derive(Debug, Default)]
pub(crate) struct Degraded(Mutex<BTreeMap<String, Vec<String>>>);

impl Degraded {
    /// Replaces the messages of a condition; an empty list clears it. Logs when the condition starts, gains a message
    /// or ends.
    pub(crate) fn set(&self, code: impl Display, messages: impl IntoIterator<Item = String>) {
        let messages: Vec<String> = messages.into_iter().collect();
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let reason = code.to_string();
        debug_assert!(reasons().contains(&reason), "{reason} is not a degraded condition");
        let before = all.entry(reason.clone()).or_default();
        if messages.len() > before.len() {
            let hint = remedy::of(&reason).map(remedy::Row::step);
            tracing::warn!(reason, detail = messages.join("; "), hint, "degraded");
        } else if messages.is_empty() && !before.is_empty() {
            tracing::info!(reason, "no longer degraded");
        }
        *before = messages;
    }

    /// Reports the variables of this process that were probably meant as settings, such as a master key.
    pub(crate) fn check_environment(&self) {
        let typos = RawConfig::new([], std::env::vars_os()).misspelled_variables();
        self.set(Code::VariableMisspelled, typos.iter().map(|typo| format!("{}; {}", typo.message, typo.hint)));
    }

    /// Sets a condition until the result is dropped.
    pub(crate) fn hold(&self, code: String, message: String) -> Held<'_> {
        self.set(&code, [message]);
        Held { degraded: self, code }
    }

    pub(crate) fn messages(&self, code: impl Display) -> Vec<String> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).get(&code.to_string()).cloned().unwrap_or_default()
    }

    pub(crate) fn conditions(&self) -> Vec<Condition> {
        let of = |reason: String| {
            self.messages(reason.clone()).into_iter().map(move |message| Condition { reason: reason.clone(), message })
        };
        reasons().into_iter().flat_map(of).collect()
    }
}

pub(crate) struct Held<'a> {
    degraded: &'a Degraded,
    code: String,
}

impl Drop for Held<'_> {
    fn drop(&mut self) {
        self.degraded.set(&self.code, None);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_condition_has_a_hint_that_suits_a_log() {
        for reason in reasons() {
            let hint = remedy::of(&reason).unwrap().step();
            assert!(!hint.contains("]("), "the hint of {reason} has a link: {hint}");
        }
    }
}
