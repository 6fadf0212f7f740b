//! Startup checks, and the state that all tasks share: paths, etcd binaries, the backup store and keys.

use super::{machine, name};
use crate::code::Code;
use crate::config::mounted::is_in_chart;
use crate::config::value::Size;
use crate::config::{Keys, Network, RunConfig, Security, SiteConfig, etcd_path};
use crate::engine::Engine;
use crate::engine::replica::Replicator;
use crate::node::disk::scratch::{self, DRILL_DIR};
use crate::node::disk::{RESTORED_DATABASE, SCRATCH, foreign_owner, nearby_data_dir, retention, store_dir};
use crate::node::key_files::{self, CertificateError, Certificates, CertificatesInUse, staged};
use crate::status::degraded::Degraded;
use crate::status::proof::Proof;
use crate::store;
use camino::{Utf8Path, Utf8PathBuf};
use e2d_backup::replica::KeyedStore;
use e2d_backup::store::{RootPolicy, Store};
use e2d_core::base::code::Code as CoreCode;
use e2d_core::base::id::BootId;
use e2d_core::base::time::Moment;
use e2d_core::observe::{LocalNode, Policy};
use e2d_etcd::client::{Login, MemberAddress, Session};
use e2d_etcd::datadir;
use e2d_etcd::durable;
use e2d_etcd::programs::Alternatives;
use e2d_etcd::version::EtcdVersion;
use e2d_gossip::Keyring;
use e2d_pki::IdentityError;
use e2d_support::error::chain;
use e2d_terminal::exit::{Exit, Failure};
use std::collections::BTreeSet;
use std::error::Error;
use std::fs::File;
use std::io;
use std::net::SocketAddr;
use std::os::unix::fs::OpenOptionsExt as _;
use std::sync::{Arc, PoisonError, RwLock};
use std::time::Instant;
use tokio::sync::watch;

/// The configuration and resources of one daemon process.
pub(crate) struct Context {
    pub(crate) config: RunConfig,
    /// The absolute path of the data directory.
    pub(crate) data_dir: Utf8PathBuf,
    /// The state directory: `e2d/` in the data directory.
    pub(crate) state_dir: Utf8PathBuf,
    /// The installed etcd binaries.
    pub(crate) binaries: Alternatives,
    /// Why this node could not restore a backup, as checked at startup.
    pub(crate) restore_unavailable: Option<String>,
    pub(crate) store: Option<Arc<dyn Store>>,
    /// The backup encryption keys.
    pub(crate) backup_keys: e2d_backup::keys::Keys,
    /// The backup engine, if there is a store.
    pub(super) engine: Option<Arc<Engine>>,
    pub(super) replica: Option<Arc<Replicator>>,
    /// This node's name and URLs.
    pub(crate) me: LocalNode,
    /// The part of the configuration that the core uses.
    pub(crate) policy: Policy,
    /// The certificates, if TLS is configured.
    pub(crate) certificates: Option<CertificatesInUse>,
    /// The login to the local etcd, if credentials are configured.
    pub(crate) etcd_session: Option<Arc<Session>>,
    /// Conditions that put the cluster at risk.
    pub(crate) degraded: Arc<Degraded>,
    /// The last proof of the backups, for the status.
    pub(crate) proof: watch::Sender<Option<Proof>>,
    /// Gossip addresses from peer discovery.
    pub(crate) discovered: watch::Sender<BTreeSet<SocketAddr>>,
    /// Gossip addresses of the members in the lineage object, for when discovery is down.
    pub(crate) stored_member_addresses: watch::Sender<BTreeSet<SocketAddr>>,
    /// Gossip addresses from `--bootstrap-addrs`, as far as they resolve.
    pub(crate) configured_seeds: watch::Sender<BTreeSet<SocketAddr>>,
    keyring: RwLock<Keyring>,
    config_drift: RwLock<Option<String>>,
    epoch: Instant,
    _lock: File,
}

impl Context {
    /// Builds the context at startup: finds the etcd binaries, opens the backup store, and loads keys and credentials.
    ///
    /// The state directory is created and locked last, so that an invalid configuration leaves the data directory
    /// untouched. The lock is held until the context is dropped.
    pub(crate) async fn prepare(config: RunConfig) -> Result<Self, Failure> {
        let (binaries, restore_unavailable) = find_binaries(&config.site).await?;
        binaries.last_checked().check_arguments(&config.etcd.extra).await.map_err(|error| {
            permanent_failure(
                Code::EtcdArgRejected,
                error.into(),
                "check --etcd-arg against `etcd --help`, and repeat it for each flag; nothing was changed",
            )
        })?;

        if config.network.name().is_some() {
            check_version_for_names(binaries.last_checked().version)?;
        }
        if let Some(program) = &config.health.cloud_program
            && !program.is_file()
        {
            let error = format!("cloud-program: {program} does not exist or is not a file");
            return Err(permanent_failure(
                Code::CloudProgramFailed,
                error.into(),
                "use the program's absolute path; nothing was changed",
            ));
        }

        let data_dir = camino::absolute_utf8(&config.site.data_dir).map_err(|error| {
            permanent_failure(CoreCode::DataDirInaccessible, error.into(), "use an absolute path in --data-dir")
        })?;
        let bad_store = |error: io::Error| {
            permanent_failure(Code::StorePathInvalid, error.into(), "use an absolute path in --snapshot-url")
        };
        let store_path = store_dir(&config.site.store).map(camino::absolute_utf8).transpose().map_err(bad_store)?;
        let store = match &store_path {
            Some(dir) => Some(directory_store(&data_dir, dir)?),
            None => store::open(&config.site).map_err(bad_store)?,
        };

        let keys = config.network.security().keys();
        let certificates = keys.map(|keys| load_certificates(keys, &config.network, &data_dir)).transpose()?;
        let keyring = key_files::keyring(&config.network).map_err(|error| {
            key_failure(Code::GossipKeyInvalid, error, "the gossip key is derived from --ca-key or --gossip-key-file")
        })?;

        let backup_keys = store::keys(&config.site).map_err(|error| {
            let hint = error.hint();
            key_failure(Code::BackupKeyInvalid, error.into(), hint)
        })?;
        let replica = replicator(&config, store.as_ref(), &backup_keys, &data_dir)?;

        let etcd_session = etcd_session(&config, certificates.as_ref(), &data_dir).map_err(|error| {
            permanent_failure(Code::AuthCredentialsInvalid, error, "fix the etcd credentials; nothing was changed")
        })?;
        let me = local_node(&config, &data_dir);
        let policy = policy(&config, store.is_some());

        let (state_dir, lock) = prepare_state_dir(&data_dir, store_path.as_deref())?;
        prepare_scratch_dir(&config.site)?;
        name::save(config.label.as_ref(), &state_dir);
        retention::save(&config.site, &state_dir);
        scratch::Settings::save(&config.site, &config.snapshots, &state_dir);

        let engine = store.clone().map(|store| {
            let primary = KeyedStore { store, keys: backup_keys.clone() };
            Engine::new(primary, replica.clone(), config.site.clone(), config.snapshots, state_dir.clone())
        });
        // The engine's conditions and timestamps are the node's.
        let degraded = engine.as_ref().map_or_default(|engine| engine.degraded.clone());
        let epoch = engine.as_ref().map_or_else(Instant::now, |engine| engine.started);

        Ok(Self {
            config,
            data_dir,
            state_dir,
            binaries,
            restore_unavailable,
            store,
            backup_keys,
            engine,
            replica,
            me,
            policy,
            certificates,
            etcd_session,
            keyring: RwLock::new(keyring),
            config_drift: RwLock::new(None),
            degraded,
            proof: watch::Sender::new(None),
            discovered: watch::Sender::default(),
            stored_member_addresses: watch::Sender::default(),
            configured_seeds: watch::Sender::default(),
            epoch,
            _lock: lock,
        })
    }

    pub(super) fn engine(&self) -> Result<&Engine, String> {
        self.engine.as_deref().ok_or_else(|| "no backup store is configured".to_owned())
    }

    /// Returns the monotonic time since [`Self::epoch`].
    pub(crate) fn now(&self) -> Moment {
        Moment::default() + self.epoch.elapsed()
    }

    /// Returns the keys that authenticate the lineage object, and from which those of the gossip pool derive.
    pub(crate) fn keyring(&self) -> Keyring {
        self.keyring.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Reloads certificates and gossip keys, keeping the previous ones on error.
    pub(crate) fn reload(&self) {
        if let Some(certificates) = &self.certificates {
            certificates.reload();
        }
        match key_files::keyring(&self.config.network) {
            Ok(next) => *self.keyring.write().unwrap_or_else(PoisonError::into_inner) = next,
            Err(error) => {
                let error = chain(&*error);
                tracing::error!(
                    error,
                    reason = %Code::GossipKeyInvalid,
                    "failed to reload gossip keys; keeping the previous keys"
                );
            }
        }
    }

    /// Returns advice for the operator if the adopted etcd runs with an outdated configuration.
    pub(crate) fn config_drift(&self) -> Option<String> {
        self.config_drift.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Sets or clears the advice that [`Self::config_drift`] returns.
    pub(crate) fn set_config_drift(&self, advice: Option<String>) {
        *self.config_drift.write().unwrap_or_else(PoisonError::into_inner) = advice;
    }

    /// Returns the origin of [`Self::now`].
    pub(crate) fn epoch(&self) -> Instant {
        self.epoch
    }
}

fn check_version_for_names(version: EtcdVersion) -> Result<(), Failure> {
    let Some(fixed) = crate::node::dns::required_upgrade(version) else { return Ok(()) };

    let error = format!("etcd {version} is not safe with --advertise-host: it accepts another member's Raft messages");
    let hint = format!("install etcd {fixed} or later; nothing was changed");
    Err(permanent_failure(Code::EtcdBinaryUnusable, error.into(), &hint))
}

/// Loads the replica's master keys. Sends no request.
fn replicator(
    config: &RunConfig,
    store: Option<&Arc<dyn Store>>,
    keys: &e2d_backup::keys::Keys,
    data_dir: &Utf8Path,
) -> Result<Option<Arc<Replicator>>, Failure> {
    let (Some(settings), Some(store)) = (&config.cluster.replica, store) else { return Ok(None) };
    let source = KeyedStore { store: store.clone(), keys: keys.clone() };
    let opened = Replicator::open(settings, source, &config.snapshots, &config.site, &datadir::state_dir(data_dir));
    opened.map(Some).map_err(|error| {
        key_failure(Code::BackupKeyInvalid, error.into(), "check the replica's master keys; nothing was changed")
    })
}

/// Loads the certificates, after reissuing any that are not yet valid.
fn load_certificates(keys: &Keys, network: &Network, data_dir: &Utf8Path) -> Result<CertificatesInUse, Failure> {
    super::renewal::reissue_future_certificates(keys);

    // Only a new member's certificate must cover the peer IP. An existing member keeps its peer URL, which may use a
    // DNS name instead.
    let is_new_member = !data_dir.join("member").exists();
    let state_dir = datadir::state_dir(data_dir);
    let open = |certificates| {
        CertificatesInUse::open(certificates, &state_dir).map_err(|error| {
            key_failure(Code::CertificateInvalid, error.into(), "check the files with `e2d pki inspect`")
        })
    };

    let error = match Certificates::load(keys, network, is_new_member) {
        Ok(configured) => return open(configured),
        Err(error) => error,
    };

    // In Kubernetes, nobody watches a restart, and controllers update a certificate and its CA at different times.
    if is_in_chart()
        && !is_new_member
        && let Some(copies) = Certificates::load_copies(keys, network, &state_dir)
    {
        return open(copies).inspect(|in_use| in_use.refuse(&error));
    }
    Err(invalid_certificate(error, keys))
}

fn invalid_certificate(error: CertificateError, keys: &Keys) -> Failure {
    let usual_hint = match error {
        CertificateError::Refused { .. } => {
            "issue this node's certificates from that CA with `e2d pki gencerts --hosts ADDRESS`; `e2d pki inspect` \
             shows the current ones"
        }
        CertificateError::Unusable { .. } => "check the files with `e2d pki inspect`; nothing was changed",
    };
    let hint = error.date_hint(keys);
    key_failure(Code::CertificateInvalid, error.into(), hint.as_deref().unwrap_or(usual_hint))
}

/// Validates the etcd credentials, and creates the session for the local etcd.
fn etcd_session(
    config: &RunConfig,
    certificates: Option<&CertificatesInUse>,
    data_dir: &Utf8Path,
) -> Result<Option<Arc<Session>>, Box<dyn Error + Send + Sync>> {
    let auth = &config.site.etcd_auth;
    if !auth.certificate {
        crate::node::auth::passwords(auth)?;
        return Ok(crate::node::auth::password_session(auth));
    }
    if !auth.password_files.is_empty() {
        return Err("--etcd-cert-auth cannot be combined with --etcd-password-file".into());
    }
    let certificates = certificates.ok_or("--etcd-cert-auth requires TLS, but --peer-cert is not set")?;
    let tls = certificates.client(&config.network.advertised_host(config.network.client()))?;
    let socket = datadir::state_dir(data_dir).join(e2d_etcd::socket::CLIENT_TLS);
    Ok(Some(Session::new(Login::Certificate(MemberAddress::Unix(socket), tls))))
}

/// Builds a failure that a restart cannot fix.
fn permanent_failure(code: impl std::fmt::Display, error: Box<dyn Error + Send + Sync>, hint: &str) -> Failure {
    Failure::boxed(Exit::BadConfiguration, error, Some(hint.to_owned())).reason(code)
}

/// Classifies a key file error. I/O errors and a clock that is behind after boot may be transient.
fn key_failure(code: Code, error: Box<dyn Error + Send + Sync>, hint: &str) -> Failure {
    let causes = || {
        let first: &(dyn Error + 'static) = &*error;
        std::iter::once(first).chain(e2d_support::error::sources(first))
    };
    let is_transient_io = causes().filter_map(|cause| cause.downcast_ref::<io::Error>()).any(durable::is_transient);
    let is_not_yet_valid =
        causes().any(|cause| matches!(cause.downcast_ref(), Some(IdentityError::NotYetValid { .. })));
    if is_transient_io || is_not_yet_valid {
        let hint = if is_not_yet_valid { hint } else { "if this persists, check the disk" }.to_owned();
        return Failure::boxed(Exit::TryAgain, error, Some(hint)).reason(code);
    }
    permanent_failure(code, error, hint)
}

/// Classifies an I/O error in the data directory as transient or permanent.
fn io_failure(source: &io::Error, error: Box<dyn Error + Send + Sync>) -> Failure {
    if durable::is_transient(source) {
        Failure::boxed(Exit::TryAgain, error, Some("if this persists, check the disk".to_owned()))
            .reason(CoreCode::DataDirInaccessible)
    } else {
        let hint = match source.kind() {
            io::ErrorKind::NotADirectory => "part of the path is a file; set --data-dir to a directory",
            io::ErrorKind::PermissionDenied => {
                "check the owner and permissions of --data-dir and its parents; in a Pod, set `fsGroup`"
            }
            _ => "set --data-dir to a directory on a writable file system",
        };
        permanent_failure(CoreCode::DataDirInaccessible, error, hint)
    }
}

/// Finds the installed etcd binaries, and fails if there is no usable one.
///
/// A node can run without the restore tools. If they are permanently unusable, the second value is a message for the
/// node's status.
async fn find_binaries(site: &SiteConfig) -> Result<(Alternatives, Option<String>), Failure> {
    let path = etcd_path::search_path();
    let found = Alternatives::find(site.etcd_bin_dir.as_deref(), &site.etcd_versions_dir, &path).await;
    let binaries = found.map_err(|error| {
        if error.is_transient() {
            return Failure::with_hint(Exit::TryAgain, error, "if this persists, check the machine's load")
                .reason(Code::EtcdBinaryUnusable);
        }

        let hint = if site.etcd_bin_dir.as_ref().is_some_and(|path| path.is_file()) {
            "--etcd-bin-dir is a file; pass the directory that contains it"
        } else {
            "use the e2d bundle, install the e2d-etcd package, put etcd on PATH, or set --etcd-bin-dir"
        };
        permanent_failure(Code::EtcdBinaryUnusable, error.into(), hint)
    })?;

    let etcd = binaries.last_checked();
    tracing::info!(version = %etcd.version, path = %etcd.path, "etcd found");

    let restore_unavailable = match binaries.restore().await {
        Ok(_) => None,
        Err(error) if error.is_transient() => {
            tracing::warn!(
                %error,
                reason = %Code::RestoreToolUnavailable,
                "failed to check the restore tools; will retry when needed"
            );
            None
        }
        Err(error) => {
            tracing::warn!(%error, reason = %Code::RestoreToolUnavailable, "this node cannot restore backups");
            Some(format!("this node cannot restore backups: {error}"))
        }
    };

    Ok((binaries, restore_unavailable))
}

/// Opens a directory as the backup store, unless its path is reserved.
fn directory_store(data_dir: &Utf8Path, dir: &Utf8Path) -> Result<Arc<dyn Store>, Failure> {
    let own = dir.strip_prefix(data_dir);
    if let Ok(inside) = own
        && is_reserved(inside)
    {
        let error = format!("{dir} cannot hold backups: the path is reserved for etcd's and e2d's own files");
        let hint = format!("use a dedicated directory, such as file://{data_dir}/e2d/store/ or one on another disk");
        return Err(permanent_failure(Code::StorePathInvalid, error.into(), &hint));
    }
    let base = if own.is_ok() { RootPolicy::Create } else { RootPolicy::MustExist };
    Ok(store::daemon_directory(dir, base, &datadir::state_dir(data_dir)))
}

/// Returns whether a path in the data directory belongs to etcd, or is moved or deleted by e2d.
fn is_reserved(inside: &Utf8Path) -> bool {
    let mut names = inside.components().map(|name| name.as_str().to_owned());
    match (names.next().as_deref(), names.next().as_deref()) {
        (None | Some("member"), _) => true,
        (Some("e2d"), second) => {
            matches!(second, None | Some("quarantine" | "restore" | SCRATCH | DRILL_DIR | staged::DIRECTORY))
        }
        _ => false,
    }
}

fn local_node(config: &RunConfig, data_dir: &Utf8Path) -> LocalNode {
    let scheme = if matches!(config.network.security(), Security::Keys(_)) { "https" } else { "http" };
    LocalNode {
        label: name::resolve(config.label.as_ref(), &datadir::state_dir(data_dir)),
        boot: BootId(rand::random::<u64>().max(1)),
        peer_url: format!("{scheme}://{}", config.network.advertised(config.network.peer())),
        client_url: format!("{scheme}://{}", config.network.advertised(config.network.client())),
        machine: machine::id(config),
        mounted: config.site.data_disk.is_some() || datadir::is_mount(data_dir).unwrap_or(false),
        instance: None,
        launch: None,
        zone: None,
    }
}

fn policy(config: &RunConfig, has_store: bool) -> Policy {
    Policy {
        size: match config.cluster.size() {
            Size::One => 1,
            Size::Three => 3,
            Size::Five => 5,
        },
        has_store,
        replace_after: config.health.replace_after,
        recovers: config.health.recovers,
        discovers: config.cluster.discovery().is_some(),
        resumes: config.health.resumes,
        imports: config.health.imports || config.cluster.restore_from.is_some(),
        follows: config.health.follows,
        defrag_gain_bytes: config.etcd.defrag_gain_bytes,
        ..crate::engine::policy(&config.snapshots)
    }
}

pub(crate) fn prepare_scratch_dir(site: &crate::config::SiteConfig) -> Result<(), Failure> {
    let Some(configured) = &site.scratch_dir else { return Ok(()) };

    crate::engine::scratch::prepare(configured).map_err(|error| {
        let error = format!("cannot use --scratch-dir {configured}: {error}");
        let hint =
            "mount or create that directory, and let e2d's user write to it; under systemd, add it to ReadWritePaths";
        permanent_failure(Code::ScratchDirUnusable, error.into(), hint)
    })
}

/// Creates and locks e2d's state directory in `data_dir`, and deletes temporary files of the previous process. Returns
/// its path and the lock file, which must stay open.
///
/// A data directory that belongs to another user or program is refused and left untouched. `store` is the path of a
/// local backup store, which may be inside it.
pub fn prepare_state_dir(data_dir: &Utf8Path, store: Option<&Utf8Path>) -> Result<(Utf8PathBuf, File), Failure> {
    let foreign = datadir::detect_foreign(data_dir, None, store);
    let foreign =
        foreign.map_err(|error| io_failure(&error.source, format!("invalid --data-dir: {}", chain(&error)).into()))?;
    if let Some(what) = foreign.as_ref().and_then(foreign_owner) {
        let error = format!("refusing to use the data directory {data_dir}: {what}");
        let hint = match &foreign {
            Some(datadir::Contents::OtherOwner { uid, .. }) => format!(
                "if --data-dir is right, run e2d as uid {uid}, or `chown -R {}` the directory; nothing was changed",
                rustix::process::getuid().as_raw()
            ),
            _ => match nearby_data_dir(data_dir) {
                Some(found) => format!("etcd's data is in {found}, so set --data-dir to that; nothing was changed"),
                None => "choose another directory with --data-dir; nothing was changed".to_owned(),
            },
        };
        return Err(permanent_failure(CoreCode::DataDirWrongOwner, error.into(), hint.as_str()));
    }

    let state_dir = datadir::state_dir(data_dir);
    datadir::create(data_dir)
        .and_then(|()| durable::private_dir(&state_dir))
        .map_err(|error| io_failure(&error, format!("cannot create --data-dir {data_dir}: {error}").into()))?;
    let lock = lock(&state_dir)?;

    // An interrupted restore leaves unencrypted copies of the database (S19).
    let cleared = e2d_etcd::restore::clear_at(data_dir, None)
        .and_then(|()| durable::remove(&state_dir.join(RESTORED_DATABASE)))
        .and_then(|()| durable::remove_tree(&state_dir.join(SCRATCH)))
        .and_then(|()| durable::remove_tree(&state_dir.join(DRILL_DIR)))
        .and_then(|()| e2d_backup::snapshot::remove_stale_temp_files(&state_dir));
    cleared.map_err(|error| {
        let what = format!("failed to clean up an interrupted restore in {state_dir}: {error}");
        io_failure(&error, what.into())
    })?;

    Ok((state_dir, lock))
}

/// Locks the data directory until the returned file is closed.
fn lock(state_dir: &Utf8Path) -> Result<File, Failure> {
    let path = state_dir.join("lock");
    let hint = "another e2d is using this data directory; stop it, or change --data-dir";
    let failed = |error: io::Error| {
        let error = io::Error::new(error.kind(), format!("failed to lock {path}: {error}"));
        Failure::with_hint(Exit::TryAgain, error, hint).reason(Code::DataDirLocked)
    };
    let file = File::options().create(true).append(true).mode(0o600).open(&path).map_err(failed)?;
    file.try_lock().map_err(|error| failed(error.into()))?;
    Ok(file)
}
