//! Collects the files of a release, and checks that they are intact, complete and built from its commit.

use crate::arch::Arch;
use crate::package::IMAGE_MINORS;
use crate::program::read;
use anyhow::{Context, Result, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use clap::ValueEnum;
use std::collections::BTreeSet;
use std::path::Path;
use std::process::{Command, Stdio};

pub(super) const CHECKSUMS: &str = "SHA256SUMS";

#[derive(Debug)]
pub(super) struct Artifacts {
    /// Has a link to each file, and their common `SHA256SUMS`.
    pub(super) directory: Utf8PathBuf,
    pub(super) names: BTreeSet<String>,
}

impl Artifacts {
    /// Verifies the files that each source's `SHA256SUMS` lists, and links them into the new `directory`.
    pub(super) fn collect(sources: &[Utf8PathBuf], directory: Utf8PathBuf) -> Result<Self> {
        fs_err::create_dir(&directory)?;
        let mut names = BTreeSet::from([CHECKSUMS.to_owned()]);
        let mut lines = Vec::new();

        for source in sources {
            let hint = || format!("the artifacts in {source} are missing or damaged; run `cargo xtask package`");
            let source = source.canonicalize_utf8().with_context(hint)?;
            let checksums = source.join(CHECKSUMS);
            verify(&checksums, source.as_std_path()).with_context(hint)?;

            for line in fs_err::read_to_string(checksums)?.lines() {
                let (sum, file) = line.split_once("  ").with_context(hint)?;
                // GitHub would make this change to a pre-release's packages, but not to their checksum lines.
                let name = file.replace('~', ".");
                ensure!(names.insert(name.clone()), "{file} is listed twice; pass each architecture's --packages once");

                fs_err::os::unix::fs::symlink(source.join(file), directory.join(&name))?;
                lines.push(format!("{sum}  {name}\n"));
            }
        }

        fs_err::write(directory.join(CHECKSUMS), lines.concat())?;
        Ok(Self { directory, names })
    }

    /// Returns a line in the format of `sha256sum` for each file, including `SHA256SUMS` itself.
    pub(super) fn checksum_lines(&self) -> Result<String> {
        read(Command::new("sha256sum").arg("--").args(&self.names).current_dir(&self.directory))
    }

    /// Adds a file that was written into [`Self::directory`], and returns its checksum.
    pub(super) fn register(&mut self, name: &str) -> Result<String> {
        let line = read(Command::new("sha256sum").arg(name).current_dir(&self.directory))?;
        let checksum = line.split_whitespace().next().context("sha256sum printed nothing")?;

        let path = self.directory.join(CHECKSUMS);
        let earlier = fs_err::read_to_string(&path)?;
        fs_err::write(path, format!("{earlier}{checksum}  {name}\n"))?;

        self.names.insert(name.to_owned());
        Ok(checksum.to_owned())
    }
}

/// Checks the files in `directory` against a list of checksums, and prints those that differ.
pub(super) fn verify(checksums: &Utf8Path, directory: &Path) -> Result<()> {
    let mut sha256sum = Command::new("sha256sum");
    sha256sum.args(["--check", "--strict", "--quiet"]).arg(checksums).current_dir(directory);
    read(sha256sum.stdout(Stdio::from(std::io::stderr()))).map(drop)
}

/// Fails unless each architecture has every kind of artifact once, from a clean build of `commit`.
pub(super) fn check_complete(names: &BTreeSet<String>, version: &str, commit: &str) -> Result<()> {
    for arch in Arch::value_variants() {
        for pattern in patterns(*arch, version, commit) {
            let count = names.iter().filter(|name| matches(&pattern, name)).count();
            ensure!(
                count == 1,
                "expected one {pattern}, found {count}; run `cargo xtask package --arch {}` in a clean checkout of {commit}",
                arch.name()
            );
        }
    }
    Ok(())
}

/// Lists the names of an architecture's artifacts.
fn patterns(arch: Arch, version: &str, commit: &str) -> Vec<String> {
    let cpu = arch.cpu();
    let arch = arch.name();

    let mut patterns = vec![
        format!("e2d-bundle-{version}-{commit}-etcd-*-linux-{cpu}.tgz"),
        format!("e2d-*.{commit}-1.{cpu}.rpm"),
        format!("e2d-etcd_*_{arch}.deb"),
    ];
    patterns.extend(images(version, commit).iter().map(|image| image.pattern(cpu)));
    for minor in IMAGE_MINORS {
        for extension in ["cdx.json", "notices.txt"] {
            patterns.push(format!("e2d-etcd-{}.*-linux-{cpu}.{extension}", minor.name()));
        }
    }
    for product in ["e2d", "control-plane"] {
        patterns.push(format!("{product}_*.{commit}-1_{arch}.deb"));
        for extension in ["tar.gz", "cdx.json", "notices.txt"] {
            patterns.push(format!("{product}-{version}-{commit}-linux-{cpu}.{extension}"));
        }
    }
    patterns
}

/// The archives of one image: one for each architecture.
pub(super) struct ImageArchives {
    pub(super) product: &'static str,
    stem: String,
}

impl ImageArchives {
    pub(super) fn pattern(&self, cpu: &str) -> String {
        format!("{}-{}-linux-{cpu}.oci.tar", self.product, self.stem)
    }
}

pub(super) fn images(version: &str, commit: &str) -> Vec<ImageArchives> {
    let mut images = Vec::new();
    for minor in IMAGE_MINORS {
        images.push(ImageArchives { product: "e2d", stem: format!("{version}-{commit}-etcd-{}.*", minor.name()) });
    }
    images.push(ImageArchives { product: "control-plane", stem: format!("{version}-{commit}") });
    images
}

/// Matches a pattern with at most one `*`.
pub(super) fn matches(pattern: &str, name: &str) -> bool {
    match pattern.split_once('*') {
        Some((start, end)) => name.starts_with(start) && name.ends_with(end),
        None => name == pattern,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn packaged(directory: Utf8PathBuf, file: &str) -> Utf8PathBuf {
        fs_err::create_dir(&directory).unwrap();
        fs_err::write(directory.join(file), file).unwrap();

        let sums = read(Command::new("sha256sum").arg(file).current_dir(&directory)).unwrap();
        fs_err::write(directory.join(CHECKSUMS), sums).unwrap();
        directory
    }

    #[test]
    fn checksums_are_verified_and_merged_under_the_published_names() {
        let scratch = tempfile::tempdir().unwrap();
        let scratch = Utf8Path::from_path(scratch.path()).unwrap();
        let sources = [packaged(scratch.join("a"), "a~rc.deb"), packaged(scratch.join("b"), "b.deb")];

        let merged = Artifacts::collect(&sources, scratch.join("merged")).unwrap();
        let checked = read(Command::new("sha256sum").args(["--check", CHECKSUMS]).current_dir(&merged.directory));
        assert_eq!(checked.unwrap().lines().count(), 2);
        assert_eq!(merged.checksum_lines().unwrap().lines().count(), 3);
        assert_eq!(Vec::from_iter(merged.names), [CHECKSUMS, "a.rc.deb", "b.deb"]);

        fs_err::write(sources[1].join("b.deb"), "damaged").unwrap();
        let error = Artifacts::collect(&sources, scratch.join("again")).unwrap_err().to_string();
        assert!(error.contains(sources[1].as_str()), "{error}");
    }

    #[test]
    fn both_architectures_must_be_clean_builds_of_the_commit() {
        let check = |arm64: Vec<String>| {
            let all = patterns(Arch::Amd64, "1.0.0", "abc").into_iter().chain(arm64);
            check_complete(&all.map(|pattern| pattern.replace('*', "1")).collect(), "1.0.0", "abc")
        };
        let built_from = |commit| patterns(Arch::Arm64, "1.0.0", commit);

        check(built_from("abc")).unwrap();
        for arm64 in [Vec::new(), built_from("def"), built_from("abc-dirty")] {
            let error = check(arm64).unwrap_err().to_string();
            assert!(error.contains("--arch arm64"), "{error}");
        }
    }

    #[test]
    fn a_release_without_the_image_of_one_etcd_minor_is_incomplete() {
        let all = Arch::value_variants().iter().flat_map(|arch| patterns(*arch, "1.0.0", "abc"));
        let mut names: BTreeSet<_> = all.map(|pattern| pattern.replace('*', "1")).collect();
        names.remove("e2d-1.0.0-abc-etcd-3.7.1-linux-x86_64.oci.tar");

        let error = check_complete(&names, "1.0.0", "abc").unwrap_err().to_string();

        assert!(error.contains("etcd-3.7.*-linux-x86_64.oci.tar, found 0"), "{error}");
    }
}
