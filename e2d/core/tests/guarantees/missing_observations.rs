//! S20: missing or stale observations never cause a destructive action.
//!
//! A node that knows less may wait or do something harmless. It never removes, promotes, adds, claims, restores or
//! discards anything that it would not with full knowledge. Where a lost *warning* does enable an action, [`excuse`]
//! states what else makes it safe.
//!
//! Known exception: a restoring node that learns of a newer claim waits. If that reply is lost, another reply that
//! reports a disk rollback makes it quarantine its data instead. It has served no client at that point.

use crate::choices::{cases, scenes};
use crate::observation_loss::{self, Loss};
use crate::situations::{ALL, generate};
use e2d_core::base::id::{MemberId, NodeId};
use e2d_core::decision::action::{Action, Kind};
use e2d_core::decision::safety;
use e2d_core::observe::{DataDir, Member, Process, Version, World};
use e2d_core::plan;
use e2d_core::state::lineage::LineageState;
use e2d_core::state::local_state::{Phase, SavedClusterState};
use e2d_core::state::node_state::EtcdState;
use proptest::prelude::*;
use std::collections::BTreeMap;

/// An action that destroys data or changes the cluster's membership.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Danger {
    Remove(MemberId),
    Promote(MemberId),
    AddLearner,
    Defragment(MemberId),
    Compact,
    LiftAlarm,
    Quarantine,
    Abandon,
    /// Publishes that a node ID is retired, which proves its member gone.
    Disown(NodeId),
    Restore,
    Claim,
}

fn danger(world: &World, action: &Action) -> Option<Danger> {
    match action {
        Action::Identify(fresh) => {
            let old = world.identity.as_ref().map(|identity| identity.node);
            old.filter(|old| fresh.former.contains(old)).map(Danger::Disown)
        }
        Action::Remove(evidence) => Some(Danger::Remove(evidence.subject().member)),
        Action::Promote { member } => Some(Danger::Promote(*member)),
        Action::AddLearner { .. } => Some(Danger::AddLearner),
        Action::Defragment { member, .. } => Some(Danger::Defragment(*member)),
        Action::Compact { .. } => Some(Danger::Compact),
        Action::LiftAlarm { .. } => Some(Danger::LiftAlarm),
        Action::Quarantine(_) => Some(Danger::Quarantine),
        Action::Restore { .. } => Some(Danger::Restore),
        Action::Remember(state) if state.phase == Phase::Abandoned => Some(Danger::Abandon),
        Action::WriteLineage { lineage, .. } if lineage.state == LineageState::Forming => Some(Danger::Claim),
        _ => None,
    }
}

/// What a node plans to do, both now and once it has saved its local state.
#[derive(Default)]
struct Intent {
    dangers: Vec<Danger>,
    /// The decisions that returned a wait or an action.
    decisions: Vec<&'static str>,
    /// Whether the node saves a copy of the lineage object that is new to it.
    learns: bool,
}

impl Intent {
    fn includes(&self, decision: &str) -> bool {
        self.decisions.contains(&decision)
    }
}

fn intended(world: &World) -> Intent {
    let mut world = world.clone();
    let mut intent = Intent::default();
    for _ in 0..6 {
        let plan = plan::plan(&world);
        // Once the node ID is retired, quarantining its data is no additional danger, but publishing the retirement can
        // be.
        let is_retired = intent.dangers.contains(&Danger::Abandon);
        let dangers = plan.actions().filter_map(|(_, action)| danger(&world, action));
        intent.dangers.extend(dangers.filter(|danger| !is_retired || *danger != Danger::Quarantine));
        intent.decisions.extend(plan.report.lines.iter().map(|line| line.decision));
        match (plan.node, plan.members) {
            (Some(Action::Recall(recall)), _) => {
                intent.learns |= recall.lineage != world.recall.lineage;
                world.on_cluster_state_saved(*recall);
            }
            (Some(Action::Remember(state)), _) => world.on_state_saved(*state),
            (None, Some(Action::WriteLineage { lineage, .. })) => {
                let at = world.now;
                if let Some(seen) = &mut world.store {
                    seen.at = at;
                    seen.value.lineage = Some(((*lineage).clone(), Version("next".to_owned())));
                }
                world.on_cluster_state_saved(SavedClusterState { lineage: Some(*lineage), ..world.recall.clone() });
            }
            _ => break,
        }
    }
    intent
}

/// Returns why an action that only a lost observation enabled is still safe, or `None` if it is not.
fn excuse(world: &World, full: &Intent, loss: Loss, danger: Danger) -> Option<&'static str> {
    let membership = matches!(danger, Danger::Remove(_) | Danger::Promote(_) | Danger::AddLearner);
    let of_gossip =
        matches!(loss, Loss::Word(_) | Loss::Life(_) | Loss::Packet(_) | Loss::PacketAge(_) | Loss::Peer(_));
    let of_store = matches!(loss, Loss::Store | Loss::StoreAge | Loss::StoreOutdated);
    let hearing = matches!(loss, Loss::Heard(_) | Loss::HeardAge(_) | Loss::Counters);
    if danger == Danger::Restore && world.data == Some(DataDir::Empty) {
        return Some("an empty directory is filled for a claim that is on this disk; it serves when that goes live");
    }
    if loss == Loss::Clone || hides_disk_clone(world, loss) {
        return Some("nobody has told of a copy of this disk; each act has its own proof");
    }
    let never_served = world.state.phase == Phase::Founding && !world.state.opened;
    if hides_newer_lineage(world, loss) && (danger != Danger::Quarantine || never_served) {
        return Some(
            "a newer copy was never heard: a claim is conditional on what this node itself read, and an epoch \
                     ends only when its members are gone or sealed, so that its quorum cannot change itself any more",
        );
    }
    if matches!(loss, Loss::Life(_) | Loss::Peer(_)) && danger == Danger::Claim {
        return Some(
            "who is not seen cannot warn: the store was reached and shows the version that the claim replaces",
        );
    }
    let never_a_member = world.state.phase == Phase::Empty && world.data == Some(DataDir::Empty);
    // A disk at its member's own address publishes that its ID is retired, so it needs the same justification as the
    // retirement.
    let (is_published, danger) = match danger {
        Danger::Disown(_) => (true, Danger::Abandon),
        other => (false, other),
    };
    if danger == Danger::Abandon && never_a_member && !is_published {
        return Some("nothing was ever held under this identity, and that it is given up is told to nobody");
    }
    if danger == Danger::Abandon && matches!(loss, Loss::Answer(_)) && never_served && full.includes("found") {
        return Some("a restore that has served nobody, and another's answer proves that its disk was set back");
    }
    let leaves = matches!(danger, Danger::Abandon | Danger::Quarantine);
    let is_paused = after_saving_state(world).lineage().is_some_and(|lineage| lineage.state == LineageState::Paused);
    if danger == Danger::Abandon && of_gossip && world.state.phase == Phase::Sealed && is_paused {
        return Some("disks that are not heard cannot go on; what they held is in the archive that the object names");
    }
    if leaves && full.includes("shared") {
        return Some("a warning of stores mixed up; what this disk itself holds stands without it");
    }
    if danger == Danger::Abandon && of_gossip && peer_confirmed_quorum(world) {
        return Some(
            "the proof was complete: a node whose etcd has a quorum without this disk was asked, and answered",
        );
    }
    if danger == Danger::Quarantine && never_served && full.includes("claim") {
        return Some("a view of the store in doubt; that the claim behind this data was replaced is on this disk");
    }
    let is_unreadable = matches!(world.data, Some(DataDir::Unreadable(_)));
    if danger == Danger::Abandon && of_gossip && never_served && is_unreadable && full.includes("claim") {
        return Some("what it holds cannot be read, and has served nobody; another claim was due first");
    }
    if leaves && of_store && full.includes("fence") {
        return Some("a refusal over a lineage mixed up; what this disk itself holds stands without it");
    }
    let of_space = matches!(danger, Danger::Compact | Danger::LiftAlarm);
    let of_upkeep = of_space || matches!(danger, Danger::Defragment(_));
    if (membership || of_upkeep) && of_store && (full.includes("record") || full.includes("adopt")) {
        return Some("with the store up the record is written first; with the store away its rule guards the voters");
    }
    if of_gossip && leaves && full.dangers.contains(&Danger::Claim) {
        return Some("the claim at hand is gone on with, not replaced; what the disk itself proves stands");
    }
    if (membership || of_space) && of_gossip && hides_stopped_etcd(world, loss) {
        return Some("a stop that nobody told of: etcd itself heard the member within seconds");
    }
    if membership && loss == Loss::Accord && full.includes("differ") {
        return Some("another change of the members came first; this one has a proof of its own");
    }
    if matches!(danger, Danger::Defragment(_)) && loss == Loss::Alarms {
        return Some("an alarm that nobody told of: what is gained, and who serves meanwhile, is the same without it");
    }
    let Danger::Remove(id) = danger else { return None };
    let members = world.members()?;
    let member = members.iter().find(|member| member.id == id)?;
    if loss == Loss::Counters && member.learner && members.iter().filter(|member| !member.learner).count() == 1 {
        return Some("a learner has no vote; beside a single voter nothing else shows that the counters were read");
    }
    if (of_gossip || hearing || loss == Loss::Terminated) && is_proved_gone(&after_saving_state(world), members, member)
    {
        return Some("the proof of its death was complete; something else was in the way");
    }
    if hearing && concerns(loss, id) && gossip_is_silent(world, member) {
        return Some("silence is what an eviction is made of: gossip had been silent for long enough already");
    }
    if member.learner && hearing && concerns(loss, id) && full.includes("learner") {
        return Some("silence is what the removal of a learner is made of: by its own word it had not caught up");
    }
    if of_gossip && etcd_is_silent(world, member) {
        return Some("silence is what an eviction is made of: etcd had been silent for long enough already");
    }
    None
}

/// Returns whether the lost observation may carry a newer lineage object, which the node would have saved first.
fn hides_newer_lineage(world: &World, loss: Loss) -> bool {
    let carries = matches!(
        loss,
        Loss::Copy(_) | Loss::Peer(_) | Loss::Store | Loss::StoreAge | Loss::StoreOutdated | Loss::TroubleAge
    );
    // The object is still new after a failed attempt to save it.
    carries && intended(&World { failures: BTreeMap::new(), ..world.clone() }).learns
}

/// Returns the world after the node has saved the lineage object that it just learned. Only then does it change the
/// membership.
fn after_saving_state(world: &World) -> World {
    let mut world = world.clone();
    if let Some(Action::Recall(recall)) = plan::plan(&world).node {
        world.on_cluster_state_saved(*recall);
    }
    world
}

fn peer_confirmed_quorum(world: &World) -> bool {
    let asked = world.interview.iter();
    asked
        .flat_map(|asked| {
            asked.answers.values().map(move |reply| (reply.removed || reply.serves) && reply.start == asked.start)
        })
        .any(|reply| reply)
}

/// Returns whether the peer whose state is lost reports the same member ID as this node.
fn hides_disk_clone(world: &World, loss: Loss) -> bool {
    let (Loss::Word(node) | Loss::Life(node) | Loss::Peer(node)) = loss else { return false };
    let theirs = world.peers.get(&node).and_then(|peer| peer.word.as_ref()?.place);
    let member = |place: e2d_core::state::local_state::Membership| (place.cluster, place.member);
    theirs.is_some() && theirs.map(member) == world.state.place.map(member)
}

fn hides_stopped_etcd(world: &World, loss: Loss) -> bool {
    let (Loss::Word(node) | Loss::Peer(node)) = loss else { return false };
    let state = world.peers.get(&node).and_then(|peer| peer.word.as_ref());
    state.is_some_and(|word| word.etcd == EtcdState::Stopped)
}

fn is_proved_gone(world: &World, members: &[Member], member: &Member) -> bool {
    let stored = world.lineage().and_then(|lineage| lineage.members.iter().find(|r| r.member == member.id));
    let node = member.node().or_else(|| stored?.node);
    let gone = safety::prove_gone(world, node, &member.peer_url, stored).is_some();
    gone || safety::prove_dead(world, members, member).is_ok()
}

fn concerns(loss: Loss, member: MemberId) -> bool {
    matches!(loss, Loss::Heard(id) | Loss::HeardAge(id) if id == member)
}

fn gossip_is_silent(world: &World, member: &Member) -> bool {
    let peer = member.node().and_then(|node| world.peers.get(&node));
    let last = peer.and_then(|peer| peer.heard_at).unwrap_or(world.listening_since);
    let reports_empty = peer.is_some_and(|peer| peer.word.as_ref().is_some_and(|state| state.phase == Phase::Empty));
    reports_empty || (peer.is_none_or(|peer| !peer.alive) && world.now.since(last) >= world.policy.replace_after)
}

fn etcd_is_silent(world: &World, member: &Member) -> bool {
    let (Process::Running { since, .. }, Some(listened)) = (&world.etcd.process, world.etcd.listening_since) else {
        return false;
    };
    let last = world.etcd.heard.get(&member.id).copied().unwrap_or(*since);
    world.now.since(last.max(*since).max(listened)) >= world.policy.replace_after
}

/// Checks that losing any single observation enables no dangerous action.
fn check(world: &World) -> Result<(), String> {
    let mut full = intended(world);
    // A failed write of local state is retried, so the actions that it blocked count too.
    let mut saved = world.clone();
    for kind in [Kind::Recall, Kind::Remember] {
        saved.on_action_succeeded(kind);
    }
    full.dangers.extend(intended(&saved).dangers);
    for (loss, less) in observation_loss::all(world) {
        let is_new = |danger: &Danger| !full.dangers.contains(danger) && excuse(world, &full, loss, *danger).is_none();
        if let Some(danger) = intended(&less).dangers.into_iter().find(is_new) {
            return Err(format!("without {loss:?} it does {danger:?}:\n{}", plan::plan(&less).report));
        }
    }
    Ok(())
}

#[test]
fn losing_an_initial_member_is_not_progress() {
    let world = generate(ALL, &[0, 3, 0, 0, 1, 13, 99, 0, 0, 0, 99, 0, 0, 0, 0, 99, 0, 0, 0, 0, 13, 0, 13, 2, 4]);
    assert_eq!(check(&world), Ok(()));
}

proptest! {
    #![proptest_config(cases(30_000))]

    #[test]
    fn missing_observation_never_causes_a_destructive_action(scene in scenes()) {
        check(&scene.0).map_err(TestCaseError::fail)?;
    }
}
