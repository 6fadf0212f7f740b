//! The starter file and the documented examples.

use crate::project::{ENVIRONMENT, FACTS, ids, properties, run};
use e2d_testkit::repository_path;
use serde_json::{Value, json};

#[test]
fn the_starter_file_is_valid_and_never_overwritten() {
    let directory = tempfile::tempdir().unwrap();
    let run = |arguments, exit| run(directory.path(), arguments, exit);
    assert!(run("init --cluster a\"\nb:", 78).contains("DNS label"));
    assert!(run("init --region us-east-1a", 78).contains("region"));
    run("init", 0);
    assert!(run("init --cluster other", 1).contains("ClusterFileExists"));
    assert_eq!(run("config check", 0), "dev: valid\n");
    fs_err::write(directory.path().join("facts.json"), FACTS).unwrap();
    assert!(run("template --facts facts.json", 0).contains("controller.dev.internal"));
}

/// Returns the file that `init` writes, and its template.
#[cfg(test)]
fn init(arguments: &str) -> (Value, Value) {
    let directory = tempfile::tempdir().unwrap();
    run(directory.path(), &format!("init {arguments}"), 0);
    let file = fs_err::read_to_string(directory.path().join("clusters.yaml")).unwrap();
    let template = run(directory.path(), "template --placeholders", 0);
    (serde_saphyr::from_str(&file).unwrap(), serde_json::from_str(&template).unwrap())
}

#[test]
fn allow_gives_a_complete_cluster_in_the_default_vpc() {
    let (file, template) = init("--region eu-west-1 --allow 198.51.100.7 --allow 192.0.2.0/24");
    let cluster = &file["clusters"][0];
    assert_eq!((&file["vpc_id"], &file["subnet_ids"]), (&json!("default"), &Value::Null));
    assert_eq!(cluster["api_access_cidrs"], json!(["198.51.100.7/32", "192.0.2.0/24"]));
    assert_eq!((&cluster["workload_identity"], &cluster["pod_security"]), (&json!(true), &json!("baseline")));
    assert_eq!(cluster["addons"]["enabled"], json!({"ebs-retain": true, "kube-dns": true, "kube2iam": false}));
    assert_eq!(ids(&template, "AWS::AutoScaling::AutoScalingGroup").len(), 4);
    assert_eq!(properties(&template, "LoadBalancer")["Scheme"], "internet-facing");
    let rules = properties(&template, "LoadBalancerSecurityGroup")["SecurityGroupIngress"].to_string();
    assert!(rules.contains("198.51.100.7/32") && !rules.contains("0.0.0.0/0"), "{rules}");
}

#[test]
fn private_subnets_get_an_internal_load_balancer() {
    let (file, template) = init("--subnet-ids subnet-0a,subnet-0b,subnet-0c --allow 10.8.0.0/16");
    assert_eq!(file["vpc_id"], Value::Null);
    assert_eq!(properties(&template, "LoadBalancer")["Scheme"], "internal");
}

#[test]
fn without_allow_there_are_only_controllers() {
    let (file, template) = init("--region eu-west-1");
    assert_eq!((&file["vpc_id"], &file["subnet_ids"]), (&Value::Null, &json!([])));
    assert_eq!(ids(&template, "AWS::AutoScaling::AutoScalingGroup").len(), 3);
    assert_eq!(ids(&template, "AWS::ElasticLoadBalancingV2::LoadBalancer"), [""; 0]);
}

#[test]
fn partitions_without_cloudfront_keep_kube2iam() {
    for region in ["us-gov-west-1", "cn-north-1"] {
        let cluster = &init(&format!("--region {region} --allow 198.51.100.7")).0["clusters"][0];
        assert_eq!(cluster["workload_identity"], Value::Null);
        assert_eq!(cluster["addons"], json!({"enabled": {"ebs-retain": true, "kube-dns": true}}));
    }
}

#[test]
fn a_bad_range_is_refused_and_nothing_is_written() {
    let directory = tempfile::tempdir().unwrap();
    for (range, expected) in [("198.51.100.7/24", "198.51.100.0/24"), ("2001:db8::/32", "IPv4"), ("home", "IPv4")] {
        let error = run(directory.path(), &format!("init --allow {range}"), 2);
        assert!(error.contains("--allow") && error.contains(expected), "{error}");
    }
    assert!(!directory.path().join("clusters.yaml").exists());
}

#[test]
fn both_example_clusters_render_and_share_one_backups_stack() {
    let reference = repository_path("docs/reference").into_std_path_buf();
    let [first, second] = [ENVIRONMENT, "tools"].map(|name| {
        let command = format!("template --facts facts.json --cluster {name}");
        let template: Value = serde_json::from_str(&run(&reference, &command, 0)).unwrap();
        assert_eq!(template["Outputs"]["Name"]["Value"], name);
        run(&reference, &format!("{command} --stack backups"), 0)
    });
    assert_eq!(first, second);
}

#[test]
fn opt_in_regions_have_their_own_cni_registry() {
    for (region, registry) in [
        ("eu-central-2", "900612956339.dkr.ecr.eu-central-2.amazonaws.com/"),
        ("cn-north-1", "918309763551.dkr.ecr.cn-north-1.amazonaws.com.cn/"),
    ] {
        let directory = tempfile::tempdir().unwrap();
        run(directory.path(), &format!("init --region {region}"), 0);
        assert!(run(directory.path(), "addons render --placeholders", 0).contains(registry), "{region}");
    }
}

#[test]
fn an_unknown_region_asks_for_the_cni_registry() {
    let directory = tempfile::tempdir().unwrap();
    run(directory.path(), "init --region eu-east-9", 0);
    let error = run(directory.path(), "plan --offline", 78);
    assert!(error.contains("set `cni_registry`") && !error.contains("--facts"), "{error}");

    let path = directory.path().join("clusters.yaml");
    let file = fs_err::read_to_string(&path).unwrap();
    fs_err::write(path, file + "cni_registry: registry.example.com\n").unwrap();
    run(directory.path(), "plan --offline", 0);
}

#[test]
fn every_starter_file_has_the_same_kubernetes_version() {
    let version = |arguments| init(arguments).0["clusters"][0]["kubernetes_version"].as_str().unwrap().to_owned();
    assert_eq!(version("--cluster dev"), version("--allow 203.0.113.7/32"));
}
