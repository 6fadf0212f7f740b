//! Restores a member's data directory from a backup.
//!
//! etcd's tools write to a scratch directory on the same file system, bumping the revision and marking earlier ones
//! as compacted (S9). The result is checked for the expected member and cluster IDs, fsynced, and renamed into place.
//! A failed restore changes only the scratch directory. A cancelled one does the same, or completes.
//!
//! For a 3.4 server, `etcdutl` bumps the revision and `etcdctl` 3.4 then writes the directory. That tool normally
//! leaves stale members in the database, but `etcdutl` has already replaced them.
//!
//! The caller chooses the backup and its revision, and ensures that all members use the same one.

use crate::child;
use crate::datadir::quarantine::{self, QuarantineError};
use crate::datadir::{self, Contents, InspectError};
use crate::durable;
use crate::launch::{Launch, Start, Url};
use crate::output;
use crate::programs::{Program, RestorePrograms};
use crate::tool;
use camino::{Utf8Path, Utf8PathBuf};
use e2d_core::base::id::{ClusterId, MemberId};
use e2d_core::base::raft_id;
use std::io;
use std::process::Stdio;
use tokio::io::AsyncReadExt;
use tokio::process::Command;

#[doc(hidden)]
pub use crate::compat::restore::*;

/// How much of a tool's stderr is searched for the cause of a failure, in bytes.
const MAX_STDERR: usize = 64 << 10;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Restored {
    pub cluster: ClusterId,
    pub member: MemberId,
}

/// A failed restore. The data directory is unchanged.
#[derive(Debug, thiserror::Error)]
pub enum RestoreError {
    /// The launch configuration does not bootstrap a new cluster, which a restore requires.
    #[error("restore requires an initial cluster and a cluster token")]
    NotFounding,
    #[error("member {name:?} and its peer URLs are not in the initial cluster")]
    NotAFounder { name: String },
    #[error("data directory {data_dir} is not empty; restore does not overwrite existing data")]
    NotEmpty { data_dir: Utf8PathBuf },
    #[error("data directory {data_dir} is in use by {user}")]
    InUse { data_dir: Utf8PathBuf, user: child::User },
    #[error("cannot prepare {path} for restore")]
    Io { path: Utf8PathBuf, source: io::Error },
    #[error("cannot inspect the data directory")]
    Inspect(#[from] InspectError),
    /// Leftovers of an earlier start could not be quarantined.
    #[error("cannot quarantine data left by an earlier start")]
    SetAside(#[from] QuarantineError),
    #[error("{program} failed to restore {database}: {said}")]
    Tool {
        program: Utf8PathBuf,
        database: Utf8PathBuf,
        /// The errors that the tool logged, and its exit status.
        said: String,
    },
    #[error("restored data has the wrong identity: expected member {} in cluster {}, found {found}", expected.member, expected.cluster)]
    Unexpected { expected: Restored, found: String },
}

/// Computes the cluster and member IDs that result from these initial members and this cluster token.
///
/// Every node must use the same initial members, or their cluster IDs differ.
pub fn expected_ids(launch: &Launch) -> Result<Restored, RestoreError> {
    let Start::Found { founders, token } = &launch.start else { return Err(RestoreError::NotFounding) };
    let id = |urls: &[Url]| raft_id::initial_member_id(&urls.iter().map(Url::as_str).collect::<Vec<_>>(), token);
    let ids: Vec<MemberId> = founders.iter().map(|(_, urls)| id(urls)).collect();
    let member = id(&launch.peer.advertise);
    if !founders.iter().any(|(name, _)| *name == launch.name) || !ids.contains(&member) {
        return Err(RestoreError::NotAFounder { name: launch.name.clone() });
    }
    Ok(Restored { cluster: raft_id::cluster_id(&ids), member })
}

/// Creates the data directory of `launch` from a database, and increases the revision by `bump`. If `bump` is 0, the
/// revision is unchanged and nothing is marked as compacted.
///
/// `database` is an etcd snapshot, with or without its trailing checksum. The restore tool is killed if the future is
/// dropped or this process exits.
pub async fn restore(
    programs: &RestorePrograms,
    launch: &Launch,
    database: &Utf8Path,
    bump: u64,
) -> Result<Restored, RestoreError> {
    restore_with(programs, launch, database, bump, None).await
}

/// Two blocking callbacks that let etcd's restore tools work without copying the keyspace. Both take the paths of the
/// database and of its skeleton, which is a small database with the same metadata and last revision.
#[derive(Clone, Copy, Debug)]
pub struct Skeleton {
    /// Creates the skeleton from the database.
    pub extract: fn(&Utf8Path, &Utf8Path) -> io::Result<()>,
    /// Applies the restored skeleton to the database, and fsyncs the database.
    pub merge: fn(&Utf8Path, &Utf8Path) -> io::Result<()>,
}

/// Like [`restore`], but modifies `database` and moves it into the data directory, which must be on the same file
/// system. The caller must have verified the database, and must discard it afterwards.
///
/// For etcd 3.4 it copies the database instead: that release's tool starts a compaction, which needs the whole keyspace.
pub async fn restore_in_place(
    programs: &RestorePrograms,
    launch: &Launch,
    database: &Utf8Path,
    bump: u64,
    skeleton: Skeleton,
) -> Result<Restored, RestoreError> {
    restore_with(programs, launch, database, bump, programs.etcdctl.is_none().then_some(skeleton)).await
}

/// Creates a member's data directory from the snapshot file `database`, with its revision increased by `bump`. Returns
/// the new cluster and member IDs. Refuses a directory that is in use or already has etcd data.
///
/// etcd's restore tools write to a scratch directory, which is verified and then renamed into place. With `skeleton`,
/// they process only a small extract of the database, and `database` itself is modified and moved, which saves copying
/// it.
async fn restore_with(
    programs: &RestorePrograms,
    launch: &Launch,
    database: &Utf8Path,
    bump: u64,
    skeleton: Option<Skeleton>,
) -> Result<Restored, RestoreError> {
    let expected = expected_ids(launch)?;
    let data_dir = &launch.data_dir;
    let failed = |path: &Utf8Path| {
        let path = path.to_owned();
        move |source| RestoreError::Io { path, source }
    };

    if let Some(user) = child::user_of(data_dir).map_err(failed(data_dir))? {
        return Err(RestoreError::InUse { data_dir: data_dir.clone(), user });
    }
    if !can_restore_into(data_dir, launch.wal_dir.as_deref())? {
        return Err(RestoreError::NotEmpty { data_dir: data_dir.clone() });
    }

    datadir::create(data_dir).map_err(failed(data_dir))?;

    // Remove the scratch directories of an interrupted restore.
    clear(launch).map_err(failed(data_dir))?;
    let scratch = Scratch::of(launch);
    durable::private_dir(&scratch.dir).map_err(failed(&scratch.dir))?;

    let tool_result = match skeleton {
        Some(skeleton) => scratch.run_tools_in_place(programs, launch, database, bump, skeleton).await,
        None => scratch.run_tools(programs, launch, database, bump).await,
    };
    let restored = match tool_result {
        Ok(output) => {
            let launch = launch.clone();
            blocking(&scratch.dir, move || install(&launch, &output, expected)).await
        }
        Err(error) => Err(error),
    };

    // Remove the temporary copy of the database, whether or not the restore succeeded.
    let cleared = clear(launch).map_err(failed(&scratch.dir));
    let restored = restored?;
    cleared?;

    tracing::info!(%data_dir, cluster = %restored.cluster, member = %restored.member, "database restored");
    Ok(restored)
}

/// Returns whether the directory is free of etcd data and owned by this user. Other files, such as a backup store, are
/// allowed and left alone.
fn can_restore_into(data_dir: &Utf8Path, wal_dir: Option<&Utf8Path>) -> Result<bool, InspectError> {
    let has_other_owner =
        matches!(datadir::detect_foreign(data_dir, wal_dir, None)?, Some(Contents::OtherOwner { .. }));
    let found = datadir::read(data_dir, wal_dir)?;
    Ok(!has_other_owner && matches!(found, Contents::Absent | Contents::Empty))
}

/// Removes the scratch directories of an interrupted restore. Also call this when a node starts.
pub fn clear(launch: &Launch) -> io::Result<()> {
    clear_at(&launch.data_dir, launch.wal_dir.as_deref())
}

/// Like `clear`, for callers that have no `Launch` yet.
pub fn clear_at(data_dir: &Utf8Path, wal_dir: Option<&Utf8Path>) -> io::Result<()> {
    let scratch = Scratch::at(data_dir, wal_dir);
    [Some(scratch.dir), scratch.wal].into_iter().flatten().try_for_each(|path| durable::remove_tree(&path))
}

/// Returns roughly how many bytes a running restore has written, as a sign of progress.
#[must_use]
pub fn bytes_written(data_dir: &Utf8Path, wal_dir: Option<&Utf8Path>) -> u64 {
    let scratch = Scratch::at(data_dir, wal_dir);
    let paths = [Some(scratch.dir), scratch.wal];
    paths.into_iter().flatten().map(|path| durable::size_bytes(&path)).fold(0, u64::saturating_add)
}

/// The temporary directories in which a restore builds its data before moving it into place.
struct Scratch {
    dir: Utf8PathBuf,
    /// The temporary WAL directory, if the WAL is separate. It is a sibling of the WAL directory, on the same file
    /// system.
    wal: Option<Utf8PathBuf>,
}

/// The directories that a restore tool writes.
struct ToolOutput {
    dir: Utf8PathBuf,
    wal: Option<Utf8PathBuf>,
}

impl Scratch {
    fn of(launch: &Launch) -> Self {
        Self::at(&launch.data_dir, launch.wal_dir.as_deref())
    }

    fn at(data_dir: &Utf8Path, wal_dir: Option<&Utf8Path>) -> Self {
        let wal = wal_dir.map(|wal| Utf8PathBuf::from(format!("{}.e2d-restore", wal.as_str().trim_end_matches('/'))));
        Self { dir: datadir::state_dir(data_dir).join("restore"), wal }
    }

    async fn run_tools_in_place(
        &self,
        programs: &RestorePrograms,
        launch: &Launch,
        database: &Utf8Path,
        bump: u64,
        Skeleton { extract, merge }: Skeleton,
    ) -> Result<ToolOutput, RestoreError> {
        let step = |work: fn(&Utf8Path, &Utf8Path) -> io::Result<()>, other: &Utf8Path| {
            let (path, other) = (database.to_owned(), other.to_owned());
            blocking(database, move || work(&path, &other).map_err(|source| RestoreError::Io { path, source }))
        };
        let skeleton = self.dir.join("skeleton.db");
        step(extract, &skeleton).await?;
        let output = self.run_tools(programs, launch, &skeleton, bump).await?;
        let restored = output.dir.join("member/snap/db");
        step(merge, &restored).await?;
        step(|from, to| fs_err::rename(from, to), &restored).await?;
        Ok(output)
    }

    /// Restores the snapshot file `database` into this scratch directory with etcd's tools, and returns where the data
    /// is.
    ///
    /// A nonzero `bump` increases the revision and marks the earlier ones as compacted, so that clients never see the
    /// revision go backward and watchers must list again. `programs.etcdctl` is set only for etcd 3.4.
    async fn run_tools(
        &self,
        programs: &RestorePrograms,
        launch: &Launch,
        database: &Utf8Path,
        bump: u64,
    ) -> Result<ToolOutput, RestoreError> {
        let metadata =
            fs_err::metadata(database).map_err(|source| RestoreError::Io { path: database.to_owned(), source })?;
        // A streamed snapshot ends in a 32-byte checksum; a bare database has only whole pages (etcdutl's
        // `hasChecksum`).
        let has_digest = metadata.len() % 512 == 32;

        let mut options = Vec::new();
        if bump > 0 {
            options.extend([format!("--bump-revision={bump}"), "--mark-compacted".to_owned()]);
        }

        // For etcd 3.4, `etcdutl` bumps the revision, and `etcdctl` then restores that result in the 3.4 format.
        let bumped = ToolOutput { dir: self.dir.join("raised"), wal: None };
        let output = ToolOutput { dir: self.dir.join("made"), wal: self.wal.clone() };
        let etcdutl_output = if programs.etcdctl.is_some() { &bumped } else { &output };
        run(&programs.etcdutl, launch, database, has_digest, etcdutl_output, &options).await?;
        if let Some(etcdctl) = &programs.etcdctl {
            let has_digest = false;
            run(etcdctl, launch, &bumped.dir.join("member/snap/db"), has_digest, &output, &[]).await?;
        }
        Ok(output)
    }
}

/// Verifies the restored IDs, fsyncs the data, and renames it into the data directory.
fn install(launch: &Launch, output: &ToolOutput, expected: Restored) -> Result<Restored, RestoreError> {
    let mismatch = match datadir::inspect(&output.dir, output.wal.as_deref())? {
        Contents::Member(data) if data.cluster == expected.cluster && data.member == expected.member => None,
        Contents::Member(data) => Some(format!("member {} in cluster {}", data.member, data.cluster)),
        other => Some(format!("{other:?}")),
    };
    if let Some(found) = mismatch {
        return Err(RestoreError::Unexpected { expected, found });
    }

    let failed = |path: &Utf8Path| {
        let path = path.to_owned();
        move |source| RestoreError::Io { path, source }
    };
    durable::sync_tree(&output.dir).map_err(failed(&output.dir))?;

    // An interrupted start can leave directories that hold no data but would make the rename fail.
    quarantine::quarantine_data(&launch.data_dir, launch.wal_dir.as_deref(), "before-restore")?;

    // Move the WAL first. After a crash, a WAL without a database is detected as corrupt, whereas a database without a
    // WAL could be mistaken for a new member's.
    if let (Some(from), Some(to)) = (&output.wal, &launch.wal_dir) {
        durable::sync_tree(from).map_err(failed(from))?;
        durable::rename(from, to).map_err(failed(to))?;
    }
    let member = launch.data_dir.join("member");
    durable::rename(&output.dir.join("member"), &member).map_err(failed(&member))?;
    Ok(expected)
}

/// Runs `snapshot restore` of `etcdutl` or `etcdctl`, which turns `database` into the data of a new cluster's member in
/// the directories of `into`. `launch` must bootstrap a cluster, because the IDs derive from its initial members and
/// token.
///
/// `has_digest` says whether the file ends in a SHA-256 for the tool to verify. If the tool fails, the error has its
/// exit status and the cause from its stderr.
async fn run(
    program: &Program,
    launch: &Launch,
    database: &Utf8Path,
    has_digest: bool,
    into: &ToolOutput,
    options: &[String],
) -> Result<(), RestoreError> {
    let Start::Found { founders, token } = &launch.start else { return Err(RestoreError::NotFounding) };
    let initial_cluster: Vec<String> =
        founders.iter().flat_map(|(name, urls)| urls.iter().map(move |url| format!("{name}={url}"))).collect();
    let advertised: Vec<String> = launch.peer.advertise.iter().map(Url::to_string).collect();

    let mut command = Command::new(&program.path);
    command.args(["snapshot", "restore"]).arg(database);
    command.arg(format!("--name={}", launch.name));
    command.arg(format!("--initial-cluster={}", initial_cluster.join(",")));
    command.arg(format!("--initial-cluster-token={token}"));
    command.arg(format!("--initial-advertise-peer-urls={}", advertised.join(",")));
    command.arg(format!("--data-dir={}", into.dir));
    command.args(into.wal.iter().map(|wal| format!("--wal-dir={wal}")));
    if !has_digest {
        command.arg("--skip-hash-check");
    }

    command.args(options).env_clear().env("ETCDCTL_API", "3");
    command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::piped());
    tool::kill_on_parent_exit(&mut command);

    let mut tool = command.spawn().map_err(|source| RestoreError::Io { path: program.path.clone(), source })?;
    let cause = match tool.stderr.take() {
        Some(stderr) => output::cause(&read_stderr(stderr).await),
        None => None,
    };
    let status = tool.wait().await.map_err(|source| RestoreError::Io { path: program.path.clone(), source })?;

    if status.success() {
        return Ok(());
    }

    let said = match cause {
        Some(cause) => format!("{cause} ({status})"),
        None => status.to_string(),
    };
    Err(RestoreError::Tool { program: program.path.clone(), database: database.to_owned(), said })
}

/// Reads a tool's stderr to the end, and returns at most the last `MAX_STDERR` bytes that precede any Go stack dump.
async fn read_stderr(mut stderr: tokio::process::ChildStderr) -> String {
    let (mut kept, mut buffer) = (Vec::new(), vec![0; 4096]);
    let mut is_complete = false;
    while let Ok(count @ 1..) = stderr.read(&mut buffer).await {
        if !is_complete {
            kept.extend_from_slice(buffer.get(..count).unwrap_or_default());
            kept.drain(..kept.len().saturating_sub(MAX_STDERR));
            is_complete = String::from_utf8_lossy(&kept).contains(output::STACK_DUMP);
        }
    }
    String::from_utf8_lossy(&kept).into_owned()
}

/// Runs blocking disk work on tokio's blocking thread pool.
async fn blocking<T: Send + 'static>(
    path: &Utf8Path,
    work: impl FnOnce() -> Result<T, RestoreError> + Send + 'static,
) -> Result<T, RestoreError> {
    match tokio::task::spawn_blocking(work).await {
        Ok(done) => done,
        Err(failure) => Err(RestoreError::Io { path: path.to_owned(), source: io::Error::other(failure) }),
    }
}
