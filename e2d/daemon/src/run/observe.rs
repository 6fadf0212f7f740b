//! The observers: our etcd, and the store. Each looks again and again and sends what it saw.

use super::apply::Executor;
use super::cloud;
use super::context::Context;
use super::describe::{archives, chain, closed, damaged, trouble};
use super::event::{EtcdLook, Event, Lifecycle, Mark, StoreLook};
use super::{delta_writer, pace};
use crate::config::store::StoreUrl;
use crate::metrics::Drilled;
use crate::status::backups::{apart, last_drill};
use e2d_backup::catalogue::{Contents, Reader};
use e2d_backup::lineage;
use e2d_core::id::{Digest, Revision};
use e2d_core::lifecycle::Readiness;
use e2d_core::lineage::Lineage;
use e2d_core::observe::{ArchiveSeen, DrillSeen, Member, Status, StoreView, Trouble, Version};
use e2d_core::plan::changes::Recording;
use e2d_core::word::{KvHash, Space};
use e2d_etcd::child::Child;
use e2d_etcd::client::{Alarm, AlarmKind, Client, Kind};
use e2d_etcd::durable;
use e2d_etcd::launch::Gate;
use e2d_etcd::observe::{Ask, Observation, Observer};
use e2d_etcd::scrape::Metrics;
use e2d_etcd::stall::Stall;
use e2d_gossip::{KeyFit, Keyring};
use jiff::Timestamp;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Mutex, mpsc, watch};
use tokio::time::Instant;
use tokio_util::task::{AbortOnDropHandle, TaskTracker};

/// How often our etcd is looked at while it does not serve: how soon it is known to serve.
const ETCD_UNSETTLED: Duration = Duration::from_millis(50);
/// How often while it does.
const ETCD_SETTLED: Duration = Duration::from_millis(400);
/// How often while a seat is being filled.
const ETCD_HURRIED: Duration = Duration::from_millis(100);
/// How often while nothing happens in the cluster at all. Below what a member may be unheard and still count as
/// present (`e2d_core::safety::ETCD_HEARS`), and below the longest gap between two looks that counts as listening.
const ETCD_AT_REST: Duration = Duration::from_secs(2);
/// How often etcd's log is held within its bounds.
const TRIM_EVERY: Duration = Duration::from_mins(1);
/// How long one look at the store may take.
const STORE_WITHIN: Duration = Duration::from_secs(10);
/// How many archives are looked at, the newest: seven months of hourly ones, and a few megabytes.
const MOST_ARCHIVES: usize = 5000;

/// How the mind steers the observers.
pub(super) struct Observers {
    /// How often to look at the store; a change is a look at once.
    pub(super) store: watch::Sender<(Duration, u64)>,
    /// How often to look at our etcd while it serves; a change is a look at once.
    pub(super) etcd: watch::Sender<(Stir, u64)>,
    /// Whose changes to record.
    pub(super) changes: watch::Sender<Option<Recording>>,
    /// Which machines to ask the cloud about.
    pub(super) machines: watch::Sender<BTreeSet<String>>,
    /// This node's state, for the lifecycle hooks.
    pub(super) lifecycle: watch::Sender<Lifecycle>,
}

/// How much happens in the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stir {
    /// Nothing.
    Rest,
    /// Something.
    Some,
    /// A seat is being filled.
    Hurry,
}

/// Starts the observers.
pub(super) fn start(
    context: &Arc<Context>,
    hands: &Arc<Executor>,
    facts: &mpsc::Sender<Event>,
    tasks: &TaskTracker,
) -> Observers {
    let (store, pace) = watch::channel((Duration::from_millis(500), 0));
    let (etcd, stir) = watch::channel((Stir::Some, 0));
    tasks.spawn(look_at_etcd(context.clone(), hands.clone(), facts.clone(), stir));
    if context.store.is_some() {
        tasks.spawn(look_at_store(context.clone(), facts.clone(), pace));
    }
    let (changes, wanted) = watch::channel(None);
    tasks.spawn(delta_writer::record(context.clone(), hands.clone(), facts.clone(), wanted));
    let (machines, doubted) = watch::channel(BTreeSet::new());
    if let Some(program) = context.config.health.cloud_program.clone() {
        tasks.spawn(cloud::look(program, facts.clone(), doubted));
    }
    let lifecycle = watch::Sender::new(Lifecycle::Running(Readiness::Searching));
    #[cfg(feature = "ec2")]
    super::ec2::start(context, facts, machines.subscribe(), lifecycle.subscribe(), tasks);
    Observers { store, etcd, changes, machines, lifecycle }
}

async fn look_at_store(context: Arc<Context>, facts: mpsc::Sender<Event>, mut pace: watch::Receiver<(Duration, u64)>) {
    let Some(store) = context.store.clone() else { return };
    let reader = Reader::new(store, context.archive_keys.clone(), MOST_ARCHIVES);
    let eye = Arc::new(Mutex::new(Eye { reader, told: Told::default(), listing: None }));
    let is_metered = matches!(context.config.site.store, StoreUrl::Bucket(_));
    let (mut previous, mut changed_at) = (None, Instant::now());
    loop {
        // Whoever asks for another look from here on gets one: this may not show what he wants to see.
        let (mut every, asked) = *pace.borrow_and_update();
        let mut ttl = Duration::ZERO;
        if previous.replace((every, asked)) != Some((every, asked)) {
            changed_at = Instant::now();
        } else if is_metered {
            ttl = pace::listing_ttl(every, changed_at.elapsed());
            every = pace::poll_interval(every, changed_at.elapsed());
        }
        let (eye, keyring) = (eye.clone(), context.keyring());
        let mut looking = tokio::spawn(async move { look_once(&mut *eye.lock().await, &keyring, ttl).await });
        // One look at a time: a store that hangs holds the thread that waits for it, and more would hold all there are.
        loop {
            let (look, is_over) = match tokio::time::timeout(STORE_WITHIN, &mut looking).await {
                Ok(Ok(look)) => (look, true),
                Ok(Err(broken)) => (Err(Trouble::Unreachable(broken.to_string())), true),
                Err(_) => (Err(Trouble::Unreachable(format!("no answer within {} s", STORE_WITHIN.as_secs()))), false),
            };
            if facts.send(Event::Store { asked, look: Box::new(look) }).await.is_err() {
                return;
            }
            if is_over {
                break;
            }
        }
        let _ = tokio::time::timeout(every, pace.changed()).await;
    }
}

/// Whoever looks at the store, and what of it was said.
pub(super) struct Eye {
    reader: Reader,
    told: Told,
    listing: Option<Listing>,
}

/// The last listing of the backups.
struct Listing {
    at: Instant,
    /// The version of the lineage object at that time.
    version: Option<e2d_backup::store::Version>,
    contents: Contents,
}

/// What is wrong in a store that can be used all the same. It is said when it begins, and not at each look.
#[derive(Default)]
struct Told {
    closed: usize,
    has_too_many: bool,
}

impl Told {
    fn tell(&mut self, store: &str, contents: &Contents) {
        let unread = contents.archives.iter().filter_map(|listed| listed.unread.as_ref());
        let closed: Vec<&String> = contents.unreadable.iter().map(|other| &other.reason).chain(unread).collect();
        if closed.len() > self.closed {
            let first = closed.first().map_or("", |reason| reason.as_str());
            tracing::warn!(store, count = closed.len(), first, "some archives or their checks cannot be read");
        }
        self.closed = closed.len();
        let (left_out, looked_at) = (contents.left_out, MOST_ARCHIVES);
        if left_out > 0 && !self.has_too_many {
            tracing::warn!(store, looked_at, left_out, "too many archives, the oldest are not looked at: remove some");
        }
        self.has_too_many = left_out > 0;
    }
}

/// One look: the lineage object, then what else there is. Empty is said only when both were reached.
/// A listing younger than `ttl` is reused while the lineage object is unchanged.
async fn look_once(eye: &mut Eye, keyring: &Keyring, ttl: Duration) -> Result<StoreLook, Trouble> {
    // Taken first, so that a failed poll leaves nothing to reuse.
    let cached = eye.listing.take();
    let object = lineage::read(&**eye.reader.store()).await.map_err(|error| trouble(&error))?;
    let version = object.as_ref().map(|object| object.version.clone());
    let listing = match cached.filter(|cached| cached.version == version && cached.at.elapsed() < ttl) {
        Some(cached) => cached,
        None => {
            Listing { at: Instant::now(), version, contents: eye.reader.read().await.map_err(|error| trouble(&error))? }
        }
    };
    let contents = &eye.listing.insert(listing).contents;
    eye.told.tell(&eye.reader.store().describe(), contents);
    let mut mark = Mark::Newest;
    let lineage = match object {
        None => None,
        Some(object) => {
            let (lineage, owner) = Lineage::decode(&object.bytes).map_err(|error| Trouble::Malformed(chain(&error)))?;
            mark = whose(keyring, &lineage, &owner);
            Some((lineage, Version(object.version.0)))
        }
    };
    let whose = lineage.as_ref().map(|(lineage, _)| lineage.lineage);
    let seen = archives(contents);
    let counts = |archive: &&ArchiveSeen| {
        archive.verified && lineage.as_ref().is_some_and(|(lineage, _)| archive.counts_for(lineage))
    };
    let newest = seen.iter().filter(counts).max_by_key(|archive| (archive.epoch, archive.revision));
    let newest = newest.and_then(|newest| contents.find(newest.id));
    let verified_at = newest.map(|listed| listed.archive.manifest.created_at);
    let drilled = last_drill(contents, whose, Timestamp::now());
    let drill = drilled.as_ref().map(|Drilled { epoch, drill, .. }| DrillSeen {
        epoch: *epoch,
        ago: apart(Timestamp::now(), drill.ended_at),
        passed: drill.fault().is_none(),
    });
    let view = StoreView {
        lineage,
        drill,
        archives: seen,
        closed: closed(contents),
        damaged: damaged(contents),
        others: contents.others(),
        ..StoreView::default()
    };
    let left_out = u32::try_from(contents.left_out).unwrap_or(u32::MAX);
    Ok(StoreLook { view, verified_at, drilled, left_out, mark })
}

/// The mark that says whose lineage it is: a MAC of its id under the gossip key.
pub(super) fn owner(keyring: &Keyring, lineage: &Lineage) -> String {
    Digest(keyring.owner_mac(&lineage.lineage.0.to_be_bytes())).to_string()
}

/// What is said of an object that bears the mark of another cluster.
pub(super) fn foreign(lineage: &Lineage) -> Trouble {
    Trouble::ForeignOwner(format!("lineage {} was marked with another gossip key", lineage.lineage))
}

/// With which key the object was marked.
fn whose(keyring: &Keyring, lineage: &Lineage, owner: &str) -> Mark {
    let Ok(mac) = owner.parse::<Digest>() else { return Mark::Strange };
    let id = lineage.lineage.0.to_be_bytes();
    let fits_keyless = || Keyring::insecure().is_ok_and(|keyless| keyless.verify_owner(&id, &mac.0).is_some());
    match keyring.verify_owner(&id, &mac.0) {
        Some(KeyFit::Newest) => Mark::Newest,
        Some(KeyFit::Other) => Mark::Former,
        None if fits_keyless() => Mark::Keyless,
        None => Mark::Strange,
    }
}

/// How long etcd may take to sum its keyspace up.
const HASH_WITHIN: Duration = Duration::from_mins(5);

/// The digest of a gated etcd's keyspace. It takes as long as there is data, and is taken beside the other looks.
#[derive(Default)]
struct Hash {
    newest: Option<KvHash>,
    under_way: Option<AbortOnDropHandle<Option<KvHash>>>,
}

impl Hash {
    /// The newest, and begins the next where etcd has come to another revision since.
    async fn look(&mut self, client: &Client, revision: Option<Revision>) -> Option<KvHash> {
        if let Some(done) = self.under_way.take_if(|task| task.is_finished()) {
            self.newest = done.await.ok().flatten();
        }
        if self.newest.map(|hash| hash.revision) != revision {
            let client = client.within(HASH_WITHIN);
            self.under_way.get_or_insert_with(|| {
                AbortOnDropHandle::new(tokio::spawn(async move {
                    let hash = client.hash_kv(Revision(0)).await.ok()?;
                    Some(KvHash { revision: hash.revision, compacted: hash.compacted, hash: hash.hash })
                }))
            });
        }
        self.newest
    }
}

/// Whether a marker is that of the restore that a server was founded by. Until then its data is about to change, and summing it up takes long.
fn is_of(marker: &str, founder: &Child) -> bool {
    let token = founder.flag("initial-cluster-token");
    token.is_none_or(|token| token.rsplit('-').next().is_some_and(|claim| marker.contains(claim)))
}

async fn look_at_etcd(
    context: Arc<Context>,
    hands: Arc<Executor>,
    facts: mpsc::Sender<Event>,
    mut stir: watch::Receiver<(Stir, u64)>,
) {
    let client = match hands.client().await {
        Ok(client) => client,
        Err(error) => {
            tracing::error!(%error, "etcd's client cannot be made");
            return;
        }
    };
    let mut observer = Observer::new(client.clone(), context.data_dir.clone());
    let mut trimmed_at = context.now();
    let mut hash = Hash::default();
    let mut stall = Stall::default();
    loop {
        // What changes during a look is a reason for the next.
        stir.mark_unchanged();
        let child = hands.child();
        let now = context.now();
        let mut serves = false;
        if let Some(child) = child {
            if now.since(trimmed_at) >= TRIM_EVERY {
                trimmed_at = now;
                if let Err(error) = tokio::task::block_in_place(|| child.trim_log()) {
                    tracing::warn!(%error, "etcd's log cannot be kept within bounds");
                }
            }
            let seen = observer.look(Some(&child), now, Ask { members: true, metrics: true }).await;
            let mut look = translate(&seen);
            look.free_bytes = durable::free_bytes(&context.data_dir).ok();
            serves = look.members.is_some();
            let metrics = seen.metrics.as_ref().and_then(|metrics| metrics.as_ref().ok());
            look.stalled = stall.poll(child.pid(), &context.data_dir, now, serves, metrics);
            if child.gate() == Gate::Gated && serves {
                let marker = client.marker().await.ok();
                look.marker = marker.map(|value| String::from_utf8_lossy(&value.unwrap_or_default()).into_owned());
                if look.marker.as_ref().is_some_and(|marker| is_of(marker, &child)) {
                    look.hash = hash.look(&client, look.status.as_ref().map(|status| status.revision)).await;
                }
            } else {
                hash = Hash::default();
            }
            if facts.send(Event::Etcd(Box::new(look))).await.is_err() {
                return;
            }
        } else if facts.is_closed() {
            return;
        }
        let pause = match (serves, stir.borrow().0) {
            (false, _) => ETCD_UNSETTLED,
            (true, Stir::Hurry) => ETCD_HURRIED,
            (true, Stir::Some) => ETCD_SETTLED,
            (true, Stir::Rest) => ETCD_AT_REST,
        };
        // The mind may be gone: then the facts are closed too, and the next look ends this.
        if let Ok(Err(_)) = tokio::time::timeout(pause, stir.changed()).await {
            tokio::time::sleep(pause).await;
        }
    }
}

/// How far a learner has come that does not answer by itself yet. When its name reaches it within a snapshot, etcd does
/// not notice that, and serves nobody for seven seconds; its metrics tell all the same.
fn unpublished(metrics: &Metrics) -> Option<Status> {
    let (true, Some(index)) = (metrics.is_learner == Some(true), metrics.applied) else { return None };
    let revision = metrics.revision.unwrap_or_default();
    Some(Status { leader: None, term: 0, index, revision, learner: true })
}

fn translate(seen: &Observation) -> EtcdLook {
    let status = seen.status.as_ref().and_then(|status| status.as_ref().ok());
    let alarms = status.map(e2d_etcd::client::Status::alarms);
    let differs = alarms.as_ref().map(|alarms| alarms.iter().any(|alarm| alarm.kind == AlarmKind::Corrupt));
    let is_full = |alarm: &Alarm| (alarm.kind == AlarmKind::NoSpace).then_some(alarm.member);
    let full = alarms.as_ref().map(|alarms| alarms.iter().filter_map(is_full).collect());
    let status = status.map(|status| Status {
        leader: status.leader,
        term: status.term,
        index: status.applied,
        revision: status.revision,
        learner: status.learner,
    });
    let errors = [
        seen.status.as_ref().and_then(|answer| answer.as_ref().err()),
        seen.members.as_ref().and_then(|answer| answer.as_ref().err()),
    ];
    let locked = errors.into_iter().flatten().any(|error| error.kind == Kind::AuthRequired);
    let metrics = seen.metrics.as_ref().and_then(|metrics| metrics.as_ref().ok());
    let members = seen.members.as_ref().and_then(|members| members.as_ref().ok());
    EtcdLook {
        unpublished: status.is_none() && metrics.and_then(unpublished).is_some(),
        status: status.or_else(|| metrics.and_then(unpublished)),
        locked,
        differs,
        full,
        space: metrics.map(|of| Space {
            file_bytes: of.database_bytes,
            used_bytes: of.used_bytes,
            quota_bytes: of.quota_bytes,
        }),
        members: members.map(|members| {
            let member = |member: &e2d_etcd::client::Member| Member {
                id: member.id,
                name: member.name.clone(),
                peer_url: member.peer_urls.first().cloned().unwrap_or_default(),
                more_urls: member.peer_urls.iter().skip(1).cloned().collect(),
                learner: member.learner,
            };
            members.iter().map(member).collect()
        }),
        at: seen.at,
        listening_since: seen.listening_since,
        heard: seen.heard.clone(),
        ..EtcdLook::default()
    }
}
