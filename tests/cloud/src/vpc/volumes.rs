//! Backs each attached EBS volume with a loop device, and links to it under the name that udev gives it on EC2.

use super::{Fabric, SLOW_POLL_INTERVAL};
use crate::query::Query;
use crate::{Element, Host, lock};
use anyhow::Result;
use camino::{Utf8Path, Utf8PathBuf};
use e2d_testkit::run_command;
use std::collections::BTreeMap;
use std::process::Command;

const ROOT_DEVICE: &str = "/dev/xvda";

/// An attached volume.
struct Device {
    link: Utf8PathBuf,
    /// The kernel frees the loop device when its last user closes it, even if this process is killed.
    _open: fs_err::File,
}

impl Device {
    fn attach(volume: &Element, directory: &Utf8Path, host: &Host) -> Result<Self> {
        let id = volume.text("volumeId");
        let contents = directory.join(id);
        let file = fs_err::OpenOptions::new().create(true).append(true).open(&contents)?;
        file.set_len(volume.text("size").parse::<u64>()? << 30)?;
        let device = run_command(Command::new("losetup").args(["--find", "--show", contents.as_str()]))?;
        let open = fs_err::File::open(device.trim())?;
        run_command(Command::new("losetup").args(["--detach", device.trim()]))?;
        let link =
            host.disk.join(Host::VOLUMES).join(format!("nvme-Amazon_Elastic_Block_Store_{}", id.replace('-', "")));
        fs_err::os::unix::fs::symlink(device.trim(), &link)?;
        Ok(Self { link, _open: open })
    }
}

impl Drop for Device {
    fn drop(&mut self) {
        // The directory is gone if the instance is.
        let _ = fs_err::remove_file(&self.link);
    }
}

pub(super) fn run(Fabric { gateway, directory, .. }: &Fabric) -> Result<()> {
    let (api, mut devices) = (&gateway.api, BTreeMap::new());
    while !lock(&api.state).closed {
        let volumes = api.send(&Query::new("ec2:DescribeVolumes", &[]))?;
        let mut previous = std::mem::take(&mut devices);
        for volume in
            volumes.list("volumeSet").iter().filter(|one| one.text("attachmentSet/item/device") != ROOT_DEVICE)
        {
            let instance = volume.text("attachmentSet/item/instanceId");
            let Some(host) = lock(&api.state).instance(instance).ok().and_then(|one| one.host.upgrade()) else {
                continue;
            };
            let key = (volume.text("volumeId").to_owned(), instance.to_owned());
            let device = previous.remove(&key).map_or_else(|| Device::attach(volume, directory, &host), Ok)?;
            devices.insert(key, device);
        }
        drop(previous);
        std::thread::sleep(SLOW_POLL_INTERVAL);
    }
    Ok(())
}
