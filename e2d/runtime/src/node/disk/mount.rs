//! Waits for the data disk to be mounted. Mistaking the mount point for an empty disk would create a new identity.
//!
//! Nothing is created, read or locked until then, because the mount would hide it.

use crate::code::Code;
use crate::config::SiteConfig;
use camino::Utf8Path;
use e2d_etcd::datadir::disk::Disk;
use std::fs;
use std::os::unix::fs::FileTypeExt as _;
use std::time::Duration;

const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Waits until the disk is mounted. Returns immediately without `--data-disk`.
pub(crate) async fn wait(site: &SiteConfig) {
    let mut logged = String::new();
    while let Err(missing) = check(site) {
        if missing != logged {
            tracing::warn!(missing, reason = %Code::DataDiskMissing, "waiting for the data disk to be mounted");
            // The admin socket is on that disk, so `e2d status` cannot ask the daemon yet.
            notify_systemd(&format!("waiting for the data disk: {missing}"));
            logged = missing;
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    if !logged.is_empty() {
        tracing::info!("data disk is mounted");
        notify_systemd("data disk is mounted");
    }
}

/// Sets the text that `systemctl status` shows.
fn notify_systemd(state: &str) {
    if let Err(error) = sd_notify::notify(&[sd_notify::NotifyState::Status(state)]) {
        tracing::warn!(%error, reason = %Code::SystemdNotifyFailed, "failed to notify systemd");
    }
}

/// Checks that the marker file exists, or that the data directory is on the configured device. The device node itself
/// need not be visible. The error describes what is missing.
pub(crate) fn check(site: &SiteConfig) -> Result<(), String> {
    let Some(marker) = &site.data_disk else { return Ok(()) };
    match fs::metadata(marker) {
        Ok(metadata) if !metadata.file_type().is_block_device() => return Ok(()),
        Err(error) if !marker.starts_with("/dev") => return Err(format!("{marker}: {error}")),
        _ => {}
    }
    let absolute = camino::absolute_utf8(&site.data_dir).map_err(|error| format!("{}: {error}", site.data_dir))?;
    // The directory may not exist yet, so check its nearest existing ancestor.
    let dir = absolute.ancestors().find(|dir| dir.exists()).unwrap_or(Utf8Path::new("/"));
    let disk = Disk::of(dir).map_err(|error| format!("{dir}: {error}"))?;
    if disk.is(marker) { Ok(()) } else { Err(format!("{} is on {disk}, expected {marker}", site.data_dir)) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::BackupKeys;
    use crate::config::store::Location;
    use camino::Utf8PathBuf;
    use e2d_aws::AwsOptions;

    fn site(data_disk: Option<&str>) -> SiteConfig {
        let data_dir = Utf8PathBuf::from("/proc/self/none/data");
        SiteConfig {
            sse: None,
            upload_limit: None,
            keep: e2d_core::protocol::retention::Rules::default(),
            data_dir,
            data_disk: data_disk.map(Utf8PathBuf::from),
            scratch_dir: None,
            store: Location::None,
            as_of: None,
            aws: AwsOptions::default(),
            archive_keys: BackupKeys::default(),
            ca_key: None,
            etcd_auth: crate::config::EtcdAuth::default(),
            etcd_bin_dir: None,
            etcd_versions_dir: "versions".into(),
        }
    }

    #[test]
    fn data_disk_is_a_marker_file_or_a_device() {
        assert_eq!(check(&site(None)), Ok(()));
        assert_eq!(check(&site(Some("/proc/version"))), Ok(()));
        let missing = check(&site(Some("/proc/no-such-mark"))).unwrap_err();
        assert!(missing.starts_with("/proc/no-such-mark: "), "{missing}");
        let devices = fs::read_dir("/dev").unwrap().filter_map(|entry| entry.ok()?.path().to_str().map(str::to_owned));
        let is_device = |path: &String| fs::metadata(path).is_ok_and(|meta| meta.file_type().is_block_device());
        for device in devices.filter(is_device).chain(["/dev/disk/by-label/none".to_owned()]) {
            let missing = check(&site(Some(&device))).unwrap_err();
            assert_eq!(missing, format!("/proc/self/none/data is on proc, expected {device}"));
        }
    }
}
