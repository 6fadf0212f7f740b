//! Invalid input is rejected with its cause, and user-supplied text is never expanded by CloudFormation or the shell.

use crate::project::{Project, user_data};
use serde_json::{Value, json};
use std::process::Command;

#[test]
fn invalid_input_is_refused_with_the_cause_and_a_hint() {
    let networks: Vec<String> = (0..40).map(|n| format!("172.16.{}.0/24", 2 * n)).collect();
    let prefixes: Vec<String> = (0..60).map(|n| format!("{n:040}")).collect();
    let one_zone = ["subnet-1", "subnet-2", "subnet-3"].map(|id| json!({"id": id, "zone": "a"}));
    for (path, value, expected) in [
        ("cluster.service_cidr", json!("10.24.8.0/21"), ["CidrOverlap", "10.24.0.0/17"]),
        ("facts.vpc_cidrs", json!(["10.0.0.0/16", "10.24.201.0/24"]), ["CidrOverlap", "10.24.201.0/24"]),
        ("cluster.service_cidr", json!("10.24.192.0/22"), ["InvalidClusterFile", "another cluster"]),
        ("facts.subnets", json!(one_zone), ["TooFewZones", "us-east-1a"]),
        ("facts.subnets.0.zone", json!("eu-west-1a"), ["eu-west-1a", "region us-east-1"]),
        ("facts.current_subnets", json!(["subnet-0a1b2c3d4e5f60011"]), ["ControllersChanged", "controller_count"]),
        ("facts.vpc", json!("vpc-1"), ["InvalidFactsFile", "unknown field `vpc`"]),
        ("file.vpc_id", json!("vpc-1"), ["vpc-1", "facts file"]),
        ("cluster.controller_count", json!(2), ["InvalidClusterFile", "1, 3 or 5"]),
        ("cluster.kubernetes_version", json!("1.22.4"), ["InvalidClusterFile", "1.34"]),
        ("cluster.agent_name_prefixes", json!(["k8s-"]), ["agent_name_prefixes", "controller's name"]),
        ("cluster.agent_name_prefixes", json!(["*"]), ["agent_name_prefixes", "a-z"]),
        ("cluster.agent_name_prefixes", json!(prefixes), ["StackLimitExceeded", "trust policy"]),
        ("cluster.api_access_cidrs", json!(networks), ["StackLimitExceeded", "ControllerSecurityGroup"]),
        ("cluster.api_access_cidrs", json!(["192.0.2.1/8"]), ["api_access_cidrs", "host bits"]),
    ] {
        Project::new().with(path, value).assert_refused(&expected);
    }
}

#[test]
fn limits_of_aws_do_not_apply_to_config_check() {
    for (path, value, expected) in [
        ("cluster.api_port", json!(2379), "api_port"),
        ("cluster.dd_forward_audit_logs", json!(true), "dd_forward_audit_logs"),
        ("cluster.docker_registry_cache", json!("https://a:b@mirror"), "credentials"),
        ("cluster.rootfs_size_gb", json!(0), "rootfs_size_gb"),
        ("cluster.rootfs_iops", json!(10_001), "between 3000 and 10000"),
        ("cluster.rootfs_throughput_mib", json!(751), "between 125 and 750"),
        ("cluster.service_cidr", json!("fd00::/112"), "IPv4"),
        ("file.public_base_domain", Value::Null, "public_base_domain"),
        ("file.purpose", json!("p".repeat(30)), "backups_bucket"),
        ("file.tag_namespace", json!("aws"), "reserved"),
        ("file.ssh_users", json!([{"name": "a", "ssh_authorized_keys": ["k".repeat(17_000)]}]), "16384"),
    ] {
        let project = Project::new().with(path, value);
        project.assert_refused(&["InvalidStackConfig", expected]);
        project.run("config check", 0);
    }
}

#[test]
fn names_and_tags_cannot_hold_references() {
    let paths = "cluster.name cluster.cluster_domain cluster.instance_type file.ami_id file.backups_bucket \
        file.hosted_zone_id file.key_pair file.phase file.prompt_color file.public_base_domain file.purpose file.region \
        file.sysenv file.tag_separator file.team facts.image.root_device facts.subnets.0.id facts.vpc_id";
    for path in paths.split(' ') {
        for text in ["${AWS::AccountId}", "{{resolve:ssm:a}}"] {
            Project::new().with("file.sysenv", "prod").with(path, text).assert_refused(&[text]);
        }
    }
}

#[test]
fn ssh_keys_stay_text_for_cloudformation_and_bash() {
    let key = "ssh-ed25519 AAAA ${AWS::Region} {{resolve:ssm:a}} {{{resolve:ssm:b}} $(echo c) `echo d` '\\\" é\nEND";
    let template =
        Project::new().with("file.ssh_users", json!([{"name": "ada", "ssh_authorized_keys": [key]}])).template();
    assert!(["Fn::Sub", "{{resolve:", "${AWS::"].iter().all(|syntax| !template.to_string().contains(syntax)));
    let script = user_data(&template);
    let call = script.lines().find(|line| line.starts_with("add_user ada ")).unwrap();
    let output = Command::new("bash").args(["-c", &format!("add_user() {{ printf %s \"$2\"; }}; {call}")]).output();
    assert_eq!(String::from_utf8(output.unwrap().stdout).unwrap(), key);
}
