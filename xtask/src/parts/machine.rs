//! Builds the root file systems of test machines with `tests/parts/machine/make.sh`.

use super::golang::build_if_stale;
use super::lock::Lock;
use super::{Installed, debian};
use crate::out;
use crate::program::run;
use crate::workspace::Workspace;
use anyhow::Result;
use std::process::Command;

/// Debian 12 and 13.
const RELEASES: [&str; 2] = ["bookworm", "trixie"];

pub(super) fn install(workspace: &Workspace) -> Result<Installed> {
    debian::install("mmdebstrap", || true, &["mmdebstrap"])?;
    debian::install("systemd-nspawn", || true, &["systemd-container"])?;
    debian::install("pgrep", || true, &["procps"])?;
    let dir = workspace.parts().join("machine");
    let script = workspace.root.join("tests/parts/machine/make.sh");
    let _lock = Lock::acquire(&dir)?;
    build_if_stale(&dir, &fs_err::read_to_string(&script)?, || {
        out::note("building the test machine images (about two minutes)");
        RELEASES.iter().try_for_each(|release| run(Command::new("sh").args([&script, &dir]).arg(release)))
    })?;
    let usage = "called by tests, in systemd-nspawn";
    Ok(Installed { name: "machine".into(), version: RELEASES.join(", "), path: dir.into(), usage })
}
