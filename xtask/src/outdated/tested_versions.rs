//! Holds the add-ons' images to the versions that `tests/parts` builds for the suites.

use crate::workspace::Workspace;
use camino::Utf8PathBuf;
use std::collections::BTreeMap;

/// Each image that tests run, by its name in an `addon.yaml`, with its directory in `tests/parts` and its Go module.
const BUILT: [(&str, &str, &str); 18] = [
    ("aws-load-balancer-controller", "aws-load-balancer-controller", "sigs.k8s.io/aws-load-balancer-controller/v3"),
    ("aws-vpc-cni", "vpc-cni", "github.com/aws/amazon-vpc-cni-k8s"),
    ("aws-vpc-cni-init", "vpc-cni", "github.com/aws/amazon-vpc-cni-k8s"),
    ("coredns", "coredns", "github.com/coredns/coredns"),
    ("csi-attacher", "csi-attacher", "github.com/kubernetes-csi/external-attacher/v4"),
    ("csi-node-driver-registrar", "csi-node-driver-registrar", "github.com/kubernetes-csi/node-driver-registrar"),
    ("csi-provisioner", "csi-provisioner", "github.com/kubernetes-csi/external-provisioner/v6"),
    ("csi-resizer", "csi-resizer", "github.com/kubernetes-csi/external-resizer/v2"),
    ("ebs-csi", "ebs-csi", "github.com/kubernetes-sigs/aws-ebs-csi-driver"),
    ("kube-network-policies", "kube-network-policies", "sigs.k8s.io/kube-network-policies"),
    ("kube-state-metrics", "kube-state-metrics", "k8s.io/kube-state-metrics/v2"),
    ("livenessprobe", "livenessprobe", "github.com/kubernetes-csi/livenessprobe"),
    ("metrics-server", "metrics-server", "sigs.k8s.io/metrics-server"),
    ("node-feature-discovery", "node-feature-discovery", "sigs.k8s.io/node-feature-discovery"),
    ("node-termination-handler", "node-termination-handler", "github.com/aws/aws-node-termination-handler"),
    ("pod-identity-webhook", "pod-identity-webhook", "github.com/aws/amazon-eks-pod-identity-webhook"),
    ("sealed-secrets", "sealed-secrets", "github.com/bitnami/sealed-secrets"),
    ("traefik", "traefik", "github.com/traefik/traefik/v3"),
];

/// The images whose deployed version cannot be built, with that version and the one in `go.mod`.
const DIFFERENT: [(&str, &str, &str); 4] = [
    // These two have no `/v2` in their module paths, so Go cannot name their releases.
    ("csi-node-driver-registrar", "v2.17.0", "v1.3.1-0.20261123145223-94d9281501c9"),
    ("livenessprobe", "v2.19.0", "v1.1.1-0.20261123145223-11bc0d8e45f8"),
    // The patch release is not available as a module.
    ("csi-resizer", "v2.2.1", "v2.2.0"),
    // The module of 3.7 is incomplete. Tests prefer conda-forge's build of 3.7.1.
    ("traefik", "v3.7.13", "v3.6.12"),
];

/// The images that no test runs, and kube-proxy, which has the cluster's version.
const UNPINNED: [&str; 7] = [
    "cluster-autoscaler",
    "coredns-autoscaler",
    "csi-snapshotter",
    "datadog-cluster-agent",
    "headlamp",
    "kube-proxy",
    "kube2iam",
];

fn root() -> Utf8PathBuf {
    Workspace::find().unwrap().root
}

/// Returns each image's tag as a Go version, without the suffix of AWS's builds.
fn deployed_versions() -> BTreeMap<String, String> {
    let mut versions = BTreeMap::new();
    for addon in fs_err::read_dir(root().join("addons/manifests")).unwrap() {
        let text = fs_err::read_to_string(addon.unwrap().path().join("addon.yaml")).unwrap();
        for (name, tag) in super::image_tags(&text) {
            let number = tag.trim_start_matches('v').split("-eksbuild").next().unwrap();
            versions.insert(name.into(), format!("v{number}"));
        }
    }
    versions
}

fn built_version(part: &str, module: &str) -> String {
    let text = fs_err::read_to_string(root().join("tests/parts").join(part).join("go.mod")).unwrap();
    let mut requirements = text.lines().map(|line| line.trim().trim_start_matches("require "));

    let rest = requirements.find_map(|line| line.strip_prefix(module)?.strip_prefix(' '));
    rest.unwrap_or_else(|| panic!("{part} does not require {module}")).split(' ').next().unwrap().into()
}

#[test]
fn tests_build_the_version_of_each_addon_that_clusters_run() {
    let deployed = deployed_versions();
    for (image, part, module) in BUILT {
        let (deployed, built) = (deployed[image].as_str(), built_version(part, module));

        let is_known = DIFFERENT.contains(&(image, deployed, &built));
        assert!(deployed == built || is_known, "clusters run {image} {deployed}, but tests/parts/{part} has {built}");
    }
}

#[test]
fn every_image_is_built_for_tests_or_listed_as_not() {
    let mut listed: Vec<&str> = BUILT.iter().map(|(image, ..)| *image).chain(UNPINNED).collect();
    listed.sort_unstable();

    assert_eq!(deployed_versions().keys().collect::<Vec<_>>(), listed);
}
