//! Measures the cost of polling a directory of snapshots, with the daemon's cache and without it.
//!
//! `cargo xtask bench backup-polling -- DIR SNAPSHOTS SECONDS` fills an empty directory and polls it for that long in
//! each mode. Without arguments, it polls 1,000 snapshots in a temporary directory for 10 s. Run the binary under
//! `strace -fc` to count system calls.

#[path = "../../../tests/bench/src/usage.rs"]
#[expect(dead_code, reason = "shared with the other benchmarks")]
mod usage;

use camino::Utf8Path;
use e2d_backup::catalogue::{self, Reader};
use e2d_backup::keys::Keys;
use e2d_backup::snapshot::{
    Check, Compression, DatabaseSummary, Extent, FORMAT, Manifest, Outcome as Verdict, Part, SnapshotName,
};
use e2d_backup::store::{DirectoryStore, RootPolicy, Store};
use e2d_core::base::id::{ClusterId, Digest, Epoch, LineageId, MemberId, NodeId, Nonce, Revision, SnapshotId};
use jiff::Timestamp;
use std::error::Error;
use std::io::{self, Write as _};
use std::sync::Arc;
use std::time::{Duration, Instant};

/// Maximum number of snapshots that the reader tracks.
const MAX_SNAPSHOTS: usize = 5000;

type Outcome<T> = Result<T, Box<dyn Error>>;

#[tokio::main]
async fn main() -> Outcome<()> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    match arguments.as_slice() {
        [] => run(<&Utf8Path>::try_from(tempfile::tempdir()?.path())?, 1000, Duration::from_secs(10)).await,
        [dir, snapshots, seconds] => {
            run(Utf8Path::new(dir), snapshots.parse()?, Duration::from_secs(seconds.parse()?)).await
        }
        _ => Err("usage: polling [DIR SNAPSHOTS SECONDS]".into()),
    }
}

async fn run(dir: &Utf8Path, snapshots: i64, duration: Duration) -> Outcome<()> {
    for revision in 1..=snapshots {
        write_snapshot(dir, revision)?;
    }
    let store: Arc<dyn Store> = Arc::new(DirectoryStore::new(dir, RootPolicy::MustExist));
    let (mut polls, start) = (0_u32, Usage::now()?);
    while start.at.elapsed() < duration {
        catalogue::read(&store, &Keys::default()).await?;
        polls += 1;
    }
    report("uncached", polls, &start)?;
    let mut reader = Reader::new(store, Keys::default(), MAX_SNAPSHOTS);
    reader.read().await?;
    let (mut polls, start) = (0_u32, Usage::now()?);
    while start.at.elapsed() < duration {
        reader.read().await?;
        polls += 1;
    }
    report("cached", polls, &start)
}

/// A sample of the wall clock and of this process's CPU time.
struct Usage {
    at: Instant,
    cpu_ms: f64,
}

impl Usage {
    fn now() -> Outcome<Self> {
        Ok(Self { at: Instant::now(), cpu_ms: usage::cpu_seconds(std::process::id())? * 1000.0 })
    }
}

fn report(mode: &str, polls: u32, start: &Usage) -> Outcome<()> {
    let (end, n) = (Usage::now()?, f64::from(polls));
    let resident = usage::resident_mb(std::process::id())?;
    let wall = (end.at - start.at).as_secs_f64() * 1000.0 / n;
    let cpu = (end.cpu_ms - start.cpu_ms) / n;
    writeln!(
        io::stdout(),
        "{mode}: {polls} polls, {wall:.1} ms each, {cpu:.1} ms of CPU each, resident {resident:.1} MB"
    )?;
    Ok(())
}

/// Writes a tiny snapshot and its verification result.
fn write_snapshot(dir: &Utf8Path, revision: i64) -> Outcome<()> {
    let extent = Extent { size_bytes: 512, sha256: Digest([0; 32]) };
    let manifest = Manifest {
        format: FORMAT,
        lineage: LineageId(1),
        epoch: Epoch(1),
        nonce: Nonce(1),
        cluster_id: ClusterId(1),
        member_id: MemberId(1),
        node_id: NodeId(1),
        etcd_version: "3.6.16".to_owned(),
        revision: Revision(revision),
        raft_term: 1,
        raft_index: 1,
        sealed: false,
        created_at: Timestamp::now(),
        plain: extent,
        stored: extent,
        compression: Compression::default(),
        encryption: None,
        parent: None,
    };
    let bytes = manifest.encode();
    let found = DatabaseSummary {
        revision: Revision(revision),
        compact_revision: Revision(0),
        keys: 1,
        raft_index: 1,
        raft_term: None,
        auth: None,
        in_use_bytes: 512,
    };
    let check = Check {
        format: FORMAT,
        archive: SnapshotId(Digest::of(&bytes)),
        epoch: Epoch(1),
        nonce: Nonce(1),
        checked_at: Timestamp::now(),
        by: NodeId(1),
        outcome: Verdict::Sound(found),
        drill: None,
    };
    let name: SnapshotName = manifest.name();
    let file = |part: Part| dir.join(name.key(part).as_str());
    if let Some(parent) = file(Part::Data).parent() {
        std::fs::create_dir_all(parent)?;
    }
    std::fs::write(file(Part::Data), [0; 512])?;
    std::fs::write(file(Part::Manifest), bytes)?;
    std::fs::write(file(Part::Check), serde_json::to_vec(&check)?)?;
    Ok(())
}
