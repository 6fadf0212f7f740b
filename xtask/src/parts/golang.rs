//! Builds Go binaries into the cache directory.
//!
//! Versions are pinned by `go.mod` and `go.sum` under `tests/parts`. A stamp file records all build inputs, so
//! unchanged parts are not rebuilt. Binaries are replaced by rename, which leaves running processes intact.

use super::lock::Lock;
use crate::out;
use crate::program::{find, read, run};
use crate::workspace::Workspace;
use anyhow::{Result, bail};
use camino::{Utf8Path, Utf8PathBuf};
use std::process::Command;

/// All builds use the same flags, so that they share Go's build cache.
const FLAGS: [&str; 2] = ["-trimpath", "-ldflags"];
/// Strips the symbol table and debug information.
const LINK: &str = "-s -w";
/// The file that records the inputs of a directory's last completed build.
const STAMP: &str = ".made-from";
/// The first Go version that downloads the newer toolchain that a `go.mod` requires.
const OLDEST_GO: (u32, u32) = (1, 21);

/// Whether Go is installed.
pub(crate) fn has_go() -> bool {
    find("go").is_some()
}

/// Builds each binary from its Go package, unless the build is up to date. Returns their directory.
pub(super) fn build(workspace: &Workspace, name: &str, programs: &[(&str, &str)]) -> Result<Utf8PathBuf> {
    build_linked(workspace, name, programs, "")
}

/// Like `build`, with extra linker flags. The Kubernetes binaries get their version this way.
pub(super) fn build_linked(
    workspace: &Workspace,
    name: &str,
    programs: &[(&str, &str)],
    link: &str,
) -> Result<Utf8PathBuf> {
    let link = format!("{LINK} {link}");
    let link = link.trim();
    let folder = workspace.parts().join(name);
    let source = workspace.root.join("tests/parts").join(name);
    let go = go(&source)?;
    let made_from = made_from(&go, link, &source)?;
    let _lock = Lock::of(&folder)?;
    unless_made(&folder, &made_from, || {
        out::note(&format!("building {name} (the first build takes a minute or two)"));
        for (program, package) in programs {
            let fresh = folder.join(format!(".{program}.new"));
            let mut build = Command::new("go");
            run(build.arg("build").args(FLAGS).args([link, "-o", fresh.as_str(), package]).current_dir(&source))?;
            fs_err::rename(fresh, folder.join(program))?;
        }
        Ok(())
    })?;
    Ok(folder)
}

/// Returns the Go version that builds the module in `source`. Fails if Go is missing or too old.
fn go(source: &Utf8Path) -> Result<String> {
    let hint = "install Go 1.21 or newer (https://go.dev/dl/), or use etcd 3.4, which does not need Go";
    if !has_go() {
        bail!("Go is missing: {hint}");
    }
    // Check outside the module first, because an old Go cannot parse a new `go.mod`.
    let own = read(Command::new("go").args(["env", "GOVERSION"]).current_dir("/"))?;
    if !is_new_enough(own.trim()) {
        bail!("{} is too old: {hint}", own.trim());
    }
    Ok(read(Command::new("go").args(["env", "GOVERSION"]).current_dir(source))?.trim().to_owned())
}

fn is_new_enough(version: &str) -> bool {
    let mut numbers = version.trim_start_matches("go").split('.').map(|part| part.parse::<u32>().ok());
    let (Some(Some(major)), Some(Some(minor))) = (numbers.next(), numbers.next()) else {
        // Assume that a `devel …` build is new enough.
        return version.starts_with("devel");
    };
    (major, minor) >= OLDEST_GO
}

fn made_from(go: &str, link: &str, source: &Utf8Path) -> Result<String> {
    let sums = fs_err::read_to_string(source.join("go.sum"))?;
    let modules = fs_err::read_to_string(source.join("go.mod"))?;
    Ok(format!("{go} {} {link}\n{modules}\n{sums}", FLAGS.join(" ")))
}

/// Calls `make` unless the directory's stamp file already records the same inputs. The stamp is removed first and
/// written last, so an interrupted build runs again.
pub(super) fn unless_made(folder: &Utf8Path, made_from: &str, make: impl FnOnce() -> Result<()>) -> Result<()> {
    let (stamp, fresh) = (folder.join(STAMP), folder.join(".made-from.new"));
    match fs_err::read_to_string(&stamp) {
        Ok(text) if text == made_from => return Ok(()),
        Ok(_) => fs_err::remove_file(&stamp)?,
        Err(_) => {}
    }
    make()?;
    fs_err::write(&fresh, made_from)?;
    Ok(fs_err::rename(fresh, stamp)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_interrupted_build_runs_again() {
        let scratch = tempfile::tempdir().unwrap();
        let folder = Utf8Path::from_path(scratch.path()).unwrap();
        let times = std::cell::Cell::new(0);
        let make = || {
            times.set(times.get() + 1);
            Ok(())
        };
        unless_made(folder, "one", make).unwrap();
        unless_made(folder, "one", make).unwrap();
        assert_eq!(times.get(), 1);
        unless_made(folder, "other", || bail!("broken off")).unwrap_err();
        unless_made(folder, "one", make).unwrap();
        assert_eq!(times.get(), 2);
    }

    #[test]
    fn an_old_go_is_refused() {
        for (version, enough) in
            [("go1.26.8", true), ("go1.21", true), ("go1.19.8", false), ("devel go1.27-abc", true), ("", false)]
        {
            assert_eq!(is_new_enough(version), enough, "{version}");
        }
    }

    #[test]
    fn build_inputs_change_with_the_go_version_and_go_sum() {
        let folder = tempfile::tempdir().unwrap();
        let source = Utf8Path::from_path(folder.path()).unwrap();
        let write = |name: &str, text: &str| fs_err::write(source.join(name), text).unwrap();
        write("go.mod", "module m\n");
        write("go.sum", "a h1:1\n");
        let before = made_from("go1.26.8", LINK, source).unwrap();
        assert_eq!(made_from("go1.26.8", LINK, source).unwrap(), before);
        assert_ne!(made_from("go1.26.9", LINK, source).unwrap(), before);
        write("go.sum", "a h1:2\n");
        assert_ne!(made_from("go1.26.8", LINK, source).unwrap(), before);
    }
}
