//! Mutants that falsify a node's observations.

use super::Mutant;
use e2d_core::base::id::{Digest, NodeId, Revision, SnapshotId};
use e2d_core::observe::{DataDir, Seen, StoreView, World};
use e2d_core::protocol::startup_check::StartupReply;
use e2d_core::state::lineage::{Lineage, LineageState, Source};
use e2d_core::state::local_state::Phase;
use e2d_core::state::node_state::NodeState;
use std::collections::BTreeMap;

/// The state that a mutant keeps between plans.
#[derive(Clone, Debug, Default)]
pub struct MutantState {
    first_states: BTreeMap<NodeId, NodeState>,
    last_member_state: Option<NodeState>,
    last_written: Option<Lineage>,
    visible_peers: Option<usize>,
    forgotten: Vec<NodeId>,
    ignores_store: bool,
}

impl MutantState {
    /// Records the first state that each node gossiped.
    pub fn record_node_state(&mut self, node: NodeId, state: &NodeState) {
        self.first_states.entry(node).or_insert_with(|| state.clone());
    }

    /// Records a lineage write that succeeded, or was treated as successful.
    pub fn record_write(&mut self, lineage: &Lineage) {
        self.last_written = Some(lineage.clone());
    }
}

impl Mutant {
    /// Returns the falsified `World` that a node with this mutant plans from.
    #[must_use]
    pub fn falsify_world(self, world: &World, memo: &mut MutantState) -> World {
        let mut world = world.clone();
        match self {
            Self::RestoreWhenUnreachable => treat_unreachable_as_lost(&mut world),
            Self::OutdatedMemberListIgnored => fake_current_member_list(&mut world),
            Self::UnsealAnyTime if world.state.phase == Phase::Sealed && world.trouble.is_some() => {
                (world.state.phase, world.state.seal) = (Phase::Member, None);
                world.recall.lineage.iter_mut().for_each(|lineage| lineage.state = LineageState::Live);
            }
            Self::EmptyOnStoreError if world.trouble.take().is_some() => {
                world.policy.has_store = false;
                world
                    .peers
                    .values_mut()
                    .filter_map(|peer| peer.word.as_mut())
                    .for_each(|node_state| node_state.known = None);
            }
            Self::TimeoutIsSuccess => assume_write_succeeded(&mut world, memo),
            Self::BootstrapVoteRoundIgnored => accept_earlier_round(&mut world),
            Self::DisjointBootstrapVotes => accept_disjoint_votes(&mut world),
            Self::RestartRestores => restart_restores(&mut world),
            Self::SelfDestruct => fake_removal_on_slow_start(&mut world),
            Self::QuarantineBeforeRetiring if world.runs().is_none() && world.state.phase == Phase::Member => {
                world.state.phase = Phase::Abandoned;
            }
            Self::NothingVerified => {
                if let Some(seen) = &mut world.store {
                    seen.value.archives.iter_mut().for_each(|snapshot| snapshot.verified = true);
                }
            }
            Self::UnfencedWriter => make_every_member_writer(&mut world),
            Self::StaleNodeState => {
                for (node, peer) in &mut world.peers {
                    let runs = peer.word.as_ref().is_some_and(|node_state| node_state.phase == Phase::Member);
                    if let Some(first) = memo.first_states.get(node).filter(|_| runs) {
                        peer.word = Some(first.clone());
                    }
                }
            }
            Self::LateEviction => pretend_to_lead(&mut world),
            Self::AddressIsIdentity => {
                let answers = world.interview.iter_mut().flat_map(|check| check.answers.values_mut());
                answers.for_each(|reply| reply.heard = None);
            }
            Self::EveryMemberNeeded => require_every_member(&mut world),
            Self::SuspectsForgotten => forget_suspects(&mut world, memo),
            Self::GossipIsHealth => copy_gossip_failures_to_etcd(&mut world),
            Self::EtcdIsHealth => copy_etcd_failures_to_gossip(&mut world),
            Self::LeaderHashWins => blame_majority(&mut world),
            Self::RestoreForgetsSize if world.state.place.is_none() => {
                let stored = world.store.iter_mut().flat_map(|seen| &mut seen.value.lineage).map(|(stored, _)| stored);
                stored.chain(&mut world.recall.lineage).for_each(|lineage| lineage.layout.size = None);
            }
            Self::DrainedRejoins => {
                world
                    .peers
                    .values_mut()
                    .filter_map(|peer| peer.word.as_mut())
                    .for_each(|node_state| node_state.former.clear());
            }
            Self::UpgradeSkipsSnapshot => invent_upgrade_snapshot(&mut world),
            Self::AddressIsProof => forget_machines(&mut world),
            Self::FencingDiscardsWrites => world.observe_disk_revision(Some(Revision(0))),
            Self::StoreIgnoredAfterStart => {
                memo.ignores_store |= world.runs().is_some() && world.store.is_none();
                world.store.take_if(|_| memo.ignores_store);
            }
            Self::NameIsProof => confirm_all_names(&mut world),
            Self::UnconfirmedMemberStarts => {
                let answers = world.interview.iter_mut().flat_map(|check| check.answers.values_mut());
                answers.for_each(|reply| reply.away = false);
            }
            Self::JoinIgnoresNames if world.state.phase == Phase::Joining => forget_own_name(&mut world),
            Self::RetiredIdSkipsChallenge => forget_own_name(&mut world),
            Self::NameIdentifiesOriginal => world.clone_at = None,
            Self::CloneNeverExpires => world.observe_live_processes(world.node()),
            Self::DivergenceIgnored => world.etcd.accord.strays.clear(),
            Self::OneDiskIsMajority => {
                if let Some(DataDir::Member(data)) = &mut world.data {
                    (data.voters, data.electors) = (vec![data.member], vec![data.member]);
                }
                let node_states = world.peers.values_mut().filter_map(|peer| peer.word.as_mut());
                for (log, membership) in
                    node_states.filter_map(|node_state| Some((node_state.log.as_mut()?, node_state.place?)))
                {
                    (log.voters, log.electors) = (vec![membership.member], vec![membership.member]);
                }
            }
            Self::ManyChanges => {
                if let Some(seen) = &mut world.etcd.members {
                    seen.value.retain(|member| !member.learner);
                }
            }
            _ => {}
        }
        world
    }

    /// Returns the node state that a node with this mutant gossips.
    #[must_use]
    pub fn falsify_node_state(self, state: NodeState, memo: &mut MutantState) -> NodeState {
        if self != Self::StatusSticks {
            return state;
        }
        if state.phase == Phase::Member {
            memo.last_member_state = Some(state.clone());
        }
        memo.last_member_state.clone().map_or(state.clone(), |ran| NodeState {
            phase: ran.phase,
            has_data: true,
            place: ran.place,
            ..state
        })
    }
}

/// Lists unreachable members as this disk's former node IDs, which is proof that their data is lost.
fn treat_unreachable_as_lost(world: &mut World) {
    let alive: Vec<NodeId> = world.live_peers().map(|(node, _)| node).collect();
    let recorded = world.lineage().map_or_default(|lineage| lineage.members.clone());
    let unreachable = recorded.iter().filter_map(|member| member.node).filter(|node| !alive.contains(node));
    if let Some(identity) = world.identity.as_mut().filter(|_| world.state.phase == Phase::Empty) {
        identity.former.extend(unreachable);
    }
}

/// Every host looks like the machine that was recorded at its address.
fn forget_machines(world: &mut World) {
    let instance = Some("any".to_owned());
    for member in world.recall.lineage.iter_mut().flat_map(|lineage| &mut lineage.members) {
        member.instance.clone_from(&instance);
    }
    for node_state in world.peers.values_mut().filter_map(|peer| peer.word.as_mut()) {
        node_state.instance.clone_from(&instance);
    }
    world.me.instance = instance;
}

/// Makes the stored member list appear to match etcd's current one.
fn fake_current_member_list(world: &mut World) {
    let members = world.members().map(|members| e2d_core::plan::stored_members::build(world, members));
    if let (Some(members), Some(lineage)) = (members, &mut world.recall.lineage) {
        lineage.members = members;
    }
}

/// Makes the last lineage write appear in the store, whatever the store returned.
fn assume_write_succeeded(world: &mut World, memo: &MutantState) {
    let Some(wrote) = &memo.last_written else { return };
    let seen = world.recall.lineage.as_ref().map_or(0, |lineage| lineage.seq);
    if wrote.seq < seen {
        return;
    }
    world.recall.lineage = Some(wrote.clone());
    let at = world.now;
    let seen = world.store.get_or_insert_with(|| Seen { value: StoreView::default(), at });
    (seen.at, world.trouble, world.store_is_outdated) = (at, None, false);
    let version = seen.value.lineage.take().map(|(_, version)| version);
    seen.value.lineage = Some((wrote.clone(), version.unwrap_or(e2d_core::observe::Version(String::new()))));
}

/// Makes the node accept a bootstrap proposal of an earlier round.
fn accept_earlier_round(world: &mut World) {
    let (Some(me), Some(last)) = (world.node(), world.state.vows.last().cloned()) else { return };
    let earlier = world.peer_states().find_map(|(node, node_state)| {
        let vote = node_state
            .vow
            .clone()
            .filter(|vote| vote.founders.first() == Some(&node) && vote.founders.contains(&me))?;
        (vote.round < last.round).then_some(vote)
    });
    let Some(earlier) = earlier else { return };
    world.state.vows.iter_mut().for_each(|vote| vote.round = 0);
    let node_states = world.peers.values_mut().filter_map(|peer| peer.word.as_mut());
    node_states.for_each(|node_state| {
        (node_state.vow, node_state.bound) = (node_state.vow.clone().filter(|vote| *vote == earlier), vec![]);
    });
}

/// Rewrites the node's earlier bootstrap votes to name the same initial members as the next proposal.
fn accept_disjoint_votes(world: &mut World) {
    let me = world.node();
    let next = world.peer_states().filter_map(|(_, node_state)| node_state.vow.clone()).max_by_key(|vote| vote.round);
    let all_nodes = world.live_peers().map(|(node, _)| node).chain(me).collect();
    let initial_members = next.map_or(all_nodes, |vote| vote.founders);
    for vote in &mut world.state.vows {
        vote.founders.clone_from(&initial_members);
    }
}

/// Makes all disks appear empty when no member is running, which triggers a restore.
fn restart_restores(world: &mut World) {
    let any_serves =
        world.peer_states().any(|(_, node_state)| node_state.progress.is_some_and(|progress| progress.serves));
    if any_serves || world.runs().is_some() || world.state.phase != Phase::Member {
        return;
    }
    (world.state, world.data) = (e2d_core::state::local_state::State::default(), Some(DataDir::Empty));
    world.recall.members.clear();
    world.etcd = e2d_core::observe::Etcd::default();
    for peer in world.peers.values_mut() {
        if let Some(node_state) = peer.word.as_mut().filter(|node_state| node_state.progress.is_none()) {
            (node_state.phase, node_state.place, node_state.has_data) = (Phase::Empty, None, false);
        }
    }
    if let Some(lineage) = world.recall.lineage.as_mut().filter(|lineage| lineage.state == LineageState::Live) {
        lineage.members.clear();
    }
}

/// Fakes a reply that the member was removed from a serving cluster, if its startup check takes 3 s or longer.
fn fake_removal_on_slow_start(world: &mut World) {
    let waits = world.runs().is_none();
    let Some(check) = world.interview.as_mut().filter(|_| waits) else { return };
    if world.now.since(check.since).as_secs() >= 3 {
        let (start, others) = (check.start, NodeId(1));
        let reply =
            StartupReply { start, known: None, removed: true, serves: true, heard: None, away: false, index: 0 };
        check.answers.insert(others, reply);
        check.heard.insert(others, world.now);
    }
}

/// Makes every member write backups as if it were the leader, and see the latest epoch as its own.
fn make_every_member_writer(world: &mut World) {
    if !world.leads() {
        // Hide the member list, so that a follower does not also change the membership.
        world.etcd.members = None;
    }
    pretend_to_lead(world);
    let membership = world.state.place;
    if let (Some(membership), Some(seen)) = (membership, &mut world.store)
        && let Some((lineage, _)) = &mut seen.value.lineage
    {
        lineage.claim.nonce = membership.claim;
        lineage.epoch = membership.epoch;
        world.copies.retain(|_, copy| copy.epoch <= membership.epoch);
    }
    world.etcd.read_at = world.etcd.status.as_ref().map(|seen| seen.at);
}

fn pretend_to_lead(world: &mut World) {
    if let (Some(membership), Some(status)) = (world.state.place, &mut world.etcd.status) {
        status.value.leader = Some(membership.member);
    }
}

/// Discards all replies to the startup check until every known member has replied.
fn require_every_member(world: &mut World) {
    let Some(check) = &mut world.interview else { return };
    let all = world.recall.members.iter().filter_map(|member| member.node);
    let me = world.identity.as_ref().map(|identity| identity.node);
    let missing = all.filter(|node| Some(*node) != me).any(|node| !check.answers.contains_key(&node));
    if missing {
        check.answers.clear();
    }
}

/// Whenever the number of visible peers changes, stops timing the members that are down, for as long as they stay down.
fn forget_suspects(world: &mut World, memo: &mut MutantState) {
    let (alive, now) = (world.live_peers().count(), world.now);
    let seen = memo.visible_peers.replace(alive).unwrap_or(alive);
    let members = world.recall.members.iter().filter_map(|member| member.node);
    let absent: Vec<NodeId> = members.filter(|node| !world.peers.get(node).is_some_and(|peer| peer.alive)).collect();
    if alive != seen {
        memo.forgotten.clone_from(&absent);
    }
    if absent.iter().any(|node| memo.forgotten.contains(node)) {
        // Restart the observation period, so that the failure timeout never expires.
        world.listening_since = now;
    }
}

/// Makes etcd appear to have lost contact with each member that gossip cannot reach.
fn copy_gossip_failures_to_etcd(world: &mut World) {
    let listed = world.members().map_or_default(<[_]>::to_vec);
    for member in listed {
        let peer = member.node().and_then(|node| world.peers.get(&node));
        if let Some(heard) = peer.filter(|peer| !peer.alive).and_then(|peer| peer.heard_at) {
            world.etcd.heard.insert(member.id, heard);
        }
    }
}

/// Makes gossip appear to have lost contact with each member that etcd cannot reach.
fn copy_etcd_failures_to_gossip(world: &mut World) {
    let listed = world.members().map_or_default(<[_]>::to_vec);
    for member in listed {
        let heard = world.etcd.heard.get(&member.id).copied();
        let silent = heard.is_some_and(|heard| world.now.since(heard).as_secs() >= 3);
        let peer = member.node().and_then(|node| world.peers.get_mut(&node));
        if let Some(peer) = peer.filter(|_| silent) {
            (peer.alive, peer.heard_at) = (false, heard);
        }
    }
}

fn blame_majority(world: &mut World) {
    let diverged = &world.etcd.accord.strays;
    if world.state.place.is_some_and(|membership| diverged.contains(&membership.member)) {
        let members = world.members().into_iter().flatten().map(|member| member.id);
        world.etcd.accord.strays = members.filter(|id| !diverged.contains(id)).collect();
    }
}

fn invent_upgrade_snapshot(world: &mut World) {
    let stored = world.store.iter_mut().flat_map(|seen| &mut seen.value.lineage).map(|(stored, _)| stored);
    for lineage in stored.chain(&mut world.recall.lineage) {
        let archive = SnapshotId(Digest([0; 32]));
        let absent = Source { archive, epoch: lineage.epoch, revision: Revision(1), bump: 0 };
        lineage.etcd.iter_mut().for_each(|target| target.snapshot = Some(absent));
    }
}

fn confirm_all_names(world: &mut World) {
    let live = world.live_peers().filter_map(|(_, peer)| Some((peer.word.clone()?.peer_url, peer.addr.ip())));

    for (url, address) in live.collect::<Vec<_>>() {
        world.observe_name(crate::dns::name_of(&url), [address].into(), world.now);
    }
}

/// Turns off the rules that apply only to a node with a name.
fn forget_own_name(world: &mut World) {
    world.local_details_mut().advertises_name = false;
}
