//! Clusters with arm64 machines.

use crate::project::{Project, properties, user_data, user_data_of};
use serde_json::{Value, json};

const AMI: &str = "ami-0a1b2c3d4e5f60064";
const PACKAGE: &str = "s3://bucket/graviton.tar";

fn download(url: &str) -> Value {
    json!({"url": url, "sha256": "a".repeat(64)})
}

fn with_groups(instance_type: &str) -> Project {
    let arm = json!({"name": "arm", "max_size": 1, "instance_types": [instance_type]});
    Project::new()
        .with("cluster.kubernetes_version", "1.37.3")
        .with("cluster.node_groups", json!([arm, {"name": "web", "max_size": 1}]))
}

pub(crate) fn mixed() -> Project {
    let facts = json!({"image": {"id": AMI, "root_device": "/dev/sda1"}, "package": download(PACKAGE)});
    with_groups("m7g.large").with("facts.arm64", facts)
}

pub(crate) fn arm64_controllers() -> Project {
    Project::new()
        .with("cluster.kubernetes_version", "1.37.3")
        .with("cluster.instance_type", "m7g.large")
        .with("facts.image", json!({"id": AMI, "root_device": "/dev/xvda"}))
}

#[test]
fn an_arm64_group_gets_its_own_image_package_and_downloads() {
    let template = mixed().template();
    let launch_data = &properties(&template, "WorkerTemplateArm")["LaunchTemplateData"];
    assert_eq!(launch_data["ImageId"], AMI);
    assert_eq!(launch_data["BlockDeviceMappings"][0]["DeviceName"], "/dev/sda1");

    let script = user_data_of(&template, "WorkerTemplateArm");
    assert!(script.contains(PACKAGE) && script.contains("/arm64/kubelet") && !script.contains("amd64"), "{script}");

    let amd64 = with_groups("m7i.large").template();
    for id in ["LaunchTemplateA", "WorkerTemplateWeb"] {
        assert_eq!(properties(&template, id), properties(&amd64, id), "{id}");
    }
}

#[test]
fn facts_without_an_architecture_take_that_of_the_instance_type() {
    let script = user_data(&arm64_controllers().template());
    assert!(script.contains("/arm64/kube-apiserver") && !script.contains("amd64"), "{script}");
}

#[test]
fn placeholders_cover_an_unpinned_version_on_both_architectures() {
    let project = with_groups("m7g.large").with("cluster.kubernetes_version", "1.37.99");
    let template = serde_json::from_str(&project.run("template --placeholders --cluster tools", 0)).unwrap();

    assert!(user_data_of(&template, "WorkerTemplateArm").contains("v1.37.99/bin/linux/arm64/kubelet"));
    assert!(user_data_of(&template, "WorkerTemplateWeb").contains("v1.37.99/bin/linux/amd64/kubelet"));
}

#[test]
fn a_wrong_or_missing_architecture_names_the_field() {
    let field = "node_groups[arm].instance_types";
    with_groups("m7g.large").assert_refused(&[field, "stack.arm64.package"]);
    mixed().with("facts.arm64.image", Value::Null).assert_refused(&[field, "stack.arm64.image"]);
    mixed()
        .with("cluster.node_groups.0.instance_types", ["m7g.large", "m7i.large"])
        .assert_refused(&[field, "m7i.large is amd64"]);

    mixed().with("facts.arm64.image.architecture", "amd64").assert_refused(&["stack.arm64.image.architecture"]);
    mixed().with("cluster.instance_type", "m7g.large").assert_refused(&["stack.arm64", "`instance_type`"]);
    arm64_controllers().with("facts.image.architecture", "amd64").assert_refused(&["stack.image.architecture"]);
}

#[test]
fn an_override_never_reaches_the_wrong_architecture() {
    let shared = mixed().with("cluster.downloads.runc", download("s3://mirror/one"));
    shared.assert_refused(&["`downloads.runc`", "`arm64/runc`"]);

    let template = shared.with("cluster.downloads.arm64/runc", download("s3://mirror/two")).template();
    assert!(user_data_of(&template, "WorkerTemplateWeb").contains("s3://mirror/one"));
    assert!(user_data_of(&template, "WorkerTemplateArm").contains("s3://mirror/two"));

    let with_runc = |url| arm64_controllers().with("cluster.downloads.runc", download(url));
    with_runc("s3://mirror/runc.amd64").assert_refused(&["`downloads.runc.url`", "`amd64/runc`"]);
    assert!(user_data(&with_runc("s3://amd64/runc").template()).contains("s3://amd64/runc"));
}
