//! Sends the etcd requests that prepare a version change.

use super::Executor;
use crate::supervisor::event::Outcome;
use e2d_core::base::time::Moment;
use e2d_core::state::rollout::Step;
use std::time::Duration;

/// How long polls need to show a step's effect. Until then, the planner would repeat the step.
const SETTLE_DELAY: Duration = Duration::from_millis(600);
/// etcd's leader reviews the cluster version at this interval.
const VERSION_MONITOR_INTERVAL: Duration = Duration::from_secs(4);

impl Executor {
    pub(super) async fn upgrade_step(&self, step: Step, planned: Moment) -> Outcome {
        self.call(planned, async |client| {
            match step {
                Step::EnableDowngrade(minor) => {
                    client.enable_downgrade(minor).await?;
                    tokio::time::sleep(VERSION_MONITOR_INTERVAL).await;
                }
                Step::EndDowngrade => client.end_downgrade().await?,
                Step::AdvanceLog(entries) => client.advance_log(entries).await?,
            }
            tokio::time::sleep(SETTLE_DELAY).await;
            Ok(Outcome::Done)
        })
        .await
    }
}
