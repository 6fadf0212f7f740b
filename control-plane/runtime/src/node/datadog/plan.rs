//! Derives the actions of both stages from desired and observed state. Pure.

use super::render::{AUDIT_LOG, Configuration};
use super::spec::{self, Spec};
use crate::node::tree::File;
use camino::Utf8PathBuf;
use std::fmt;

pub(super) const AGENT: &str = "datadog-agent.service";
pub(super) const TIMER: &str = "configure-datadog.timer";
const SERVICE: &str = "configure-datadog.service";

/// One change. `Display` never shows file contents.
pub(super) enum Action {
    Write(File),
    Remove(Utf8PathBuf),
    /// Make the audit log group-readable. The API server keeps the mode when it rotates the log.
    ShareAuditLog,
    Systemctl(&'static [&'static str]),
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Unit {
    #[default]
    Missing,
    /// Installed, but stopped or disabled.
    Off,
    On,
}

/// What `boot` and `join` observe.
#[derive(Default)]
pub(super) struct Host {
    /// The content of the spec file.
    pub(super) spec: Option<Vec<u8>>,
    /// The generated files that exist.
    pub(super) generated: Vec<Utf8PathBuf>,
    /// `None` unless the root directory is `/`.
    pub(super) timer: Option<Unit>,
    pub(super) agent: Unit,
}

/// What `control-plane datadog` observes.
#[derive(Default)]
pub(super) struct Agent {
    /// The desired files that differ on disk.
    pub(super) outdated: Vec<File>,
    pub(super) generated: Vec<Utf8PathBuf>,
    pub(super) is_enabled: bool,
    /// The environment of the running agent.
    pub(super) environment: Option<Vec<String>>,
    pub(super) needs_audit_log_access: bool,
}

pub(super) fn setup(desired: Option<&Spec>, host: &Host) -> Vec<Action> {
    let Some(file) = desired.map(Spec::file) else { return remove(host) };
    let mut actions = Vec::new();
    if host.spec.as_deref() != Some(file.text.as_bytes()) {
        actions.push(Action::Write(file));
        actions.extend(host.timer.map(|_| Action::Systemctl(&["restart", "--no-block", SERVICE])));
    }
    if host.timer.is_some_and(|timer| timer != Unit::On) {
        actions.push(Action::Systemctl(&["enable", "--now", TIMER]));
    }
    actions
}

fn remove(host: &Host) -> Vec<Action> {
    let mut actions = Vec::new();
    // Without a spec, any agent on this machine is the operator's own.
    if host.spec.is_none() {
        return actions;
    }
    if host.timer.is_some_and(|timer| timer != Unit::Missing) {
        actions.extend([Action::Systemctl(&["disable", "--now", TIMER]), Action::Systemctl(&["stop", SERVICE])]);
    }
    if host.agent != Unit::Missing {
        actions.push(Action::Systemctl(&["disable", "--now", AGENT]));
    }
    actions.extend(host.generated.iter().cloned().map(Action::Remove));
    actions.extend(host.timer.map(|_| Action::Systemctl(&["daemon-reload"])));
    // Last, so that an interrupted removal resumes.
    actions.push(Action::Remove(spec::PATH.into()));
    actions
}

pub(super) fn configure(desired: &Configuration, agent: Agent, lookup_succeeded: bool) -> Vec<Action> {
    let mut actions = Vec::from_iter(agent.needs_audit_log_access.then_some(Action::ShareAuditLog));
    // An API outage must not take credentials from a running agent, or restart it.
    if !lookup_succeeded && agent.environment.is_some() {
        return actions;
    }
    let is_current = agent.outdated.is_empty() && agent.environment.is_some_and(|all| all.contains(&desired.digest));
    let is_obsolete = |path: &Utf8PathBuf| desired.files.iter().all(|file| file.path != *path);
    actions.extend(agent.generated.into_iter().filter(is_obsolete).map(Action::Remove));
    actions.extend(agent.outdated.into_iter().map(Action::Write));
    if !agent.is_enabled {
        actions.push(Action::Systemctl(&["enable", AGENT]));
    }
    if !is_current {
        actions.extend([Action::Systemctl(&["daemon-reload"]), Action::Systemctl(&["restart", AGENT])]);
    }
    actions
}

impl fmt::Display for Action {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Write(file) => write!(f, "write /{}", file.path),
            Self::Remove(path) => write!(f, "remove /{path}"),
            Self::ShareAuditLog => write!(f, "make {AUDIT_LOG} group-readable"),
            Self::Systemctl(arguments) => write!(f, "run systemctl {}", arguments.join(" ")),
        }
    }
}
