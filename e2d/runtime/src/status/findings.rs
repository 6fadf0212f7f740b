//! The one list of what is wrong with a node. `e2d status`, its JSON, the status page, `doctor`, the metrics and the log
//! all show it, so a new finding belongs here or in [`health`], and never in one of those views.

use super::code::Code;
use super::health;
use super::metrics::PublishedState;
use crate::proto::{Health, StatusReply};
use jiff::Timestamp;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;

/// The state of a finding that is a risk, but leaves the node healthy.
pub const WARNING: &str = "warning";

const LOG_INTERVAL: Duration = Duration::from_secs(5);

/// Lists the problems, the most severe first, and then the warnings.
pub fn list(reply: &StatusReply, now: Timestamp) -> Vec<Health> {
    health::problems(reply, now).into_iter().chain(default_store(reply)).collect()
}

/// Warns about the store that a single node has unless `--snapshot-url` is set.
pub(crate) fn default_store(reply: &StatusReply) -> Option<Health> {
    let url = &reply.store.as_ref()?.url;
    (url.starts_with("file://") && url.ends_with("/e2d/store/")).then(|| Health {
        state: WARNING.to_owned(),
        reason: Code::StoreInDataDir.to_string(),
        message: "the backups are in the data directory, and lost with it; set --snapshot-url".to_owned(),
        next: String::new(),
    })
}

/// Selects the findings to log.
#[derive(Default)]
pub(crate) struct FindingLog {
    /// The reason codes in the previous status.
    seen: BTreeSet<String>,
    logged: BTreeSet<String>,
}

impl FindingLog {
    /// Returns each finding once, when the second status in a row has it. Leaves out the degraded conditions and the
    /// waits, which are logged where they begin.
    pub(crate) fn next(&mut self, reply: &StatusReply, now: Timestamp) -> Vec<Health> {
        let mut findings = list(reply, now);
        let current = findings.iter().map(|finding| finding.reason.clone()).collect();
        let before = std::mem::replace(&mut self.seen, current);
        self.logged.retain(|reason| self.seen.contains(reason));

        let is_logged_elsewhere =
            |reason: &str| reply.degraded.iter().chain(&reply.waiting).any(|condition| condition.reason == reason);
        findings.retain(|Health { reason, .. }| {
            before.contains(reason) && !is_logged_elsewhere(reason) && self.logged.insert(reason.clone())
        });
        findings
    }

    /// Logs the daemon's findings until it stops publishing its state.
    pub(crate) async fn watch(published: watch::Receiver<Arc<PublishedState>>) {
        let mut log = Self::default();
        while published.has_changed().is_ok() {
            tokio::time::sleep(LOG_INTERVAL).await;

            let current = published.borrow().clone();
            for Health { reason, message, .. } in log.next(&current.aged_status(), Timestamp::now()) {
                tracing::info!(reason, detail = message, "status has a new finding");
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::proto::Hold;
    use crate::status::health::tests::leader;

    #[test]
    fn a_finding_is_logged_once_each_time_that_it_lasts() {
        let (healthy, held) = (leader(), StatusReply { hold: Some(Hold::default()), ..leader() });
        let mut log = FindingLog::default();

        let statuses = [&held, &healthy, &held, &held, &held, &healthy, &held, &held];
        let logged = statuses.map(|status| log.next(status, Timestamp::UNIX_EPOCH).len());

        assert_eq!(logged, [0, 0, 0, 1, 0, 0, 0, 1]);
    }
}
