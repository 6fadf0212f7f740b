//! Boot with the machine's identity from a mock EC2 instance metadata service.

use crate::workspace::{Run, Workspace};
use e2d_testkit::{Proxy, ProxyAction};

const DOCUMENT: &str = r#"{"accountId": "123456789012", "architecture": "x86_64", "availabilityZone": "us-west-2b", "imageId": "ami-1",
    "instanceId": "i-0abc", "instanceType": "t3.xlarge", "pendingTime": "2026-12-22T00:00:00Z", "privateIp": "10.1.2.3", "region": "us-west-2"}"#;

/// Boots against a mock that serves `document` and, like `IMDSv2`, requires a token.
fn boot(workspace: &Workspace, document: &'static str) -> Run {
    let imds = Proxy::mock().unwrap();
    imds.set_handler(move |request| {
        let has_token = request.headers().get("x-aws-ec2-metadata-token").is_some_and(|token| token == "secret");
        let (status, body) = match (request.method().as_str(), request.uri().path()) {
            ("PUT", "/latest/api/token") => (200, "secret"),
            ("GET", "/latest/dynamic/instance-identity/document") if has_token => (200, document),
            ("GET", "/latest/meta-data/tags/instance") if has_token => (200, "Name\nthunder:service\nthunder:note"),
            ("GET", "/latest/meta-data/tags/instance/thunder:service") if has_token => (200, "k8s-controllers"),
            ("GET", _) if has_token => (200, "no label"),
            _ => (401, ""),
        };
        ProxyAction::Respond(status, &[("x-aws-ec2-metadata-token-ttl-seconds", "60")], body)
    });
    workspace.write("clusters.yaml", "clusters: [{name: prod, service_cidr: 10.96.0.0/16, key_type: ecdsa}]");
    workspace.run("secrets vault", 0);
    let variables = format!("unset AWS_EC2_METADATA_DISABLED; AWS_EC2_METADATA_SERVICE_ENDPOINT={}", imds.endpoint());
    let arguments = "boot --file clusters.yaml --secrets vault --controllers 10.1.2.3 --root disk";
    workspace.shell(&format!("{variables} control-plane {arguments}"))
}

/// Without a machine file, the Node name, zone and address come from `IMDSv2`.
#[test]
fn boot_reads_the_machine_identity_from_imds() {
    let workspace = Workspace::new();
    let booted = boot(&workspace, DOCUMENT);
    assert_eq!(booted.code, Some(0), "{booted:?}");
    let kubelet = workspace.read("disk/etc/kubernetes/kubelet.env");
    for flag in [
        "--hostname-override=k8s-controllers-i-0abc",
        "--node-ip=10.1.2.3",
        "topology.kubernetes.io/zone=us-west-2b",
        "node.kubernetes.io/instance-id=i-0abc",
        "thunder/service=k8s-controllers",
    ] {
        assert!(kubelet.contains(flag), "{kubelet}");
    }
    assert!(!kubelet.contains("note"), "{kubelet}");
    assert!(workspace.read("disk/etc/kubernetes/kubelet/config.yaml").contains("aws:///us-west-2b/i-0abc"));
}

/// S22: the error names the invalid document, and nothing is written.
#[test]
fn an_invalid_identity_document_is_refused() {
    let workspace = Workspace::new();
    let Run { code, stderr, .. } = boot(&workspace, "<html>proxy</html>");
    assert!(code != Some(0) && stderr.contains("InstanceIdentityUnavailable"), "{stderr}");
    assert!(stderr.contains("invalid identity document"), "{stderr}");
    assert!(!workspace.path("disk").exists());
}
