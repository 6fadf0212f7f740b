//! Builds the base layer of the container images with `deploy/image/base.sh`.

use super::debian;
use super::golang::build_if_stale;
use super::lock::Lock;
use crate::arch::Arch;
use crate::program::run;
use crate::workspace::Workspace;
use anyhow::Result;
use camino::{Utf8Path, Utf8PathBuf};
use std::process::Command;
use std::time::UNIX_EPOCH;

const SECONDS_PER_DAY: u64 = 24 * 60 * 60;

/// Returns the path of the layer, an uncompressed tar archive.
pub(crate) fn base_layer(workspace: &Workspace, arch: Arch) -> Result<Utf8PathBuf> {
    let has_keyring = || Utf8Path::new("/usr/share/keyrings/debian-archive-keyring.gpg").exists();
    debian::install("mmdebstrap", has_keyring, &["mmdebstrap", "debian-archive-keyring"])?;

    // The cache expires daily, so that a release has Debian's security updates.
    let script = workspace.root.join("deploy/image/base.sh");
    let today = UNIX_EPOCH.elapsed()?.as_secs() / SECONDS_PER_DAY;
    let inputs = format!("{today}\n{}", fs_err::read_to_string(&script)?);

    let dir = workspace.parts().join(format!("base-layer-{}", arch.name()));
    let layer = dir.join("layer.tar");
    let _lock = Lock::acquire(&dir)?;
    build_if_stale(&dir, &inputs, || run(Command::new("sh").arg(&script).arg(arch.name()).arg(&layer)))?;
    Ok(layer)
}
