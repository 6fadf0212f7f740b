//! Publishes the agent's status to the admin API and the metrics.

use super::Driver;
use crate::agent::session::Session;
use crate::proto::conventions::{AgentRole, DaemonStatus as _};
use crate::proto::{Condition, StatusReply};
use crate::status::metrics::{DeltaCoverage, PublishedState};
use crate::status::proof::Proof;
use crate::status::{health, live};
use e2d_agent::{Code, Problem};
use e2d_core::base::id::Epoch;
use std::sync::Arc;
use tokio::time::Instant;

/// Keeps the lease object small.
const MAX_REPORTED_CHARS: usize = 500;

impl Driver {
    pub(super) fn publish(&mut self) {
        self.track_lag();

        let mut status = self.status();
        let health = health::assess(&status, jiff::Timestamp::now());
        let message = || health.message.chars().take(MAX_REPORTED_CHARS).collect::<String>();
        self.agent.status_problem = (health.state != health::HEALTHY).then(|| Problem::new(&health.reason, message()));
        status.health = Some(health);

        self.context.proof.send_replace(Proof::of_agent(&self.agent));
        let numbers = self.numbers.clone();
        self.published.send_replace(Arc::new(PublishedState {
            at: Instant::now(),
            status,
            numbers,
            verdicts: Vec::new(),
        }));
    }

    /// The lag that the status shows is the one that the agent judges its health by.
    fn track_lag(&mut self) {
        let writes = self.agent.writes();
        let coverage = self.agent.backed_up().zip(self.agent.complete_at()).filter(|_| writes);
        let coverage = coverage.map(|(through, at)| DeltaCoverage { through, complete_at: self.instant(at) });

        let numbers = Arc::make_mut(&mut self.numbers);
        numbers.changes = coverage;
        if !writes {
            numbers.not_recorded.clear();
        }
    }

    fn status(&self) -> StatusReply {
        let (agent, engine) = (&self.agent, &self.context.engine);
        let mut degraded = engine.degraded.conditions();
        degraded.extend(agent.problems().into_iter().chain(self.key_problem.clone()).map(condition));

        let plan = agent.backup_plan();
        let daemon = live::Daemon {
            config: None,
            blocked: &plan.blocked,
            waits: &[],
            etcd_version: self.etcd_version.clone(),
            store_url: Some(engine.store.describe()),
            replica: engine.replica.as_ref().map(|replica| replica.status()),
            degraded,
            certificates: self.certificates.clone(),
            advice: Vec::new(),
        };
        let mut status = StatusReply {
            name: self.context.name.clone(),
            leader: agent.other_writer().map_or_default(|writer| writer.name.to_owned()),
            members_wanted: 0,
            advice: self.advice(),
            ..live::collect(daemon, &agent.world, &plan.report, &self.numbers)
        };
        let is_writer = agent.election().term().is_some();
        status.mark_as_agent(if is_writer { AgentRole::Writer } else { AgentRole::Standby });

        // The first wait is reported as the cause of an outage.
        if !status.serves {
            let connecting = || Problem::new(Code::BackupPending, "waiting for a reply from etcd and the backup store");
            let outage = self.outage.clone().unwrap_or_else(connecting);
            status.waits.insert(0, format!("connect: {}", outage.message));
            status.waiting.insert(0, condition(outage));
        }
        if let (Some(store), Some(backed_up)) = (&mut status.store, agent.backed_up()) {
            store.reaches_revision = backed_up.0;
        }
        status
    }

    fn advice(&self) -> Vec<String> {
        let agent = &self.agent;
        let mut advice = Vec::new();
        if let Some(why) = agent.world.lineage().and_then(|lineage| lineage.claim.evidence.first())
            && agent.epoch() > Epoch(1)
        {
            let epoch = agent.epoch();
            advice.push(format!("epoch {epoch} began because {why}; `e2d snapshot list` shows the stored epochs"));
        }
        if let Some(member) = agent.outvoted_member() {
            advice.push(format!(
                "member {member} has corrupt data, and this agent avoids it; confirm that with \
                 `etcdctl endpoint hashkv --cluster`, and replace the member"
            ));
        }
        if let Some(why) = agent.unreadable_reason() {
            advice.push(format!("this agent cannot read the latest snapshot: {why}"));
        }
        if let Some(Session { drill_tools: Some(Err(why)), .. }) = &self.session {
            advice.push(format!("restore drills are off: {why}"));
        }
        if let Some(Session { auth_error: Some(why), .. }) = &self.session {
            advice.push(format!("run `e2d snapshot save` after changing etcd's users, roles or auth setting: {why}"));
        }
        advice
    }
}

fn condition(Problem { reason, message }: Problem) -> Condition {
    Condition { reason, message }
}
