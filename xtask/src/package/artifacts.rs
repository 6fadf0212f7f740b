//! Maintains the output directory, where both architectures' artifacts sit side by side.

use crate::arch::Arch;
use crate::program::read;
use anyhow::Result;
use camino::{Utf8Path, Utf8PathBuf};
use std::process::Command;

const PREFIXES: [&str; 4] = ["e2d-", "e2d_", "control-plane-", "control-plane_"];
const SUFFIXES: [&str; 7] = [".tar.gz", ".tgz", ".deb", ".rpm", ".oci.tar", ".cdx.json", ".notices.txt"];

/// Replaces the artifacts of `arch` in `output` by those in `built`, so that a pattern such as `e2d_*_amd64.deb` matches
/// one file. Returns the new files, and last the checksums, which cover both architectures.
pub(super) fn replace(built: &Utf8Path, output: &Utf8Path, arch: Arch) -> Result<Vec<Utf8PathBuf>> {
    fs_err::create_dir_all(output)?;
    for name in list(output)? {
        if name.contains(arch.name()) || name.contains(arch.cpu()) {
            fs_err::remove_file(output.join(name))?;
        }
    }

    let mut paths = Vec::new();
    for name in list(built)? {
        fs_err::copy(built.join(&name), output.join(&name))?;
        paths.push(output.join(name));
    }

    let checksums = output.join("SHA256SUMS");
    fs_err::write(&checksums, read(Command::new("sha256sum").args(list(output)?).current_dir(output))?)?;
    paths.push(checksums);
    Ok(paths)
}

fn list(directory: &Utf8Path) -> Result<Vec<String>> {
    let mut names = Vec::new();
    for entry in directory.read_dir_utf8()? {
        let name = entry?.file_name().to_owned();
        let is_ours = PREFIXES.iter().any(|prefix| name.starts_with(prefix));
        if is_ours && SUFFIXES.iter().any(|suffix| name.ends_with(suffix)) {
            names.push(name);
        }
    }

    names.sort();
    Ok(names)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_replaces_its_own_architecture_and_checksums_both() {
        let scratch = tempfile::tempdir().unwrap();
        let output = Utf8Path::from_path(scratch.path()).unwrap();
        fs_err::create_dir(output.join("new")).unwrap();
        for name in ["e2d_1_amd64.deb", "e2d_1_arm64.deb", "e2d-1.aarch64.rpm", "my_arm64.deb", "new/e2d_2_arm64.deb"] {
            fs_err::write(output.join(name), name).unwrap();
        }

        let paths = replace(&output.join("new"), output, Arch::Arm64).unwrap();

        assert_eq!(paths, [output.join("e2d_2_arm64.deb"), output.join("SHA256SUMS")]);
        let checked = read(Command::new("sha256sum").args(["--check", "SHA256SUMS"]).current_dir(output)).unwrap();
        assert_eq!(checked, "e2d_1_amd64.deb: OK\ne2d_2_arm64.deb: OK\n");
        assert!(output.join("my_arm64.deb").exists());
    }
}
