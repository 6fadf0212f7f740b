//! Moves leadership to the local member through the leader's etcd, which needs no e2d on the leader's node.

use super::Executor;
use e2d_core::base::id::MemberId;
use e2d_etcd::client::Consistency;
use std::error::Error;

impl Executor {
    /// Asks `leader` to transfer leadership to `own`. The linearizable read shows that `own` has caught up.
    pub(in crate::run) async fn take_over(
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
