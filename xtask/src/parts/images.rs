//! Builds the container images of the test cloud's registry with `tests/parts/images/make.sh`.

use super::golang::{self, build_if_stale};
use super::lock::Lock;
use super::{Installed, Part, debian, kubernetes};
use crate::out;
use crate::program::run;
use crate::workspace::Workspace;
use anyhow::Result;
use std::process::Command;

/// The other parts that the script needs.
const PARTS: [Part; 10] = [
    Part::Openssl,
    Part::Machine,
    Part::KubeProxy,
    Part::Etcd36,
    Part::AwsIamAuthenticator,
    Part::Coredns,
    Part::MetricsServer,
    Part::Traefik,
    Part::Prometheus,
    Part::PodIdentityWebhook,
];

const SEALED_SECRETS: golang::Module<'_> = (
    "sealed-secrets",
    &[
        ("controller", "github.com/bitnami/sealed-secrets/cmd/controller"),
        ("kubeseal", "github.com/bitnami/sealed-secrets/cmd/kubeseal"),
    ],
);

/// The add-ons that are built for these images.
const ADDONS: [golang::Module<'_>; 12] = [
    (
        "vpc-cni",
        &[
            ("aws-cni", "github.com/aws/amazon-vpc-cni-k8s/cmd/routed-eni-cni-plugin"),
            ("aws-k8s-agent", "github.com/aws/amazon-vpc-cni-k8s/cmd/aws-k8s-agent"),
            ("aws-vpc-cni", "github.com/aws/amazon-vpc-cni-k8s/cmd/aws-vpc-cni"),
            ("aws-vpc-cni-init", "github.com/aws/amazon-vpc-cni-k8s/cmd/aws-vpc-cni-init"),
            ("egress-cni", "github.com/aws/amazon-vpc-cni-k8s/cmd/egress-cni-plugin"),
            ("grpc-health-probe", "github.com/aws/amazon-vpc-cni-k8s/cmd/grpc-health-probe"),
        ],
    ),
    ("ebs-csi", &[("aws-ebs-csi-driver", "github.com/kubernetes-sigs/aws-ebs-csi-driver/cmd")]),
    (
        "csi-provisioner",
        &[("csi-provisioner", "github.com/kubernetes-csi/external-provisioner/v6/cmd/csi-provisioner")],
    ),
    ("csi-attacher", &[("csi-attacher", "github.com/kubernetes-csi/external-attacher/v4/cmd/csi-attacher")]),
    ("csi-resizer", &[("csi-resizer", "github.com/kubernetes-csi/external-resizer/v2/cmd/csi-resizer")]),
    (
        "csi-node-driver-registrar",
        &[(
            "csi-node-driver-registrar",
            "github.com/kubernetes-csi/node-driver-registrar/cmd/csi-node-driver-registrar",
        )],
    ),
    ("livenessprobe", &[("livenessprobe", "github.com/kubernetes-csi/livenessprobe/cmd/livenessprobe")]),
    ("node-termination-handler", &[("node-termination-handler", "github.com/aws/aws-node-termination-handler/cmd")]),
    ("kube-network-policies", &[("netpol", "sigs.k8s.io/kube-network-policies/cmd/kube-network-policies/standard")]),
    ("kube-state-metrics", &[("kube-state-metrics", "k8s.io/kube-state-metrics/v2")]),
    SEALED_SECRETS,
    (
        "node-feature-discovery",
        &[
            ("nfd-gc", "sigs.k8s.io/node-feature-discovery/cmd/nfd-gc"),
            ("nfd-master", "sigs.k8s.io/node-feature-discovery/cmd/nfd-master"),
            ("nfd-worker", "sigs.k8s.io/node-feature-discovery/cmd/nfd-worker"),
        ],
    ),
];

/// Builds the binaries without their image.
pub(super) fn install_sealed_secrets(workspace: &Workspace) -> Result<Installed> {
    let (name, binaries) = SEALED_SECRETS;
    let dir = golang::build(workspace, name, binaries)?;

    let version = super::parse_version(&super::read_go_build_info(&dir.join("controller"))?);
    Ok(Installed { name: name.into(), version, path: dir.into(), usage: "called by tests, as an operator" })
}

pub(super) fn install(workspace: &Workspace) -> Result<Installed> {
    debian::install("setcap", || true, &["libcap2-bin"])?;
    let script = workspace.root.join("tests/parts/images/make.sh");
    let mut inputs = vec![fs_err::read_to_string(&script)?];
    inputs.extend(super::ensure(workspace, &PARTS)?.iter().map(|part| format!("{} {}", part.name, part.version)));
    inputs.push(kubernetes::build_conformance_images(workspace)?);
    inputs.push(golang::build_all(workspace, &ADDONS)?);

    let dir = workspace.parts().join("images");
    let _lock = Lock::acquire(&dir)?;
    build_if_stale(&dir, &inputs.join("\n"), || {
        out::note("building the container images (about two minutes)");
        run(Command::new("bash").args([&script, &workspace.parts()]))
    })?;
    let usage = "called by tests, from the test cloud's registry";
    Ok(Installed { name: "images".into(), version: "-".into(), path: dir.into(), usage })
}
