//! The verbs about backups.

mod catalog;
mod drill;
mod export;
mod import;
mod list;
mod progress;
mod prune;
mod rewrap;
mod save;
mod verify;

pub(super) use catalog::{Shelf, exit_of, open, short};
pub(super) use list::holds;

use super::exit::Failure;
use super::output::{Format, print};
use super::rpc;
use super::site::{SiteArgs, given_flags, is_store_named};
use crate::admin::v1::StatusReply;
use crate::config::store::{self, StoreUrl};
use crate::config::{self, Given, Refused, Site};
use camino::Utf8PathBuf;
use catalog::Item;
use clap::{Args, Subcommand};
use e2d_backup::choice::Trust;
use e2d_core::id::Revision;
use std::ffi::OsString;
use std::str::FromStr;
use tokio::signal::unix::{SignalKind, signal};

/// The fewest digits by which an archive may be named.
const SHORTEST_PREFIX: usize = 6;
/// The digits of an archive's whole id.
const WHOLE_ID: usize = 64;

/// Which node, and which store if not the node's own.
#[derive(Debug, Clone, Args)]
pub struct StoreArgs {
    #[expect(missing_docs, reason = "a comment here would become the verb's help")]
    #[command(flatten)]
    pub site: SiteArgs,
    /// Store of the backups [variable: `E2D_SNAPSHOT_URL`, default: the node's own]
    #[arg(long, alias = "snapshot-backup-url", value_name = "URL", global = true, help_heading = "Which node")]
    snapshot_url: Option<OsString>,
    /// Master keys of the backups [variable: `E2D_SNAPSHOT_KEY_FILE`]
    #[arg(long, value_name = "FILE,...", global = true, help_heading = "Which node")]
    snapshot_key_file: Option<OsString>,
    /// Files with the passphrases of the backups [variable: `E2D_SNAPSHOT_PASSPHRASE_FILE`]
    #[arg(long, value_name = "FILE,...", global = true, help_heading = "Which node")]
    snapshot_passphrase_file: Option<OsString>,
    /// Keys in AWS KMS that the backups are encrypted with [variable: `E2D_SNAPSHOT_KMS_KEY`]
    #[arg(long, value_name = "ARN,...", global = true, help_heading = "Which node")]
    snapshot_kms_key: Option<OsString>,
    /// Which kind of key encrypts: file, passphrase or kms [variable: `E2D_SNAPSHOT_ENCRYPTION`]
    #[arg(long, value_name = "KIND", global = true, help_heading = "Which node")]
    snapshot_encryption: Option<OsString>,
    /// How many backups are kept of which age [variable: `E2D_SNAPSHOT_KEEP`]
    #[arg(long, value_name = "AGE/EVERY,...", global = true, help_heading = "Which node")]
    snapshot_keep: Option<OsString>,
    /// Age after which none is kept [variable: `E2D_SNAPSHOT_RETENTION_TIME`]
    #[arg(long, value_name = "DURATION", global = true, help_heading = "Which node")]
    snapshot_retention_time: Option<OsString>,
    /// Folder of the programs etcd and etcdutl [variable: `E2D_ETCD_BIN_DIR`, default: `PATH`]
    #[arg(long, value_name = "DIR", global = true, help_heading = "Which node")]
    etcd_bin_dir: Option<OsString>,
}

/// The daemon's store is one that this program cannot use. Nothing was read.
#[derive(Debug, thiserror::Error)]
#[error("the daemon keeps backups in {url}, which this e2d cannot read")]
struct Unusable {
    url: String,
}

impl StoreArgs {
    /// Where the node's data, store and programs are. Reads the configuration file, if there is one. A store that
    /// nobody named is the one that the daemon uses, if it runs.
    pub(super) async fn site(&self) -> Result<Site, Failure> {
        let environment: Vec<_> = std::env::vars_os().collect();
        let flags = [
            ("snapshot-url", &self.snapshot_url),
            ("snapshot-key-file", &self.snapshot_key_file),
            ("snapshot-passphrase-file", &self.snapshot_passphrase_file),
            ("snapshot-kms-key", &self.snapshot_kms_key),
            ("snapshot-encryption", &self.snapshot_encryption),
            ("snapshot-keep", &self.snapshot_keep),
            ("snapshot-retention-time", &self.snapshot_retention_time),
            ("etcd-bin-dir", &self.etcd_bin_dir),
        ];
        let flags: Vec<_> = self.site.flags().into_iter().chain(given_flags(flags)).collect();
        let is_named = is_store_named(&flags, &environment)?;
        let given = Given::new(flags, environment).read_file().map_err(Refused::from)?;
        let site = config::site(&given)?;
        if is_named {
            return Ok(site);
        }
        match rpc::status(&self.site.socket(&site)).await {
            Ok(reply) => Ok(Site { store: used(&reply)?, ..site }),
            // Down, or nobody that talks to us: what the configuration says is all that is known.
            Err(_) => Ok(site),
        }
    }
}

/// The store that a daemon uses.
fn used(reply: &StatusReply) -> Result<StoreUrl, Failure> {
    let Some(used) = &reply.store else { return Ok(StoreUrl::None) };
    store::parse(&used.url).map_err(|_| {
        let hint = "use the e2d that the daemon was started with, or name a store by --snapshot-url";
        Failure::advise(Unusable { url: used.url.clone() }, hint)
    })
}

/// Names one archive.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ArchiveRef {
    /// The newest verified one.
    Newest,
    /// The one whose id begins with these 6 to 64 lower-case hexadecimal digits.
    Prefix(String),
}

impl FromStr for ArchiveRef {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        if text == "newest" {
            return Ok(Self::Newest);
        }
        let prefix = text.to_ascii_lowercase();
        if (SHORTEST_PREFIX..=WHOLE_ID).contains(&prefix.len()) && prefix.bytes().all(|b| b.is_ascii_hexdigit()) {
            return Ok(Self::Prefix(prefix));
        }
        Err("expected `newest`, or the first 6 to 64 hexadecimal digits of the archive's id".into())
    }
}

/// Arguments of `snapshot`.
#[derive(Debug, Clone, Args)]
#[command(after_help = "Examples:\n  e2d snapshot save\n  e2d snapshot list --output json\n  \
    e2d snapshot export newest --to snapshot.db")]
pub struct SnapshotArgs {
    #[expect(missing_docs, reason = "a comment here would become the verb's help")]
    #[command(flatten)]
    pub store: StoreArgs,
    /// How to print
    #[arg(long, short, value_name = "FORMAT", value_enum, default_value_t, global = true)]
    pub output: Format,
    #[expect(missing_docs, reason = "a comment here would become the verb's help")]
    #[command(subcommand)]
    pub verb: SnapshotVerb,
}

/// What to do with backups.
#[derive(Debug, Clone, Subcommand)]
pub enum SnapshotVerb {
    /// Take a full backup now, and verify it
    #[command(after_help = "Example:\n  e2d snapshot save")]
    Save,
    /// List the backups
    #[command(after_help = "Example:\n  e2d snapshot list")]
    List,
    /// Show all that is known about one backup
    #[command(after_help = "Example:\n  e2d snapshot show newest")]
    Show {
        /// Which: `newest`, or the first digits of its id
        #[arg(value_name = "ARCHIVE", default_value = "newest")]
        archive: ArchiveRef,
    },
    /// Read a backup back, check its digests, and open it as a database
    #[command(after_help = "Examples:\n  e2d snapshot verify 4f2a91\n  e2d snapshot verify --drill")]
    Verify {
        /// Which: `newest`, or the first digits of its id
        #[arg(value_name = "ARCHIVE", default_value = "newest")]
        archive: ArchiveRef,
        /// Also restore it for practice, `newest` with all changes since, and compare it with the cluster of this node, if one runs
        #[arg(long)]
        drill: bool,
    },
    /// Write a backup as a plain snapshot of etcd
    ///
    /// Into a folder or a bucket it is written as the program before e2d wrote its own, and that restores it.
    #[command(after_help = "Examples:\n  e2d snapshot export newest --to snapshot.db\n  \
        e2d snapshot export newest --to s3://backups/before/")]
    Export {
        /// Which: `newest`, or the first digits of its id
        #[arg(value_name = "ARCHIVE", default_value = "newest")]
        archive: ArchiveRef,
        /// File to write, which must not exist, or `file://DIR/` or `s3://BUCKET/FOLDER/`
        #[arg(long, value_name = "FILE|URL")]
        to: Utf8PathBuf,
    },
    /// Let a cluster begin with a backup of the program before e2d, or of `etcdctl snapshot save`
    ///
    /// This says that the cluster of that backup is gone: empty nodes that use the store begin with it at once. The store must hold
    /// nothing else of e2d's.
    #[command(after_help = "Examples:\n  e2d snapshot import --old-ca-key /etc/kubernetes/etcd/pki/ca.key\n  \
        e2d snapshot import snapshot.db --snapshot-url s3://backups/new/")]
    Import {
        /// File, object, or folder or bucket with a pointer to the newest; without it, the store itself
        #[arg(value_name = "SOURCE")]
        source: Option<String>,
        /// Private key of the old cluster's etcd authority, for a backup that is encrypted [default: that of `ca-key`]
        #[arg(long, value_name = "FILE")]
        old_ca_key: Option<Utf8PathBuf>,
    },
    /// Show which backups no rule keeps any more, and delete them
    ///
    /// The daemon deletes them by itself, once an hour. What a restore needs is kept at any age.
    #[command(after_help = "Example:\n  e2d snapshot prune --snapshot-retention-time 72h --dry-run")]
    Prune {
        /// Only show what would go
        #[arg(long, conflicts_with = "yes")]
        dry_run: bool,
        /// Really delete it
        #[arg(long)]
        yes: bool,
    },
    /// Wrap the keys of all backups by the first master key, and leave the backups as they are
    ///
    /// Afterwards the former master keys are needed no more.
    #[command(after_help = "Example:\n  e2d snapshot rewrap --snapshot-key-file new.key,former.key")]
    Rewrap,
}

impl SnapshotArgs {
    /// Does it, and prints the outcome.
    pub fn carry_out(&self) -> Result<(), Failure> {
        if matches!(self.verb, SnapshotVerb::Save) {
            return save::save(&self.store.site, self.output);
        }
        until_interrupted(async {
            let site = self.store.site().await?;
            match &self.verb {
                SnapshotVerb::Rewrap => return rewrap::all(site, self.output).await,
                SnapshotVerb::Prune { yes, dry_run } => return prune::prune(&site, *yes, *dry_run, self.output).await,
                SnapshotVerb::Import { source, old_ca_key } => {
                    return import::import(&site, source.as_deref(), old_ca_key.as_deref(), self.output).await;
                }
                _ => {}
            }
            let found = Shelf::open(&site).await?;
            match &self.verb {
                SnapshotVerb::Show { archive } => {
                    print(&list::show(found.find(archive, Trust::PreferVerified)?, self.output)?)
                }
                SnapshotVerb::Verify { archive, drill } => {
                    let item = found.find(archive, Trust::PreferVerified)?;
                    // As a restore does: one that is named is restored as it is.
                    let reaches = match (archive, item) {
                        (ArchiveRef::Newest, Item::Good(listed)) => found.contents.reaches(listed),
                        _ => Revision(0),
                    };
                    verify::verify(&found, item, &site, drill.then_some(reaches), self.output).await
                }
                SnapshotVerb::Export { archive, to } => export::export(&found, archive, to, &site, self.output).await,
                SnapshotVerb::List
                | SnapshotVerb::Save
                | SnapshotVerb::Rewrap
                | SnapshotVerb::Prune { .. }
                | SnapshotVerb::Import { .. } => print(&list::list(&found, self.output)?),
            }
        })
    }
}

/// Somebody lost patience.
#[derive(Debug, thiserror::Error)]
#[error("interrupted")]
struct Interrupted;

/// Runs a verb until it is done or interrupted; what it leaves behind then is nothing.
pub(super) fn until_interrupted<T>(verb: impl Future<Output = Result<T, Failure>>) -> Result<T, Failure> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(Failure::failed)?;
    runtime.block_on(async {
        let mut term = signal(SignalKind::terminate()).map_err(Failure::failed)?;
        let mut int = signal(SignalKind::interrupt()).map_err(Failure::failed)?;
        tokio::select! {
            done = verb => done,
            _ = term.recv() => Err(Failure::failed(Interrupted)),
            _ = int.recv() => Err(Failure::failed(Interrupted)),
        }
    })
}

/// Where a database may be unpacked: in the data folder of a node, else where the system has it.
fn scratch(site: &Site) -> Utf8PathBuf {
    let home = e2d_etcd::datadir::home(&site.data_dir);
    let temporary = || Utf8PathBuf::from_path_buf(std::env::temp_dir()).unwrap_or_else(|_| "/tmp".into());
    if home.is_dir() { home } else { temporary() }
}
