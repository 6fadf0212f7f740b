//! Boot with the machine's identity from a mock EC2 instance metadata service.

use camino::Utf8Path;
use std::io::{BufRead, BufReader, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::process::{Command, Output};

const DOCUMENT: &str = r#"{"accountId": "123456789012", "architecture": "x86_64", "availabilityZone": "us-west-2b", "imageId": "ami-1",
    "instanceId": "i-0abc", "instanceType": "t3.xlarge", "pendingTime": "2026-12-22T00:00:00Z", "privateIp": "10.1.2.3", "region": "us-west-2"}"#;

/// Answers one request like `IMDSv2`, which requires a token.
fn answer(stream: &TcpStream, document: &str) -> std::io::Result<()> {
    let mut lines = BufReader::new(stream.try_clone()?).lines();
    let first = lines.next().transpose()?.unwrap_or_default();
    let mut has_token = false;
    for line in lines {
        let line = line?.to_lowercase();
        has_token |= line == "x-aws-ec2-metadata-token: secret";
        if line.is_empty() {
            break;
        }
    }
    let (status, body) = match first.split(' ').collect::<Vec<_>>()[..] {
        ["PUT", "/latest/api/token", _] => ("200 OK", "secret"),
        ["GET", "/latest/dynamic/instance-identity/document", _] if has_token => ("200 OK", document),
        ["GET", "/latest/meta-data/tags/instance", _] if has_token => ("200 OK", "Name\nthunder:service\nthunder:note"),
        ["GET", "/latest/meta-data/tags/instance/thunder:service", _] if has_token => ("200 OK", "k8s-controllers"),
        ["GET", _, _] if has_token => ("200 OK", "no label"),
        _ => ("401 Unauthorized", ""),
    };
    let head = format!("HTTP/1.1 {status}\r\nx-aws-ec2-metadata-token-ttl-seconds: 60\r\nconnection: close");
    write!(&mut &*stream, "{head}\r\ncontent-length: {}\r\n\r\n{body}", body.len())
}

fn serve(document: &'static str) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    std::thread::spawn(move || {
        for stream in listener.incoming() {
            let _ = stream.and_then(|stream| answer(&stream, document));
        }
    });
    address
}

fn boot(dir: &Utf8Path, service: SocketAddr) -> Output {
    let command = || Command::new(env!("CARGO_BIN_EXE_control-plane"));
    std::fs::write(dir.join("clusters.yaml"), "clusters: [{name: prod, service_cidr: 10.96.0.0/16, key_type: ecdsa}]")
        .unwrap();
    assert!(command().args(["secrets", "vault"]).current_dir(dir).output().unwrap().status.success());
    let arguments = "boot --file clusters.yaml --secrets vault --controllers 10.1.2.3 --root disk";
    let mut boot = command();
    boot.args(arguments.split(' ')).current_dir(dir).env_clear();
    boot.env("AWS_EC2_METADATA_SERVICE_ENDPOINT", format!("http://{service}")).output().unwrap()
}

/// Without a machine file, the Node name, zone and address come from `IMDSv2`.
#[test]
fn boot_reads_the_machine_identity_from_imds() {
    let dir = tempfile::tempdir().unwrap();
    let dir = Utf8Path::from_path(dir.path()).unwrap();
    let booted = boot(dir, serve(DOCUMENT));
    assert!(booted.status.success(), "{booted:?}");
    let read = |name: &str| std::fs::read_to_string(dir.join("disk/etc/kubernetes").join(name)).unwrap();
    let kubelet = read("kubelet.env");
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
    assert!(read("kubelet/config.yaml").contains("aws:///us-west-2b/i-0abc"));
}

/// S22: the error names the invalid document, and nothing is written.
#[test]
fn an_invalid_identity_document_is_refused() {
    let dir = tempfile::tempdir().unwrap();
    let dir = Utf8Path::from_path(dir.path()).unwrap();
    let booted = boot(dir, serve("<html>proxy</html>"));
    let stderr = String::from_utf8_lossy(&booted.stderr).into_owned();
    assert!(!booted.status.success() && stderr.contains("InstanceIdentityUnavailable"), "{stderr}");
    assert!(stderr.contains("invalid identity document"), "{stderr}");
    assert!(!dir.join("disk").exists());
}
