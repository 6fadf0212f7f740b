//! Starts and stops etcd, and changes its membership.

use super::Executor;
use crate::code::Code;
use crate::node::key_files::staged;
use crate::status::full_disk::DISK_FULL;
use crate::supervisor::convert;
use crate::supervisor::event::Outcome;
use e2d_core::base::id::{MemberId, SnapshotId};
use e2d_core::base::time::Moment;
use e2d_core::decision::action::{Launch, StopReason};
use e2d_core::observe::{Gate, World};
use e2d_core::operator;
use e2d_core::protocol::trust;
use e2d_etcd::child::{self, PortGate};
use e2d_etcd::client::{AlarmKind, CallError};
use e2d_etcd::version::{EtcdVersion, Minor};
use e2d_support::error::chain;
use std::io;
use std::sync::Arc;
use std::time::Duration;

/// The timeout for a graceful stop of etcd.
const STOP_TIMEOUT: Duration = Duration::from_secs(40);
/// How long to wait for the delta writer to close its watch.
const WATCH_CLOSE_TIMEOUT: Duration = Duration::from_secs(6);
/// The maximum age of a plan when its change is sent to etcd.
const MAX_PLAN_AGE: Duration = Duration::from_secs(2);
/// The timeout for a leadership transfer.
const MOVE_LEADER_TIMEOUT: Duration = Duration::from_secs(5);

impl Executor {
    /// Spawns etcd, without waiting for it to serve. The outcome says whether its client port is open.
    ///
    /// A gated etcd must not serve clients yet. If possible, e2d blocks the client ports itself, so that it can open
    /// them later without a restart. Otherwise etcd starts without them.
    pub(super) async fn start(self: &Arc<Self>, launch: &Launch, world: &World) -> Outcome {
        if let Err(why) = self.check_space_for_first_start() {
            return Outcome::Failed(why);
        }

        // Check the version again: an upgraded binary may need different flags.
        let etcd = match self.context.binaries.etcd().await {
            Ok(etcd) => etcd,
            Err(error) => return Outcome::Failed(chain(&error)),
        };
        let flags = match convert::launch(&self.context, launch) {
            Ok(flags) => flags,
            Err(error) => return Outcome::Failed(chain(&error)),
        };

        if let Err(error) = self.write_tls_files(world).await {
            return Outcome::Failed(error.to_string());
        }

        let mut port_gate = None;
        if launch.gate == Gate::Gated {
            match self.shut_client_ports(etcd.version).await {
                Ok(gate) => port_gate = Some(gate),
                Err(why) => tracing::info!(%why, "etcd will restart to open its client port"),
            }
        }

        let spawned = match port_gate {
            Some(gate) => child::spawn_behind(&etcd, &flags, gate),
            None => child::spawn(&etcd, &flags),
        };
        match spawned {
            Ok(child) => {
                let gate = convert::gate(child.gate());
                self.set_child(child);
                Outcome::Started(gate)
            }
            Err(error) => Outcome::Failed(chain(&error)),
        }
    }

    async fn write_tls_files(&self, world: &World) -> io::Result<()> {
        let (context, choice) = (self.context.clone(), trust::choose_for_start(world));
        let write = move || match &context.certificates {
            Some(certificates) => certificates.prepare_start(&choice),
            None => e2d_support::durable::remove_tree(&context.state_dir.join(staged::DIRECTORY)),
        };
        tokio::task::spawn_blocking(write).await?
    }

    /// Without space for its WAL, etcd would leave only a database, which looks like damaged data.
    fn check_space_for_first_start(&self) -> Result<(), String> {
        /// The size of the WAL file that etcd allocates when it starts.
        const WAL_BYTES: u64 = 64_000_000;

        let data_dir = &self.context.data_dir;
        let free = e2d_etcd::durable::free_bytes(data_dir).unwrap_or(u64::MAX);
        if free >= WAL_BYTES || data_dir.join("member").exists() {
            return Ok(());
        }
        Err(format!("{DISK_FULL}: {data_dir} has {free} bytes free, and etcd's log needs {WAL_BYTES}"))
    }

    async fn shut_client_ports(&self, version: EtcdVersion) -> io::Result<PortGate> {
        let config = &self.context.config;
        if version.minor == Minor::V3_4 {
            return Err(io::Error::other("etcd 3.4 lacks --socket-reuse-port"));
        }
        // An etcd that is not restarted has its quota from the start, which must not block the restore marker.
        let size_bytes = self.context.data_dir.join("member/snap/db").metadata()?.len();
        if size_bytes > config.etcd.quota_bytes / 10 * 9 {
            return Err(io::Error::other("the database is above 90% of its quota"));
        }
        PortGate::shut(&config.network.client_listen(), config.network.peer()).await
    }

    pub(super) fn open_gate(&self) -> Outcome {
        let Some(child) = self.child() else { return Outcome::Failed("etcd has exited".into()) };
        child.open_gate().map_or_else(|error| Outcome::Failed(chain(&error)), |()| Outcome::Done)
    }

    /// Stops etcd if it is running, and backs up its last writes if e2d or the whole cluster is stopping.
    ///
    /// A leader first transfers leadership to a reachable voter, to avoid an election timeout. Failures are only
    /// logged, so the outcome is always `Done`.
    pub(super) async fn stop(&self, why: &StopReason, world: &World) -> Outcome {
        let Some(child) = self.child() else { return Outcome::Done };
        if *why == StopReason::Hung {
            tracing::warn!(seconds = world.etcd.stalled.as_secs(), reason = %Code::EtcdHung, "killing hung etcd");
            child.kill().await;
            return Outcome::Done;
        }

        // There is no successor if this node is not the leader, or if all members stop for a pause, restore or
        // recovery.
        let is_cluster_stopping = matches!(why, StopReason::Sealing(_));
        let successor = if is_cluster_stopping { None } else { operator::choose_transfer_target(world).ok() };
        let mut transfer_failed = false;
        if let Some(successor) = successor
            && let Err(error) = self.hand_over(successor, world.now).await
        {
            tracing::warn!(
                error,
                to = %successor,
                reason = %Code::LeadershipTransferFailed,
                "failed to transfer leadership"
            );
            transfer_failed = true;
        }

        // An open watch or a pending poll would delay etcd's exit. The plan has already stopped the delta writer, which
        // releases this permit once its watch is closed.
        let _watch_permit = tokio::time::timeout(WATCH_CLOSE_TIMEOUT, self.watch_permit.acquire()).await;
        if world.stopping {
            self.stop_polling.cancel();
        }

        // These two restart a restored member whose client port is still closed, and a new learner that is stuck.
        let served_no_clients = matches!(why, StopReason::Reopen | StopReason::Republish);
        if served_no_clients && !transfer_failed {
            // Killing is safe: no client was served, and the WAL is durable. If all members stopped gracefully at once,
            // the leader would spend 7 s trying to transfer leadership.
            child.kill().await;
        } else {
            child.stop(STOP_TIMEOUT).await;
        }

        // Upload the last writes now, because the disk may be lost before a final snapshot is taken.
        if world.stopping {
            Box::pin(self.back_up_last_writes(world)).await;
        } else if is_cluster_stopping {
            Box::pin(self.upload_before_final_snapshot(world)).await;
        }

        Outcome::Done
    }

    /// Transfers leadership before a stop. Abandons the transfer if the successor turns out to be stopping too.
    async fn hand_over(&self, successor: MemberId, planned: Moment) -> Result<(), String> {
        let mut leaving = self.leaving_voters.subscribe();
        tokio::select! {
            moved = self.move_leader(successor, planned) => moved,
            _ = leaving.wait_for(|leaving| leaving.contains(&successor)) => {
                tracing::info!(to = %successor, "leadership transfer abandoned, because that member is stopping too");
                Ok(())
            }
        }
    }

    pub(in crate::supervisor) async fn move_leader(&self, successor: MemberId, planned: Moment) -> Result<(), String> {
        let client = self.client().await.map_err(|error| chain(&error))?;
        self.check_plan_age(planned)?;
        client.with_timeout(MOVE_LEADER_TIMEOUT).move_leader(successor).await.map_err(|error| chain(&error))?;
        tracing::info!(to = %successor, "leadership transferred");
        Ok(())
    }

    /// Writes the restore marker, a key in etcd that records which snapshot this epoch was restored from. Disarms all
    /// alarms first.
    pub(super) async fn mark_restored(&self, snapshot: SnapshotId, world: &World) -> Outcome {
        let Some(membership) = world.state.place else {
            return Outcome::Failed("this node is not a cluster member".into());
        };

        let marker = serde_json::json!({
            "time": jiff::Timestamp::now(),
            "archive": snapshot,
            "epoch": membership.epoch,
            "claim": membership.claim,
        });

        self.call(world.now, async |client| {
            // Alarms are restored with the snapshot, and would block writing the marker.
            for alarm in client.alarms().await? {
                tracing::warn!(
                    kind = ?alarm.kind,
                    member = %alarm.member,
                    reason = %Code::RestoredAlarmDisarmed,
                    "disarming an alarm restored from the snapshot"
                );
                client.disarm(alarm).await?;
            }

            client.mark_restored(marker.to_string().as_bytes()).await.map(|_| Outcome::Done)
        })
        .await
    }

    pub(super) async fn add_learner(&self, peer_url: &str, planned: Moment) -> Outcome {
        self.call(planned, async |client| {
            client.add_learner(&[peer_url]).await.map(|(member, _)| Outcome::Added(member))
        })
        .await
    }

    pub(super) async fn promote(&self, member: MemberId, planned: Moment) -> Outcome {
        self.call(planned, async |client| client.promote(member).await.map(|_| Outcome::Done)).await
    }

    pub(super) async fn remove(&self, member: MemberId, planned: Moment) -> Outcome {
        self.call(planned, async |client| client.remove(member).await.map(|_| Outcome::Done)).await
    }

    /// Disarms CORRUPT alarms only.
    pub(super) async fn disarm(&self, planned: Moment) -> Outcome {
        self.call(planned, async |client| {
            for alarm in client.alarms().await?.into_iter().filter(|alarm| alarm.kind == AlarmKind::Corrupt) {
                client.disarm(alarm).await?;
            }
            Ok(Outcome::Done)
        })
        .await
    }

    pub(super) async fn call(
        &self,
        planned: Moment,
        call: impl AsyncFnOnce(e2d_etcd::client::Client) -> Result<Outcome, CallError>,
    ) -> Outcome {
        let client = match self.client().await {
            Ok(client) => client,
            Err(error) => return Outcome::Failed(chain(&error)),
        };
        match self.check_plan_age(planned) {
            Ok(()) => call(client).await.unwrap_or_else(|error| Outcome::Failed(chain(&error))),
            Err(late) => Outcome::Failed(late),
        }
    }

    /// Rejects a stale plan. After this process was frozen, a member that was down may be serving again.
    pub(super) fn check_plan_age(&self, planned: Moment) -> Result<(), String> {
        let age = self.context.now().since(planned);
        if age <= MAX_PLAN_AGE { Ok(()) } else { Err(format!("the plan is stale ({} s old)", age.as_secs())) }
    }
}
