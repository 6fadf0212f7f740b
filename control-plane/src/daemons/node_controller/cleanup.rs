//! Decides which Nodes belong to terminated instances. Pure.
//!
//! The state `terminated` is proof, but EC2 shows it for only about an hour, which a paused cluster misses. Absence is
//! proof only for an instance that was once listed in this account and region, and only after [`ABSENT_FOR`].

#[cfg(test)]
mod tests;

use super::node::Node;
use e2d_core::protocol::cloud::{ABSENT_FOR, InstanceState};
use e2d_ec2::Instance;
use std::collections::BTreeMap;
use std::time::Instant;

/// What earlier listings showed, by instance ID.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct History {
    /// The `ACCOUNT/REGION` in which an instance was listed. Stored in the cluster.
    pub(super) locations: BTreeMap<String, String>,
    /// The start of an unbroken series of listings without the instance. Kept in memory.
    pub(super) absent_since: BTreeMap<String, Instant>,
}

#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Plan<'a> {
    /// Each Node to delete, with the evidence.
    pub(super) delete: Vec<(&'a Node, String)>,
    pub(super) history: History,
}

/// The instances to look up: those that may be gone, and those with no recorded location.
pub(super) fn query(nodes: &[Node], history: &History) -> Vec<String> {
    let id = |node: &Node| node.instance.clone().filter(|id| !node.is_ready || !history.locations.contains_key(id));
    nodes.iter().filter_map(id).collect()
}

/// Decides which Nodes to delete, given the instances that EC2 `listed`, and returns them with the updated history.
///
/// A Node is deleted if it is not ready and its instance is either terminated, or was once listed in this account and
/// region and has been missing for [`ABSENT_FOR`]. Returns `None` if the listing cannot be trusted, because it does not
/// show this controller's instance, `own_id`, as running in a known account and region.
pub(super) fn plan<'a>(
    nodes: &'a [Node],
    listed: &[Instance],
    own_id: &str,
    history: &History,
    now: Instant,
) -> Option<Plan<'a>> {
    let find = |id: &str| listed.iter().find(|instance| instance.id == id);
    let this_instance = find(own_id).filter(|instance| instance.state == InstanceState::Running)?;
    let launch = this_instance.launch.as_ref()?;
    let here = format!("{}/{}", launch.account, launch.region);

    // The history is rebuilt, so an absence timer that is not carried over below starts again.
    let mut plan = Plan::default();
    for node in nodes {
        let Some(id) = &node.instance else { continue };
        let state = find(id).map(|instance| &instance.state);

        // An instance that was never listed may be in another account or region, so its absence proves nothing.
        let last_seen_in = if state.is_some() { Some(&here) } else { history.locations.get(id) };
        let Some(location) = last_seen_in else { continue };
        plan.history.locations.insert(id.clone(), location.clone());

        match state {
            // A kubelet that still reports is alive, whichever instance it names.
            _ if node.is_ready => {}
            Some(InstanceState::Terminated) => plan.delete.push((node, format!("instance {id} is terminated"))),
            None if *location == here => {
                let since = history.absent_since.get(id).copied().unwrap_or(now);
                plan.history.absent_since.insert(id.clone(), since);
                if now - since >= ABSENT_FOR {
                    plan.delete.push((node, format!("instance {id} has been missing from {here} for {ABSENT_FOR:?}")));
                }
            }
            _ => {}
        }
    }

    Some(plan)
}
