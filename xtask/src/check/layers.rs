//! Checks the dependency direction between crates.
//!
//! `core` and `support` ← libraries ← internal crates ← binaries ← tests. Libraries don't depend on each other,
//! except that the AWS crates implement traits of `backup` and `pki` and share `aws-http`, and `services` builds on
//! `gossip`. A binary's internal crates are `X/runtime`, and `X/cli` above it. Shipped crates may use the test kit only
//! as a dev-dependency. `xtask` is independent.

use super::Finding;
use crate::workspace::{Package, Workspace};
use camino::Utf8Path;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Layer {
    Core,
    Library,
    Internal,
    Binary,
    Test,
    Xtask,
}

/// Returns the layer of the package in `dir`, a path relative to the workspace root.
fn layer(dir: &str) -> Option<Layer> {
    Some(match dir {
        "e2d/commit" | "e2d/core" | "e2d/pace" | "e2d/support" => Layer::Core,
        "e2d/agent"
        | "e2d/gossip"
        | "e2d/etcd"
        | "e2d/backup"
        | "e2d/history"
        | "e2d/versions"
        | "e2d/aws"
        | "e2d/aws-http"
        | "e2d/cloud"
        | "e2d/ec2"
        | "e2d/terminal"
        | "pki"
        | "addons"
        | "control-plane/aws"
        | "control-plane/dns"
        | "control-plane/services"
        | "control-plane/stack"
        | "control-plane/undo"
        | "control-plane/netns" => Layer::Library,
        "e2d/cli" | "e2d/runtime" | "control-plane/cli" | "control-plane/runtime" => Layer::Internal,
        "e2d/daemon" | "control-plane" => Layer::Binary,
        "xtask" => Layer::Xtask,
        _ if dir == "e2d/fuzz" || dir.starts_with("tests/") => Layer::Test,
        _ => return None,
    })
}

/// Checks that the package in directory `from` may depend on the one in `to`. `dev` marks a dev-dependency.
fn check_dependency(from: &str, to: &str, dev: bool) -> Result<(), String> {
    let known = |dir| layer(dir).ok_or_else(|| format!("{dir} has no layer: add it to xtask/src/check/layers.rs"));
    let allowed = match (known(from)?, known(to)?) {
        (_, Layer::Xtask) | (Layer::Xtask, _) => false,
        (Layer::Test, _)
        | (Layer::Library | Layer::Internal | Layer::Binary, Layer::Core)
        | (Layer::Internal | Layer::Binary, Layer::Library) => true,
        (Layer::Binary, Layer::Internal) => product(from) == product(to),
        (Layer::Internal, Layer::Internal) => product(from) == product(to) && to.ends_with("/runtime"),
        (Layer::Library, Layer::Library) => {
            matches!(
                (from, to),
                ("e2d/aws", "e2d/backup" | "e2d/aws-http" | "e2d/versions")
                    | ("control-plane/aws", "pki" | "e2d/aws-http")
                    | ("e2d/aws-http", "pki")
                    | ("e2d/cloud", "e2d/backup" | "e2d/versions")
                    | ("e2d/versions", "e2d/backup")
                    | ("e2d/history", "e2d/backup" | "e2d/etcd" | "e2d/terminal")
                    | ("e2d/ec2", "e2d/aws-http")
                    | ("control-plane/services", "e2d/gossip")
                    | ("control-plane/undo", "pki" | "e2d/etcd" | "e2d/terminal")
            )
        }
        (_, Layer::Test) => dev && to == "tests/testkit",
        (Layer::Core, _) | (_, Layer::Binary) | (Layer::Library, Layer::Internal) => false,
    };
    if allowed { Ok(()) } else { Err(format!("{from} must not depend on {to}")) }
}

/// Returns the top-level directory, which a binary shares with its internal crates.
fn product(dir: &str) -> &str {
    dir.split_once('/').map_or(dir, |(top, _)| top)
}

pub(super) fn check(workspace: &Workspace) -> Vec<Finding> {
    let relative = |path: &Utf8Path| workspace.relative(path).to_string();
    let mut findings = Vec::new();
    for package in &workspace.packages {
        let from = relative(package.dir());
        if layer(&from).is_none() {
            findings.push(Finding::new(&from, "this package has no layer: add it to xtask/src/check/layers.rs"));
        }
        findings.extend(path_dependencies(package).filter_map(|(to, dev)| {
            let manifest = relative(&package.manifest_path);
            check_dependency(&from, &relative(to), dev).err().map(|why| Finding::new(manifest, why))
        }));
    }
    findings
}

/// Returns the directory of each path dependency of a package, and whether it is a dev-dependency.
fn path_dependencies(package: &Package) -> impl Iterator<Item = (&Utf8Path, bool)> {
    let others = package.dependencies.iter().filter(|dependency| dependency.name != package.name);
    others.filter_map(|dependency| Some((dependency.path.as_deref()?, dependency.kind.as_deref() == Some("dev"))))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::workspace::Dependency;

    #[test]
    fn only_dependencies_on_lower_layers_are_allowed() {
        let allowed = [
            ("e2d/gossip", "e2d/core"),
            ("e2d/aws", "e2d/backup"),
            ("e2d/daemon", "e2d/gossip"),
            ("control-plane", "pki"),
            ("control-plane", "control-plane/cli"),
            ("control-plane/cli", "control-plane/runtime"),
            ("control-plane/runtime", "control-plane/stack"),
            ("tests/sim", "e2d/daemon"),
            ("tests/sim", "tests/testkit"),
        ];
        for (from, to) in allowed {
            assert_eq!(check_dependency(from, to, false), Ok(()), "{from} on {to}");
        }
        let refused = [
            ("e2d/core", "pki"),
            ("e2d/gossip", "e2d/etcd"),
            ("e2d/backup", "e2d/aws"),
            ("pki", "e2d/daemon"),
            ("e2d/daemon", "control-plane"),
            ("e2d/daemon", "control-plane/runtime"),
            ("control-plane/cli", "control-plane"),
            ("control-plane/runtime", "control-plane/cli"),
            ("control-plane/stack", "control-plane/runtime"),
            ("e2d/daemon", "tests/testkit"),
            ("tests/sim", "xtask"),
            ("xtask", "e2d/core"),
            ("e2d/new", "e2d/core"),
        ];
        for (from, to) in refused {
            assert!(check_dependency(from, to, false).is_err(), "{from} on {to}");
        }
    }

    #[test]
    fn shipped_crates_may_dev_depend_only_on_the_test_kit() {
        assert_eq!(check_dependency("e2d/etcd", "tests/testkit", true), Ok(()));
        assert!(check_dependency("e2d/etcd", "tests/sim", true).is_err());
        assert!(check_dependency("e2d/etcd", "e2d/gossip", true).is_err());
    }

    #[test]
    fn a_forbidden_dependency_is_reported_with_its_manifest() {
        let package = |dependency: Dependency| Package {
            name: "e2d-core".into(),
            version: "0.1.0".into(),
            manifest_path: "/r/e2d/core/Cargo.toml".into(),
            dependencies: vec![dependency],
        };
        let dependency = |name: &str, kind: Option<&str>, path: Option<&str>| Dependency {
            name: name.into(),
            kind: kind.map(Into::into),
            path: path.map(Into::into),
        };
        let workspace = Workspace {
            variables: Vec::new(),
            root: "/r".into(),
            target: "/t".into(),
            cache: "/c".into(),
            packages: vec![
                package(dependency("e2d-pki", None, Some("/r/pki"))),
                package(dependency("serde", None, None)),
            ],
        };
        let found = check(&workspace);
        assert_eq!(found, [Finding::new("e2d/core/Cargo.toml", "e2d/core must not depend on pki")]);
    }
}
