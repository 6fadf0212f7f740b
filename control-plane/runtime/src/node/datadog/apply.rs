//! Performs one planned action.

use super::observe::Account;
use super::plan::Action;
use super::render::AUDIT_LOG;
use crate::node::tree;
use crate::support::process;
use anyhow::{Context, Result, ensure};
use camino::Utf8Path;
use rustix::fs::{Mode, OFlags};
use std::time::Duration;
use tokio::process::Command;

/// Longer than systemd's default stop timeout.
const SYSTEMCTL_TIMEOUT: Duration = Duration::from_mins(2);

pub(super) async fn action(action: &Action, root: &Utf8Path, account: Account) -> Result<()> {
    let outcome = match action {
        Action::Write(file) => tree::apply(root, file, &account).map_err(Into::into),
        Action::Remove(path) => std::fs::remove_file(root.join(path)).map_err(Into::into),
        Action::ShareAuditLog => share_audit_log(),
        Action::Systemctl(arguments) => systemctl(arguments).await,
    };
    outcome.with_context(|| format!("cannot {action}"))
}

/// Follows no symlink, because the API server's user owns the directory.
fn share_audit_log() -> Result<()> {
    let log = rustix::fs::open(AUDIT_LOG, OFlags::NOFOLLOW | OFlags::NONBLOCK, Mode::empty())?;
    Ok(rustix::fs::fchmod(log, Mode::from_raw_mode(0o640))?)
}

async fn systemctl(arguments: &[&str]) -> Result<()> {
    let output = process::output(Command::new("systemctl").args(arguments), SYSTEMCTL_TIMEOUT).await?;
    ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr).trim());
    Ok(())
}
