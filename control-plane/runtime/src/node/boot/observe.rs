//! Reads the machine's state as plain data, and changes nothing.
//!
//! Units are read by [`crate::node::systemd`], and Kubernetes objects by [`crate::node::registration`].

use super::{Boot, Cause};
use crate::node::probe;
use crate::node::service::Service;
use crate::node::tree::{self, Difference, File};
use camino::Utf8Path;
use e2d_pki::cluster::{ClusterCa, DesiredCertificate};
use e2d_pki::issue::{self, LeafState};
use e2d_pki::{Ca, Certificate, Owner};
use std::collections::BTreeMap;
use std::os::unix::fs::MetadataExt;
use std::time::Duration;

/// Reads the PEM bundle of an installed CA. Returns `None` unless the CA loads with its key.
pub(super) fn ca_bundle(boot: &Boot<'_>, trust: ClusterCa) -> Option<String> {
    let files = trust.files(&boot.config_dir());
    Ca::load(&files).ok()?;
    Some(std::fs::read_to_string(&files.certificate).unwrap_or_default())
}

pub(super) fn file(boot: &Boot<'_>, file: &File) -> Result<Option<Difference>, Cause> {
    tree::diff(boot.root, file, boot.owners).map_err(|source| Cause::File { path: boot.root.join(&file.path), source })
}

pub(crate) fn hostname() -> String {
    rustix::system::uname().nodename().to_string_lossy().into_owned()
}

/// Returns the time since the resolver configuration was last written.
///
/// A timestamp in the future gives `None`, so that a clock that was set back does not cause a restart on every boot.
pub(crate) fn resolver_config_age(root: &Utf8Path, files: &[File]) -> Option<Duration> {
    let modified = |file: &File| std::fs::metadata(root.join(&file.path)).ok()?.modified().ok();
    files.iter().filter_map(modified).max()?.elapsed().ok()
}

/// Reads the issuing CA's certificate and the files at a leaf's path.
pub(super) fn certificate(
    boot: &Boot<'_>,
    wanted: &DesiredCertificate,
) -> Result<(Certificate, BTreeMap<String, LeafState>), Cause> {
    let directory = boot.config_dir();
    let ca = Ca::load(&wanted.issuer.files(&directory))?.certificate().clone();
    let found = issue::observe(&directory, std::slice::from_ref(&wanted.leaf), &ca);
    Ok((ca, found))
}

pub(super) fn owner(path: &Utf8Path) -> Option<Owner> {
    std::fs::metadata(path).ok().map(|metadata| Owner { uid: metadata.uid(), gid: metadata.gid() })
}

pub(super) async fn is_ready(boot: &Boot<'_>, service: &Service) -> bool {
    probe::is_ready(&service.ready, &boot.ca_path(ClusterCa::Kubernetes)).await
}
