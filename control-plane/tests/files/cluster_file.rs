//! Parsing, validation and Pulumi conversion of the cluster file.

use crate::workspace::Workspace;
use camino::Utf8PathBuf;
use control_plane::cluster::{self, ClusterFile};
use e2d_pki::cluster::ClusterCa;
use e2d_pki::{Ca, KeyType};
use std::collections::BTreeSet;
use std::error::Error;

fn read(text: &str) -> Result<ClusterFile, String> {
    let workspace = Workspace::new();
    let path = Utf8PathBuf::try_from(workspace.write("clusters.yaml", text).path("clusters.yaml")).unwrap();
    cluster::read(&path).map_err(|error| {
        let source = error.source().map_or_default(|source| format!(": {source}"));
        format!("{error}{source}").replace(path.as_str(), "clusters.yaml")
    })
}

const MINIMAL: &str = "clusters:\n- name: prod\n  service_cidr: 10.96.0.0/16\n";

#[test]
fn a_name_and_a_service_cidr_are_enough() {
    let file = read(MINIMAL).unwrap();
    let cluster = &file.clusters[0];
    assert_eq!(file.name(cluster).as_deref(), Some("prod"));
    assert_eq!(cluster.api_address().unwrap().to_string(), "10.96.0.1");
    assert_eq!(cluster.dns_address().unwrap().to_string(), "10.96.0.10");
    assert_eq!((cluster.api_port, file.endpoint(cluster)), (443, None));
}

#[test]
fn a_quoted_number_is_accepted() {
    let file = read(&format!("{MINIMAL}  api_port: \"6443\"\n")).unwrap();

    assert_eq!(file.clusters[0].api_port, 6443);
}

/// Older API servers use a plain name as their issuer, and the tokens that they signed must stay valid.
#[test]
fn a_legacy_service_account_issuer_is_accepted() {
    let file =
        read(&format!("{MINIMAL}  service_account_issuers: [kubernetes/serviceaccount, 'https://a.example'] \n"))
            .unwrap();
    assert_eq!(file.clusters[0].service_account_issuers, ["kubernetes/serviceaccount", "https://a.example"]);
}

#[test]
fn a_backup_lock_is_limited_and_equal_for_all_clusters() {
    let locked = |days: u32| format!("{MINIMAL}  backup_lock: {{days: {days}}}\n");
    read(&locked(3650)).unwrap();

    let too_long = read(&locked(3651)).unwrap_err();
    assert!(too_long.contains("`backup_lock.days` must be at most 3650"), "{too_long}");

    let unequal = read(&format!("{}- name: tools\n  service_cidr: 10.97.0.0/16\n", locked(7))).unwrap_err();
    assert!(unequal.contains("must have the same `backup_lock`"), "{unequal}");
}

#[test]
fn the_documented_example_is_valid() {
    let file = read(include_str!("../../../docs/reference/clusters.yaml")).unwrap();
    assert_eq!(file.endpoint(&file.clusters[1]).unwrap(), "controller.tools.acme-aws-us-east-1-shop-prod.example.com");
}

/// The Pulumi module took some settings from outside its stack file; the test adds them to the file.
#[test]
fn a_pulumi_stack_file_is_converted() {
    let old = include_str!("data/old.yaml");
    let known = "  k8s-controllers:namespace: co\n  k8s-controllers:purpose: sandbox\n  k8s-controllers:phase: dev\n  \
                 k8s-controllers:public_base_domain: example.com\n";
    let chart = "      extra_helm_charts:\n      - {chart: a, namespace: b, repo: c, version: '1', values: {probe: {http: null}}}\n      \
                 instance_type: c6a.xlarge\n";
    let old =
        old.replace("config:\n", &format!("config:\n{known}")).replace("      instance_type: c6a.xlarge\n", chart);
    let file = read(&old).unwrap();
    // A null removes a chart's default value, so it must be preserved.
    assert_eq!(file.clusters[0].extra_helm_charts[0].values["probe"], serde_json::json!({"http": null}));
    let names: Vec<_> = file.clusters.iter().map(|cluster| file.name(cluster).unwrap()).collect();
    assert_eq!(names, ["co-aws-us-west-2-sandbox-dev", "tools"]);
    let endpoints: Vec<_> = file.clusters.iter().map(|cluster| file.endpoint(cluster).unwrap()).collect();
    assert_eq!(
        endpoints,
        [
            "controller.co-aws-us-west-2-sandbox-dev.example.com",
            "controller.tools.co-aws-us-west-2-sandbox-dev.example.com"
        ]
    );
    assert_eq!((file.e2d_snapshot_retention_time, file.ami_name_prefix.as_str()), (Some(5), "oh-kubernetes-1.22"));
    assert!(file.clusters[0].enable_clusterip_routes && !file.clusters[1].enable_clusterip_routes);

    let secret = old
        .replace("      instance_type: c6a.xlarge\n", "      node_termination_webhook_url:\n        secure: v1:a:b\n");
    let refused = read(&secret).unwrap_err();
    assert!(refused.contains("'k8s-controllers:clusters[0].node_termination_webhook_url'"), "{refused}");

    // The Pulumi CLI stores values from the command line as strings.
    let lists = old.replace("retention_time: 5", "retention_time: '5'");
    let (before, clusters) = lists.split_once("k8s-controllers:clusters:\n").unwrap();
    let clusters: serde_json::Value = serde_saphyr::from_str(clusters).unwrap();
    let lists = format!("{before}k8s-controllers:clusters: '{clusters}'\n");
    assert_eq!(serde_saphyr::to_string(&read(&lists).unwrap()).unwrap(), serde_saphyr::to_string(&file).unwrap());

    // The serialized file has the current format, and round-trips.
    let shown = serde_saphyr::to_string(&file).unwrap();
    assert_eq!(serde_saphyr::to_string(&read(&shown).unwrap()).unwrap(), shown);
}

#[test]
fn a_stack_file_inherits_the_nearest_common_settings() {
    let temporary = tempfile::tempdir().unwrap();
    let root = Utf8PathBuf::try_from(temporary.path().to_owned()).unwrap();
    let write = |path: &str, text: &str| {
        std::fs::create_dir_all(root.join(path).parent().unwrap()).unwrap();
        std::fs::write(root.join(path), text).unwrap();
    };
    let (stack, inner) = ("repo/dev/stacks/Pulumi.k8s-controllers.yaml", "repo/dev/Thunder.common.yaml");
    let read = || cluster::read(&root.join(stack)).map_err(|error| error.to_string());
    write(stack, include_str!("data/old.yaml"));
    write("Thunder.common.yaml", "tag_namespace: outside");
    write("repo/.git", "");
    write(
        "repo/Thunder.common.yaml",
        "{namespace: co, phase: prod, public_base_domain: example.com, other: '{{ x }}'}",
    );
    write(inner, "purpose: sandbox\nphase: dev\n");
    write("repo/dev/stacks/Thunder.common.yaml", "# empty\n");
    let file = read().unwrap();
    assert_eq!(file.endpoint(&file.clusters[0]).unwrap(), "controller.co-aws-us-west-2-sandbox-dev.example.com");
    assert_eq!(file.tag_namespace, "thunder");

    for (text, expected) in [("phase: '{{ x }}'", "`phase` is a Jinja template"), ("- a", "expected a mapping")] {
        write(inner, text);
        let error = read().unwrap_err();
        assert!(error.contains(&format!("{inner}: {expected}")), "{error}");
    }

    let own = "config:\n  k8s-controllers:public_base_domain: a.example\n  k8s-controllers:sysenv: own\n";
    write(stack, &include_str!("data/old.yaml").replace("config:\n", own));
    assert_eq!(read().unwrap().namespace, None);
}

#[test]
fn long_cluster_names_get_distinct_valid_ca_names() {
    let example = include_str!("../../../docs/reference/clusters.yaml");
    let file = read(&example.replace("us-east-1", "ap-southeast-2")).unwrap();
    let names = [file.name(&file.clusters[0]).unwrap(), "a".repeat(63), "a".repeat(62) + "b"];
    let mut subjects = BTreeSet::new();
    for subject in names.iter().flat_map(|name| ClusterCa::ALL.map(|trust| trust.name(name, "test"))) {
        Ca::create(&subject, KeyType::EcdsaP256, "2026-01-01T00:00:00Z".parse().unwrap()).unwrap();
        assert!(subjects.insert(subject.to_string()), "{subject}");
    }
    let fits = "a".repeat(29);
    let unchanged = format!("Kubernetes Cluster {fits} Proxy Root CA 1");
    assert_eq!(ClusterCa::Aggregation.name(&fits, "test").common_name(), unchanged);
}

/// S22: each error names the mistake and the valid values.
#[test]
fn errors_name_the_mistake_and_the_fix() {
    let cluster = |lines: &str| format!("{MINIMAL}{lines}");
    let cases = [
        (String::new(), "clusters"),
        ("clusters: []".into(), "`clusters` is empty"),
        (
            cluster("  service_cdir: 10.0.0.0/16\n"),
            "line 4 (service_cdir): unknown field `service_cdir`; did you mean `service_cidr`?",
        ),
        (
            cluster("  cgroup_driver: sytemd\n"),
            "line 4 (cgroup_driver): unknown value `sytemd`; did you mean `systemd`?",
        ),
        (MINIMAL.replace("/16", "/33"), "line 3 (service_cidr): invalid IP address syntax"),
        (MINIMAL.replace("10.96.0.0/16", "10.96.0.7/16"), "did you mean 10.96.0.0/16?"),
        (MINIMAL.replace("/16", "/8"), "must be between /12 and /26"),
        (MINIMAL.replace("/16", "/30"), "must be between /12 and /26"),
        (cluster("  coredns_clusterip_index: 1\n"), "coredns_clusterip_index 1 must be at least 2"),
        (cluster("  coredns_clusterip_index: 70000\n"), "within 10.96.0.0/16"),
        (MINIMAL.replace("prod", "Prod"), "name \"Prod\" must be a DNS label"),
        (cluster("  api_sans: [api.example.com:443]\n"), "api_sans: "),
        (cluster("  cluster_domain: prod thunder\n"), "cluster_domain \"prod thunder\" must be a DNS name"),
        (format!("{MINIMAL}tag_namespace: a_b\n"), "tag_namespace \"a_b\" must be a DNS name"),
        (format!("{MINIMAL}public_base_domain: example..com\nsysenv: prod\n"), "API endpoint"),
        (format!("{MINIMAL}sysenv: Prod\n"), "environment name \"Prod\" must be a DNS label"),
        (format!("{MINIMAL}e2d_snapshot_retention_time: 400\n"), "between 1 and 365 days"),
        (MINIMAL.replace("prod", &"p".repeat(64)), "1-63 characters"),
        (MINIMAL.replace("- name: prod\n ", "-") + "namespace: a\nregion: b\nphase: c\n", "name needs `purpose`"),
        (MINIMAL.replace("- name: prod\n ", "-"), "`name` is required"),
        (cluster("- name: prod\n  service_cidr: 10.97.0.0/16\n"), "duplicate cluster name"),
        (cluster("- name: other\n  service_cidr: 10.96.128.0/17\n"), "overlap"),
        ("config:\n  k8s-controler:clusters: []\n".into(), "unknown key `k8s-controler:clusters`"),
        (
            "config:\n  k8s-controllers:clusters: [{name: prod, service_cidr: 10.0.0.0/16}]\n".into(),
            "`k8s-controllers:public_base_domain` is not set",
        ),
        ("tag_namespace: oh\nconfig: {}\n".into(), "unexpected top-level key `tag_namespace`"),
        (cluster("  docker_registry_cache: ftp://cache\n"), "must be an http or https URL"),
        (cluster("  service_account_issuers: ['own:issuer']\n"), "service_account_issuers entry \"own:issuer\""),
        (cluster("  wombat: 1\n"), "line 4 (wombat): unknown field `wombat`; expected one of: name, service_cidr"),
        (
            "config:\n  k8s-controllers:clusters: [{service_cidr: 10.0.0.0/16, instance_typ: x}]\n".into(),
            "clusters.yaml: unknown field `instance_typ`; did you mean `instance_type`?",
        ),
        ("x".repeat(2 << 20), "larger than 1048576 bytes"),
        ("clusters: [".into(), "cannot parse clusters.yaml"),
    ];
    for (text, expected) in cases {
        let error = read(&text).unwrap_err();
        assert!(error.contains(expected), "{expected:?} is not in {error}");
    }
}

#[test]
fn a_field_at_the_wrong_level_is_told_where_it_belongs() {
    for (line, place) in [
        ("  pod_iam_roles: {}", "it belongs in `clusters[].addons`"),
        ("  max_size: 3", "it belongs in `clusters[].node_groups[]`"),
        ("  vpc_id: default", "it belongs at the top level"),
        ("api_load_balancer: {}", "it belongs in `clusters[]`"),
    ] {
        let error = read(&format!("{MINIMAL}{line}\n")).unwrap_err();

        assert!(error.contains("line 4"), "{error}");
        assert!(error.contains(place), "{error}");
    }
}

#[test]
fn another_tools_field_or_form_is_told_ours() {
    for (line, expected) in [
        ("node_groups: [{name: a, instanceType: t3.large}]", "`instance_types`?"),
        ("node_groups: [{name: a, minSize: 1}]", "`min_size`?"),
        ("node_groups: [{name: a, maxSize: 1}]", "`max_size`?"),
        ("node_groups: [{name: a, desiredCapacity: 2}]", "use `min_size` and `max_size`"),
        ("node_groups: [{name: a, max_size: 1, taints: [{key: gpu}]}]", "line 4 (taints): each item"),
        ("node_groups:\n  - name: a\n    taints:\n    - key: gpu", "`KEY[=VALUE]:EFFECT`"),
        ("extra_secrets: [{name: a, namespace: b, data: {}}]", "use `string_data`"),
        ("addons: {enabled: {cert-manager: true}}", "`extra_helm_charts`"),
    ] {
        let error = read(&format!("{MINIMAL}  {line}\n")).unwrap_err();

        assert!(error.contains(expected), "{expected:?} is not in {error}");
    }
}

fn with_max_surge(value: &str) -> Result<ClusterFile, String> {
    read(&format!("{MINIMAL}  node_groups:\n  - name: web\n    max_size: 3\n    max_surge: {value}\n"))
}

#[test]
fn max_surge_is_a_number_or_a_percentage_that_rounds_up() {
    for (value, of_ten) in [("4", 4), ("'4'", 4), ("25%", 3), ("25 %", 3), ("1%", 1), ("\"100%\"", 10)] {
        let file = with_max_surge(value).unwrap();
        let copy = read(&serde_json::to_string(&file).unwrap()).unwrap();

        assert_eq!(file.clusters[0].node_groups[0].max_surge.unwrap().of(10), of_ten, "{value}");
        assert_eq!(copy.clusters[0].node_groups, file.clusters[0].node_groups);
    }
}

#[test]
fn an_invalid_max_surge_is_refused_with_its_range() {
    for value in ["0", "0%", "101%", "-1", "0.25", "70000", "all", "[1]"] {
        let error = with_max_surge(value).unwrap_err();

        assert!(error.contains("line 7 (max_surge): expected a number of workers"), "{value}: {error}");
    }
}
