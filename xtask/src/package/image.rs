//! Builds the container images of e2d and control-plane with umoci.
//!
//! Each archive is an OCI image layout. It also has Docker's `manifest.json`, because `docker load` reads a plain layout
//! only with the containerd image store.

use super::release::Release;
use super::{Job, Staged};
use crate::arch::Arch;
use crate::parts;
use crate::program::read;
use anyhow::{Context, Result};
use camino::{Utf8Path, Utf8PathBuf};
use serde_json::{Value, json};
use std::process::Command;

/// Options of `umoci config`. The user is numeric, so that the kubelet can verify `runAsNonRoot`.
const E2D_CONFIG: &[&str] = &[
    "--config.label=org.opencontainers.image.description=The etcd supervisor, with etcd",
    "--config.entrypoint=/usr/bin/e2d",
    "--config.cmd=run",
    "--config.user=65532:65532",
    "--config.workingdir=/",
    "--config.env=PATH=/usr/local/bin:/usr/bin:/usr/lib/e2d/etcd",
    "--config.env=E2D_DATA_DIR=/var/lib/etcd/data",
    "--config.exposedports=2379/tcp",
];

/// The user is root, which Docker Desktop and rootless Podman map to the owner of mounted files. Without tini, a
/// command that has no signal handler would ignore Ctrl-C.
const CONTROL_PLANE_CONFIG: &[&str] = &[
    "--config.label=org.opencontainers.image.description=Creates and operates Kubernetes clusters on AWS",
    "--config.entrypoint=/usr/bin/tini",
    "--config.entrypoint=-s",
    "--config.entrypoint=--",
    "--config.entrypoint=/usr/bin/control-plane",
    "--config.cmd=--help",
    "--config.workingdir=/work",
    "--config.env=PATH=/usr/local/bin:/usr/bin",
    "--config.env=HOME=/home/operator",
];

struct Image<'a> {
    product: &'a Staged,
    /// What follows the version in the tag and the file name.
    suffix: String,
    /// Uncompressed tar archives, lowest first.
    layers: [&'a Utf8Path; 3],
    config: &'a [&'a str],
}

pub(super) fn build(job: &Job<'_>) -> Result<()> {
    let base = parts::base_layer(job.workspace, job.arch)?;
    let e2d = layer(job, "e2d", &job.e2d.prefix, "bin")?;

    for etcd in job.all_etcds() {
        let name = format!("etcd-{}", etcd.version);
        let etcd = layer(job, &name, &etcd.prefix, "lib")?;
        Image { product: &job.e2d, suffix: format!("-{name}"), layers: [&base, &etcd, &e2d], config: E2D_CONFIG }
            .write(job)?;
    }

    // control-plane reads backups with e2d, and uploads both binaries to the machines.
    let Some(product) = &job.control_plane else { return Ok(()) };
    let control_plane = layer(job, "control-plane", &product.prefix, "bin")?;
    let layers = [base.as_path(), &e2d, &control_plane];
    Image { product, suffix: String::new(), layers, config: CONTROL_PLANE_CONFIG }.write(job)
}

/// Writes a layer that has the directory `binaries` of `prefix`, and its licence notices, in `/usr`.
fn layer(job: &Job<'_>, name: &str, prefix: &Utf8Path, binaries: &str) -> Result<Utf8PathBuf> {
    let path = job.scratch.join(format!("{name}-layer.tar"));
    read(reproducible_tar(&path, prefix).args(["--transform=s,^,usr/,", binaries, "share/doc"]))?;
    Ok(path)
}

/// Returns a command that archives files of `dir` with fixed metadata, so that an unchanged layer keeps its digest.
fn reproducible_tar(archive: &Utf8Path, dir: &Utf8Path) -> Command {
    let mut tar = Command::new("tar");
    tar.args(["--create", "--sort=name", "--mtime=@1", "--mode=u=rwX,go=rX"]);
    tar.args(["--numeric-owner", "--owner=0", "--group=0"]);
    tar.arg("--file").arg(archive).arg("--directory").arg(dir);
    tar
}

impl Image<'_> {
    fn write(&self, job: &Job<'_>) -> Result<()> {
        let name = self.product.name;
        let Release { version, commit, .. } = &self.product.release;
        let suffix = &self.suffix;

        // Without a host in the name, Docker and containerd would assume Docker Hub.
        let layout = job.scratch.join(format!("{name}-image"));
        self.write_layout(&layout, job.arch)?;
        set_reference(&layout, &format!("localhost/{name}:{version}{suffix}"))?;

        let archive = job.output.join(format!("{name}-{version}-{commit}{suffix}-linux-{}.oci.tar", job.arch.cpu()));
        read(reproducible_tar(&archive, &layout).args(["oci-layout", "index.json", "manifest.json", "blobs"]))?;
        Ok(fs_err::remove_dir_all(layout)?)
    }

    fn write_layout(&self, layout: &Utf8Path, arch: Arch) -> Result<()> {
        let release = &self.product.release;
        let created = read(Command::new("date").args(["--utc", &format!("--date=@{}", release.time), "+%FT%TZ"]))?;
        let created = created.trim();
        let umoci = || Command::new("umoci");

        read(umoci().args(["init", "--layout", layout.as_str()]))?;
        read(umoci().args(["new", "--image", layout.as_str()]))?;
        for layer in self.layers {
            read(
                umoci().args(["raw", "add-layer", "--image", layout.as_str(), "--history.created", created]).arg(layer),
            )?;
        }

        let labels = [
            ("title", self.product.name),
            ("version", &release.version),
            ("revision", &release.commit),
            ("created", created),
            ("licenses", env!("CARGO_PKG_LICENSE")),
        ];
        let mut config = umoci();
        config.args(["config", "--image", layout.as_str(), "--no-history", "--created", created]);
        config.args(["--os=linux", "--architecture", arch.name()]).args(self.config);
        config.args(labels.map(|(key, value)| format!("--config.label=org.opencontainers.image.{key}={value}")));
        read(&mut config)?;

        read(umoci().args(["gc", "--layout", layout.as_str()]))?;
        Ok(())
    }
}

/// Names the layout's only image, in the places where Podman, containerd and Docker each look.
fn set_reference(layout: &Utf8Path, reference: &str) -> Result<()> {
    let read_json = |path: &str| -> Result<Value> { Ok(serde_json::from_slice(&fs_err::read(layout.join(path))?)?) };

    let mut index = read_json("index.json")?;
    let descriptor = index.pointer_mut("/manifests/0").context("umoci wrote no manifest")?;
    let manifest = read_json(&blob_path(descriptor)?)?;
    descriptor["annotations"] =
        json!({"org.opencontainers.image.ref.name": reference, "io.containerd.image.name": reference});
    fs_err::write(layout.join("index.json"), index.to_string())?;

    let layers = manifest["layers"].as_array().context("the image's manifest has no layers")?;
    let layers: Vec<String> = layers.iter().map(blob_path).collect::<Result<_>>()?;
    let docker = json!([{"Config": blob_path(&manifest["config"])?, "RepoTags": [reference], "Layers": layers}]);
    Ok(fs_err::write(layout.join("manifest.json"), docker.to_string())?)
}

fn blob_path(descriptor: &Value) -> Result<String> {
    let digest = descriptor["digest"].as_str().with_context(|| format!("{descriptor} has no digest"))?;
    Ok(format!("blobs/{}", digest.replace(':', "/")))
}
