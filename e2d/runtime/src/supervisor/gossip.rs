//! Connects the reconciler to gossip: publishes this node's state, ingests that of peers, and sends startup checks.
//!
//! A session runs under the node ID on the disk. When that ID changes, the session leaves and a new one starts with a
//! new boot ID.

use super::context::Context;
use super::event::Event;
use super::pool::Pool;
use crate::admin::{AdminService, Responder};
use crate::code::Code;
use crate::config::address::{Seed, SeedHost};
use bytes::Bytes;
use e2d_core::base::id::{BootId, NodeId};
use e2d_core::observe::World;
use e2d_core::plan::{Plan, node_state};
use e2d_core::protocol::divergence::HashReport;
use e2d_core::protocol::hold::HoldRequest;
use e2d_core::protocol::names;
use e2d_core::protocol::startup_check::{self, StartupReply, StartupRequest};
use e2d_core::state::lineage::Lineage;
use e2d_core::state::node_details::NodeDetails;
use e2d_core::state::node_state::NodeState;
use e2d_gossip::{
    Gossip, IncomingRequest, Keyring, PeerStatus, Settings, StartError, State, Timing, TransportSettings, View,
};
use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio_util::task::TaskTracker;

/// Gossip topic for the node state.
const NODE_STATE: u8 = 1;
/// Gossip topic for the node's copy of the lineage object.
const LINEAGE: u8 = 2;
/// Gossip topic for the latest hold or release.
const HOLD: u8 = 3;
/// Gossip topic for the node's keyspace hash.
const HASH: u8 = 4;
/// The timeout and retry interval of startup checks.
const STARTUP_CHECK_TIMEOUT: Duration = Duration::from_secs(2);
/// The retry interval while a member with a name waits for its peers, whose addresses it cannot know in advance.
const NAMED_RETRY_INTERVAL: Duration = Duration::from_millis(250);

/// The reconciler's handle to gossip.
pub(super) struct GossipHandle {
    context: Arc<Context>,
    events: mpsc::Sender<Event>,
    tasks: TaskTracker,
    service: AdminService,
    session: Option<Session>,
    pool: Pool,
    last_startup_check: Option<(u64, tokio::time::Instant)>,
}

struct Session {
    node: NodeId,
    gossip: Gossip,
    published: BTreeMap<u8, Bytes>,
    encoded_lineage: Option<(e2d_core::base::id::Nonce, Bytes)>,
}

impl GossipHandle {
    pub(super) fn new(
        context: Arc<Context>,
        events: mpsc::Sender<Event>,
        tasks: TaskTracker,
        service: AdminService,
    ) -> Self {
        let pool = Pool::open(&context);
        Self { context, events, tasks, service, session: None, pool, last_startup_check: None }
    }

    /// Starts a session for the current node ID if there is none. Returns the boot ID of a new session.
    pub(super) async fn ensure_session(&mut self, world: &mut World) -> Result<Option<BootId>, StartError> {
        let Some(node) = world.node() else { return Ok(None) };
        if self.pool.update(world) {
            self.rekey().await;
        }
        if self.session.as_ref().is_some_and(|session| session.node == node) {
            return Ok(None);
        }
        self.leave().await;
        let boot = BootId(rand::random::<u64>().max(1));
        let listen = self.context.config.network.gossip();
        let engine = Settings { node, boot, addr: listen, keys: self.keys(), timing: Timing::default() };
        let settings = TransportSettings { engine, listen, epoch: self.context.epoch() };
        let (gossip, incoming) = Gossip::start(settings).await?;
        self.tasks.spawn(forward_views(gossip.view(), self.events.clone()));
        self.service.gossip.set(gossip.clone());
        let responder = Responder::new(self.service.clone(), boot);
        self.tasks.spawn(forward_queries(incoming, gossip.clone(), responder, self.events.clone()));
        let known = world.recall.addresses.values().filter_map(|addr| addr.parse().ok()).collect();
        self.tasks.spawn(update_seeds(self.context.clone(), gossip.clone(), known));
        self.session = Some(Session { node, gossip, published: BTreeMap::new(), encoded_lineage: None });
        Ok(Some(boot))
    }

    /// Switches to the current gossip keys.
    pub(super) async fn rekey(&self) {
        if let Some(session) = &self.session {
            session.gossip.set_keys(self.keys()).await;
        }
    }

    #[expect(clippy::expect_used, reason = "HKDF fails only for outputs that are longer than these keys")]
    fn keys(&self) -> Keyring {
        self.pool.keys(self.context.keyring()).expect("the pool's keys derive from any keyring")
    }

    pub(super) fn pool_advice(&self) -> Option<String> {
        self.pool.advice()
    }

    /// Announces that this node is leaving, and ends the session.
    pub(super) async fn leave(&mut self) {
        if let Some(session) = self.session.take() {
            session.gossip.leave().await;
        }
    }

    /// Gossips this node's state, its copy of the lineage object, an operator's `hold` on automatic actions, and its
    /// keyspace `hash`. Each is a topic, which is sent only if its payload has changed. `None` does not retract a
    /// topic.
    ///
    /// Does nothing before gossip has started.
    pub(super) async fn publish(
        &mut self,
        world: &World,
        plan: &Plan,
        hold: Option<&HoldRequest>,
        hash: Option<&HashReport>,
    ) {
        let Some(session) = &mut self.session else { return };

        let own_state = node_state::own_details(world).encode_with(&plan.word);
        let mut items = vec![(NODE_STATE, Bytes::from(own_state))];
        if let Some(lineage) = world.lineage() {
            // Every write of the lineage object has a new nonce, so the encoding is cached by nonce.
            let has_changed = session.encoded_lineage.as_ref().is_none_or(|(nonce, _)| *nonce != lineage.nonce);
            if has_changed {
                session.encoded_lineage = Some((lineage.nonce, lineage.encode("").into()));
                // Its members serve as gossip seeds while peer discovery is down.
                if world.policy.discovers {
                    let port = self.context.config.network.gossip().port();
                    self.context.stored_member_addresses.send_replace(member_addresses(lineage, port));
                }
            }
            items.extend(session.encoded_lineage.iter().map(|(_, copy)| (LINEAGE, copy.clone())));
        }
        items.extend(hold.map(|hold| (HOLD, hold.encode().into())));
        items.extend(hash.map(|hash| (HASH, hash.encode().into())));

        for (topic, body) in items {
            if session.published.get(&topic) != Some(&body) {
                if let Err(error) = session.gossip.publish(topic, body.clone()).await {
                    tracing::warn!(
                        %error,
                        topic,
                        reason = %Code::GossipPublishFailed,
                        "failed to publish node state to gossip"
                    );
                }
                // Also after an error: an oversized payload or a stopped session would fail again on every plan.
                session.published.insert(topic, body);
            }
        }
    }

    /// Sends the pending startup check to every node that may be a member.
    pub(super) fn send_startup_check(&mut self, world: &World) {
        let (Some(session), Some(check), Some(place)) = (&self.session, &world.interview, world.state.place) else {
            self.last_startup_check = None;
            return;
        };
        let interval = if world.local_details().advertises_name { NAMED_RETRY_INTERVAL } else { STARTUP_CHECK_TIMEOUT };
        let due = self.last_startup_check.is_none_or(|(start, at)| start != check.start || at.elapsed() >= interval);
        if !due {
            return;
        }
        self.last_startup_check = Some((check.start, tokio::time::Instant::now()));
        let request = StartupRequest { node: session.node, boot: world.me.boot, place, start: check.start };
        let Ok(body) = serde_json::to_vec(&request).map(Bytes::from) else { return };
        for to in check_targets(world) {
            let (gossip, events, body) = (session.gossip.clone(), self.events.clone(), body.clone());
            self.tasks.spawn(async move {
                let Ok((from, body)) = gossip.ask(to, body, STARTUP_CHECK_TIMEOUT).await else { return };
                if let Ok(reply) = serde_json::from_slice::<StartupReply>(&body) {
                    let _ = events.send(Event::StartupReply(from.node, reply)).await;
                }
            });
        }
    }

    /// Answers a peer's startup check. The caller must have persisted the check first.
    pub(super) async fn answer(&self, incoming: &IncomingRequest, reply: &StartupReply) {
        let (Some(session), Ok(body)) = (&self.session, serde_json::to_vec(reply)) else { return };
        session.gossip.answer(incoming, body.into()).await;
    }
}

fn member_addresses(lineage: &Lineage, gossip_port: u16) -> BTreeSet<SocketAddr> {
    let peers =
        lineage.members.iter().filter_map(|member| member.peer_url.split_once("://")?.1.parse::<SocketAddr>().ok());
    peers.map(|peer| SocketAddr::new(peer.ip(), gossip_port)).collect()
}

/// Returns the last known addresses of the other members, and those of all visible nodes.
fn check_targets(world: &World) -> BTreeSet<SocketAddr> {
    let Some(membership) = world.state.place else { return BTreeSet::new() };
    let nodes = startup_check::known_voters(world, &membership).nodes;
    let mut to: BTreeSet<SocketAddr> = world.live_peers().map(|(_, peer)| peer.addr).collect();
    to.extend(nodes.iter().filter_map(|node| world.recall.addresses.get(node)?.parse::<SocketAddr>().ok()));
    to
}

/// The last payload per node and topic, kept to avoid decoding it again.
pub(super) type PayloadCache = BTreeMap<(NodeId, u8), Bytes>;

/// Gossip items that the reconciler handles itself.
#[derive(Debug, Default)]
pub(super) struct Received {
    /// Holds and releases.
    pub(super) holds: Vec<HoldRequest>,
    /// Keyspace hashes by node.
    pub(super) hashes: Vec<(NodeId, HashReport)>,
}

/// Updates `world` from gossip's current view: which peers exist and are alive, their node states and copies of the
/// lineage object, and whether another machine uses this node's ID.
///
/// Returns the peers' holds on automatic actions and their keyspace hashes, which the caller applies. `cache` has the
/// payloads of the previous view, and is replaced with those of this one.
pub(super) fn ingest(world: &mut World, view: &View, cache: &mut PayloadCache) -> Received {
    let mut received = Received::default();
    let me = world.node();
    let others = || view.peers.iter().filter(|status| Some(status.peer.node) != me);

    let is_in_view = |node: NodeId| others().any(|status| status.peer.node == node);
    let gone: Vec<NodeId> = world.peers.keys().copied().filter(|node| !is_in_view(*node)).collect();
    for node in gone {
        world.forget_peer(node);
    }

    for status in one_per_node(others()).into_values() {
        let peer = status.peer;
        let is_alive = status.state != State::Down;
        world.observe_peer(peer.node, peer.boot, peer.addr, is_alive, status.last_heard);
    }

    let previous_payloads = std::mem::take(cache);
    for item in view.items.iter().filter(|item| Some(item.origin) != me) {
        let key = (item.origin, item.topic);
        let is_unchanged = previous_payloads.get(&key) == Some(&item.body);
        cache.insert(key, item.body.clone());

        // A node state or hash from before the peer's last restart is outdated. Lineage objects and holds are not.
        let peer = world.peers.get(&item.origin);
        let is_current_boot = peer.is_some_and(|peer| peer.boot == item.boot);
        let has_state = peer.is_some_and(|peer| peer.word.is_some());
        match item.topic {
            // Don't decode again what the world already has.
            NODE_STATE if is_unchanged && has_state => {}
            LINEAGE if is_unchanged && world.copies.contains_key(&item.origin) => {}
            NODE_STATE if is_current_boot => match NodeState::decode(&item.body) {
                Ok(state) => {
                    world.observe_peer_state(item.origin, state);
                    world.observe_peer_details(item.origin, NodeDetails::decode(&item.body));
                }
                Err(error) => tracing::debug!(%error, node = %item.origin, "failed to decode a peer's node state"),
            },
            LINEAGE => match Lineage::decode(&item.body) {
                Ok((copy, _)) => world.observe_lineage_copy(item.origin, copy),
                Err(error) => tracing::debug!(%error, node = %item.origin, "failed to decode a peer's lineage object"),
            },
            HOLD => match HoldRequest::decode(&item.body) {
                Ok(hold) => received.holds.push(hold),
                Err(error) => tracing::debug!(%error, node = %item.origin, "failed to decode a peer's hold"),
            },
            HASH if is_current_boot => match HashReport::decode(&item.body) {
                Ok(hash) => received.hashes.push((item.origin, hash)),
                Err(error) => tracing::debug!(%error, node = %item.origin, "failed to decode a peer's keyspace hash"),
            },
            _ => {}
        }
    }

    // A clone gossips this node's ID from another address.
    let mut clones = view.cloned.iter().flat_map(|(one, other)| [one, other]);
    let clone = clones.rfind(|peer| Some(peer.node) == me && peer.addr != view.me.addr);
    world.clone_at = clone.map(|peer| peer.addr);

    let live = view.peers.iter().filter(|status| status.state != State::Down);
    world.observe_live_processes(live.map(|status| status.peer.node));

    received
}

/// Picks one process per node: alive, else suspect, else the last to go down. Otherwise a restarted node would flap
/// between its old and new entries.
fn one_per_node<'a>(peers: impl Iterator<Item = &'a PeerStatus>) -> BTreeMap<NodeId, &'a PeerStatus> {
    let rank = |status: &PeerStatus| {
        let liveness = [State::Down, State::Suspect, State::Alive].iter().position(|state| *state == status.state);
        (liveness, status.since)
    };
    let mut rows: BTreeMap<NodeId, &PeerStatus> = BTreeMap::new();
    for status in peers {
        let row = rows.entry(status.peer.node).or_insert(status);
        if rank(status) > rank(row) {
            *row = status;
        }
    }
    rows
}

async fn forward_views(mut views: tokio::sync::watch::Receiver<Arc<View>>, events: mpsc::Sender<Event>) {
    loop {
        let view = views.borrow_and_update().clone();
        if events.send(Event::Gossip(view)).await.is_err() || views.changed().await.is_err() {
            return;
        }
    }
}

/// Answers relayed admin calls, and passes startup checks to the reconciler.
async fn forward_queries(
    mut incoming: mpsc::Receiver<IncomingRequest>,
    gossip: Gossip,
    mut responder: Responder,
    events: mpsc::Sender<Event>,
) {
    while let Some(query) = incoming.recv().await {
        if let Some(answer) = responder.answer(&query.body) {
            gossip.answer(&query, answer).await;
        } else if events.send(Event::StartupCheck(query)).await.is_err() {
            return;
        }
    }
}

type ResolvedSeeds = BTreeMap<Seed, BTreeSet<SocketAddr>>;

/// Keeps the seeds, the addresses that gossip contacts to find peers, current until the gossip session ends.
///
/// They come from the configuration, peer discovery, the members in the lineage object, and `saved_addresses`, which
/// this node last recorded on its disk.
async fn update_seeds(context: Arc<Context>, gossip: Gossip, saved_addresses: BTreeSet<SocketAddr>) {
    let mut resolved = ResolvedSeeds::new();
    let mut view = gossip.view();
    let mut discovered = context.discovered.subscribe();
    let mut lineage_members = context.stored_member_addresses.subscribe();

    context.configured_seeds.send_replace(configured_seeds(&context, &resolved));

    let all_seeds = || -> Vec<SocketAddr> {
        let mut seeds = saved_addresses.clone();
        seeds.extend(context.configured_seeds.borrow().iter());
        seeds.extend(context.discovered.borrow().iter());
        seeds.extend(context.stored_member_addresses.borrow().iter());
        seeds.into_iter().filter(|seed| *seed != context.config.network.gossip()).collect()
    };

    loop {
        // Use known addresses first, because DNS may be slow or down (S17).
        gossip.set_seeds(all_seeds()).await;

        for seed in context.config.cluster.seeds() {
            resolve(seed, &mut resolved).await;
        }
        context.configured_seeds.send_replace(configured_seeds(&context, &resolved));
        gossip.set_seeds(all_seeds()).await;

        let interval = resolve_interval(&context, &view.borrow());
        tokio::select! {
            () = tokio::time::sleep(interval) => {}
            _ = discovered.changed() => {}
            _ = lineage_members.changed() => {}
            // The view's channel closes when the session ends.
            () = async { while view.changed().await.is_ok() {} } => return,
        }
    }
}

fn configured_seeds(context: &Context, resolved: &ResolvedSeeds) -> BTreeSet<SocketAddr> {
    let literal = context.config.cluster.seeds().iter().filter_map(|seed| match seed.host {
        SeedHost::Ip(ip) => Some(SocketAddr::new(ip, seed.port)),
        SeedHost::Name(_) => None,
    });
    literal.chain(resolved.values().flatten().copied()).collect()
}

fn resolve_interval(context: &Context, view: &View) -> Duration {
    let live_nodes = 1 + view.peers.iter().filter(|status| status.state == State::Alive).count();
    names::seed_interval(context.config.network.name().is_some(), live_nodes, context.policy.size)
}

/// Looks up a seed's host name. If that fails, the seed keeps its previous addresses.
async fn resolve(seed: &Seed, resolved: &mut ResolvedSeeds) {
    let SeedHost::Name(name) = &seed.host else { return };

    let lookup = tokio::net::lookup_host((name.as_str(), seed.port));
    match tokio::time::timeout(Duration::from_secs(5), lookup).await {
        Ok(Ok(found)) => drop(resolved.insert(seed.clone(), found.collect())),
        Ok(Err(error)) => tracing::debug!(%error, name, "failed to resolve seed"),
        Err(_) => tracing::debug!(name, "timed out resolving seed"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use e2d_core::base::time::Moment;
    use e2d_gossip::Peer;

    #[tokio::test]
    async fn seeds_with_one_host_name_keep_all_their_ports() {
        let mut resolved = ResolvedSeeds::new();
        for port in [7980, 7981] {
            resolve(&Seed { host: SeedHost::Name("localhost".into()), port }, &mut resolved).await;
        }

        let ports: BTreeSet<u16> = resolved.values().flatten().map(SocketAddr::port).collect();
        assert_eq!(ports, BTreeSet::from([7980, 7981]));
    }

    /// S13 S20: a node that restarts at another address briefly has two gossip entries, but counts once.
    #[test]
    fn node_with_several_gossip_entries_counts_once() {
        let process = |node: u64, boot: u64, state: State, since: u64| {
            let addr = SocketAddr::from(([10, 0, 0, 1], 7980 + u16::try_from(boot).unwrap_or(0)));
            let peer = Peer { node: NodeId(node), boot: BootId(boot), addr };
            PeerStatus { peer, state, since: Moment(since), last_heard: None }
        };
        let (lives, died, died_later) =
            (process(1, 1, State::Suspect, 10), process(1, 2, State::Down, 30), process(1, 3, State::Down, 40));
        let other = process(2, 4, State::Alive, 20);
        for seen in [[lives, died, other], [other, died, lives], [died, lives, other]] {
            let rows = one_per_node(seen.iter());
            assert_eq!((rows[&NodeId(1)], rows[&NodeId(2)], rows.len()), (&lives, &other, 2), "{seen:?}");
        }
        let fresh = process(1, 5, State::Alive, 5);
        for seen in [[fresh, lives], [lives, fresh]] {
            assert_eq!(
                one_per_node(seen.iter())[&NodeId(1)],
                &fresh,
                "the former one is dying, however late it is noticed"
            );
        }
        for seen in [[died, died_later], [died_later, died]] {
            assert_eq!(one_per_node(seen.iter())[&NodeId(1)], &died_later, "the last that lived");
        }
    }
}
