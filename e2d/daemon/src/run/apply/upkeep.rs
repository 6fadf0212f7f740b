//! Acts on the members' databases: history is compacted, holes are given back, alarms over a quota taken back.

use super::Executor;
use crate::run::describe::chain;
use crate::run::event::Outcome;
use e2d_core::id::{MemberId, Revision};
use e2d_core::observe::{Defragmented, World};
use e2d_core::plan::defrag;
use e2d_core::time::Moment;
use e2d_core::word::Space;
use e2d_etcd::client::{AlarmKind, Client, Kind, Place, Status};
use e2d_etcd::launch::Url;
use std::error::Error;
use std::time::{Duration, Instant};

/// How long etcd may take to free what a compaction drops.
const COMPACTED_WITHIN: Duration = Duration::from_mins(10);
/// How long a defragmentation may take: at 10 MB a second, more than 16 GB.
const DEFRAGMENTED_WITHIN: Duration = Duration::from_mins(30);

/// Another member than the one that was meant.
#[derive(Debug, thiserror::Error)]
#[error("member {0} answers at {1}")]
struct Stranger(MemberId, String);

impl Executor {
    /// Drops history. That somebody dropped more already is as good.
    pub(super) async fn compact(&self, to: Revision, planned: Moment) -> Outcome {
        self.call(planned, async |client| match client.within(COMPACTED_WITHIN).compact(to).await {
            Err(error) if error.kind != Kind::Compacted => Err(error),
            _ => Ok(Outcome::Done),
        })
        .await
    }

    /// Takes the alarms of these members over their quota back, and no other.
    pub(super) async fn lift_alarm(&self, members: &[MemberId], planned: Moment) -> Outcome {
        self.call(planned, async |client| {
            let alarms = client.alarms().await?.into_iter();
            for alarm in alarms.filter(|alarm| alarm.kind == AlarmKind::NoSpace && members.contains(&alarm.member)) {
                client.disarm(alarm).await?;
            }
            Ok(Outcome::Done)
        })
        .await
    }

    /// Defragments a member, after it handed leadership over if there is an heir.
    pub(super) async fn defragment(
        &self,
        member: MemberId,
        url: &str,
        heir: Option<MemberId>,
        world: &World,
    ) -> Outcome {
        let is_own = world.state.place.is_some_and(|place| place.member == member);
        // An archive that is being taken from it would hold it up, and with it all who ask it.
        let alone = if is_own { self.reading.try_lock().map(Some) } else { Ok(None) };
        let Ok(_alone) = alone else { return Outcome::Failed("its database is being archived".into()) };
        if let Some(heir) = heir
            && let Err(error) = self.hand_over(heir, world.now).await
        {
            return Outcome::Failed(error);
        }
        let done = async {
            let client = if is_own { self.client().await? } else { self.client_at(url).await? };
            let before = client.status().await?;
            if before.member != member {
                return Err(Stranger(before.member, url.to_owned()).into());
            }
            if heir.is_none() {
                self.in_time(world.now)?;
            }
            let began = Instant::now();
            client.within(DEFRAGMENTED_WITHIN).defragment().await?;
            let took = began.elapsed();
            let Status { database_bytes, used_bytes, .. } = client.status().await?;
            tracing::info!(%member, before = before.database_bytes, after = database_bytes, ?took, "database defragmented");
            let listed = world.members().into_iter().flatten().find(|listed| listed.id == member);
            let quota_bytes =
                listed.and_then(|listed| defrag::space(world, listed)).map_or(0, |space| space.quota_bytes);
            Ok::<_, Box<dyn Error + Send + Sync>>(Defragmented {
                took,
                left: Space { file_bytes: database_bytes, used_bytes, quota_bytes },
            })
        };
        done.await.map_or_else(|error| Outcome::Failed(chain(&*error)), Outcome::Defragmented)
    }

    /// A client of another member's etcd.
    async fn client_at(&self, url: &str) -> Result<Client, Box<dyn Error + Send + Sync>> {
        let url: Url = url.parse()?;
        let tls = match &self.context.certificates {
            Some(certificates) if url.is_tls() => Some(certificates.client(url.host())?),
            _ => None,
        };
        Ok(Client::new(Place::Tcp(url.authority().to_owned()), tls, None).await?)
    }
}
