//! Merges the architectures' OCI archives into multi-architecture images, and pushes them with skopeo.
//!
//! There is no `latest` tag: following it would upgrade etcd unasked.

use super::artifacts::{self, Artifacts, ImageArchives, matches};
use crate::arch::Arch;
use crate::parts::{self, Part};
use crate::program::{read, run};
use crate::workspace::Workspace;
use anyhow::{Context, Result, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use clap::ValueEnum;
use serde_json::{Value, json};
use std::io::Write;
use std::process::Command;

const INDEX_TYPE: &str = "application/vnd.oci.image.index.v1+json";

/// A multi-architecture image.
pub(super) struct Image {
    /// `PRODUCT:TAG`.
    pub(super) name: String,
    layout: Utf8PathBuf,
    /// The JSON that lists the architectures' manifests.
    index: String,
    /// The SHA-256 of `index`, by which a registry names the image.
    digest: String,
}

impl Image {
    /// Returns a line in the format of `sha256sum`.
    pub(super) fn checksum_line(&self) -> String {
        format!("{}  {}\n", self.digest, self.name)
    }
}

/// Writes an OCI layout for each image below `scratch`.
pub(super) fn merge(artifacts: &Artifacts, version: &str, commit: &str, scratch: &Utf8Path) -> Result<Vec<Image>> {
    let mut images = Vec::new();
    for (number, archives) in artifacts::images(version, commit).iter().enumerate() {
        images.push(merge_archives(archives, artifacts, scratch.join(format!("image-{number}")))?);
    }
    Ok(images)
}

fn merge_archives(archives: &ImageArchives, artifacts: &Artifacts, layout: Utf8PathBuf) -> Result<Image> {
    let product = archives.product;
    fs_err::create_dir(&layout)?;

    // Blobs are named by their digests, so the archives can share a directory.
    let mut descriptors = Vec::new();
    for arch in Arch::value_variants() {
        let pattern = archives.pattern(arch.cpu());
        let archive = artifacts.names.iter().find(|name| matches(&pattern, name));
        let archive = archive.with_context(|| format!("{pattern} is missing"))?;
        read(Command::new("tar").arg("-xf").arg(artifacts.directory.join(archive)).current_dir(&layout))?;

        let listing: Value = serde_json::from_slice(&fs_err::read(layout.join("index.json"))?)?;
        descriptors.push((*arch, listing["manifests"][0].clone()));
    }

    let tag = common_tag(&descriptors).with_context(|| format!("cannot merge the images of {product}"))?;
    let index = index(&descriptors).to_string();
    let digest = write_index(&layout, &index)?;
    Ok(Image { name: format!("{product}:{tag}"), layout, index, digest })
}

fn common_tag(descriptors: &[(Arch, Value)]) -> Result<&str> {
    let mut tags = Vec::new();
    for (arch, descriptor) in descriptors {
        let reference = descriptor["annotations"]["org.opencontainers.image.ref.name"].as_str().unwrap_or_default();
        let (_, tag) = reference.rsplit_once(':').with_context(|| format!("the {} image has no tag", arch.name()))?;
        tags.push(tag);
    }

    tags.dedup();
    ensure!(tags.len() == 1, "their tags are {}; run `cargo xtask package` for each --arch", tags.join(" and "));
    Ok(tags[0])
}

fn index(descriptors: &[(Arch, Value)]) -> Value {
    let entry = |(arch, descriptor): &(Arch, Value)| {
        json!({
            "mediaType": descriptor["mediaType"],
            "digest": descriptor["digest"],
            "size": descriptor["size"],
            "platform": {"os": "linux", "architecture": arch.name()},
        })
    };

    let manifests: Vec<Value> = descriptors.iter().map(entry).collect();
    json!({"schemaVersion": 2, "mediaType": INDEX_TYPE, "manifests": manifests})
}

/// Stores `index` as a blob, and makes it the layout's only image. Returns its SHA-256.
fn write_index(layout: &Utf8Path, index: &str) -> Result<String> {
    let path = layout.join("index.json");
    fs_err::write(&path, index)?;
    let sum: String = read(Command::new("sha256sum").arg(&path))?.chars().take(64).collect();
    fs_err::rename(&path, layout.join("blobs/sha256").join(&sum))?;

    let descriptor = json!({"mediaType": INDEX_TYPE, "digest": format!("sha256:{sum}"), "size": index.len()});
    fs_err::write(path, json!({"schemaVersion": 2, "manifests": [descriptor]}).to_string())?;
    Ok(sum)
}

pub(super) struct Registry {
    prefix: String,
    /// Has this run's login, if it does not use the user's.
    auth_file: Option<Utf8PathBuf>,
}

impl Registry {
    /// Logs in if there is a `user`. That login is removed with `scratch`.
    pub(super) fn open(workspace: &Workspace, prefix: &str, user: Option<&str>, scratch: &Utf8Path) -> Result<Self> {
        // A GitHub owner can have capital letters, but an image's name cannot.
        let prefix = prefix.trim_end_matches('/').to_lowercase();
        let host = host(&prefix)?.to_owned();
        parts::ensure(workspace, &[Part::Skopeo])?;

        let Some(user) = user else { return Ok(Self { prefix, auth_file: None }) };
        let password = std::env::var("REGISTRY_PASSWORD").ok().context("--registry-user requires REGISTRY_PASSWORD")?;
        let (stdin, mut writer) = std::io::pipe()?;
        writer.write_all(password.as_bytes())?;
        drop(writer);

        let registry = Self { prefix, auth_file: Some(scratch.join("auth.json")) };
        run(registry.skopeo("login").args(["--username", user, "--password-stdin", &host]).stdin(stdin))?;
        Ok(registry)
    }

    pub(super) fn reference(&self, image: &Image) -> String {
        format!("{}/{}", self.prefix, image.name)
    }

    /// Pushes the image, and checks that its tag now serves it.
    pub(super) fn push(&self, image: &Image) -> Result<()> {
        let source = format!("oci:{}", image.layout);
        let destination = format!("docker://{}", self.reference(image));
        run(self.skopeo("copy").args(["--quiet", "--all", "--preserve-digests", &source, &destination]))?;

        let served = read(self.skopeo("inspect").args(["--raw", &destination]))?;
        ensure!(served == image.index, "{destination} is not the image that was pushed; run this command again");
        Ok(())
    }

    fn skopeo(&self, subcommand: &str) -> Command {
        let mut skopeo = Command::new("skopeo");
        skopeo.arg(subcommand);
        if let Some(file) = &self.auth_file {
            skopeo.arg("--authfile").arg(file);
        }
        skopeo
    }
}

/// Fails for a prefix without a host, which skopeo would take for an account on Docker Hub.
fn host(prefix: &str) -> Result<&str> {
    let (host, _) = prefix.split_once('/').unwrap_or((prefix, ""));
    let is_host = host.contains(['.', ':']) && !prefix.contains("://");
    ensure!(is_host, "--registry {prefix} does not start with a host; use HOST/PATH, such as ghcr.io/OWNER");
    Ok(host)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn descriptor(arch: Arch, tag: &str) -> (Arch, Value) {
        let annotations = json!({"org.opencontainers.image.ref.name": format!("localhost/e2d:{tag}")});
        (arch, json!({"digest": arch.cpu(), "annotations": annotations}))
    }

    /// Writes an archive that has an index and no blobs, and returns its name.
    fn write_archive(directory: &Utf8Path, product: &str, suffix: &str, arch: Arch) -> String {
        let (_, descriptor) = descriptor(arch, &format!("1{suffix}"));
        fs_err::create_dir_all(directory.join("blobs/sha256")).unwrap();
        fs_err::write(directory.join("index.json"), json!({"manifests": [descriptor]}).to_string()).unwrap();

        let name = format!("{product}-1-abc{suffix}-linux-{}.oci.tar", arch.cpu());
        read(Command::new("tar").args(["-cf", &name, "index.json", "blobs"]).current_dir(directory)).unwrap();
        name
    }

    #[test]
    fn each_etcd_minor_becomes_its_own_image() {
        let scratch = tempfile::tempdir().unwrap();
        let scratch = Utf8Path::from_path(scratch.path()).unwrap();
        let mut artifacts = Artifacts { directory: scratch.join("artifacts"), names: [].into() };
        for arch in Arch::value_variants() {
            for suffix in ["-etcd-3.5.1", "-etcd-3.6.2", "-etcd-3.7.3"] {
                artifacts.names.insert(write_archive(&artifacts.directory, "e2d", suffix, *arch));
            }
            artifacts.names.insert(write_archive(&artifacts.directory, "control-plane", "", *arch));
        }

        let images = merge(&artifacts, "1", "abc", scratch).unwrap();

        let names: Vec<_> = images.iter().map(|image| image.name.as_str()).collect();
        assert_eq!(names, ["e2d:1-etcd-3.5.1", "e2d:1-etcd-3.6.2", "e2d:1-etcd-3.7.3", "control-plane:1"]);

        // The attested digest is that of the index, which is what a registry serves for the tag.
        for image in &images {
            fs_err::write(scratch.join(&image.name), &image.index).unwrap();
        }
        let subjects = scratch.join("subjects");
        fs_err::write(&subjects, images.iter().map(Image::checksum_line).collect::<String>()).unwrap();
        artifacts::verify(&subjects, scratch.as_std_path()).unwrap();
    }

    #[test]
    fn the_index_gives_each_manifest_its_platform() {
        let index = index(&[descriptor(Arch::Amd64, "1"), descriptor(Arch::Arm64, "1")]);

        assert_eq!(index["manifests"][0]["platform"]["architecture"], "amd64");
        assert_eq!(index["manifests"][1]["platform"]["architecture"], "arm64");
        assert_eq!(index["manifests"][1]["digest"], "aarch64");
    }

    #[test]
    fn the_architectures_must_have_the_same_tag() {
        let with = |tag| [descriptor(Arch::Amd64, "1-etcd-3.6.1"), descriptor(Arch::Arm64, tag)];

        assert_eq!(common_tag(&with("1-etcd-3.6.1")).unwrap(), "1-etcd-3.6.1");
        assert!(common_tag(&with("1-etcd-3.6.2")).is_err());
    }

    #[test]
    fn a_registry_starts_with_a_host() {
        assert_eq!(host("registry.invalid/team").unwrap(), "registry.invalid");
        assert!(host("team").is_err());
        assert!(host("https://registry.invalid").is_err());
    }
}
