//! Installs Kubernetes binaries. The supported minor versions are pinned under `tests/parts`.

use super::{Installed, Part, conda, golang};
use crate::program::read;
use crate::workspace::Workspace;
use anyhow::{Context, Result};
use camino::Utf8PathBuf;
use std::process::Command;

/// Each binary and its Go package.
const BINARIES: [(&str, &str); 5] = [
    ("kube-apiserver", "k8s.io/kubernetes/cmd/kube-apiserver"),
    ("kube-controller-manager", "k8s.io/kubernetes/cmd/kube-controller-manager"),
    ("kube-scheduler", "k8s.io/kubernetes/cmd/kube-scheduler"),
    ("kubelet", "k8s.io/kubernetes/cmd/kubelet"),
    ("kubectl", "k8s.io/kubernetes/cmd/kubectl"),
];

const CONFORMANCE: [(&str, &str); 2] =
    [("e2e.test", "k8s.io/kubernetes/test/e2e"), ("kubectl", "k8s.io/kubernetes/cmd/kubectl")];
/// The binaries in the conformance suite's images, which our own tests also run.
const CONFORMANCE_IMAGES: [(&str, &str); 3] = [
    ("agnhost", "k8s.io/kubernetes/test/images/agnhost"),
    ("nnp", "k8s.io/kubernetes/test/images/nonewprivs"),
    ("sample-apiserver", "k8s.io/sample-apiserver"),
];
const CONFORMANCE_USAGE: &str = "cargo xtask conformance";

/// The pinned minor versions, newest first. The suites use the newest, which `control-plane init` deploys.
pub(crate) const MINORS: [(Part, &str); 4] = [
    (Part::Kubernetes, "kubernetes"),
    (Part::Kubernetes136, "kubernetes-1.36"),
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
    if !conda::install(&path, &conda_packages(), &BINARIES.map(|(program, _)| program)) {
        return install(workspace, "kubernetes");
    }
    Ok(Installed { name: name.into(), version: PREBUILT.into(), path: path.into(), usage: USAGE })
}

/// Builds another command of the newest minor, as a part of its own.
pub(super) fn install_tool(workspace: &Workspace, name: &str, usage: &'static str) -> Result<Installed> {
    let source = workspace.root.join("tests/parts/kubernetes");
    let version = pinned_version(workspace, "kubernetes")?;
    let package = format!("k8s.io/kubernetes/cmd/{name}");

    let directory = workspace.parts().join(name);
    let path = golang::build_from(&source, directory, &[(name, &package)], &version_ldflags(&version))?.join(name);
    Ok(Installed { name: name.into(), version, path: path.into(), usage })
}

fn conda_packages() -> [String; 3] {
    ["server", "node", "client"].map(|package| format!("kubernetes-{package}={PREBUILT}"))
}

/// Builds the version that is pinned in `tests/parts/NAME`.
pub(super) fn install(workspace: &Workspace, name: &str) -> Result<Installed> {
    build(workspace, name, &BINARIES, USAGE)
}

pub(super) fn install_conformance(workspace: &Workspace) -> Result<Installed> {
    build(workspace, "conformance", &CONFORMANCE, CONFORMANCE_USAGE)
}

/// Builds the binaries of the conformance suite's images without the suite, and returns their version.
pub(super) fn build_conformance_images(workspace: &Workspace) -> Result<String> {
    let source = workspace.root.join("tests/parts/conformance");
    let version = pinned_version(workspace, "conformance")?;

    let directory = workspace.parts().join("conformance-images");
    golang::build_from(&source, directory, &CONFORMANCE_IMAGES, &version_ldflags(&version))?;
    Ok(version)
}

/// Builds the conformance suite and kubectl for a cluster's version. The pinned suite serves its whole minor version.
pub(crate) fn install_conformance_for(workspace: &Workspace, version: &str) -> Result<Installed> {
    let pinned = pinned_version(workspace, "conformance")?;
    if pinned.split('.').take(2).eq(version.split('.').take(2)) {
        return install_conformance(workspace);
    }
    let name = format!("conformance-{version}");
    let path = build_release(workspace.parts().join(&name), version, &CONFORMANCE)?;
    Ok(Installed { name, version: version.into(), path: path.into(), usage: CONFORMANCE_USAGE })
}

/// Builds binaries of a release that `tests/parts` does not pin, and returns their directory.
fn build_release(dir: Utf8PathBuf, version: &str, binaries: &[(&str, &str)]) -> Result<Utf8PathBuf> {
    let source = dir.join("module");
    fs_err::create_dir_all(&source)?;
    golang::build_if_stale(&source, version, || {
        let mut go = Command::new("go");
        go.args(["list", "-m", "-f", "{{.GoMod}}", &format!("k8s.io/kubernetes@v{version}")]);
        let upstream = read(go.current_dir("/")).with_context(|| format!("cannot download Kubernetes {version}"))?;
        fs_err::write(source.join("go.mod"), module_for(version, &fs_err::read_to_string(upstream.trim())?))?;
        let packages = binaries.iter().map(|(_, package)| package);
        read(Command::new("go").args(["list", "-mod=mod", "-deps", "-test"]).args(packages).current_dir(&source))
            .map(drop)
    })?;

    golang::build_from(&source, dir, binaries, &version_ldflags(version))
}

/// Returns a `go.mod` that requires a Kubernetes release. `upstream` is the release's own, which refers to its staging
/// modules by path.
fn module_for(version: &str, upstream: &str) -> String {
    let staging = upstream.lines().filter_map(|line| line.trim().split_once(" => ./staging/"));
    let replace =
        |(module, _): (&str, &str)| format!("replace {module} => {module} {}\n", version.replacen('1', "v0", 1));
    let replacements: Vec<_> = staging.map(replace).collect();
    format!("module conformance\n\nrequire k8s.io/kubernetes v{version}\n\n{}", replacements.concat())
}

fn build(workspace: &Workspace, name: &str, binaries: &[(&str, &str)], usage: &'static str) -> Result<Installed> {
    let (source, version) = (workspace.root.join("tests/parts").join(name), pinned_version(workspace, name)?);
    let path = golang::build_from(&source, workspace.parts().join(name), binaries, &version_ldflags(&version))?;
    Ok(Installed { name: name.into(), version, path: path.into(), usage })
}

fn pinned_version(workspace: &Workspace, name: &str) -> Result<String> {
    let modules = fs_err::read_to_string(workspace.root.join("tests/parts").join(name).join("go.mod"))?;
    Ok(version(&modules).with_context(|| format!("tests/parts/{name}/go.mod does not name k8s.io/kubernetes"))?.into())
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
    fn the_staging_modules_of_a_release_come_from_their_own_tags() {
        let module =
            module_for("1.36.1", "require k8s.io/api v0.0.0\nreplace (\n\tk8s.io/api => ./staging/src/k8s.io/api\n)\n");
        assert!(
            module.ends_with("k8s.io/kubernetes v1.36.1\n\nreplace k8s.io/api => k8s.io/api v0.36.1\n"),
            "{module}"
        );
    }

    #[test]
    fn the_suites_use_the_version_that_init_deploys() {
        let pinned = pinned_version(&Workspace::find().unwrap(), "kubernetes").unwrap();
        let product = fs_err::read_to_string("../addons/src/input.rs").unwrap();

        assert!(product.contains(&format!("KUBERNETES_VERSION: &str = \"{pinned}\";")), "init deploys another version");
    }

    #[test]
    fn the_version_is_read_from_go_mod() {
        let modules =
            "replace (\n\tk8s.io/api => k8s.io/api v0.36.3\n)\nrequire (\n\tk8s.io/kubernetes v1.36.3 // indirect\n)\n";
        assert_eq!(version(modules), Some("1.36.3"));
        assert!(version_ldflags("1.36.3").ends_with("version.gitMajor=1 -X k8s.io/component-base/version.gitMinor=36"));
    }
}
