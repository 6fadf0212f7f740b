//! Detects tests that change the kernel settings of the host.
//!
//! Test machines share the host's kernel, and only the network's sysctls have a namespace.

use anyhow::Result;
use camino::Utf8Path;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::os::unix::fs::PermissionsExt as _;

const ROOT: &str = "/proc/sys";
/// Writable sysctls that the kernel also changes by itself.
const VOLATILE: [&str; 6] = [
    "kernel.hung_task_warnings",
    "kernel.ns_last_pid",
    "kernel.perf_event_max_sample_rate",
    "kernel.tainted",
    "net.ipv4.tcp_fastopen_key",
    "vm.stat_refresh",
];

const BOOT_ID: &str = "/proc/sys/kernel/random/boot_id";

/// The host's sysctls before a run.
#[derive(Debug, Deserialize, Serialize)]
pub(crate) struct Baseline {
    boot_id: String,
    sysctls: Sysctls,
}

impl Baseline {
    pub(crate) fn read() -> Result<Self> {
        Ok(Self { boot_id: fs_err::read_to_string(BOOT_ID)?, sysctls: Sysctls::read()? })
    }

    /// Reads the sysctls, and keeps them in `file` until [`Self::settle`] finds them unchanged. A run after an
    /// interruption or a failure then does not take a changed sysctl for the original. A reboot resets them.
    pub(crate) fn save_in(file: &Utf8Path) -> Result<Self> {
        let now = Self::read()?;
        let earlier = fs_err::read(file).ok().and_then(|json| serde_json::from_slice::<Self>(&json).ok());

        let baseline = earlier.filter(|earlier| earlier.boot_id == now.boot_id).unwrap_or(now);
        fs_err::write(file, serde_json::to_string(&baseline)?)?;
        Ok(baseline)
    }

    /// Returns the changes, and deletes `file` if there are none.
    pub(crate) fn settle(&self, file: &Utf8Path) -> Result<Vec<String>> {
        let changes = self.changes()?;
        if changes.is_empty() {
            fs_err::remove_file(file)?;
        }
        Ok(changes)
    }

    pub(crate) fn changes(&self) -> Result<Vec<String>> {
        Ok(self.sysctls.changes(&Sysctls::read()?))
    }
}

/// The value of each writable sysctl, by name.
#[derive(Debug, Default, Deserialize, Serialize)]
struct Sysctls(BTreeMap<String, String>);

impl Sysctls {
    fn read() -> Result<Self> {
        let mut sysctls = Self::default();
        sysctls.add_directory(ROOT.into(), "")?;
        Ok(sysctls)
    }

    /// Skips what cannot be read: some sysctls are write-only or need root, and a network interface can disappear.
    fn add_directory(&mut self, directory: &Utf8Path, prefix: &str) -> Result<()> {
        for entry in directory.read_dir_utf8()?.flatten() {
            let name = format!("{prefix}{}", entry.file_name());
            let Ok(metadata) = entry.metadata() else { continue };
            let is_setting = metadata.permissions().mode() & 0o200 != 0 && !VOLATILE.contains(&name.as_str());

            if metadata.is_dir() {
                let _ = self.add_directory(entry.path(), &format!("{name}."));
            } else if is_setting && let Ok(value) = std::fs::read_to_string(entry.path()) {
                self.0.insert(name, value.split_whitespace().collect::<Vec<_>>().join(" "));
            }
        }
        Ok(())
    }

    /// Describes each sysctl that has another value `later`. New ones, such as a loaded module's, are not changes.
    fn changes(&self, later: &Self) -> Vec<String> {
        let mut changes = Vec::new();
        for (name, before) in &self.0 {
            if let Some(after) = later.0.get(name).filter(|after| *after != before) {
                changes.push(format!(
                    "the host's {name} changed from {before} to {after}; `sysctl -w '{name}={before}'` restores it"
                ));
            }
        }
        changes
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs::Permissions;

    /// Reads a directory with these files, each with its mode and content.
    fn sysctls(files: &[(&str, u32, &str)]) -> Sysctls {
        let directory = tempfile::tempdir().unwrap();
        let root = Utf8Path::from_path(directory.path()).unwrap();
        fs_err::create_dir(root.join("kernel")).unwrap();
        for (path, mode, value) in files {
            fs_err::write(root.join(path), value).unwrap();
            fs_err::set_permissions(root.join(path), Permissions::from_mode(*mode)).unwrap();
        }

        let mut sysctls = Sysctls::default();
        sysctls.add_directory(root, "").unwrap();
        sysctls
    }

    #[test]
    fn a_changed_setting_is_reported_with_the_command_that_restores_it() {
        let before = sysctls(&[("kernel/panic", 0o644, "0\n"), ("kernel/sysrq", 0o644, "1\n")]);
        let after = sysctls(&[("kernel/panic", 0o644, "10\n"), ("kernel/sysrq", 0o644, "1\n")]);

        let expected = "the host's kernel.panic changed from 0 to 10; `sysctl -w 'kernel.panic=0'` restores it";
        assert_eq!(before.changes(&after), [expected]);
    }

    #[test]
    fn counters_and_new_settings_are_not_changes() {
        let before = sysctls(&[("kernel/count", 0o444, "1"), ("kernel/ns_last_pid", 0o666, "1")]);
        let after =
            sysctls(&[("kernel/count", 0o444, "2"), ("kernel/ns_last_pid", 0o666, "2"), ("kernel/new", 0o644, "1")]);

        assert_eq!(before.changes(&after), [""; 0]);
    }

    #[test]
    fn a_change_in_an_earlier_run_is_reported_until_a_reboot() {
        let directory = tempfile::tempdir().unwrap();
        let file = Utf8Path::from_path(directory.path()).unwrap().join("host.json");
        let earlier = |boot_id| {
            let sysctls = sysctls(&[("kernel/panic", 0o644, "12345")]);
            fs_err::write(&file, serde_json::to_string(&Baseline { boot_id, sysctls }).unwrap()).unwrap();
            Baseline::save_in(&file).unwrap()
        };

        assert_eq!(earlier(fs_err::read_to_string(BOOT_ID).unwrap()).settle(&file).unwrap().len(), 1);
        assert!(file.exists(), "the next run would miss the change");
        assert_ne!(earlier("another boot".into()).sysctls.0["kernel.panic"], "12345");
    }

    #[test]
    fn the_settings_that_a_kubelet_and_systemd_write_are_watched() {
        let host = Sysctls::read().unwrap();

        for name in ["kernel.panic", "vm.overcommit_memory", "fs.nr_open"] {
            assert!(host.0.contains_key(name), "{name}");
        }
    }
}
