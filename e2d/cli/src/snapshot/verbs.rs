//! The subcommands of `e2d snapshot`, and their arguments.

use super::start_afresh::StartAfreshArgs;
use super::{AsOfFlag, CopyArgs, DeleteEpoch, EpochFlag, ExportFlags, SnapshotRef};
use camino::Utf8PathBuf;
use clap::{Args, Subcommand};
use e2d_terminal::conventions::Flags as _;

/// Subcommands of `snapshot`.
#[derive(Debug, Clone, Subcommand)]
pub enum SnapshotVerb {
    /// Take and verify a snapshot now
    #[command(after_help = "Examples:\n  e2d snapshot save\n  e2d snapshot save snapshot.db")]
    Save(SaveArgs),
    /// List the snapshots in the backup store
    #[command(after_help = "Example:\n  e2d snapshot list")]
    List(ListArgs),
    /// Show a snapshot's metadata and verification result
    #[command(after_help = "Example:\n  e2d snapshot show latest")]
    Show(ShowArgs),
    /// Download a snapshot and verify its checksums and database
    #[command(after_help = "Examples:\n  e2d snapshot verify 4f2a91\n  e2d snapshot verify --drill")]
    Verify(VerifySnapshotArgs),
    /// Export a snapshot for etcdutl or Go e2d
    ///
    /// A file path receives a plain etcd snapshot. A URL receives a backup that Go e2d can restore.
    ///
    /// Without --with-deltas, --revision or --at, the export lacks the changes made after the snapshot was taken.
    #[command(after_help = "Examples:\n  e2d snapshot export latest --to snapshot.db\n  \
        e2d snapshot export --with-deltas --to latest.db\n  \
        e2d snapshot export latest --to s3://backups/go-e2d/")]
    Export(ExportArgs),
    /// Import a Go e2d or etcdctl snapshot to bootstrap a new cluster
    ///
    /// Stop the old cluster permanently first: empty nodes that use the backup store restore the imported snapshot
    /// immediately. The store must not contain another e2d cluster's lineage or snapshots.
    ///
    /// The snapshot may be packed in zip, tar, gzip, zstd, xz, bzip2, zlib or LZW; the content decides.
    #[command(after_help = "Examples:\n  e2d snapshot import --old-ca-key /etc/kubernetes/etcd/pki/ca.key\n  \
        e2d snapshot import snapshot.db --snapshot-url s3://backups/new/")]
    Import(ImportArgs),
    /// Delete backups that are outside the retention policy
    ///
    /// The daemon prunes automatically every hour. Backups needed for a restore are kept regardless of age.
    #[command(after_help = "Example:\n  e2d snapshot prune --snapshot-retention-time 72h --dry-run")]
    Prune(PruneArgs),
    /// Rotate the backup master key by re-encrypting all data keys
    ///
    /// List the new master key first, then the old ones. This covers the backup store and the configured replica.
    /// Backup data is not rewritten. After a successful run, the old master keys are no longer needed.
    #[command(after_help = "Example:\n  e2d snapshot rewrap --snapshot-key-file new.key,old.key")]
    Rewrap(RewrapArgs),
    /// Copy the backups to a replica once
    ///
    /// Copies and verifies the snapshots and deltas that the replica lacks, and deletes nothing. An interrupted copy
    /// resumes when you repeat the command. `e2d run --snapshot-replica-url` does the same continuously.
    #[command(after_help = "Example:\n  e2d snapshot copy --to s3://backups/replica/")]
    Copy(Box<CopyArgs>),
    /// Show when backups were deleted or overwritten, and how to recover them
    ///
    /// Reads the old versions in a versioned bucket, and finds the last time at which a restore would have worked. Pass
    /// that time as --as-of to a command that reads backups, or as --restore-as-of to `e2d run`.
    #[command(after_help = "Example:\n  e2d snapshot versions --snapshot-url s3://backups/prod/")]
    Versions,
    /// Allow an empty cluster to start in a bucket that was emptied
    ///
    /// Nodes wait if their backup store is empty but has a cluster's backups as old versions. This ends that wait
    /// without restoring the data. It deletes nothing.
    #[command(after_help = "Example:\n  e2d snapshot start-afresh --snapshot-url s3://backups/test/ --yes")]
    StartAfresh(StartAfreshArgs),
}

impl SnapshotVerb {
    /// Only the subcommands that just read the backup store have this flag.
    pub(super) fn as_of(&self) -> AsOfFlag {
        match self {
            Self::List(ListArgs { as_of })
            | Self::Show(ShowArgs { as_of, .. })
            | Self::Export(ExportArgs { as_of, .. }) => *as_of,
            Self::Copy(args) => args.as_of,
            _ => AsOfFlag::default(),
        }
    }
}

#[derive(Debug, Clone, Args)]
pub struct SaveArgs {
    /// Write a plain etcd snapshot to this file, or - for stdout, instead of to the backup store
    #[arg(value_name = "FILE")]
    pub file: Option<Utf8PathBuf>,
}

#[derive(Debug, Clone, Args)]
pub struct ListArgs {
    #[command(flatten)]
    as_of: AsOfFlag,
}

#[derive(Debug, Clone, Args)]
pub struct ShowArgs {
    /// Snapshot ID or ID prefix, or `latest`
    #[arg(value_name = "SNAPSHOT", default_value = "latest")]
    pub archive: SnapshotRef,
    #[command(flatten)]
    pub as_of: AsOfFlag,
}

#[derive(Debug, Clone, Args)]
pub struct VerifySnapshotArgs {
    /// Snapshot ID or ID prefix, or `latest`
    #[arg(value_name = "SNAPSHOT", default_value = "latest")]
    pub archive: SnapshotRef,
    /// Also run a restore drill (with deltas, for `latest`) and compare the result with the local etcd, if running
    #[arg(long)]
    pub drill: bool,
}

#[derive(Debug, Clone, Args)]
pub struct ExportArgs {
    /// Snapshot ID or ID prefix, or `latest`
    #[arg(value_name = "SNAPSHOT", default_value = "latest")]
    pub archive: SnapshotRef,
    /// Destination: a new file, - for stdout, `file://DIR/` or `s3://BUCKET/PREFIX/`
    #[arg(long, value_name = "FILE|URL")]
    pub to: Utf8PathBuf,
    #[command(flatten)]
    pub flags: ExportFlags,
    #[command(flatten)]
    pub history: EpochFlag,
    #[command(flatten)]
    pub as_of: AsOfFlag,
}

#[derive(Debug, Clone, Args)]
pub struct ImportArgs {
    /// Snapshot file (- for stdin) or S3 object, or the URL of Go e2d's backups to import the latest [default: the backup store]
    #[arg(value_name = "SOURCE")]
    pub source: Option<String>,
    /// etcd CA key of the old cluster, to decrypt a Go e2d snapshot [default: the configured `ca-key`]
    #[arg(long, value_name = "FILE")]
    pub old_ca_key: Option<Utf8PathBuf>,
}

#[derive(Debug, Clone, Args)]
pub struct PruneArgs {
    /// List the expired backups without deleting them
    #[arg(dry_run_flag(), conflicts_with = "yes")]
    pub dry_run: bool,
    /// Confirm the deletion
    #[arg(yes_flag())]
    pub yes: bool,
    #[command(flatten)]
    pub delete: DeleteEpoch,
}

#[derive(Debug, Clone, Args)]
pub struct RewrapArgs {}
