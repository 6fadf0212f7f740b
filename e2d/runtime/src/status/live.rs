//! Builds the running daemon's status from the reconciler's world and plan.

use super::advice::advice;
use super::convert::{self, condition, remembered};
use super::names::Names;
use super::waits::{backup_waits, ignored_peers};
use super::{backups, fix, full_disk, health};
use crate::code::Code as Run;
use crate::code::remedy::{self, Row};
use crate::config::{RunConfig, Security};
use crate::proto::{
    Certificate, ClientFiles, Condition, Database, Failure, Hold, Member, Peer, Recovery, StatusReply, Store,
};
use crate::status::metrics::{self, PublishedState, Stats};
use camino::Utf8Path;
use e2d_core::base::code::Code;
use e2d_core::base::id::MemberId;
use e2d_core::decision::action::Kind;
use e2d_core::decision::reason::Reason;
use e2d_core::decision::report::Report;
use e2d_core::decision::safety;
use e2d_core::decision::wait::{Blocked, Wait};
use e2d_core::observe::{Gate, World};
use e2d_core::operator;
use e2d_core::plan::{Verdict, deltas};
use e2d_core::protocol::branches;
use e2d_core::protocol::{audit, cloud, lifecycle, recovery, upgrade};
use e2d_core::state::node_state::EtcdState;
use jiff::Timestamp;
use std::collections::BTreeSet;

/// The parts of the status that are not in the core's world.
pub(crate) struct Daemon<'a> {
    /// `None` in an agent.
    pub(crate) config: Option<&'a RunConfig>,
    pub(crate) etcd_version: String,
    pub(crate) store_url: Option<String>,
    pub(crate) replica: Option<crate::proto::Replica>,
    pub(crate) degraded: Vec<Condition>,
    pub(crate) certificates: Vec<Certificate>,
    pub(crate) advice: Vec<String>,
    /// The planner's decisions that wait.
    pub(crate) blocked: &'a [Blocked],
    /// What the backups wait for.
    pub(crate) waits: &'a [Wait],
}

impl PublishedState {
    pub(crate) fn aged_status(&self) -> StatusReply {
        StatusReply { age_seconds: self.at.elapsed().as_secs(), ..self.status.clone() }
    }

    /// Completes the published status with the fields that depend on the time of the request.
    pub(crate) fn to_reply(&self) -> StatusReply {
        let now = Timestamp::now();
        let mut reply = self.aged_status();
        if let (Some(store), Some(lag)) = (&mut reply.store, metrics::lag(self, now)) {
            store.lag_revisions = Some(lag.revisions);
            store.lag_seconds = lag.seconds;
        }

        let mut reply =
            StatusReply { health: Some(health::assess(&reply, now)), fixes: fix::list(&reply, now), ..reply };
        reply.advice.extend(super::pod::advice(&reply));
        reply
    }
}

/// Builds the status that the reconciler publishes after each plan.
///
/// `world` is what this node has observed, and `report` has the actions that the planner chose from it.
pub(crate) fn collect(daemon: Daemon<'_>, world: &World, report: &Report, metrics: &Stats) -> StatusReply {
    let status = world.status();
    let actions = report.lines.iter().filter(|line| matches!(line.verdict, Verdict::Act(_)));
    let (waits, waiting) = waits(world, daemon.blocked).into_iter().chain(backup_waits(world, daemon.waits)).unzip();
    // An etcd that is not serving may still name a former leader.
    let leader = if world.serves() { status.and_then(|status| status.leader) } else { None };

    let mut advice = advice(world, daemon.blocked, daemon.replica.as_ref().map_or("", |replica| &replica.url));
    advice.extend(daemon.advice);
    let has_drill_failed = metrics.drilled.as_ref().is_some_and(|last| last.drill.failure_reason().is_some());
    if has_drill_failed {
        advice.extend(remedy::of(&Run::BackupUnrestorable.to_string()).map(Row::step));
    }

    let mut reply = StatusReply {
        version: env!("CARGO_PKG_VERSION").to_owned(),
        commit: e2d_terminal::version::commit().to_owned(),
        etcd_version: daemon.etcd_version,
        node: world.node().map_or_default(|node| node.to_string()),
        name: world.name(),
        phase: lower(&world.state.phase),
        etcd: match world.runs() {
            None => "stopped",
            Some(Gate::Gated) => "gated",
            Some(Gate::Open) => "open",
        }
        .to_owned(),
        role: role(world).to_owned(),
        serves: world.serves(),
        term: status.map_or(0, |status| status.term),
        index: status.map_or(0, |status| status.index),
        revision: status.map_or(0, |status| status.revision.0),
        lineage: world.lineage().map(convert::lineage),
        pause: world.lineage().and_then(convert::pause),
        members: members(world, &metrics.in_doubt),
        peers: peers(world),
        store: daemon.store_url.map(|url| Store { replica: daemon.replica, ..store(url, world, metrics) }),
        acts: actions.map(ToString::to_string).collect(),
        waits,
        waiting,
        health: None,
        fixes: Vec::new(),
        recovery: recovery::suggest(world, report).map(|recovery| Recovery {
            lost: recovery.lost.iter().map(ToString::to_string).collect(),
            revision: recovery.revision.map(|revision| revision.0),
        }),
        alarms: alarms(world),
        resize: world.layout().and_then(|layout| layout.pending.as_ref()).map_or_default(ToString::to_string),
        drained: world.layout().into_iter().flat_map(|layout| &layout.drained).map(ToString::to_string).collect(),
        members_wanted: u32::try_from(world.size()).unwrap_or(u32::MAX),
        leader: leader.map_or_default(|id| id.to_string()),
        degraded: daemon.degraded,
        instance: world.me.instance.clone().unwrap_or_default(),
        zone: world.me.zone.clone().unwrap_or_default(),
        failures: failures(world, report),
        stopping: world.stopping,
        hold: world.hold.clone().map(Hold::from),
        client_url: world.me.client_url.clone(),
        client_files: daemon.config.and_then(client_files),
        advice,
        down: false,
        age_seconds: 0,
        data: String::new(),
        certificates: daemon.certificates,
        database: world.space().map(|space| Database {
            bytes: space.file_bytes,
            used_bytes: space.used_bytes,
            quota_bytes: space.quota_bytes,
            full_in_seconds: metrics.full_in.map(|left| left.as_secs()),
        }),
    };

    // Without its address, a node cannot tell whether the others are lost.
    if reply.degraded.iter().any(|condition| condition.reason == crate::code::Code::AddressLost.to_string()) {
        reply.recovery = None;
    }

    // A full disk causes other symptoms, so its advice comes first.
    if let Some(config) = daemon.config
        && full_disk::is_cause(&reply)
    {
        let data_dir = &config.site.data_dir;
        reply.advice.insert(0, full_disk::advice(camino::absolute_utf8(data_dir).as_ref().unwrap_or(data_dir)));
    }

    // Replace the member and node IDs in the messages with names.
    if !reply.waits.is_empty() || !reply.degraded.is_empty() {
        let names = Names::of(&reply).with(world.lineage());
        let conditions = reply.waiting.iter_mut().chain(&mut reply.degraded).map(|condition| &mut condition.message);
        for message in conditions.chain(&mut reply.waits).chain(&mut reply.advice) {
            *message = names.apply(message);
        }
    }
    reply
}

/// Lists what this node is waiting for or blocked by: the planner's waits, then those of EC2, upgrades and fencing.
///
/// Each is returned as a line of text and as a condition with a reason code. A node that is shutting down for its
/// instance's termination reports only the planner's waits and that fact.
fn waits(world: &World, blocked: &[Blocked]) -> Vec<(String, Condition)> {
    let planned = blocked.iter().map(|Blocked { decision, wait, .. }| {
        let code = wait.code();
        (format!("{decision}: waiting ({code}): {wait}"), condition(code, wait.to_string()))
    });
    let wait = |topic: &str, code: Code, message: String| (format!("{topic}: {message}"), condition(code, message));

    if world.terminating.is_some() && world.stopping {
        let message = "this instance is being terminated".to_owned();
        return planned.chain([wait("termination", Code::ShuttingDown, message)]).collect();
    }

    // The first wait is reported as the cause of an outage, so an abandoned restore goes before the planner's waits.
    let mut waits = Vec::new();
    if let Some(why) = operator::abandoned::find(world) {
        waits.push((format!("restore: {why}"), condition(super::code::Code::RestoreAbandoned, why.to_string())));
    }
    waits.extend(planned);

    for (code, message) in ignored_peers(world) {
        waits.push((format!("peers: {message}"), condition(code, message)));
    }

    waits.extend(cloud::waits(world).into_iter().map(|(code, message)| wait("ec2", code, message)));
    for id in lifecycle::unhealthy_instances(world) {
        let remedy = "fix it, or terminate the instance";
        let message = format!("etcd on instance {id} is not serving, which blocks launch hooks; {remedy}");
        waits.push(wait("ec2", Code::MemberUnhealthy, message));
    }
    if let Some(delay) = lifecycle::delay(world) {
        waits.push(wait("termination", delay.code(), delay.to_string()));
    }

    let is_quota_exceeded = world.live_peer_details().any(|(_, details)| details.sees_quota_exceeded);
    if is_quota_exceeded && !world.etcd.full.is_empty() {
        let why = "etcd rejects writes (NOSPACE): the leader has found that the current keys fill the quota";
        waits.push(wait("nospace", Code::QuotaExceeded, why.to_owned()));
    }

    if let Some(message) = halted_upgrade(world) {
        waits.push(wait("upgrade", Code::UpgradeHalted, message));
    }
    let has_corrupt_alarm = world.etcd.accord.alarm && world.status().is_some();
    if has_corrupt_alarm && upgrade::is_mixed(world) {
        let why = "e2d cannot disarm the CORRUPT alarm: keyspace hashes of different etcd releases are not comparable";
        waits.push((format!("alarm: {why}"), condition(super::code::Code::CorruptAlarmStuck, why.to_owned())));
    }

    if is_epoch_unconfirmed(world) {
        let why = "etcd started without a reply from the backup store; if this disk is an old image, a later restore \
                   has superseded its data, and etcd stops once the store responds";
        waits.push(wait("fence", Code::EpochUnconfirmed, why.to_owned()));
    }
    waits
}

/// Returns whether a sole voter serves although neither a peer nor the store has confirmed its epoch.
fn is_epoch_unconfirmed(world: &World) -> bool {
    let voters = world.recall.last_members().iter().filter(|member| !member.learner).count();
    world.runs().is_some() && voters == 1 && world.store.is_none() && world.trouble.is_some()
}

/// Describes a halted upgrade while etcd is not serving. The plan reports one only while etcd serves, which it does not
/// on the node where the upgrade failed.
fn halted_upgrade(world: &World) -> Option<String> {
    world.lineage().filter(|lineage| upgrade::in_progress(lineage) && !world.serves())?;
    let condition = operator::upgrade::overview(world, None).condition?;
    (condition.code == Code::UpgradeHalted).then_some(condition.message)
}

/// Lists the failed actions. A failure is kept until its action succeeds, even if the plan no longer needs that action.
fn failures(world: &World, report: &Report) -> Vec<Failure> {
    let failures = world.failures.iter().map(|(kind, failure)| Failure {
        act: format!("{kind:?}"),
        count: failure.count,
        message: failure.message.clone(),
        reason: kind.code().to_string(),
        retrying: report.lines.iter().any(|line| match &line.verdict {
            Verdict::Act(action) => action.kind() == *kind,
            Verdict::Wait(Reason::Backoff { message, .. }) => *message == failure.message,
            _ => false,
        }),
    });

    // No snapshot can be taken without a branch.
    let of_branch = branches::persistent_failure(world).map(|failure| Failure {
        act: format!("{:?}", Kind::Archive),
        count: failure.count,
        message: failure.message.clone(),
        reason: Kind::Archive.code().to_string(),
        retrying: true,
    });
    failures.chain(of_branch).collect()
}

/// Lists etcd's alarms, if it has responded recently.
fn alarms(world: &World) -> Vec<String> {
    let alarms = [("CORRUPT", world.etcd.accord.alarm), ("NOSPACE", !world.etcd.full.is_empty())];
    let raised = alarms.into_iter().filter(|(_, is_raised)| *is_raised && world.status().is_some());
    raised.map(|(name, _)| name.to_owned()).collect()
}

/// Returns the TLS files for a local etcd client. The server certificate also allows client authentication.
fn client_files(config: &RunConfig) -> Option<ClientFiles> {
    let Security::Keys(keys) = config.network.security() else { return None };
    let absolute = |path: &Utf8Path| camino::absolute_utf8(path).unwrap_or_else(|_| path.to_owned()).to_string();
    Some(ClientFiles {
        authority: absolute(&keys.ca_cert),
        certificate: absolute(&keys.server.cert),
        key: absolute(&keys.server.key),
    })
}

fn lower(value: &impl std::fmt::Debug) -> String {
    format!("{value:?}").to_lowercase()
}

fn role(world: &World) -> &'static str {
    match world.status() {
        None => "none",
        Some(status) if status.learner => "learner",
        Some(_) if world.leads() => "leader",
        Some(_) => "follower",
    }
}

fn members(world: &World, diverged: &BTreeSet<MemberId>) -> Vec<Member> {
    let Some(listed) = &world.etcd.members else {
        return world.recall.last_members().iter().map(remembered).collect();
    };
    let member = |member: &e2d_core::observe::Member| Member {
        id: member.id.to_string(),
        name: member.name.clone(),
        peer_url: member.peer_url.clone(),
        learner: member.learner,
        started: member.has_started(),
        present: world.leads().then(|| safety::is_present(world, member)),
        in_doubt: diverged.contains(&member.id),
        client_url: client_url(world, member),
        remembered: false,
    };
    listed.value.iter().map(member).collect()
}

fn client_url(world: &World, member: &e2d_core::observe::Member) -> String {
    if world.state.place.is_some_and(|place| place.member == member.id) {
        return world.me.client_url.clone();
    }
    let reported = member.node().and_then(|node| world.peers.get(&node)?.word.as_ref());
    reported.map_or_default(|state| state.client_url.clone())
}

/// Lists the gossip peers for the status. If a peer has not gossiped its state yet, only its ID, address and liveness
/// are set.
fn peers(world: &World) -> Vec<Peer> {
    let convert = |(node, peer): (&e2d_core::base::id::NodeId, &e2d_core::observe::Peer)| {
        let reported = peer.word.as_ref();
        let client_url = reported.map_or_default(|state| state.client_url.clone());
        let progress = reported.and_then(|state| state.progress).unwrap_or_default();
        let etcd = match reported.map(|state| &state.etcd) {
            Some(EtcdState::Stopped) => "stopped",
            Some(EtcdState::Gated) => "gated",
            Some(EtcdState::Open) => "open",
            None => "",
        };

        Peer {
            node: node.to_string(),
            address: peer.addr.to_string(),
            alive: peer.alive,
            name: reported.map_or_default(|state| state.name.clone()),
            phase: reported.map_or_default(|state| lower(&state.phase)),
            etcd: etcd.to_owned(),
            client_url,
            term: progress.term,
            index: progress.index,
            revision: progress.revision.0,
            serves: reported.map(|_| progress.serves),
            leads: progress.leads,
            // An e2d that does not gossip its versions is too old for relayed admin calls.
            accepts_relay: reported.map(|state| state.versions.is_some()),
        }
    };

    world.peers.iter().map(convert).collect()
}

/// Builds the backup store's part of the status from the last poll of the store and this node's own statistics.
fn store(url: String, world: &World, metrics: &Stats) -> Store {
    let error = world.trouble.as_ref().map(|seen| &seen.value);
    let view = world.store.as_ref().map(|seen| &seen.value);
    let snapshots = view.map_or_default(|view| view.archives.as_slice());
    // Clock skew can make the age negative.
    let age = |taken| u64::try_from(Timestamp::now().duration_since(taken).as_secs()).unwrap_or_default();
    let store = backups::summary(snapshots, world.lineage());

    // `not_recorded` explains why changes are not being backed up. An upload error takes precedence.
    let has_snapshot = deltas::stream_to_flush(world).is_some();
    let is_broken = has_snapshot && deltas::stream_to_write(world).is_some() && !deltas::are_restorable(world);
    let not_recorded = if is_broken && metrics.not_recorded.is_empty() {
        "the delta chain is broken until the next snapshot".to_owned()
    } else {
        metrics.not_recorded.clone()
    };

    // How far a restore would reach. If the audit found lost backups, its result decides. Otherwise, include the deltas
    // that this node wrote since it last polled the store.
    let recorded = metrics.changes.map_or(0, |changes| changes.through.0);
    let reaches_revision = match audit::loss(world) {
        Some(loss) => loss.restorable.unwrap_or_default().0,
        None => store.reaches_revision.max(recorded),
    };

    Store {
        url,
        trouble: error.map_or_default(ToString::to_string),
        reason: error.map_or_default(|error| error.code().to_string()),
        left_out: metrics.left_out,
        restorable: metrics.restorable,
        // The snapshots that this node cannot open.
        closed: view.map_or(0, |view| u32::try_from(view.closed.len()).unwrap_or(u32::MAX)),
        not_recorded,
        newest_age_seconds: metrics.verified_at.map(age),
        reaches_revision,
        drill: metrics.drilled.as_ref().map(|drilled| backups::drill_status(drilled, Timestamp::now())),
        ..store
    }
}
