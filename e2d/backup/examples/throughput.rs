//! Measures wall time, CPU time and peak memory of writing a snapshot to a directory and reading it back.
//!
//! ```sh
//! cargo xtask bench backup-throughput -- write   DIR SNAPSHOT
//! cargo xtask bench backup-throughput -- check   DIR
//! cargo xtask bench backup-throughput -- fetch   DIR FILE
//! cargo xtask bench backup-throughput -- stream  DIR MIB
//! ```
//!
//! `write` stores a snapshot file, and `stream` generates a snapshot of the given size on the fly. `check` and
//! `fetch` read the result. Each step is a separate process, so it has its own peak memory. Without arguments, it
//! runs `stream` with 1 GiB and then `fetch`, in a temporary directory.

#[path = "../../../tests/bench/src/usage.rs"]
#[expect(dead_code, reason = "shared with the other benchmarks")]
mod usage;

use camino::Utf8Path;
use e2d_backup::catalogue;
use e2d_backup::keys::Keys;
use e2d_backup::snapshot::{self, Compression, SnapshotForm, SnapshotMetadata};
use e2d_backup::store::{DirectoryStore, RootPolicy, Store};
use e2d_core::base::id::{ClusterId, Digest, Epoch, LineageId, MemberId, NodeId, Nonce, Revision};
use jiff::Timestamp;
use std::error::Error;
use std::io::{self, Write as _};
use std::pin::Pin;
use std::process::Command;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Instant;
use tokio::io::{AsyncRead, ReadBuf};

type Outcome<T> = Result<T, Box<dyn Error>>;

#[tokio::main]
async fn main() -> Outcome<()> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    if arguments.is_empty() {
        return run_default_steps();
    }
    let [step, dir, rest @ ..] = arguments.as_slice() else {
        return Err("usage: throughput write|check|fetch|stream DIR [ARGUMENT]".into());
    };
    let store: Arc<dyn Store> = Arc::new(DirectoryStore::new(dir.as_str(), RootPolicy::Create));
    let start = Instant::now();
    let bytes = match (step.as_str(), rest) {
        ("write", [file]) => write(&*store, &mut tokio::fs::File::open(file).await?).await?,
        ("stream", [mib]) => write(&*store, &mut SyntheticSnapshot::new(mib.parse::<u64>()? << 20)).await?,
        ("check", []) => check(&store, Utf8Path::new(dir)).await?,
        ("fetch", [file]) => fetch(&store, Utf8Path::new(file)).await?,
        _ => return Err("usage: throughput write|check|fetch|stream DIR [ARGUMENT]".into()),
    };
    report(step, bytes, start)
}

/// Leaves out `check`, which needs a real etcd database.
fn run_default_steps() -> Outcome<()> {
    let dir = tempfile::tempdir()?;
    for (step, argument) in [("stream", "1024".into()), ("fetch", dir.path().join("fetched.db"))] {
        let status =
            Command::new(std::env::current_exe()?).arg(step).args([dir.path().join("store"), argument]).status()?;
        if !status.success() {
            return Err(format!("{step} failed: {status}").into());
        }
    }
    Ok(())
}

async fn write(store: &dyn Store, source: &mut (dyn AsyncRead + Send + Unpin)) -> Outcome<u64> {
    let metadata = SnapshotMetadata {
        lineage: LineageId(1),
        epoch: Epoch(1),
        nonce: Nonce(1),
        cluster_id: ClusterId(1),
        member_id: MemberId(1),
        node_id: NodeId(1),
        etcd_version: "3.5.35".to_owned(),
        revision: Revision(1),
        raft_term: 1,
        raft_index: 1,
        sealed: false,
        created_at: Timestamp::now(),
    };
    let snapshot =
        snapshot::write(store, &Keys::default(), &metadata, SnapshotForm::WithDigest, Compression::default(), source)
            .await?;
    Ok(snapshot.manifest.plain.size_bytes)
}

async fn only_snapshot(store: &Arc<dyn Store>) -> Outcome<snapshot::StoredSnapshot> {
    let mut contents = catalogue::read(store, &Keys::default()).await?;
    Ok(contents.archives.pop().ok_or("no snapshot found")?.archive)
}

async fn check(store: &Arc<dyn Store>, dir: &Utf8Path) -> Outcome<u64> {
    let snapshot = only_snapshot(store).await?;
    let check =
        snapshot::check(&**store, &Keys::default(), &snapshot, dir, NodeId(1), Nonce(2), Timestamp::now()).await?;
    writeln!(io::stdout(), "{:?}", check.outcome)?;
    Ok(snapshot.manifest.plain.size_bytes)
}

async fn fetch(store: &Arc<dyn Store>, file: &Utf8Path) -> Outcome<u64> {
    let snapshot = only_snapshot(store).await?;
    snapshot::fetch(&**store, &Keys::default(), &snapshot, SnapshotForm::WithDigest, file).await?;
    Ok(snapshot.manifest.plain.size_bytes)
}

fn report(step: &str, bytes: u64, start: Instant) -> Outcome<()> {
    let wall = start.elapsed().as_secs_f64();
    let (cpu, peak) = (usage::cpu_seconds(std::process::id())?, usage::peak_mb(std::process::id())?);
    let mib = bytes as f64 / f64::from(1 << 20);
    writeln!(
        io::stdout(),
        "{step}: {mib:.0} MiB in {wall:.2} s, {:.0} MiB/s, {cpu:.2} s CPU, peak {peak:.1} MB",
        mib / wall
    )?;
    Ok(())
}

/// A synthetic etcd snapshot stream: pages of repetitive text, followed by the SHA-256 trailer.
struct SyntheticSnapshot {
    left_bytes: u64,
    state: u64,
    first: bool,
    context: aws_lc_rs::digest::Context,
    page: Vec<u8>,
}

impl SyntheticSnapshot {
    fn new(size_bytes: u64) -> Self {
        let context = aws_lc_rs::digest::Context::new(&aws_lc_rs::digest::SHA256);
        Self { left_bytes: size_bytes, state: 1, first: true, context, page: Vec::new() }
    }

    fn next_page(&mut self) {
        const WORDS: [&str; 8] = ["kind", "Pod", "metadata", "namespace", "\":{\"", "f:status", "conditions", "true"];
        self.page.clear();
        while self.page.len() < 4096 {
            self.state = self.state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
            self.page.extend_from_slice(WORDS[(self.state >> 61) as usize].as_bytes());
            if self.state & 3 << 40 == 0 {
                self.page.extend_from_slice(&(self.state >> 32).to_le_bytes());
            }
        }
        self.page.truncate(4096);
        if std::mem::take(&mut self.first) {
            self.page[16..20].copy_from_slice(&0xED0C_DAED_u32.to_le_bytes());
        }
        self.left_bytes -= 4096;
        self.context.update(&self.page);
        if self.left_bytes == 0 {
            let mut digest = Digest([0; 32]);
            digest.0.copy_from_slice(self.context.clone().finish().as_ref());
            self.page.extend_from_slice(&digest.0);
        }
    }
}

impl AsyncRead for SyntheticSnapshot {
    fn poll_read(mut self: Pin<&mut Self>, _: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        if self.page.is_empty() && self.left_bytes > 0 {
            self.next_page();
        }
        let taken = self.page.len().min(buf.remaining());
        buf.put_slice(&self.page[..taken]);
        self.page.drain(..taken);
        Poll::Ready(Ok(()))
    }
}
