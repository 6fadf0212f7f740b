//! Conditions that put the cluster at risk. Each shows in `e2d status`, in the log and in `e2d_degraded`.

use crate::admin::v1::Condition;
use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

/// The stable name of a condition.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Code {
    EtcdCrashLoop,
    SnapshotDamaged,
    LifecycleRuleDangerous,
    LifecycleRulesUnreadable,
    DiscoveryFailed,
    LifecycleHookFailed,
}

impl Code {
    pub(crate) const ALL: [Self; 6] = [
        Self::EtcdCrashLoop,
        Self::SnapshotDamaged,
        Self::LifecycleRuleDangerous,
        Self::LifecycleRulesUnreadable,
        Self::DiscoveryFailed,
        Self::LifecycleHookFailed,
    ];

    pub(crate) fn name(self) -> String {
        format!("{self:?}")
    }
}

/// The conditions that hold now.
#[derive(Debug, Default)]
pub(crate) struct Degraded(Mutex<BTreeMap<Code, Vec<String>>>);

impl Degraded {
    /// Replaces the messages of a condition; none clears it. Logs when it starts, grows and ends.
    pub(crate) fn set(&self, code: Code, messages: impl IntoIterator<Item = String>) {
        let messages: Vec<String> = messages.into_iter().collect();
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let before = all.entry(code).or_default();
        if messages.len() > before.len() {
            tracing::warn!(reason = code.name(), detail = messages.join("; "), "degraded");
        } else if messages.is_empty() && !before.is_empty() {
            tracing::info!(reason = code.name(), "no longer degraded");
        }
        *before = messages;
    }

    pub(crate) fn messages(&self, code: Code) -> Vec<String> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).get(&code).cloned().unwrap_or_default()
    }

    pub(crate) fn conditions(&self) -> Vec<Condition> {
        let of =
            |code: Code| self.messages(code).into_iter().map(move |message| Condition { reason: code.name(), message });
        Code::ALL.into_iter().flat_map(of).collect()
    }
}
