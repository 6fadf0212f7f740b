//! Decides which Nodes belong to terminated instances. Pure.
//!
//! The state `terminated` is proof, but EC2 shows it for only about an hour, which a paused cluster misses. Absence is
//! proof only for an instance that was once listed in this account and region, and only after [`required_absence`].

#[cfg(test)]
mod tests;

use super::node::Node;
use e2d_core::protocol::cloud::{ABSENT_FOR, InstanceState};
use e2d_ec2::Instance;
use jiff::SignedDuration;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

/// An instance that ran this long ago is too old for eventual consistency to hide it.
const LONG_SILENCE: SignedDuration = SignedDuration::from_mins(15);
/// Covers several listings, so that a single wrong one proves nothing.
const SHORT_ABSENCE: Duration = Duration::from_secs(30);

/// What earlier listings showed, by instance ID.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct History {
    /// The `ACCOUNT/REGION` in which an instance was listed. Stored in the cluster.
    pub(super) locations: BTreeMap<String, String>,
    /// The start of an unbroken series of listings without the instance. Kept in memory.
    pub(super) absent_since: BTreeMap<String, Instant>,
}

#[derive(Debug, Default, PartialEq)]
pub(super) struct Plan<'a> {
    /// Each Node to delete, with the evidence.
    pub(super) delete: Vec<(&'a Node, String)>,
    pub(super) history: History,
}

/// The instances to look up: those that may be gone, and those with no recorded location.
pub(super) fn query(nodes: &[Node], history: &History) -> Vec<String> {
    let id = |node: &Node| node.instance.clone().filter(|id| !node.is_alive() || !history.locations.contains_key(id));
    nodes.iter().filter_map(id).collect()
}

/// Decides which Nodes to delete, given the instances that EC2 `listed`, and returns them with the updated history.
///
/// A Node is deleted if it is not alive and its instance is either terminated, or was once listed in this account and
/// region and has been missing for long enough. Returns `None` if the listing cannot be trusted, because it does not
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
            _ if node.is_alive() => {}
            Some(InstanceState::Terminated) => plan.delete.push((node, format!("instance {id} is terminated"))),
            None if *location == here => {
                let since = history.absent_since.get(id).copied().unwrap_or(now);
                plan.history.absent_since.insert(id.clone(), since);

                let required = required_absence(node, launch.time);
                if now - since >= required {
                    plan.delete.push((node, format!("instance {id} has been missing from {here} for {required:?}")));
                }
            }
            _ => {}
        }
    }

    Some(plan)
}

/// How long EC2 must omit a Node's instance. `own_launch` is this controller's launch time, in Unix seconds.
///
/// The wait is short for a Node that went silent long ago and before this controller existed, as after a long `down`.
fn required_absence(node: &Node, own_launch: i64) -> Duration {
    let Some(heartbeat) = node.heartbeat else { return ABSENT_FOR };

    let predates_controller = heartbeat.time.as_second() < own_launch;
    if predates_controller && heartbeat.age >= LONG_SILENCE { SHORT_ABSENCE } else { ABSENT_FOR }
}
