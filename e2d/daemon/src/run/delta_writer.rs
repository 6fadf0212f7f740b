//! Records what changes, for as long as the plan wants it: the store then lacks what was written in the last second, and no more.
//!
//! Etcd tells each change in order. They are gathered for `delta-interval`, or up to `delta-size`, and stored as one segment. While the store takes
//! nothing, nothing more is asked of etcd, which keeps its history until somebody compacts it. When that overtakes the record, or what etcd holds is not
//! what was recorded before, the record is cut off. It begins anew from what etcd holds now, and the plan takes another archive to lead there.

use super::apply::Executor;
use super::context::Context;
use super::describe::chain;
use super::event::{Event, Recorded};
use e2d_backup::database::{Lease, Position, Record};
use e2d_backup::segment::{self, Joint, Packed, Segment, Stream, WriteError, Writer};
use e2d_backup::store::{Disposition, Store};
use e2d_core::id::{Digest, Nonce, Revision};
use e2d_core::plan::changes::Recording;
use e2d_etcd::client::{Change, Changes, Client, Kind};
use jiff::Timestamp;
use std::collections::HashSet;
use std::error::Error;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, watch};
use tokio::time::Instant;

/// How long after a failure it is begun anew, and how long at most between two tries to store a segment.
const AGAIN_AFTER: Duration = Duration::from_secs(2);
/// The longest delay between attempts to start recording. Each attempt costs a LIST request.
const MAX_START_DELAY: Duration = Duration::from_secs(30);
/// For how long what was recorded must stay closed before it is given up: a store may show its past for a moment, without the newest keys.
const CLOSED_FOR: Duration = Duration::from_secs(5);
/// How long the store may take for what is left when this node is to record no more.
const LAST_WITHIN: Duration = Duration::from_secs(5);
/// How many leases are remembered as recorded; more are asked for again.
const MOST_LEASES: usize = 100_000;
/// What is recorded of a lease that ran out before it was asked for: the shortest time, in seconds.
const RAN_OUT: i64 = 1;

type Wanted = watch::Receiver<Option<Recording>>;

/// Why a record ended.
enum End {
    /// The plan wants none, or another one.
    Unwanted,
    /// What was recorded up to this revision cannot be opened.
    Closed(Revision, String),
    /// It cannot go on behind this revision.
    CutOff(Revision, String),
    /// Etcd or the store cannot be asked now.
    Failed(String),
}

impl<E: Error> From<E> for End {
    fn from(error: E) -> Self {
        Self::Failed(chain(&error))
    }
}

/// Records whatever is wanted, until nobody wants anything any more.
pub(super) async fn record(
    context: Arc<Context>,
    hands: Arc<Executor>,
    facts: mpsc::Sender<Event>,
    mut wanted: Wanted,
) {
    let Some(store) = context.store.clone() else { return };
    // Where it last had to begin anew, and in which place.
    let mut anew: Option<Recording> = None;
    let mut closed_since: Option<Instant> = None;
    let mut failing_since: Option<Instant> = None;
    loop {
        let Some(recording) = *wanted.borrow_and_update() else {
            failing_since = None;
            if wanted.changed().await.is_err() {
                return;
            }
            continue;
        };
        let is_as_far = |anew: &Recording| anew.place == recording.place && anew.from >= recording.from;
        let (recording, is_anew) = anew.filter(is_as_far).map_or((recording, false), |anew| (anew, true));
        let end = {
            let _open = hands.following.acquire().await;
            match Session::begin(&context, &hands, &store, recording, is_anew).await {
                Ok(mut session) => {
                    failing_since = None;
                    session.go_on(&facts, &mut wanted).await
                }
                Err(end) => end,
            }
        };
        closed_since = matches!(end, End::Closed(..)).then(|| closed_since.unwrap_or_else(Instant::now));
        let may_pass = closed_since.is_some_and(|since| since.elapsed() < CLOSED_FOR);
        let told = match end {
            End::Unwanted => continue,
            End::Closed(after, why) if may_pass => Recorded::Stuck(after, why),
            End::CutOff(after, why) | End::Closed(after, why) => match hands.applied().await {
                Ok(at) => {
                    tracing::warn!(%after, why, "the record of changes is cut off, another archive is needed");
                    anew = Some(Recording { from: at, ..recording });
                    Recorded::Anew(at)
                }
                Err(error) => Recorded::Stuck(after, chain(&error)),
            },
            End::Failed(error) => {
                tracing::debug!(error, "the record of changes is begun anew");
                Recorded::Stuck(recording.from, error)
            }
        };
        if facts.send(Event::Recorded(told)).await.is_err() {
            return;
        }
        let delay = (failing_since.get_or_insert_with(Instant::now).elapsed() / 30).clamp(AGAIN_AFTER, MAX_START_DELAY);
        let _ = tokio::time::timeout(delay, wanted.changed()).await;
    }
}

/// One record that goes on without a gap.
struct Session {
    client: Client,
    changes: Changes,
    writer: Writer,
    recording: Recording,
    /// What the store has of the revision from which this goes on.
    stored: Option<Digest>,
    interval: Duration,
    size_bytes: usize,
    leases: HashSet<i64>,
    batch: Batch,
    /// The batch as it is being stored: nothing is added to it then.
    packed: Option<Packed>,
    /// The newest revision that came.
    joint: Joint,
}

/// What was not stored yet.
struct Batch {
    follows: Revision,
    joint: Digest,
    records: Vec<Record>,
    bytes: usize,
    /// When the first came.
    since: Option<Instant>,
    /// When the last came.
    known_at: Timestamp,
}

impl Batch {
    fn behind(joint: &Joint) -> Self {
        let (follows, joint, known_at) = (joint.revision(), joint.digest(), Timestamp::default());
        Self { follows, joint, records: Vec::new(), bytes: 0, since: None, known_at }
    }
}

impl Session {
    /// Finds out where the record ends, and goes on from there.
    async fn begin(
        context: &Context,
        hands: &Executor,
        store: &Arc<dyn Store>,
        recording: Recording,
        is_anew: bool,
    ) -> Result<Self, End> {
        let (keys, place) = (&context.archive_keys, recording.place);
        let stream = Stream { epoch: place.epoch, cluster: place.cluster };
        // Whoever recorded before may have got further than this node's last look at the store.
        let end = match segment::end(&**store, keys, stream, recording.from).await {
            // Nobody can go on behind that; and whoever begins anew does not need to.
            Err(error) if error.is_closed() && is_anew => segment::End { revision: recording.from, joint: None },
            Err(error) if error.is_closed() => return Err(End::Closed(recording.from, chain(&error))),
            other => other?,
        };
        let client = hands.client().await?;
        let changes = client.follow(end.revision).await?;
        let writer = Writer::new(store.clone(), keys, stream, Nonce(rand::random())).await?;
        let joint = Joint::at(end.revision);
        let snapshots = &context.config.snapshots;
        Ok(Self {
            client,
            changes,
            writer,
            recording,
            stored: end.joint,
            interval: snapshots.delta_interval,
            size_bytes: snapshots.delta_bytes,
            leases: HashSet::new(),
            batch: Batch::behind(&joint),
            packed: None,
            joint,
        })
    }

    async fn go_on(&mut self, facts: &mpsc::Sender<Event>, wanted: &mut Wanted) -> End {
        loop {
            let due = self.batch.since.map(|since| since + self.interval);
            let is_due = async {
                match due {
                    Some(due) => tokio::time::sleep_until(due).await,
                    None => std::future::pending().await,
                }
            };
            let step = tokio::select! {
                biased;
                () = unwanted(wanted, self.recording) => {
                    // Whoever goes on finds it there, or records it again.
                    let _ = tokio::time::timeout(LAST_WITHIN, self.store_once()).await;
                    return End::Unwanted;
                }
                () = is_due => self.store(facts, wanted).await,
                revision = self.changes.next() => match revision {
                    Ok(revision) => self.take(revision),
                    Err(error) if error.kind == Kind::Compacted => {
                        Err(End::CutOff(self.batch.follows, "what followed was compacted".to_owned()))
                    }
                    Err(error) => Err(error.into()),
                },
            };
            let stored = match step {
                Ok(()) if self.batch.bytes >= self.size_bytes => self.store(facts, wanted).await,
                Ok(()) if self.batch.since.is_none() => Ok(()),
                Ok(()) => continue,
                Err(end) => Err(end),
            };
            if let Err(end) = stored {
                return end;
            }
            if facts.send(Event::Recorded(Recorded::Through(self.batch.follows))).await.is_err() {
                return End::Unwanted;
            }
        }
    }

    /// Takes the next revision in.
    fn take(&mut self, changes: Vec<Change>) -> Result<(), End> {
        let Some(revision) = changes.first().map(|change| change.revision) else { return Ok(()) };
        let at = self.joint.revision();
        let records = changes.into_iter().zip(0..).map(|(Change { revision, deletion, record, .. }, change)| Record {
            position: Position { revision, change },
            deletion,
            value: record,
        });
        if revision <= at && self.batch.records.is_empty() {
            // The last that is stored, for the joint; anything before is a fault of some versions of etcd.
            records.filter(|record| record.position.revision == at).for_each(|record| self.joint.note(&record));
            self.batch.joint = self.joint.digest();
            return Ok(());
        }
        if revision.0 != at.0 + 1 {
            return Err(End::CutOff(self.batch.follows, format!("revision {revision} came after {at}")));
        }
        if self.stored.take().is_some_and(|stored| stored != self.batch.joint) {
            return Err(End::CutOff(at, format!("revision {at} is not what was recorded of it")));
        }
        for record in records {
            self.joint.note(&record);
            self.batch.bytes += record.value.len();
            self.batch.records.push(record);
        }
        self.batch.since.get_or_insert_with(Instant::now);
        self.batch.known_at = Timestamp::now();
        Ok(())
    }

    /// Stores what was gathered, however often that takes, or until it is not wanted any more and does not end soon.
    async fn store(&mut self, facts: &mpsc::Sender<Event>, wanted: &mut Wanted) -> Result<(), End> {
        let recording = self.recording;
        let given_up = async {
            unwanted(wanted, recording).await;
            tokio::time::sleep(LAST_WITHIN).await;
        };
        let stored = async {
            let mut pause = Duration::from_millis(100);
            while let Err(end) = self.store_once().await {
                let End::Failed(error) = end else { return Err(end) };
                tracing::debug!(error, "a segment is not stored yet");
                let _ = facts.send(Event::Recorded(Recorded::Stuck(self.batch.follows, error))).await;
                tokio::time::sleep(pause).await;
                pause = (pause * 2).min(AGAIN_AFTER);
            }
            Ok(())
        };
        tokio::select! {
            stored = stored => stored,
            () = given_up => Err(End::Unwanted),
        }
    }

    async fn store_once(&mut self) -> Result<(), End> {
        if self.batch.records.is_empty() && self.packed.is_none() {
            return Ok(());
        }
        if self.packed.is_none() {
            self.packed = Some(self.pack().await?);
        }
        if let Some(packed) = &self.packed {
            self.writer.put(packed).await.map_err(|error| self.unstored(&error))?;
        }
        (self.packed, self.batch) = (None, Batch::behind(&self.joint));
        Ok(())
    }

    async fn pack(&mut self) -> Result<Packed, End> {
        let leases = self.new_leases().await?;
        self.leases.extend(leases.iter().map(|lease| lease.id));
        let Batch { follows, joint, known_at, .. } = self.batch;
        let segment = Segment { follows, joint, leases, records: std::mem::take(&mut self.batch.records) };
        self.writer.pack(segment, known_at).await.map_err(|error| self.unstored(&error))
    }

    fn unstored(&self, error: &WriteError) -> End {
        match error.disposition() {
            Disposition::Fatal => End::CutOff(self.batch.follows, chain(error)),
            _ => End::Failed(chain(error)),
        }
    }

    /// What is to be said of the leases that keys are bound to, and that nothing was said of yet.
    async fn new_leases(&mut self) -> Result<Vec<Lease>, End> {
        // A lease that was revoked takes its keys along, and its id may be granted again.
        if self.leases.len() > MOST_LEASES || self.batch.records.iter().any(|record| record.deletion) {
            self.leases.clear();
        }
        let mut ids = HashSet::new();
        for record in &self.batch.records {
            ids.extend(Some(record.lease()?).filter(|id| *id != 0 && !self.leases.contains(id)));
        }
        let mut leases = Vec::with_capacity(ids.len());
        for id in ids {
            let ttl_seconds = self.client.lease_ttl(id).await?.unwrap_or(RAN_OUT);
            leases.push(Lease { id, ttl_seconds });
        }
        Ok(leases)
    }
}

/// Waits until this is not to be recorded any more.
async fn unwanted(wanted: &mut Wanted, recording: Recording) {
    let is_other = |now: &Option<Recording>| now.is_none_or(|now| now.place != recording.place);
    let _ = wanted.wait_for(is_other).await;
}
