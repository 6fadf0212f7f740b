//! What the world looks like to the people who ask.

use super::advice::advice;
use super::backups;
use super::offline;
use crate::admin::v1::{ClientFiles, Database, Failure, Hold, Member, Peer, StatusReply, Store};
use crate::config::Security;
use crate::degraded::Code;
use crate::metrics::Numbers;
use crate::run::context::Context;
use crate::run::keys::Certificates;
use camino::Utf8Path;
use e2d_core::id::MemberId;
use e2d_core::lineage::Recorded;
use e2d_core::observe::{Gate, World};
use e2d_core::plan::{Verdict, changes};
use e2d_core::report::Report;
use e2d_core::word::EtcdWord;
use e2d_core::{cloud, lifecycle, safety};
use jiff::Timestamp;
use std::collections::BTreeSet;

/// What a person can do about a backup that failed when it was restored for practice.
const UNFIT: &str = "a backup failed when it was restored for practice, and counts no more: see that another is taken, and whether one of \
                     the members differs (`e2d members`); `e2d snapshot verify --drill` tries the newest at once";

/// The picture of one moment.
pub(crate) fn paint(context: &Context, world: &World, report: &Report, numbers: &Numbers) -> StatusReply {
    let status = world.status();
    let said = |wanted: fn(&Verdict) -> bool| -> Vec<String> {
        report.lines.iter().filter(|line| wanted(&line.verdict)).map(ToString::to_string).collect()
    };
    StatusReply {
        version: env!("CARGO_PKG_VERSION").to_owned(),
        etcd_version: context.programs.known().version.to_string(),
        node: world.node().map(|node| node.to_string()).unwrap_or_default(),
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
        lineage: world.lineage().map(offline::shown),
        members: members(world, &numbers.in_doubt),
        peers: peers(world),
        store: store(context, world, numbers),
        acts: said(|verdict| matches!(verdict, Verdict::Act(_))),
        waits: [said(|verdict| matches!(verdict, Verdict::Wait(_))), instance_waits(world)].concat(),
        degraded: context.degraded.conditions(),
        instance: world.me.instance.clone().unwrap_or_default(),
        zone: world.me.zone.clone().unwrap_or_default(),
        failures: world
            .failures
            .iter()
            .map(|(kind, failure)| Failure {
                act: format!("{kind:?}"),
                count: failure.count,
                message: failure.message.clone(),
            })
            .collect(),
        stopping: world.stopping,
        hold: world.hold.clone().map(Hold::from),
        client_url: world.me.client_url.clone(),
        client_files: files(context),
        advice: advice(world, report)
            .into_iter()
            .chain(context.former())
            .chain(context.lacks.clone())
            .chain(context.degraded.messages(Code::LifecycleRuleDangerous))
            .chain(numbers.drilled.as_ref().filter(|drilled| drilled.drill.fault().is_some()).map(|_| UNFIT.to_owned()))
            .collect(),
        down: false,
        age_seconds: 0,
        data: String::new(),
        certificates: context.certificates.as_ref().map(Certificates::shown).unwrap_or_default(),
        database: world.space().map(|space| Database {
            bytes: space.file_bytes,
            used_bytes: space.used_bytes,
            quota_bytes: space.quota_bytes,
            full_in_seconds: numbers.full_in.map(|left| left.as_secs()),
        }),
    }
}

/// Describes what this node waits for from EC2, and its own termination.
fn instance_waits(world: &World) -> Vec<String> {
    if world.terminating.is_some() && world.stopping {
        return vec!["termination: this instance is being terminated".to_owned()];
    }
    let own = lifecycle::delay(world).map(|delay| format!("termination: {delay}"));
    let unhealthy = lifecycle::unhealthy_instances(world).into_iter().map(|id| {
        format!("etcd on instance {id} is not serving, which holds up launch hooks. Fix it, or terminate the instance")
    });
    cloud::explain(world).into_iter().chain(unhealthy).map(|line| format!("ec2: {line}")).chain(own).collect()
}

/// A server's certificate serves its clients too: it is issued for both.
fn files(context: &Context) -> Option<ClientFiles> {
    let Security::Keys(keys) = context.config.network.security() else { return None };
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

fn members(world: &World, in_doubt: &BTreeSet<MemberId>) -> Vec<Member> {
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
        in_doubt: in_doubt.contains(&member.id),
        client_url: client_url(world, member),
        remembered: false,
    };
    listed.value.iter().map(member).collect()
}

/// A member of whom nobody says more than that it is one.
pub(crate) fn remembered(recorded: &Recorded) -> Member {
    Member {
        id: recorded.member.to_string(),
        peer_url: recorded.peer_url.clone(),
        learner: recorded.learner,
        started: recorded.started,
        remembered: true,
        ..Member::default()
    }
}

fn client_url(world: &World, member: &e2d_core::observe::Member) -> String {
    if world.state.place.is_some_and(|place| place.member == member.id) {
        return world.me.client_url.clone();
    }
    let told = member.node().and_then(|node| world.peers.get(&node)?.word.as_ref());
    told.map(|word| word.client_url.clone()).unwrap_or_default()
}

fn peers(world: &World) -> Vec<Peer> {
    let shown = |(node, peer): (&e2d_core::id::NodeId, &e2d_core::observe::Peer)| {
        let said = peer.word.as_ref();
        let client_url = said.map(|word| word.client_url.clone()).unwrap_or_default();
        let come = said.and_then(|word| word.progress).unwrap_or_default();
        Peer {
            node: node.to_string(),
            address: peer.addr.to_string(),
            alive: peer.alive,
            name: said.map(|word| word.name.clone()).unwrap_or_default(),
            phase: said.map(|word| lower(&word.phase)).unwrap_or_default(),
            etcd: said
                .map(|word| match word.etcd {
                    EtcdWord::Stopped => "stopped",
                    EtcdWord::Gated => "gated",
                    EtcdWord::Open => "open",
                })
                .unwrap_or_default()
                .to_owned(),
            client_url,
            term: come.term,
            index: come.index,
            revision: come.revision.0,
        }
    };
    world.peers.iter().map(shown).collect()
}

fn store(context: &Context, world: &World, numbers: &Numbers) -> Option<Store> {
    let url = context.store.as_ref()?.describe();
    let trouble = world.trouble.as_ref().map(|seen| seen.value.to_string());
    let view = world.store.as_ref().map(|seen| &seen.value);
    let archives = view.map(|view| view.archives.as_slice()).unwrap_or_default();
    // Clocks of two machines may make it negative.
    let age = |taken| u64::try_from(Timestamp::now().duration_since(taken).as_secs()).unwrap_or_default();
    let store = backups::summary(archives, world.lineage());
    let is_cut_off = changes::recording(world).is_some() && !changes::leads_on(world);
    let cut_off = || is_cut_off.then(|| "their record was cut off, and begins anew with the next archive".to_owned());
    let not_recorded = Some(numbers.not_recorded.clone()).filter(|why| !why.is_empty()).or_else(cut_off);
    // What this node has recorded itself it knows before it looks again.
    let recorded = numbers.changes.map_or(0, |changes| changes.through.0);
    Some(Store {
        url,
        trouble: trouble.unwrap_or_default(),
        left_out: numbers.left_out,
        closed: view.map_or(0, |view| u32::try_from(view.closed.len()).unwrap_or(u32::MAX)),
        not_recorded: not_recorded.unwrap_or_default(),
        newest_age_seconds: numbers.verified_at.map(age),
        reaches_revision: store.reaches_revision.max(recorded),
        drill: numbers.drilled.as_ref().map(|drilled| backups::shown_drill(drilled, Timestamp::now())),
        ..store
    })
}
