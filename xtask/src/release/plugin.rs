//! Adds the kubectl plugin to a release: its archive, and the krew manifest that names the archive's URL and checksum.

use super::artifacts::Artifacts;
use crate::program::read;
use anyhow::Result;
use camino::Utf8Path;
use std::process::Command;

const MANIFEST: &str = "kubectl-e2d.krew.yaml";

/// `repository_url` is the web address of the GitHub repository that publishes `tag`.
pub(super) fn add(artifacts: &mut Artifacts, root: &Utf8Path, repository_url: &str, tag: &str) -> Result<()> {
    let source = root.join("deploy/kubectl");
    let archive = format!("kubectl-e2d-{}.tar.gz", tag.trim_start_matches('v'));

    let mut tar = Command::new("tar");
    tar.args(["--create", "--gzip", "--mtime=@1", "--owner=0", "--group=0", "--mode=u=rwX,go=rX"]);
    tar.arg("--file").arg(artifacts.directory.join(&archive));
    tar.arg("--directory").arg(&source).arg("kubectl-e2d");
    tar.arg("--directory").arg(root).arg("LICENSE");
    read(&mut tar)?;
    let checksum = artifacts.register(&archive)?;

    let manifest = fs_err::read_to_string(source.join("krew.yaml.in"))?
        .replace("@TAG@", tag)
        .replace("@HOMEPAGE@", repository_url)
        .replace("@URI@", &format!("{repository_url}/releases/download/{tag}/{archive}"))
        .replace("@SHA256@", &checksum);
    fs_err::write(artifacts.directory.join(MANIFEST), manifest)?;
    artifacts.register(MANIFEST).map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::release::artifacts::{CHECKSUMS, verify};

    #[test]
    fn the_manifest_names_the_published_archive_and_its_checksum() {
        let scratch = tempfile::tempdir().unwrap();
        let directory = Utf8Path::from_path(scratch.path()).unwrap().join("artifacts");
        let mut artifacts = Artifacts::collect(&[], directory.clone()).unwrap();
        let root = Utf8Path::new("..").canonicalize_utf8().unwrap();

        add(&mut artifacts, &root, "https://example.com/org/e2d", "v1.2.3").unwrap();

        let archive = "kubectl-e2d-1.2.3.tar.gz";
        assert_eq!(Vec::from_iter(artifacts.names), [CHECKSUMS, archive, MANIFEST]);
        verify(&directory.join(CHECKSUMS), directory.as_std_path()).unwrap();

        let listing = read(Command::new("tar").args(["-tvf", archive]).current_dir(&directory)).unwrap();
        assert!(listing.lines().any(|line| line.starts_with("-rwx") && line.ends_with(" kubectl-e2d")), "{listing}");

        let manifest = fs_err::read_to_string(directory.join(MANIFEST)).unwrap();
        let checksum = read(Command::new("sha256sum").arg(archive).current_dir(&directory)).unwrap();
        let url = format!("https://example.com/org/e2d/releases/download/v1.2.3/{archive}");
        assert!(manifest.contains(&format!("uri: \"{url}\"")), "{manifest}");
        assert!(manifest.contains(&format!("sha256: \"{}\"", &checksum[..64])), "{manifest}");
        assert!(!manifest.contains('@'), "{manifest}");
    }
}
