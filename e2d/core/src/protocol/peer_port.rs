//! Finds a learner whose peer port the leader cannot reach (S10).
//!
//! Such a learner still sends Raft traffic, on the connections that it opens itself. But the leader sends it a Raft
//! snapshot on a new connection, so it never catches up.

use crate::decision::safety;
use crate::observe::{BlockedPort, Member, World};
use std::time::Duration;

/// A learner's etcd opens its port some time after it was added.
const REPORT_DELAY: Duration = Duration::from_secs(10);

fn learner_with_traffic(world: &World) -> Option<&Member> {
    let members = world.members().filter(|_| world.leads())?;
    members.iter().find(|member| member.learner && safety::is_present(world, member))
}

/// Returns the peer URL that this node should keep connecting to.
#[must_use]
pub fn url_to_probe(world: &World) -> Option<&str> {
    learner_with_traffic(world).map(|learner| learner.peer_url.as_str())
}

/// Returns the learner if all connections to it have failed for this long, and the last error.
pub(crate) fn blocked_for(world: &World, duration: Duration) -> Option<(&Member, &str)> {
    let learner = learner_with_traffic(world)?;
    let blocked = world.extension().blocked_port.as_ref().filter(|blocked| blocked.url == learner.peer_url)?;

    let is_current = world.now.since(blocked.at) <= world.policy.observation_ttl;
    (is_current && blocked.at.since(blocked.since) >= duration).then_some((learner, &blocked.error))
}

/// Returns the learner that cannot be reached, and the error.
#[must_use]
pub fn blocked_learner(world: &World) -> Option<(&Member, &str)> {
    blocked_for(world, REPORT_DELAY)
}

/// Returns whether the last probe of this URL has failed, however long ago.
pub(crate) fn was_blocked(world: &World, url: &str) -> bool {
    world.extension().blocked_port.as_ref().is_some_and(|blocked| blocked.url == url)
}

impl World {
    /// Records an attempt to connect to a peer URL.
    pub fn observe_peer_port(&mut self, url: String, result: Result<(), String>) {
        let (now, ttl) = (self.now, self.policy.observation_ttl);
        let blocked = &mut self.extension_mut().blocked_port;
        let earlier = blocked.take_if(|earlier| earlier.url == url);

        if let Err(error) = result {
            let since = earlier.filter(|earlier| now.since(earlier.at) <= ttl).map_or(now, |earlier| earlier.since);
            *blocked = Some(BlockedPort { url, error, since, at: now });
        }
    }
}
