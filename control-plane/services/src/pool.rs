//! Membership in the service pool.

use crate::announcement::Announcement;
use crate::catalog::Catalog;
use crate::key::PoolKey;
use aws_lc_rs::digest::{SHA256, digest};
use e2d_core::base::id::{BootId, NodeId};
use e2d_gossip::{Gossip, Rejection, Settings, StartError, State, Timing, TransportSettings};
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use tokio::sync::watch;

/// The gossip port of DNS servers, for UDP and TCP.
pub const PORT: u16 = 7985;
/// The default gossip port of advertisers. It differs from [`PORT`] so that a controller can run both.
pub const ADVERTISER_PORT: u16 = 7986;

/// Failure detection timing. Suspicion lasts three times as long with 1,000 members, so with e2d's defaults detection
/// would take more than 5 s.
pub const TIMING: Timing = Timing {
    probe_period: Duration::from_millis(300),
    probe_rtt: Duration::from_millis(120),
    suspicion: Duration::from_millis(800),
};

/// Time from reaching the pool until the catalog counts as synced. Advertisers retry an unreachable seed about every 2
/// s.
const SYNC_DELAY: Duration = Duration::from_secs(3);

/// A running member of the pool. It stops when the last clone is dropped.
#[derive(Clone)]
pub struct Pool {
    gossip: Gossip,
    has_seeds: Arc<AtomicBool>,
}

impl Pool {
    /// Listens on `address`, at which all other members must be able to reach this one.
    pub async fn join(address: SocketAddr, key: &PoolKey) -> Result<Self, StartError> {
        let mut random = [0; 8];
        aws_lc_rs::rand::fill(&mut random).map_err(|_| StartError::Random)?;
        let boot = BootId(u64::from_ne_bytes(random).max(1));
        let node = if address.port() == 0 { NodeId(boot.0) } else { node_id_for(address) };
        let engine = Settings { node, boot, addr: address, keys: key.0.clone(), timing: TIMING };
        let epoch = Instant::now();
        let (gossip, _queries) = Gossip::start(TransportSettings { engine, listen: address, epoch }).await?;
        Ok(Self { gossip, has_seeds: Arc::default() })
    }

    /// Returns this member's address.
    #[must_use]
    pub fn address(&self) -> SocketAddr {
        self.gossip.me().addr
    }

    /// Replaces the key, without leaving the pool.
    pub async fn set_key(&self, key: &PoolKey) {
        self.gossip.set_keys(key.0.clone()).await;
    }

    /// Replaces the addresses that are contacted until they are members. Omit this member's own.
    pub async fn set_seeds(&self, seeds: Vec<SocketAddr>) {
        self.has_seeds.store(!seeds.is_empty(), Ordering::Relaxed);
        self.gossip.set_seeds(seeds).await;
    }

    /// Returns whether a live member has one of these addresses.
    #[must_use]
    pub fn has_any(&self, addresses: &[SocketAddr]) -> bool {
        let view = self.gossip.view();
        view.borrow().peers.iter().any(|status| status.state != State::Down && addresses.contains(&status.peer.addr))
    }

    /// Returns how many packets were dropped because they were encrypted with another key.
    #[must_use]
    pub fn wrong_key_packets(&self) -> u64 {
        self.gossip.view().borrow().counters.rejected(Rejection::UnknownKey)
    }

    /// Replaces this member's announcement. Has no effect after [`Self::leave`].
    pub async fn announce(&self, announcement: &Announcement) {
        // A valid announcement is far below gossip's size limit.
        let _ = self.gossip.publish(Announcement::TOPIC, announcement.encode().into()).await;
    }

    /// Starts a task that tracks the other members' services, and notifies the receiver when they change.
    #[must_use]
    pub fn catalog(&self) -> watch::Receiver<Arc<Catalog>> {
        let (sender, receiver) = watch::channel(Arc::<Catalog>::default());
        let (mut views, has_seeds) = (self.gossip.view(), self.has_seeds.clone());
        tokio::spawn(async move {
            let mut synced_at = None;
            while !sender.is_closed() {
                let (view, now) = (views.borrow_and_update().clone(), Instant::now());
                let is_alone = view.peers.iter().all(|status| status.state == State::Down);
                let is_isolated = is_alone && has_seeds.load(Ordering::Relaxed);
                synced_at = if is_isolated { None } else { synced_at.or(Some(now + SYNC_DELAY)) };
                let is_synced = synced_at.is_some_and(|at| at <= now);
                let catalog = Catalog::new(&view.peers, &view.items, is_synced);
                if **sender.borrow() != catalog {
                    sender.send_replace(Arc::new(catalog));
                }
                tokio::select! {
                    changed = views.changed() => if changed.is_err() { break },
                    () = tokio::time::sleep_until(synced_at.unwrap_or(now).into()), if synced_at > Some(now) => {}
                }
            }
        });
        receiver
    }

    /// Notifies the other members and stops.
    pub async fn leave(&self) {
        self.gossip.leave().await;
    }
}

/// Derives a node ID from the address, so that it is stable without a disk. With random IDs, a crash-looping advertiser
/// would fill every member's item table.
fn node_id_for(address: SocketAddr) -> NodeId {
    let hash = digest(&SHA256, address.to_string().as_bytes());
    NodeId(u64::from_be_bytes(std::array::from_fn(|index| hash.as_ref()[index])))
}
