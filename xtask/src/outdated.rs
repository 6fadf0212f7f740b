//! Lists the pinned downloads and add-on images that have a newer release.
//!
//! The releases come from the Go module proxy, which knows the Git tags of Go projects. A new major version has another
//! module path, so it is not reported.

#[cfg(test)]
mod tested_versions;

use crate::workspace::Workspace;
use crate::{out, program};
use anyhow::{Context, Result};
use std::process::{Command, ExitCode};

/// The Go module of each pin, by its name in `pins.txt` or an `addon.yaml`.
const MODULES: &[(&str, &str)] = &[
    ("aws-iam-authenticator", "sigs.k8s.io/aws-iam-authenticator"),
    ("aws-load-balancer-controller", "sigs.k8s.io/aws-load-balancer-controller/v3"),
    ("aws-vpc-cni", "github.com/aws/amazon-vpc-cni-k8s"),
    ("cni-plugins", "github.com/containernetworking/plugins"),
    ("containerd", "github.com/containerd/containerd/v2"),
    ("coredns", "github.com/coredns/coredns"),
    ("ebs-csi", "github.com/kubernetes-sigs/aws-ebs-csi-driver"),
    ("ecr-credential-provider", "k8s.io/cloud-provider-aws"),
    ("etcd", "go.etcd.io/etcd/server/v3"),
    ("kube-network-policies", "sigs.k8s.io/kube-network-policies"),
    ("kube-state-metrics", "k8s.io/kube-state-metrics/v2"),
    ("kubernetes", "k8s.io/kubernetes"),
    ("metrics-server", "sigs.k8s.io/metrics-server"),
    ("node-feature-discovery", "sigs.k8s.io/node-feature-discovery"),
    ("node-termination-handler", "github.com/aws/aws-node-termination-handler"),
    ("pod-identity-webhook", "github.com/aws/amazon-eks-pod-identity-webhook"),
    ("runc", "github.com/opencontainers/runc"),
    ("sealed-secrets", "github.com/bitnami-labs/sealed-secrets"),
    ("traefik", "github.com/traefik/traefik/v3"),
];

type Version = [u32; 3];
/// A name, and its version unless that is computed or has a suffix.
type Pin = (String, Option<Version>);

/// Prints the outdated pins, and then those that it could not check. Fails if a lookup does.
pub(crate) fn run(workspace: &Workspace) -> Result<ExitCode> {
    let mut pins = downloads(&fs_err::read_to_string(workspace.root.join("deploy/aws/pins.txt"))?);
    for addon in fs_err::read_dir(workspace.root.join("addons/manifests"))? {
        pins.extend(images(&fs_err::read_to_string(addon?.path().join("addon.yaml"))?));
    }
    let (mut unchecked, mut code) = (Vec::new(), ExitCode::SUCCESS);
    out::data(&row("NAME", ["PINNED", "PATCH", "NEWEST"]));
    for (name, version) in newest_per_minor(pins) {
        let module = MODULES.iter().find(|(known, _)| *known == name);
        let Some(((_, module), version)) = module.zip(version) else {
            unchecked.push(name);
            continue;
        };
        match releases(module).map(|releases| updates(version, &releases)) {
            Ok(Some([patch, newest])) => {
                let columns = [version, patch, newest].map(|[major, minor, patch]| format!("{major}.{minor}.{patch}"));
                out::data(&row(&name, columns.each_ref().map(String::as_str)));
            }
            Ok(None) => {}
            Err(error) => {
                out::note(&format!("error: cannot check {name}: {error:#}"));
                code = ExitCode::FAILURE;
            }
        }
    }
    out::note(&format!("check these by hand: {}", unchecked.join(", ")));
    Ok(code)
}

fn row(name: &str, [pinned, patch, newest]: [&str; 3]) -> String {
    format!("{name:26}{pinned:10}{patch:10}{newest}")
}

/// Parses `pins.txt`. The kubelet stands for all Kubernetes binaries.
fn downloads(text: &str) -> Vec<Pin> {
    let lines = text.lines().filter(|line| !line.starts_with('#')).filter_map(|line| line.split_once(' '));
    let pins = lines.filter(|(name, _)| *name == "kubelet" || !name.starts_with("kube"));
    pins.map(|(name, rest)| (name.replace("kubelet", "kubernetes"), rest.split('/').find_map(parse))).collect()
}

/// Parses the `images` of an `addon.yaml`.
fn images(text: &str) -> Vec<Pin> {
    image_tags(text).map(|(name, tag)| (name.into(), parse(tag))).collect()
}

fn image_tags(text: &str) -> impl Iterator<Item = (&str, &str)> {
    let lines = text.lines().skip_while(|line| *line != "images:").skip(1).take_while(|line| line.starts_with(' '));
    let entries = lines.map(str::trim).filter(|line| !line.starts_with('#')).filter_map(|line| line.split_once(": "));
    entries.map(|(name, image)| (name, image.rsplit(':').next().unwrap_or(image)))
}

/// Sorts the pins, and drops the older patch releases that are kept for deployed clusters.
fn newest_per_minor(mut pins: Vec<Pin>) -> Vec<Pin> {
    pins.sort_by(|a, b| a.0.cmp(&b.0).then(b.1.cmp(&a.1)));
    pins.dedup_by_key(|(name, version)| (name.clone(), version.map(|[major, minor, _]| [major, minor])));
    pins
}

/// Parses `1.2.3` or `v1.2.3`, but no prerelease.
fn parse(text: &str) -> Option<Version> {
    let numbers = text.trim_start_matches('v').split('.').map(|number| number.parse().ok());
    numbers.collect::<Option<Vec<u32>>>()?.try_into().ok()
}

fn releases(module: &str) -> Result<Vec<Version>> {
    let list = program::read(Command::new("go").args(["list", "-m", "-versions", module]).current_dir("/"))?;
    let releases: Vec<Version> = list.split_whitespace().filter_map(parse).collect();
    (!releases.is_empty()).then_some(releases).with_context(|| format!("the proxy lists no release of {module}"))
}

/// Returns the newest release of the pinned minor version and the newest of all, or `None` if the pin is current.
fn updates(pinned: Version, releases: &[Version]) -> Option<[Version; 2]> {
    let newer = releases.iter().copied().filter(|release| *release > pinned);
    let patch = newer.clone().filter(|release| release[..2] == pinned[..2]).max();
    Some([patch.unwrap_or(pinned), newer.max()?])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_are_read_from_urls_and_image_tags() {
        let mut pins = downloads(
            "# NAME SHA256 URL\nrunc 0a https://a/v1.5.3/runc.amd64\n\nkubectl 0a https://a/v1.36.3/kubectl\n\
             kubelet 0a https://a/v1.36.3/kubelet\nkubelet 0a https://a/v1.36.10/kubelet\n\
             kubelet 0a https://a/v1.35.1/kubelet\n",
        );
        pins.extend(images("default: aws\nimages:\n  cni: ${registry}/cni:v1.23.0\n  proxy: a:v${version}\nnext: 1\n"));
        let expected = [
            ("cni", Some([1, 23, 0])),
            ("kubernetes", Some([1, 36, 10])),
            ("kubernetes", Some([1, 35, 1])),
            ("proxy", None),
            ("runc", Some([1, 5, 3])),
        ];
        assert_eq!(newest_per_minor(pins), expected.map(|(name, version)| (name.to_owned(), version)));
    }

    #[test]
    fn patch_and_minor_updates_are_told_apart() {
        let releases: Vec<_> = "v1.5.3 v1.5.10 v1.6.1 v1.7.0-rc.1".split(' ').filter_map(parse).collect();
        assert_eq!(updates([1, 5, 3], &releases), Some([[1, 5, 10], [1, 6, 1]]));
        assert_eq!(updates([1, 5, 10], &releases), Some([[1, 5, 10], [1, 6, 1]]));
        assert_eq!(updates([1, 6, 1], &releases), None);
    }
}
