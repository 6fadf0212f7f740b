//! `control-plane join --root`: generated files, idempotence and bad input.

use crate::ec2::Ec2;
use e2d_pki::{Ca, KeyType, Name};
use e2d_testkit::binary_under_test;
use serde_json::{Value, json};
use std::os::unix::fs::MetadataExt;
use std::process::Command;
use tempfile::TempDir;

const TOKEN: &str = "abcdef.0123456789secret";
const ROLE: &str = "arn:aws:iam::123456789012:role/bootstrap";

struct Worker(TempDir);

fn new_ca() -> String {
    Ca::create(&Name::new("test"), KeyType::EcdsaP256, jiff::Timestamp::now()).unwrap().certificate_pem()
}

fn machine(node: &str) -> String {
    format!("{{node: {node}, address: 10.0.0.9, zone: a, region: us-west-2, instance: {{id: i-1, kind: t3.small}}}}")
}

impl Worker {
    fn new() -> Self {
        let worker = Self(tempfile::tempdir().unwrap());
        let cluster = "{sysenv: prod, public_base_domain: example.com, clusters: [{service_cidr: 10.96.0.0/16}]}";
        worker.write("clusters.yaml", cluster);
        worker.write("machine.yaml", &machine("w1"));
        worker.write("ca.crt", &new_ca());
        worker
    }

    fn write(&self, name: &str, text: &str) {
        let path = self.0.path().join(name);
        fs_err::create_dir_all(path.parent().unwrap()).unwrap();
        fs_err::write(path, text).unwrap();
    }

    fn generated(&self, name: &str) -> std::path::PathBuf {
        self.0.path().join("root/etc/kubernetes").join(name)
    }

    fn yaml(&self, name: &str) -> Value {
        serde_saphyr::from_str(&fs_err::read_to_string(self.generated(name)).unwrap()).unwrap()
    }

    #[track_caller]
    fn join(&self, flags: &str, exit: i32, expected: &str) {
        self.run(&format!("--machine machine.yaml {flags}"), &[], exit, expected);
    }

    #[track_caller]
    fn run(&self, flags: &str, variables: &[(&str, &str)], exit: i32, expected: &str) {
        let line = format!("join --file clusters.yaml --ca-file ca.crt --root root {flags}");
        let mut command = Command::new(binary_under_test("control-plane"));
        command.env_clear().env("HOME", self.0.path()).envs(variables.iter().copied());
        command.args(line.split_whitespace()).current_dir(&self.0).env("CONTROL_PLANE_JOIN_TOKEN", TOKEN);
        let output = command.output().unwrap();
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert_eq!(output.status.code(), Some(exit), "{text}");
        assert!(text.contains(expected) && !text.contains(TOKEN), "{text}");
    }
}

#[test]
fn a_token_join_is_idempotent_and_keeps_the_token_private() {
    let worker = Worker::new();
    worker.join("--plan", 0, "create /etc/kubernetes/kubelet.env");
    worker.join("--dry-run", 0, "create /etc/kubernetes/kubelet.env");
    assert!(!worker.generated("").exists());
    worker.join("", 0, "create /etc/containerd/config.toml");
    worker.join("", 0, "CHANGED\nnothing\n");
    assert_eq!(worker.yaml("kubelet/kubeconfig.yaml")["users"][0]["user"]["token"], TOKEN);
    assert_eq!(worker.generated("kubelet/kubeconfig.yaml").metadata().unwrap().mode() & 0o777, 0o600);
    assert_eq!(worker.yaml("kubelet/config.yaml")["rotateCertificates"], true);
    let arguments = fs_err::read_to_string(worker.generated("kubelet.env")).unwrap();
    assert!(arguments.contains("--bootstrap-kubeconfig=") && !arguments.contains(TOKEN), "{arguments}");
}

#[test]
fn an_iam_worker_uses_its_name_as_the_session_name_and_pulls_from_ecr() {
    let worker = Worker::new();
    worker.join(&format!("--role-arn {ROLE} --taint thunder/spot=true:NoSchedule"), 0, "CHANGED");
    let kubeconfig = worker.yaml("kubelet/kubeconfig.yaml");
    assert_eq!(kubeconfig["clusters"][0]["cluster"]["server"], "https://controller.prod.example.com:443");
    assert_eq!(kubeconfig["users"][0]["user"]["exec"]["args"], json!(["token", "-i", "prod", "-r", ROLE, "-s", "w1"]));
    let config = worker.yaml("kubelet/config.yaml");
    assert_eq!(config["registerWithTaints"], json!([{"key": "thunder/spot", "value": "true", "effect": "NoSchedule"}]));
    assert_eq!(config["providerID"], "aws:///a/i-1");
    assert_eq!(worker.yaml("kubelet/registries.yaml")["providers"][0]["name"], "ecr-credential-provider");
}

#[test]
fn a_worker_gets_the_kubelet_settings() {
    let worker = Worker::new();
    let kubelet = "{flags: {v: 2}, files: {note: text}, config: {maxPods: 50}}";
    let cluster = format!("{{service_cidr: 10.96.0.0/16, components: {{kubelet: {kubelet}}}}}");
    worker.write("clusters.yaml", &format!("{{sysenv: prod, public_base_domain: example.com, clusters: [{cluster}]}}"));
    worker.join("--max-pods 20", 0, "create /etc/kubernetes/files/kubelet/note");
    assert_eq!(worker.yaml("kubelet/config.yaml")["maxPods"], 50);
    let environment = fs_err::read_to_string(worker.generated("kubelet.env")).unwrap();
    assert!(
        environment.contains(" --v=2\"") && environment.contains("PRIMARY_ENI_ADDRESS=\"10.0.0.9\""),
        "{environment}"
    );
}

#[test]
fn on_ec2_the_instance_determines_the_name_and_the_pod_limit() {
    let (worker, ec2) = (Worker::new(), Ec2::start());
    let aws = [
        ("AWS_EC2_METADATA_SERVICE_ENDPOINT", ec2.url.as_str()),
        ("AWS_ENDPOINT_URL", ec2.url.as_str()),
        ("AWS_ACCESS_KEY_ID", "test"),
        ("AWS_SECRET_ACCESS_KEY", "test"),
    ];
    worker.run("", &aws, 1, "allow ec2:DescribeInstanceTypes, or pass --max-pods");
    worker.run("--max-pods 200", &aws, 0, "CHANGED");
    assert_eq!(worker.yaml("kubelet/config.yaml")["maxPods"], 200);
    ec2.set(9, "running");
    worker.run("--node-group web", &aws, 0, "CHANGED");
    assert_eq!(worker.yaml("kubelet/config.yaml")["maxPods"], 20);
    assert_eq!(worker.yaml("kubelet/kubeconfig.yaml")["users"][0]["name"], "k8s-agents-web-i-0000000a");
}

#[test]
fn bad_flags_are_refused() {
    let worker = Worker::new();
    worker.write("token", &format!("{TOKEN}x"));
    worker.join("--token-file token", 78, "InvalidWorkerConfig: the bootstrap token does not match");
    worker.join(&format!("--token-file {TOKEN}"), 78, "cannot read --token-file");
    worker.join("--server http://127.0.0.1", 2, "expected https://");
    worker.join("--role-arn bootstrap", 2, "expected arn:");
    worker.join("--label node-role.kubernetes.io/control-plane=", 2, "reserved by Kubernetes");
    worker.join("--label a=b,c=d", 2, "label syntax");
    worker.join(&format!("--role-arn {ROLE} --taint a=b:NoSchedule --taint a=c:NoSchedule"), 78, "a:NoSchedule twice");
    worker.join("--taint a=b:Never", 2, "NoExecute");
    assert!(!worker.generated("").exists());
}

#[test]
fn controllers_and_wrong_cas_are_refused() {
    let key = rcgen::KeyPair::generate().unwrap().serialize_pem();
    for (file, text, exit, expected) in [
        ("machine.yaml", machine("k8s-controllers-i-1"), 78, "reserved for controllers"),
        ("root/etc/kubernetes/kube-apiserver.env", String::new(), 78, "this machine is a controller"),
        ("root/etc/kubernetes/pki/ca.crt", new_ca(), 1, "ClusterCaMismatch"),
        ("ca.crt", String::new(), 78, "InvalidClusterCa"),
        ("ca.crt", new_ca() + &key, 78, "InvalidClusterCa"),
    ] {
        let worker = Worker::new();
        worker.write(file, &text);
        worker.join("", exit, expected);
        assert!(!worker.generated("kubelet.env").exists());
    }
}
