//! Validates a resize or drain with the core, and builds its reply.

use crate::proto::{ResizeNode, ResizeReply};
use e2d_core::base::id::NodeId;
use e2d_core::decision::action::Action;
use e2d_core::observe::World;
use e2d_core::operator::{self, RequestRefusedError};
use e2d_core::plan::node_state;
use e2d_core::protocol::resize::Change;

/// Returns the reply, and the write that must succeed before it is sent.
pub(super) fn validate(
    world: &World,
    change: &Change,
    dry_run: bool,
    by: &str,
) -> Result<(ResizeReply, Option<Action>), RequestRefusedError> {
    let (preview, write) = operator::resize::request(world, change, by)?;
    let nodes = |ids: &[NodeId]| ids.iter().filter_map(|id| node(world, *id)).collect();
    let count = |number: usize| u32::try_from(number).unwrap_or(u32::MAX);
    let reply = ResizeReply {
        changed: write.is_some(),
        dry_run,
        seq: world.lineage().map_or(0, |lineage| lineage.seq).saturating_add(u64::from(write.is_some())),
        previous_size: count(world.size()),
        size: count(if let Change::Size(size) = change { *size } else { world.size() }),
        voters: count(preview.voters),
        spares: nodes(&preview.spares),
        leaving: nodes(&preview.leaving),
        drained: preview.drained.map_or_default(|id| id.to_string()),
    };
    Ok((reply, write.filter(|_| !dry_run)))
}

fn node(world: &World, id: NodeId) -> Option<ResizeNode> {
    let state =
        if world.node() == Some(id) { node_state::own_state(world) } else { world.peers.get(&id)?.word.clone()? };
    Some(ResizeNode {
        node: id.to_string(),
        name: state.name,
        peer_url: state.peer_url,
        instance: state.instance.unwrap_or_default(),
        zone: state.zone.unwrap_or_default(),
    })
}
