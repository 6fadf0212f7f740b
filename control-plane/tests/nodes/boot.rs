//! What `control-plane boot` generates for a controller's Node and the node controller.

use e2d_testkit::binary_under_test;
use serde_json::{Value, json};
use std::process::Command;

const CLUSTER: &str = "{sysenv: prod, public_base_domain: example.com,
    clusters: [{service_cidr: 10.96.0.0/16, key_type: ecdsa, legacy_master_taint: true}]}";

#[test]
fn the_cluster_file_sets_the_master_taint_and_the_reserved_domains() {
    let directory = tempfile::tempdir().unwrap();
    let path = |name: &str| directory.path().join(name);
    fs_err::write(path("clusters.yaml"), CLUSTER).unwrap();
    fs_err::write(path("machine.yaml"), "{node: c1, address: 10.0.0.1, zone: a, region: lab}").unwrap();
    for line in ["secrets store", "boot --secrets store --machine machine.yaml --controllers 10.0.0.1 --root root"] {
        let mut command = Command::new(binary_under_test("control-plane"));
        let output =
            command.args(line.split(' ')).arg("--file=clusters.yaml").current_dir(&directory).output().unwrap();
        assert!(output.status.success(), "{output:?}");
    }
    let read = |name: &str| fs_err::read_to_string(path("root/etc/kubernetes").join(name)).unwrap();
    let config: Value = serde_saphyr::from_str(&read("kubelet/config.yaml")).unwrap();
    let taints = json!([
        {"key": "node-role.kubernetes.io/control-plane", "effect": "NoSchedule"},
        {"key": "node-role.kubernetes.io/master", "value": "true", "effect": "NoSchedule"},
    ]);
    assert_eq!(config["registerWithTaints"], taints);
    let arguments = read("kube-node-controller.env");
    assert!(arguments.contains("--reserved-domains=controller.prod.example.com,svc.prod.thunder"), "{arguments}");
}
