//! `e2d snapshot`: arguments and dispatch of the backup commands.

mod as_of;
mod catalog;
mod copy;
mod delete_branch;
mod delete_epoch;
mod drill;
mod epoch;
mod export;
mod histories;
mod import;
mod list;
mod local_etcd;
mod policy;
mod progress;
mod prune;
mod rewrap;
mod save;
mod save_file;
mod start_afresh;
mod stream;
mod verbs;
mod verify;
mod versions;

pub(super) use as_of::{AsOfFlag, open_for_reading};
pub(super) use catalog::{Catalog, exit_of, open, short_id, store_failure};
pub use copy::CopyArgs;
use delete_epoch::DeleteEpoch;
pub(super) use epoch::{EpochFlag, name_epoch};
use export::ExportFlags;
pub(super) use list::summary;
pub use verbs::{ExportArgs, ImportArgs, PruneArgs, SaveArgs, ShowArgs, SnapshotVerb, VerifySnapshotArgs};

use super::code::{Code, RunCode};
use super::exit::Failure;
use super::output::{Format, print};
use super::rpc;
use super::site::{SiteArgs, append_flags, given_flags, is_store_named};
use camino::{Utf8Path, Utf8PathBuf};
use catalog::Item;
use clap::Args;
use e2d_backup::choice::Trust;
use e2d_core::base::id::Revision;
use e2d_runtime::config::store::Location;
use e2d_runtime::config::{self, InvalidConfigError, RawConfig, SiteConfig};
use e2d_runtime::engine::scratch;
use e2d_runtime::engine::yielding::Job;
use e2d_runtime::node::disk::retention;
use e2d_runtime::proto::StatusReply;
use e2d_terminal::conventions::Flags as _;
use local_etcd::beside_local_etcd;
use policy::Policy;
use std::ffi::OsString;
use std::io::Read as _;
use std::str::FromStr;
use tokio::signal::unix::{SignalKind, signal};

/// Minimum length of a snapshot ID prefix.
const MIN_PREFIX_LEN: usize = 6;
/// Length of a full snapshot ID.
const FULL_ID_LEN: usize = 64;

/// Flags that select a node, and optionally override its backup store and keys.
#[derive(Debug, Clone, Args)]
pub struct StoreArgs {
    #[command(flatten)]
    pub site: SiteArgs,
    /// Backup store URL [env: `E2D_SNAPSHOT_URL`, default: the node's backup store]
    #[arg(long, alias = "snapshot-backup-url", value_name = "URL", global = true, help_heading = "Backup options")]
    snapshot_url: Option<OsString>,
    /// Backup master key files [env: `E2D_SNAPSHOT_KEY_FILE`]
    #[arg(long, value_name = "FILE,...", global = true, help_heading = "Backup options")]
    snapshot_key_file: Option<OsString>,
    /// Backup passphrase files [env: `E2D_SNAPSHOT_PASSPHRASE_FILE`]
    #[arg(long, value_name = "FILE,...", global = true, help_heading = "Backup options")]
    snapshot_passphrase_file: Option<OsString>,
    /// AWS KMS keys for backups [env: `E2D_SNAPSHOT_KMS_KEY`]
    #[arg(long, value_name = "ARN,...", global = true, help_heading = "Backup options")]
    snapshot_kms_key: Option<OsString>,
    /// Key type that encrypts: file, passphrase or kms [env: `E2D_SNAPSHOT_ENCRYPTION`]
    #[arg(long, value_name = "TYPE", global = true, help_heading = "Backup options")]
    snapshot_encryption: Option<OsString>,
    /// Backup retention policy [env: `E2D_SNAPSHOT_KEEP`]
    #[arg(long, value_name = "AGE/INTERVAL,...", global = true, help_heading = "Backup options")]
    snapshot_keep: Option<OsString>,
    /// Maximum backup age [env: `E2D_SNAPSHOT_RETENTION_TIME`]
    #[arg(long, value_name = "DURATION", global = true, help_heading = "Backup options")]
    snapshot_retention_time: Option<OsString>,
    /// Directory for temporary copies of the database [env: `E2D_SCRATCH_DIR`, default: the data directory, or `TMPDIR`]
    #[arg(long, value_name = "DIR", global = true, help_heading = "Backup options")]
    scratch_dir: Option<OsString>,
    /// Directory of the etcd and etcdutl binaries [env: `E2D_ETCD_BIN_DIR`, default: `PATH`]
    #[arg(long, value_name = "DIR", global = true, help_heading = "Backup options")]
    etcd_bin_dir: Option<OsString>,
    /// etcd user for --etcd-password-file [env: `E2D_ETCD_USER`, default: root]
    #[arg(long, value_name = "NAME", global = true, help_heading = "Backup options")]
    etcd_user: Option<OsString>,
    /// etcd password files, for imports, drills and key restores [env: `E2D_ETCD_PASSWORD_FILE`]
    #[arg(long, value_name = "FILE,...", global = true, help_heading = "Backup options")]
    etcd_password_file: Option<OsString>,
}

#[derive(Debug, thiserror::Error)]
#[error("this e2d binary does not support the daemon's backup store {url}")]
struct UnsupportedStoreError {
    url: String,
}

impl StoreArgs {
    /// Returns whether the command line names the backup store.
    pub(super) fn has_url_flag(&self) -> bool {
        self.snapshot_url.is_some()
    }

    /// Appends these flags to a shell command, so that it selects the same node and backups.
    pub(super) fn append_to(&self, command: &str) -> String {
        append_flags(&self.site.append_to(command), self.flags())
    }

    fn flags(&self) -> impl Iterator<Item = (String, OsString)> {
        let flags = [
            ("snapshot-url", &self.snapshot_url),
            ("snapshot-key-file", &self.snapshot_key_file),
            ("snapshot-passphrase-file", &self.snapshot_passphrase_file),
            ("snapshot-kms-key", &self.snapshot_kms_key),
            ("snapshot-encryption", &self.snapshot_encryption),
            ("snapshot-keep", &self.snapshot_keep),
            ("snapshot-retention-time", &self.snapshot_retention_time),
            ("scratch-dir", &self.scratch_dir),
            ("etcd-bin-dir", &self.etcd_bin_dir),
            ("etcd-user", &self.etcd_user),
            ("etcd-password-file", &self.etcd_password_file),
        ];
        given_flags(flags)
    }

    /// Resolves the node's configuration. If no backup store or retention policy is specified, uses the daemon's.
    pub(super) async fn site(&self) -> Result<SiteConfig, Failure> {
        Ok(self.site_and_policy().await?.0)
    }

    async fn site_and_policy(&self) -> Result<(SiteConfig, Policy), Failure> {
        let site = self.site_with_store().await?;

        let saved = self.site.socket_path(&site).parent().and_then(retention::load);
        let of_store = saved.filter(|saved| super::doctor::settings::is_same(&saved.store, &site.store));
        let is_flag = self.snapshot_keep.is_some() || self.snapshot_retention_time.is_some();
        let policy = Policy::choose(site.keep.clone(), is_flag, of_store.map(|saved| saved.rules));

        Ok((SiteConfig { keep: policy.rules().clone(), ..site }, policy))
    }

    async fn site_with_store(&self) -> Result<SiteConfig, Failure> {
        let environment: Vec<_> = std::env::vars_os().collect();
        let flags: Vec<_> = self.site.flags().into_iter().chain(self.flags()).collect();
        let is_named = is_store_named(&flags, &environment)?;
        let given = RawConfig::new(flags, environment).read_file().map_err(InvalidConfigError::from)?;
        let site = config::parse_site(&given)?;
        super::print_warnings(&given);
        if is_named {
            if self.snapshot_url.is_none() {
                warn_about_other_store(&self.site.socket_path(&site), &site.store).await;
            }
            return Ok(site);
        }
        match rpc::status(&self.site.socket_path(&site)).await {
            Ok(reply) => Ok(SiteConfig { store: daemon_store(&reply)?, ..site }),
            // The daemon is unreachable, so only the configuration is available.
            Err(_) => Ok(site),
        }
    }
}

/// A file or variable can be outdated, or be overridden in the daemon's unit.
async fn warn_about_other_store(socket: &camino::Utf8Path, store: &Location) {
    let reply = tokio::time::timeout(std::time::Duration::from_secs(1), rpc::try_status(socket)).await;

    if let Ok(Ok(reply)) = reply
        && let Ok(running) = daemon_store(&reply)
        && !super::doctor::settings::is_same(&running, store)
    {
        super::output::note(&format!(
            "warning: the settings name {store}, but the daemon uses {running}; choose one with --snapshot-url"
        ));
    }
}

/// Returns the daemon's backup store.
fn daemon_store(reply: &StatusReply) -> Result<Location, Failure> {
    let Some(info) = &reply.store else { return Ok(Location::None) };
    Location::parse(&info.url).map_err(|_| {
        let hint = "use the same e2d version as the daemon, or pass --snapshot-url";
        Failure::failed_with_hint(UnsupportedStoreError { url: info.url.clone() }, hint).reason(Code::StoreUnsupported)
    })
}

/// Selects a snapshot.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SnapshotRef {
    /// The latest verified snapshot.
    Newest,
    /// The snapshot whose ID starts with these 6 to 64 lowercase hexadecimal digits.
    Prefix(String),
}

const FILE_ADVICE: &str = "\n  to write a file, use `e2d snapshot export --to FILE`\
    \n  to check a file, use `etcdutl snapshot status FILE`\
    \n  to restore a file into a directory, use `etcdutl snapshot restore FILE --data-dir DIR`\
    \n  to start a cluster from a file, use `e2d snapshot import FILE` on an empty backup store";

const OBJECT_ADVICE: &str = "\n  this file is compressed, as in a backup store, and etcdutl cannot read it\
    \n  for a file that etcdutl reads, use `e2d snapshot export --to FILE`\
    \n  to use it in its store, pass the ID that `e2d snapshot list` shows\
    \n  to start a cluster from the file alone, use `e2d snapshot import FILE` on an empty backup store";

impl FromStr for SnapshotRef {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        if matches!(text, "latest" | "newest") {
            return Ok(Self::Newest);
        }
        let prefix = text.to_ascii_lowercase();
        if (MIN_PREFIX_LEN..=FULL_ID_LEN).contains(&prefix.len()) && prefix.bytes().all(|b| b.is_ascii_hexdigit()) {
            return Ok(Self::Prefix(prefix));
        }

        let is_path = text.contains(['.', '/']);
        let is_stored_object = text.contains(".db.zst") || (is_path && is_zstd_file(text.into()));
        let advice = match (is_stored_object, is_path) {
            (true, _) => OBJECT_ADVICE,
            (false, true) => FILE_ADVICE,
            (false, false) => "",
        };
        Err(format!("expected `latest`, or the first 6 to 64 hexadecimal digits of a snapshot ID{advice}"))
    }
}

/// Opens only a regular file, because a pipe could block.
fn is_zstd_file(path: &Utf8Path) -> bool {
    const MAGIC: [u8; 4] = [0x28, 0xb5, 0x2f, 0xfd];

    let mut start = [0; MAGIC.len()];
    let is_read = path.is_file() && fs_err::File::open(path).and_then(|mut file| file.read_exact(&mut start)).is_ok();
    is_read && start == MAGIC
}

/// Arguments of `snapshot`.
#[derive(Debug, Clone, Args)]
#[command(after_help = "Examples:\n  e2d snapshot save\n  e2d snapshot list --output json\n  \
    e2d snapshot export latest --to snapshot.db")]
pub struct SnapshotArgs {
    #[command(flatten)]
    pub store: StoreArgs,
    #[arg(output_flag(), global = true)]
    pub output: Format,
    #[command(subcommand)]
    pub verb: SnapshotVerb,
}

impl SnapshotArgs {
    /// Runs the subcommand and prints its result.
    ///
    /// Saving to the backup store is a request to the leader's daemon. Everything else runs in this process, where
    /// SIGINT, SIGTERM or SIGHUP cancels it and removes its temporary files.
    pub fn execute(&self) -> Result<(), Failure> {
        let saves_to_store = matches!(&self.verb, SnapshotVerb::Save(args) if args.file.is_none());
        if saves_to_store {
            return save::save(&self.store, self.output);
        }

        until_interrupted(async {
            // The node's settings, including its backup store and master keys.
            let (site, policy) = self.store.site_and_policy().await?;
            let site = self.verb.as_of().apply(site);

            match &self.verb {
                SnapshotVerb::Save(args) => match &args.file {
                    Some(file) => save_file::save(&site, file, self.output).await,
                    // Not reached: without a file, the daemon has handled the command above.
                    None => Ok(()),
                },
                SnapshotVerb::List(_) => {
                    let catalog = Catalog::open(&site).await?;
                    print(&list::list(&catalog, self.output)?)
                }
                SnapshotVerb::Show(args) => {
                    let catalog = Catalog::open(&site).await?;
                    let snapshot = catalog.find(&args.archive, Trust::PreferVerified)?;
                    print(&list::show(snapshot, self.output)?)
                }
                SnapshotVerb::Verify(VerifySnapshotArgs { archive, drill, .. }) => {
                    let catalog = Catalog::open(&site).await?;
                    let snapshot = catalog.find(archive, Trust::PreferVerified)?;

                    // A drill is a trial restore. Like a real one, it replays deltas only for `latest`. Revision 0
                    // means the snapshot alone.
                    let replay_until = match (archive, snapshot) {
                        (SnapshotRef::Newest, Item::Good(listed)) => catalog.contents.reachable_revision(listed),
                        _ => Revision(0),
                    };
                    let drill_revision = drill.then_some(replay_until);
                    let job = if *drill { Job::Drill } else { Job::Snapshot };
                    let verification = Box::pin(verify::verify(&catalog, snapshot, &site, drill_revision, self.output));
                    beside_local_etcd(job, &site, verification).await
                }
                SnapshotVerb::Export(ExportArgs { archive, to, flags, history, .. }) => {
                    let catalog = Box::pin(flags.point.selector(archive).open(&site, *history)).await?;
                    let export = Box::pin(export::export(self, &site, &catalog, archive, flags, to));
                    beside_local_etcd(Job::Snapshot, &site, export).await
                }
                SnapshotVerb::Import(ImportArgs { source, old_ca_key, .. }) => {
                    import::import(&site, source.as_deref(), old_ca_key.as_deref(), self.output).await
                }
                SnapshotVerb::Prune(args) => {
                    prune::prune(&site, &policy, args.delete, args.yes, args.dry_run, self.output).await
                }
                SnapshotVerb::Rewrap(_) => Box::pin(rewrap::rewrap_all(&self.store.site, site, self.output)).await,
                SnapshotVerb::Copy(args) => Box::pin(args.copy(&self.store.site, &site, self.output)).await,
                SnapshotVerb::Versions => Box::pin(versions::show(&self.store, &site, self.output)).await,
                SnapshotVerb::StartAfresh(args) => args.run(&self.store, &site, self.output).await,
            }
        })
    }
}

#[derive(Debug, thiserror::Error)]
#[error("the command was stopped by a signal")]
struct InterruptedError;

/// Runs a command until it finishes or is interrupted. Dropping the command removes its temporary files.
pub(super) fn until_interrupted<T>(command: impl Future<Output = Result<T, Failure>>) -> Result<T, Failure> {
    let internal = |error| Failure::failed(error).reason(RunCode::InternalError);
    rpc::block_on(async {
        let mut term = signal(SignalKind::terminate()).map_err(internal)?;
        let mut int = signal(SignalKind::interrupt()).map_err(internal)?;
        // A handler would defeat `nohup`.
        let mut hangup = (!ignores_hangup()).then(|| signal(SignalKind::hangup())).transpose().map_err(internal)?;

        tokio::select! {
            done = command => return done,
            _ = term.recv() => {}
            _ = int.recv() => {}
            Some(()) = async { hangup.as_mut()?.recv().await } => {}
        }
        Err(Failure::failed(InterruptedError).reason(Code::Interrupted))
    })
}

fn ignores_hangup() -> bool {
    // Bit 0 of the mask stands for signal 1, which is SIGHUP.
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let mask = status.lines().find_map(|line| u64::from_str_radix(line.strip_prefix("SigIgn:")?.trim(), 16).ok());
    mask.is_some_and(|mask| mask & 1 == 1)
}

/// Returns the directory for temporary databases: the daemon's if it exists, otherwise `--scratch-dir`, or the system's
/// temporary directory.
pub(super) fn scratch_dir(site: &SiteConfig) -> Utf8PathBuf {
    let temporary = || Utf8PathBuf::from_path_buf(std::env::temp_dir()).unwrap_or_else(|_| "/tmp".into());
    scratch::existing(site).or_else(|| site.scratch_dir.clone()).unwrap_or_else(temporary)
}
