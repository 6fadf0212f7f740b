//! The details that this node gossips about its host and settings, and their comparison with those of its peers.

use crate::config::address::{Seed, SeedHost};
use crate::supervisor::context::Context;
use crate::supervisor::machine;
use e2d_core::observe::World;
use e2d_core::protocol::names;
use e2d_core::state::node_details::{BootstrapVeto, Fingerprint, NodeDetails};

/// A setting's name in messages, and its value.
type Setting = (&'static str, fn(&Context) -> String);

/// The settings that decide what is backed up. Peers compare them by position, so only append to this list. Master keys
/// are not among them, because they differ during a rotation.
const BACKUP_SETTINGS: [Setting; 4] = [
    ("--snapshot-replica-url", |context| context.replica.as_ref().map_or_default(|replica| replica.url())),
    ("--snapshot-interval", |context| context.config.snapshots.interval.as_millis().to_string()),
    ("--delta-interval", |context| context.config.snapshots.delta_interval.as_millis().to_string()),
    ("backup encryption", |context| context.backup_keys.encrypts().to_string()),
];

pub(super) fn at_startup(context: &Context) -> NodeDetails {
    let mut details = NodeDetails::default();
    details.advertises_name = context.config.network.name().is_some();
    details.kernel_boot = machine::kernel_boot(&context.me.machine).filter(|_| !details.advertises_name);
    details.pool = context.config.network.gossip_pool().map(Fingerprint::of);
    details.store_url = context.store.as_ref().map(|store| Fingerprint::of(&store.describe()));
    details.backup_settings = BACKUP_SETTINGS.iter().map(|(_, value)| Fingerprint::of(&value(context))).collect();

    if context.config.cluster.restore_from.is_some() {
        details.bootstrap_veto = Some(BootstrapVeto::RestoreFrom);
    } else if context.replica.is_some() {
        details.bootstrap_veto = Some(BootstrapVeto::ReplicaUnread);
    }
    details
}

/// Records which peers this node's own seeds lead to. That tells the members whether it is another cluster's node.
pub(super) fn update_reached_seeds(world: &mut World, context: &Context) {
    let (network, cluster) = (&context.config.network, &context.config.cluster);
    let is_kept_apart = network.gossip_keys().is_some() || network.gossip_pool().is_some();

    let own = Seed { host: SeedHost::Ip(network.gossip().ip()), port: network.gossip().port() };
    let has_seeds = cluster.discovery().is_some() || cluster.seeds().iter().any(|seed| *seed != own);
    if is_kept_apart || !has_seeds {
        return;
    }

    let seeds = &*context.configured_seeds.borrow() | &*context.discovered.borrow();
    let reached = names::reached_seeds(world, &seeds);
    world.local_details_mut().reached_seeds = Some(reached);
}

/// Describes each peer whose backup settings differ from this node's.
pub(super) fn differing_settings(world: &World) -> Vec<String> {
    let own = &world.local_details().backup_settings;
    let mut messages = Vec::new();
    for (node, details) in world.live_peer_details() {
        let pairs = BACKUP_SETTINGS.iter().zip(own.iter().zip(&details.backup_settings));
        let names: Vec<&str> = pairs.filter(|(_, (own, theirs))| own != theirs).map(|((name, _), _)| *name).collect();
        if !names.is_empty() {
            messages.push(format!("node {node} differs from this node in {}", names.join(" and ")));
        }
    }
    messages
}
