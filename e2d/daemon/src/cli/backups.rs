//! The released arguments of `snapshot` and `restore`.

use super::exit::Failure;
use super::output::Format;
use super::{CopyArgs, SnapshotRef, StoreArgs, defaults, executable};
use camino::Utf8PathBuf;
use clap::{Arg, ArgMatches, Args, Command, FromArgMatches, Subcommand, value_parser};
use e2d_cli as current;
use e2d_cli::MemberRef;
use e2d_cli::parsers::{parse_timeout, point_in_time, revision};
use e2d_core::base::id::{MemberId, Revision};
use e2d_terminal::conventions::Flags as _;
use jiff::Timestamp;
use std::time::Duration;

executable!(SnapshotArgs, RestoreArgs);

/// Arguments of `snapshot`.
#[derive(Debug, Clone, Args)]
#[command(after_help = "Examples:\n  e2d snapshot save\n  e2d snapshot list --output json\n  \
    e2d snapshot export latest --to snapshot.db")]
pub struct SnapshotArgs {
    #[command(flatten)]
    pub store: StoreArgs,
    #[arg(output_flag(), global = true)]
    pub output: Format,
    // Parsing `verb` consumes the subcommand's arguments, so this field must come first.
    #[command(flatten)]
    pub save_file: SaveFile,
    #[command(subcommand)]
    pub verb: SnapshotVerb,
}

impl SnapshotArgs {
    pub(super) fn to_current(&self) -> Result<current::SnapshotArgs, Failure> {
        Ok(current::SnapshotArgs {
            store: self.store.clone(),
            output: self.output,
            verb: self.verb.to_current(&self.save_file)?,
            ..defaults(&["list"])?
        })
    }
}

/// Subcommands of `snapshot`.
#[derive(Debug, Clone, Subcommand)]
pub enum SnapshotVerb {
    /// Take and verify a snapshot now
    #[command(after_help = "Examples:\n  e2d snapshot save\n  e2d snapshot save snapshot.db")]
    #[command(arg = SaveFile::argument())]
    Save,
    /// List the snapshots in the backup store
    #[command(after_help = "Example:\n  e2d snapshot list")]
    List,
    /// Show a snapshot's metadata and verification result
    #[command(after_help = "Example:\n  e2d snapshot show latest")]
    Show {
        /// Snapshot ID or ID prefix, or `latest`
        #[arg(value_name = "SNAPSHOT", default_value = "latest")]
        archive: SnapshotRef,
    },
    /// Download a snapshot and verify its checksums and database
    #[command(after_help = "Examples:\n  e2d snapshot verify 4f2a91\n  e2d snapshot verify --drill")]
    Verify {
        /// Snapshot ID or ID prefix, or `latest`
        #[arg(value_name = "SNAPSHOT", default_value = "latest")]
        archive: SnapshotRef,
        /// Also run a restore drill (with deltas, for `latest`) and compare the result with the local etcd, if running
        #[arg(long)]
        drill: bool,
    },
    /// Export a snapshot for etcdutl or Go e2d
    ///
    /// A file path receives a plain etcd snapshot. A URL receives a backup that Go e2d can restore.
    ///
    /// Without --with-deltas, --revision or --at, the export lacks the changes made after the snapshot was taken.
    #[command(after_help = "Examples:\n  e2d snapshot export latest --to snapshot.db\n  \
        e2d snapshot export --with-deltas --to latest.db\n  \
        e2d snapshot export latest --to s3://backups/go-e2d/")]
    Export {
        /// Snapshot ID or ID prefix, or `latest`
        #[arg(value_name = "SNAPSHOT", default_value = "latest")]
        archive: SnapshotRef,
        /// Destination: a new file, - for stdout, `file://DIR/` or `s3://BUCKET/PREFIX/`
        #[arg(long, value_name = "FILE|URL")]
        to: Utf8PathBuf,
    },
    /// Import a Go e2d or etcdctl snapshot to bootstrap a new cluster
    ///
    /// Stop the old cluster permanently first: empty nodes that use the backup store restore the imported snapshot
    /// immediately. The store must not contain another e2d cluster's lineage or snapshots.
    ///
    /// The snapshot may be packed in zip, tar, gzip, zstd, xz, bzip2, zlib or LZW; the content decides.
    #[command(after_help = "Examples:\n  e2d snapshot import --old-ca-key /etc/kubernetes/etcd/pki/ca.key\n  \
        e2d snapshot import snapshot.db --snapshot-url s3://backups/new/")]
    Import {
        /// Snapshot file (- for stdin) or S3 object, or the URL of Go e2d's backups to import the latest [default: the backup store]
        #[arg(value_name = "SOURCE")]
        source: Option<String>,
        /// etcd CA key of the old cluster, to decrypt a Go e2d snapshot [default: the configured `ca-key`]
        #[arg(long, value_name = "FILE")]
        old_ca_key: Option<Utf8PathBuf>,
    },
    /// Delete backups that are outside the retention policy
    ///
    /// The daemon prunes automatically every hour. Backups needed for a restore are kept regardless of age.
    #[command(after_help = "Example:\n  e2d snapshot prune --snapshot-retention-time 72h --dry-run")]
    Prune {
        /// List the expired backups without deleting them
        #[arg(dry_run_flag(), conflicts_with = "yes")]
        dry_run: bool,
        /// Confirm the deletion
        #[arg(yes_flag())]
        yes: bool,
    },
    /// Rotate the backup master key by re-encrypting all data keys
    ///
    /// List the new master key first, then the old ones. This covers the backup store and the configured replica.
    /// Backup data is not rewritten. After a successful run, the old master keys are no longer needed.
    #[command(after_help = "Example:\n  e2d snapshot rewrap --snapshot-key-file new.key,old.key")]
    Rewrap,
    /// Copy the backups to a replica once
    ///
    /// Copies and verifies the snapshots and deltas that the replica lacks, and deletes nothing. An interrupted copy
    /// resumes when you repeat the command. `e2d run --snapshot-replica-url` does the same continuously.
    #[command(after_help = "Example:\n  e2d snapshot copy --to s3://backups/replica/")]
    Copy(Box<CopyArgs>),
}

impl SnapshotVerb {
    fn to_current(&self, SaveFile(file): &SaveFile) -> Result<current::SnapshotVerb, Failure> {
        use current::SnapshotVerb as Verb;

        Ok(match self.clone() {
            Self::Save => Verb::Save(current::SaveArgs { file: file.clone(), ..defaults(&[])? }),
            Self::List => Verb::List(defaults(&[])?),
            Self::Show { archive } => Verb::Show(current::ShowArgs { archive, ..defaults(&[])? }),
            Self::Verify { archive, drill } => {
                Verb::Verify(current::VerifySnapshotArgs { archive, drill, ..defaults(&[])? })
            }
            Self::Export { archive, to } => {
                Verb::Export(current::ExportArgs { archive, to, ..defaults(&["--to=any"])? })
            }
            Self::Import { source, old_ca_key } => {
                Verb::Import(current::ImportArgs { source, old_ca_key, ..defaults(&[])? })
            }
            Self::Prune { dry_run, yes } => Verb::Prune(current::PruneArgs { dry_run, yes, ..defaults(&[])? }),
            Self::Rewrap => Verb::Rewrap(defaults(&[])?),
            Self::Copy(args) => Verb::Copy(args),
        })
    }
}

/// The `FILE` of `snapshot save`. It is parsed separately because `SnapshotVerb::Save` is a public unit variant.
#[derive(Debug, Clone, Default)]
pub struct SaveFile(pub Option<Utf8PathBuf>);

impl SaveFile {
    fn argument() -> Arg {
        Arg::new("file")
            .value_name("FILE")
            .value_parser(value_parser!(Utf8PathBuf))
            .help("Write a plain etcd snapshot to this file, or - for stdout, instead of to the backup store")
    }
}

impl FromArgMatches for SaveFile {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        Ok(Self(matches.subcommand_matches("save").and_then(|save| save.get_one("file")).cloned()))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}

impl Args for SaveFile {
    fn augment_args(command: Command) -> Command {
        command
    }

    fn augment_args_for_update(command: Command) -> Command {
        command
    }
}

/// Arguments of `restore`.
#[derive(Debug, Clone, Args)]
#[command(after_help = "Previews the restore. Nothing changes without --yes.\n\n\
    --into makes a separate copy. A node that has lost its data needs no command: start e2d with an empty data \
    directory, and it rejoins or restores the latest backup.\n\n\
    Examples:\n  e2d restore --into /tmp/restored --dry-run\n  \
    e2d restore 4f2a91 --into /tmp/restored --yes\n  \
    e2d restore --at '1h30m ago' --into /tmp/before --yes\n  \
    e2d restore --at '5 minutes ago' --cluster --yes")]
pub struct RestoreArgs {
    #[command(flatten)]
    pub store: StoreArgs,
    /// Snapshot ID or ID prefix, or `latest` for the latest snapshot and all its deltas [default: latest]
    #[arg(value_name = "SNAPSHOT", group = "source")]
    pub archive: Option<SnapshotRef>,
    /// Restore to this etcd revision, using a snapshot and deltas
    #[arg(long, value_name = "NUMBER", group = "source", value_parser = revision)]
    pub revision: Option<Revision>,
    /// Restore to this point in time, such as '5 minutes ago' or 2026-11-22T03:00:00Z (RFC 3339)
    #[arg(long, value_name = "TIME", allow_hyphen_values = true, group = "source", value_parser = point_in_time)]
    pub at: Option<Timestamp>,
    #[command(flatten)]
    pub target: RestoreTarget,
    /// Declare a member permanently lost, by name or ID, if e2d cannot prove it (with --cluster); repeatable
    #[arg(long, value_name = "MEMBER", conflicts_with = "into")]
    pub lost: Vec<MemberId>,
    /// Allow a snapshot from before `etcdctl auth enable`; etcd then serves the data without authentication
    #[arg(long)]
    pub allow_auth_rollback: bool,
    /// Preview the restore without changing anything
    #[arg(dry_run_flag(), conflicts_with = "yes")]
    pub dry_run: bool,
    /// Confirm the restore
    #[arg(yes_flag())]
    pub yes: bool,
    /// Stop waiting after this long, with exit code 75; the request continues (with --cluster)
    #[arg(long, value_name = "DURATION", default_value = "30m", value_parser = parse_timeout, conflicts_with = "into")]
    pub timeout: Duration,
    #[arg(output_flag())]
    pub output: Format,
}

impl RestoreArgs {
    pub(super) fn to_current(&self) -> Result<current::RestoreArgs, Failure> {
        Ok(current::RestoreArgs {
            store: self.store.clone(),
            archive: self.archive.clone(),
            revision: self.revision,
            at: self.at,
            target: self.target.to_current()?,
            lost: self.lost.iter().copied().map(MemberRef::from).collect(),
            allow_auth_rollback: self.allow_auth_rollback,
            dry_run: self.dry_run,
            yes: self.yes,
            timeout: self.timeout,
            output: self.output,
            ..defaults(&["--cluster"])?
        })
    }
}

/// The restore target; exactly one field is set.
#[derive(Debug, Clone, Args)]
#[group(required = true, multiple = false)]
pub struct RestoreTarget {
    /// Restore a copy into this new or empty directory, without affecting the cluster
    #[arg(long, value_name = "DIR")]
    pub into: Option<Utf8PathBuf>,
    /// Roll back the whole cluster, after saving its current state as a snapshot
    #[arg(long)]
    pub cluster: bool,
}

impl RestoreTarget {
    pub(super) fn to_current(&self) -> Result<current::RestoreTarget, Failure> {
        Ok(current::RestoreTarget { into: self.into.clone(), cluster: self.cluster, ..defaults(&["--cluster"])? })
    }
}
