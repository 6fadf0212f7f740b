//! Checks that drop-ins have not erased the containerd settings that the cluster file asks for.
//!
//! containerd 1.x replaces a plugin's whole section with that of the last imported file, so any CRI setting in a
//! drop-in resets the others to their defaults.

use super::Cause;
use crate::cluster::{CgroupDriver, Cluster};
use crate::node::controller::containerd::{CONFIG, REGISTRY_HOSTS};
use crate::support::{child_log, process};
use camino::Utf8Path;
use std::time::Duration;
use tokio::process::Command;
use toml::Value;

const CRI: &str = "io.containerd.grpc.v1.cri";
const DUMP_TIMEOUT: Duration = Duration::from_secs(30);

/// Fails if containerd rejects its configuration files, or would run with the wrong cgroup driver or no mirror.
pub(crate) async fn check_containerd(cluster: &Cluster, root: &Utf8Path) -> Result<(), Cause> {
    let effective = dump(root).await.map_err(Cause::ContainerdConfigUnreadable)?;
    let has_mirror = cluster.mirror().is_some() || cluster.addons.image_registry.is_some();
    let hosts = has_mirror.then(|| root.join(REGISTRY_HOSTS));
    let lost = lost_settings(&effective, cluster.cgroup_driver == CgroupDriver::Systemd, hosts.as_deref());
    if lost.is_empty() { Ok(()) } else { Err(Cause::ContainerdConfigOverridden(lost.join(" and "))) }
}

async fn dump(root: &Utf8Path) -> Result<Value, String> {
    let mut command = Command::new("containerd");
    command.args(["--config", root.join(CONFIG).as_str(), "config", "dump"]);
    let output = process::output(&mut command, DUMP_TIMEOUT).await.map_err(|error| error.to_string())?;
    if !output.status.success() {
        // containerd 2 names an invalid file only in the log record before its error.
        let (cause, log) = (child_log::failure(&output), String::from_utf8_lossy(&output.stderr));
        let file = log.lines().find_map(|line| {
            line.split_once(" file=")?.1.rsplit_once(" row=").filter(|_| line.contains("level=error"))
        });
        return Err(file.map_or_else(|| cause.clone(), |(file, _)| format!("{file}: {cause}")));
    }
    // The full error quotes its input, which can hold registry credentials.
    toml::from_str(&String::from_utf8_lossy(&output.stdout)).map_err(|error| error.message().to_owned())
}

fn lost_settings(effective: &Value, is_systemd: bool, hosts: Option<&Utf8Path>) -> Vec<String> {
    // containerd 2 dumps version 3 or later, and merges drop-ins key by key.
    if effective.get("version").and_then(Value::as_integer) > Some(2) {
        return Vec::new();
    }
    let cri = |path: &[&str]| ["plugins", CRI].iter().chain(path).try_fold(effective, |table, key| table.get(*key));
    let runtime = cri(&["containerd", "default_runtime_name"]).and_then(Value::as_str).unwrap_or("runc");
    let systemd_cgroup = cri(&["containerd", "runtimes", runtime, "options", "SystemdCgroup"]);
    let config_path = cri(&["registry", "config_path"]).and_then(Value::as_str).unwrap_or_default();
    let mut lost = Vec::new();
    if systemd_cgroup.and_then(Value::as_bool).unwrap_or(false) != is_systemd {
        lost.push(format!("`SystemdCgroup = {is_systemd}` for runtime {runtime}"));
    }
    if let Some(hosts) = hosts.filter(|hosts| !config_path.split(':').any(|path| Utf8Path::new(path) == *hosts)) {
        lost.push(format!("`config_path = \"{hosts}\"`"));
    }
    lost
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lost(version: u8, cri: &str) -> Vec<String> {
        let effective = toml::from_str(&format!("version = {version}\n[plugins.'{CRI}']\n{cri}")).unwrap();
        lost_settings(&effective, true, Some("/certs.d".into()))
    }

    #[test]
    fn erased_settings_are_named() {
        assert_eq!(lost(2, ""), ["`SystemdCgroup = true` for runtime runc", "`config_path = \"/certs.d\"`"]);
        assert!(lost(3, "").is_empty());
    }

    #[test]
    fn the_default_runtime_needs_the_cgroup_driver() {
        let complete = "registry.config_path = '/own:/certs.d'\ncontainerd.runtimes.runc.options.SystemdCgroup = true";
        assert!(lost(2, complete).is_empty());
        let other = format!("{complete}\ncontainerd.default_runtime_name = 'nvidia'");
        assert_eq!(lost(2, &other), ["`SystemdCgroup = true` for runtime nvidia"]);
    }
}
