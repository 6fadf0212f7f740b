//! Moves leadership to the local member through the leader's etcd, which needs no e2d on the leader's node.

use super::Executor;
use crate::supervisor::event::Outcome;
use e2d_core::base::id::MemberId;
use e2d_core::observe::World;
use e2d_etcd::client::Consistency;
use e2d_support::error::chain;
use std::error::Error;

impl Executor {
    /// Applies a planned leadership transfer, either from the local member or to it.
    pub(super) async fn transfer_leadership(&self, to: MemberId, world: &World) -> Outcome {
        let is_takeover = world.state.place.is_some_and(|membership| membership.member == to);
        let moved = match world.status().and_then(|status| status.leader) {
            Some(leader) if is_takeover => self.take_over(leader, to).await.map_err(|error| chain(&*error)),
            _ => self.move_leader(to, world.now).await,
        };
        moved.map_or_else(Outcome::Failed, |()| Outcome::Done)
    }

    /// Asks `leader` to transfer leadership to `own`. The linearizable read shows that `own` has caught up.
    pub(in crate::supervisor) async fn take_over(
        &self,
        leader: MemberId,
        own: MemberId,
    ) -> Result<(), Box<dyn Error + Send + Sync>> {
        let members = self.client().await?.members(Consistency::Linearizable).await?;
        let listed = members.iter().find(|member| member.id == leader);
        let url = listed.and_then(|member| member.client_urls.iter().find(|url| url.starts_with("http")));
        let url = url.ok_or_else(|| format!("leader {leader} advertises no client URL"))?;
        let client = self.client_at(url).await?;
        client.move_leader(own).await?;
        tracing::info!(from = %leader, "leadership taken over");
        Ok(())
    }
}
