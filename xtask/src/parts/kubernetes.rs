//! Installs Kubernetes binaries. The three newest minor versions are pinned under `tests/parts`.

use super::{Installed, Part, conda, golang};
use crate::workspace::Workspace;
use anyhow::{Context, Result};

/// Each binary and its Go package.
const BINARIES: [(&str, &str); 5] = [
    ("kube-apiserver", "k8s.io/kubernetes/cmd/kube-apiserver"),
    ("kube-controller-manager", "k8s.io/kubernetes/cmd/kube-controller-manager"),
    ("kube-scheduler", "k8s.io/kubernetes/cmd/kube-scheduler"),
    ("kubelet", "k8s.io/kubernetes/cmd/kubelet"),
    ("kubectl", "k8s.io/kubernetes/cmd/kubectl"),
];

/// The conformance suite, and the binaries of the same release that it and its images need.
const CONFORMANCE: [(&str, &str); 5] = [
    ("e2e.test", "k8s.io/kubernetes/test/e2e"),
    ("agnhost", "k8s.io/kubernetes/test/images/agnhost"),
    ("sample-apiserver", "k8s.io/sample-apiserver"),
    ("kubectl", "k8s.io/kubernetes/cmd/kubectl"),
    ("kube-proxy", "k8s.io/kubernetes/cmd/kube-proxy"),
];

/// The pinned minor versions, newest first. `cargo xtask test --all` uses the newest.
pub(crate) const MINORS: [(Part, &str); 3] = [
    (Part::Kubernetes, "kubernetes"),
    (Part::Kubernetes135, "kubernetes-1.35"),
    (Part::Kubernetes134, "kubernetes-1.34"),
];

/// The version to take from conda-forge.
const PREBUILT: &str = "1.34.3";
const USAGE: &str = "control-plane local up --bin-dir PATH";

/// Installs conda-forge's binaries, or else builds the newest minor.
pub(super) fn install_prebuilt(workspace: &Workspace) -> Result<Installed> {
    let name = "kubernetes-prebuilt";
    let path = workspace.parts().join(name);
    let packages = ["server", "node", "client"].map(|package| format!("kubernetes-{package}={PREBUILT}"));
    if !conda::install(&path, &packages, &BINARIES.map(|(program, _)| program)) {
        return install(workspace, "kubernetes");
    }
    Ok(Installed { name: name.into(), version: PREBUILT.into(), path: path.into(), usage: USAGE })
}

/// Builds the version that is pinned in `tests/parts/NAME`.
pub(super) fn install(workspace: &Workspace, name: &str) -> Result<Installed> {
    build(workspace, name, &BINARIES, USAGE)
}

pub(super) fn install_conformance(workspace: &Workspace) -> Result<Installed> {
    build(workspace, "conformance", &CONFORMANCE, "cargo xtask conformance")
}

fn build(workspace: &Workspace, name: &str, binaries: &[(&str, &str)], usage: &'static str) -> Result<Installed> {
    let modules = fs_err::read_to_string(workspace.root.join("tests/parts").join(name).join("go.mod"))?;
    let version =
        version(&modules).with_context(|| format!("tests/parts/{name}/go.mod does not name k8s.io/kubernetes"))?;
    let path = golang::build_with_ldflags(workspace, name, binaries, &version_ldflags(version))?;
    Ok(Installed { name: name.into(), version: version.into(), path: path.into(), usage })
}

/// Extracts `1.36.3` from the line `k8s.io/kubernetes v1.36.3` of a `go.mod`.
fn version(modules: &str) -> Option<&str> {
    let mut lines = modules.lines().map(str::trim);
    let rest = lines.find_map(|line| line.strip_prefix("k8s.io/kubernetes v"))?;
    rest.split_whitespace().next()
}

/// Returns the linker flags that set the binaries' version, which clients and Helm charts check. Without them, only a
/// build from a release archive knows its version.
fn version_ldflags(version: &str) -> String {
    let mut numbers = version.split('.');
    let (major, minor) = (numbers.next().unwrap_or_default(), numbers.next().unwrap_or_default());
    let values = [("gitVersion", format!("v{version}")), ("gitMajor", major.into()), ("gitMinor", minor.into())];
    let set = values.map(|(name, value)| format!("-X k8s.io/component-base/version.{name}={value}"));
    set.join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_version_is_read_from_go_mod() {
        let modules =
            "replace (\n\tk8s.io/api => k8s.io/api v0.36.3\n)\nrequire (\n\tk8s.io/kubernetes v1.36.3 // indirect\n)\n";
        assert_eq!(version(modules), Some("1.36.3"));
        assert!(version_ldflags("1.36.3").ends_with("version.gitMajor=1 -X k8s.io/component-base/version.gitMinor=36"));
    }
}
