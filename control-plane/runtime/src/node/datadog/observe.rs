//! Reads the keys, and the state of the agent's files and units.

use super::plan::{AGENT, Agent, Host, TIMER, Unit};
use super::render::{AUDIT_LOG, CHECK_FILE, CHECKS, Configuration, Credentials, FILES, Secret};
use super::spec::{self, Spec};
use crate::node::systemd;
use crate::node::tree::{self, CONFIG_DIR, Owners};
use anyhow::{Context, Result, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_pki::Owner;
use e2d_pki::cluster::Component;
use e2d_pki::secret_store::SecretStore;
use nix::unistd::User;
use std::os::unix::fs::MetadataExt as _;

/// The owner of the agent's private files.
#[derive(Clone, Copy)]
pub(super) struct Account(Option<Owner>);

impl Account {
    pub(super) const CURRENT: Self = Self(None);

    pub(super) fn agent() -> Result<Self> {
        let user = User::from_name("dd-agent")?.context("user dd-agent does not exist; install datadog-agent")?;
        Ok(Self(Some(Owner { uid: user.uid.as_raw(), gid: user.gid.as_raw() })))
    }
}

impl Owners for Account {
    fn of(&self, program: Component) -> Option<Owner> {
        self.0.filter(|_| program == Component::Monitoring)
    }
}

pub(super) async fn host(desired: Option<&Spec>, root: &Utf8Path) -> Result<Host> {
    let path = root.join(spec::PATH);
    let spec = path.exists().then(|| fs_err::read(&path)).transpose()?;
    let mut host = Host { spec, generated: generated(root), ..Host::default() };
    if root == "/" && (desired.is_some() || host.spec.is_some()) {
        (host.timer, host.agent) = (Some(unit(TIMER).await?), unit(AGENT).await?);
    }
    Ok(host)
}

pub(super) async fn agent(spec: &Spec, desired: &Configuration, account: Account) -> Result<Agent> {
    let root = Utf8Path::new("/");
    let unit = systemd::observe(AGENT).await?;
    ensure!(unit.is_loaded, "{AGENT} is missing or masked; install datadog-agent");
    let mut outdated = Vec::new();
    for file in &desired.files {
        let difference = tree::diff(root, file, &account).with_context(|| format!("cannot read /{}", file.path))?;
        outdated.extend(difference.map(|_| file.clone()));
    }
    let is_log_private = std::fs::metadata(AUDIT_LOG).is_ok_and(|log| log.mode() & 0o040 == 0);
    Ok(Agent {
        outdated,
        generated: generated(root),
        is_enabled: unit.is_enabled,
        environment: unit.process.map(|process| process.environment),
        needs_audit_log_access: spec.forwards_audit_logs() && is_log_private,
    })
}

/// Reads a Datadog key. Errors never include its value.
pub(super) async fn key(store: &dyn SecretStore, name: &str) -> Result<Option<Secret>> {
    let Some(bytes) = store.read(name).await? else { return Ok(None) };
    let key = str::from_utf8(&bytes).unwrap_or_default().trim_start_matches('\u{feff}').trim();
    let is_valid = !key.is_empty() && key.chars().all(|c| c.is_ascii_alphanumeric() || "_-".contains(c));
    ensure!(is_valid, "{name} must contain only the key, in UTF-8 and without quotes");
    Ok(Some(Secret::new(key.into())))
}

pub(super) fn certificates(spec: &Spec, root: &Utf8Path) -> Result<Credentials> {
    let read = |name: &str| fs_err::read_to_string(root.join(CONFIG_DIR).join("pki").join(name)).map(Secret::new);
    let mut credentials = Credentials { ca: read("ca.crt")?, ..Credentials::default() };
    if spec.is_controller() {
        credentials.certificate = Some((read("controller-monitoring.crt")?, read("controller-monitoring.key")?));
    }
    Ok(credentials)
}

async fn unit(name: &str) -> Result<Unit> {
    let state = systemd::observe(name).await?;
    Ok(match (state.is_loaded, state.is_enabled && state.active_state == "active") {
        (false, _) => Unit::Missing,
        (true, false) => Unit::Off,
        (true, true) => Unit::On,
    })
}

fn generated(root: &Utf8Path) -> Vec<Utf8PathBuf> {
    let directories = root.join(CHECKS).read_dir_utf8().into_iter().flatten().flatten();
    let checks = directories.map(|entry| Utf8Path::new(CHECKS).join(entry.file_name()).join(CHECK_FILE));
    let mut paths: Vec<_> = checks.chain(FILES.map(|path| path.trim_start_matches('/').into())).collect();
    paths.retain(|path| root.join(path).exists());
    paths.sort();
    paths
}
