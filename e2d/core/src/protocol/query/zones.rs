//! Spreads members over availability zones.

use crate::base::id::NodeId;
use crate::decision::reason::Reason;
use crate::decision::safety;
use crate::observe::{Member, World};
use crate::state::lineage::InitialMember;
use std::collections::BTreeSet;
use std::time::Duration;

/// How long after its start a node waits for its first discovery result.
const DISCOVERY_TIMEOUT: Duration = Duration::from_secs(5);
/// How long after its start a node waits for running instances in other zones to boot.
const BOOT_TIMEOUT: Duration = Duration::from_mins(1);

/// Returns a reason to wait if discovery lists a zone that would spread the initial members better.
pub(crate) fn pending(world: &World, initial_members: &[InitialMember]) -> Option<Reason> {
    let covered: BTreeSet<&str> =
        initial_members.iter().filter_map(|initial_member| zone_of(world, initial_member.node)).collect();
    let (wanted, timeout) = match &world.cloud.zones {
        Some(zones) => (zones.len().min(world.size()), BOOT_TIMEOUT),
        None => (world.size(), DISCOVERY_TIMEOUT),
    };
    let remaining = timeout.saturating_sub(world.now.since(world.listening_since));
    let waits = world.policy.discovers && covered.len() < wanted && !remaining.is_zero();
    waits.then_some(Reason::ZonesPending { covered: covered.len(), wanted, remaining })
}

/// Counts the members in the same zone as `node`.
pub(crate) fn count_in_zone(world: &World, members: &[Member], node: NodeId) -> usize {
    let Some(zone) = zone_of(world, node) else { return members.len() };
    let nodes = members.iter().filter_map(|member| safety::node_of(world, member));
    nodes.filter(|other| zone_of(world, *other) == Some(zone)).count()
}

fn zone_of(world: &World, node: NodeId) -> Option<&str> {
    if Some(node) == world.node() {
        return world.me.zone.as_deref();
    }
    world.peers.get(&node)?.word.as_ref()?.zone.as_deref()
}
