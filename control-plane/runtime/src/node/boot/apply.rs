//! Performs one planned change.

use super::{Boot, Cause, Change, ServiceAction, plan};
use crate::node::controller::CONFIG_DIR;
use crate::node::restart::RestartLock;
use crate::node::systemd::{self, UnitError, systemctl};
use crate::node::tree::{self, Owners};
use camino::Utf8Path;
use e2d_pki::cluster::ClusterCa;
use e2d_pki::{Ca, issue};
use jiff::Timestamp;
use std::os::unix::fs::chown;

pub(super) async fn change(
    boot: &Boot<'_>,
    change: &Change,
    lock: &mut RestartLock<'_>,
    now: Timestamp,
) -> Result<(), Cause> {
    if let Change::Service { service, action: ServiceAction::Restart { needs_lock: true, .. }, .. } = change {
        lock.acquire(service).await.map_err(UnitError::from)?;
    }
    match change {
        Change::IssueCertificate(wanted, _) => {
            let directory = boot.config_dir();
            let ca = Ca::load(&wanted.issuer.files(&directory))?;
            let owner = boot.owners.of(wanted.program);
            // The renewal timer writes the same files, so `run` checks them again under the directory lock.
            let outcome = issue::run(&directory, std::slice::from_ref(&wanted.leaf), &ca, owner, now)?;
            plan::check_replaceable(&outcome.plan)?;
        }
        Change::Api(update) => boot.registrar(now).await?.apply(update).await?,
        _ => host_change(boot.root, boot.owners, change).await?,
    }
    Ok(())
}

/// Applies a change to files, the hostname or systemd units, on a controller or a worker. For a service, also waits
/// until it is ready.
///
/// Does not take the lock that serializes restarts across controllers. Ignores certificate and API changes, which only
/// controllers have.
pub(crate) async fn host_change(root: &Utf8Path, owners: &dyn Owners, change: &Change) -> Result<(), Cause> {
    match change {
        Change::WriteFile(file, _) => {
            tree::apply(root, file, owners).map_err(|source| Cause::File { path: root.join(&file.path), source })?;
        }
        Change::SetHostname(name) => rustix::system::sethostname(name.as_bytes())
            .map_err(|errno| Cause::File { path: "/etc/hostname".into(), source: errno.into() })?,
        Change::RestartResolver(name) => systemctl("restart", name).await?,
        Change::ChownKey(path, _, owner) => chown(path, Some(owner.uid), Some(owner.gid))
            .map_err(|source| Cause::File { path: path.clone(), source })?,
        Change::EnableUnit(name) => systemctl("enable", name).await?,
        Change::StartTimer(name) | Change::StartUnit(name) => systemctl("start", name).await?,
        Change::Service { service, action, restarts } => {
            // After a restart, the old process may still answer probes, and must not count as ready.
            let old_pid = match *action {
                ServiceAction::Start => {
                    systemctl("start", service.name).await?;
                    None
                }
                ServiceAction::Restart { pid, .. } => {
                    systemctl("restart", service.name).await?;
                    Some(pid)
                }
                ServiceAction::Wait => None,
            };

            let ca = ClusterCa::Kubernetes.files(&root.join(CONFIG_DIR)).certificate;
            systemd::wait_until_ready(service, &ca, old_pid, *restarts).await?;
        }
        Change::IssueCertificate(..) | Change::Api(_) => {}
    }

    Ok(())
}
