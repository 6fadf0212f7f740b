//! Database maintenance: compaction, defragmentation and disarming NOSPACE alarms.

use super::Executor;
use crate::supervisor::event::Outcome;
use e2d_core::base::id::{MemberId, Revision};
use e2d_core::base::time::Moment;
use e2d_core::observe::{Defragmented, World};
use e2d_core::plan::defrag;
use e2d_core::state::node_state::DatabaseSize;
use e2d_etcd::client::{AlarmKind, Client, Kind, MemberAddress, Status};
use e2d_etcd::launch::Url;
use e2d_support::error::chain;
use std::error::Error;
use std::time::{Duration, Instant};

/// The timeout for a physical compaction.
const COMPACT_TIMEOUT: Duration = Duration::from_mins(10);
/// The timeout for a defragmentation: enough for 16 GB at 10 MB/s.
const DEFRAG_TIMEOUT: Duration = Duration::from_mins(30);

/// The URL belongs to a different member than planned.
#[derive(Debug, thiserror::Error)]
#[error("found unexpected member {0} at {1}")]
struct WrongMemberError(MemberId, String);

impl Executor {
    /// Compacts etcd's history up to revision `to`. Succeeds if it is already compacted further.
    pub(super) async fn compact(&self, to: Revision, planned: Moment) -> Outcome {
        self.call(planned, async |client| match client.with_timeout(COMPACT_TIMEOUT).compact(to).await {
            Err(error) if error.kind != Kind::Compacted => Err(error),
            _ => Ok(Outcome::Done),
        })
        .await
    }

    /// Disarms the NOSPACE alarms of these members only.
    pub(super) async fn disarm_nospace(&self, members: &[MemberId], planned: Moment) -> Outcome {
        self.call(planned, async |client| {
            let alarms = client.alarms().await?.into_iter();
            for alarm in alarms.filter(|alarm| alarm.kind == AlarmKind::NoSpace && members.contains(&alarm.member)) {
                client.disarm(alarm).await?;
            }
            Ok(Outcome::Done)
        })
        .await
    }

    /// Defragments `member`, which is the local etcd or the one at `url`. Reports the duration and the new size.
    ///
    /// A member serves no requests meanwhile, so leadership is first transferred to `successor`, if the plan names one.
    pub(super) async fn defragment(
        &self,
        member: MemberId,
        url: &str,
        successor: Option<MemberId>,
        world: &World,
    ) -> Outcome {
        let is_local = world.state.place.is_some_and(|membership| membership.member == member);

        // A running snapshot would block the defragmentation, which in turn blocks clients.
        let lock = if is_local { self.snapshot_lock.try_lock().map(Some) } else { Ok(None) };
        let Ok(_lock) = lock else { return Outcome::Failed("a snapshot of this member is in progress".into()) };

        if let Some(successor) = successor
            && let Err(error) = self.move_leader(successor, world.now).await
        {
            return Outcome::Failed(error);
        }

        let defragmentation = async {
            let client = if is_local { self.client().await? } else { self.client_at(url).await? };
            let before = client.status().await?;
            if before.member != member {
                return Err(WrongMemberError(before.member, url.to_owned()).into());
            }
            // A stale plan may no longer be safe. With a successor, `move_leader` has already checked its age.
            if successor.is_none() {
                self.check_plan_age(world.now)?;
            }

            let started = Instant::now();
            client.with_timeout(DEFRAG_TIMEOUT).defragment().await?;
            let took = started.elapsed();

            let Status { database_bytes, used_bytes, .. } = client.status().await?;
            tracing::info!(
                %member,
                before = before.database_bytes,
                after = database_bytes,
                ?took,
                "database defragmented"
            );

            // The status lacks the quota, so use the one that the member last reported.
            let listed = world.members().into_iter().flatten().find(|listed| listed.id == member);
            let size = listed.and_then(|listed| defrag::database_size(world, listed));
            let quota_bytes = size.map_or(0, |size| size.quota_bytes);
            Ok::<_, Box<dyn Error + Send + Sync>>(Defragmented {
                took,
                left: DatabaseSize { file_bytes: database_bytes, used_bytes, quota_bytes },
            })
        };

        match defragmentation.await {
            Ok(defragmented) => Outcome::Defragmented(defragmented),
            Err(error) => Outcome::Failed(chain(&*error)),
        }
    }

    /// Connects to another member's etcd.
    pub(super) async fn client_at(&self, url: &str) -> Result<Client, Box<dyn Error + Send + Sync>> {
        let url: Url = url.parse()?;
        let tls = match &self.context.certificates {
            Some(certificates) if url.is_tls() => Some(certificates.client(url.host())?),
            _ => None,
        };
        let client = Client::new(MemberAddress::Tcp(url.authority().to_owned()), tls, None).await?;
        Ok(client.with_session(crate::node::auth::password_session(&self.context.config.site.etcd_auth)).await?)
    }
}
