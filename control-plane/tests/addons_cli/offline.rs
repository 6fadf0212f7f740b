//! `list` and `render`, and errors that need no API server.

use crate::project::{AWKWARD, PASSWORD, PASSWORD_BASE64, Project, find};
use e2d_testkit::binary_under_test;
use k8s_openapi::api::core::v1::Secret;
use serde_json::{Value, json};
use std::collections::BTreeSet;

fn addons(objects: &[Value]) -> BTreeSet<String> {
    objects
        .iter()
        .map(|object| object["metadata"]["labels"]["control-plane.e2d/addon"].as_str().unwrap().into())
        .collect()
}

fn containers(object: &Value) -> impl Iterator<Item = &Value> {
    ["containers", "initContainers"]
        .into_iter()
        .filter_map(|key| object["spec"]["template"]["spec"][key].as_array())
        .flatten()
}

#[test]
fn the_documented_example_renders_deterministically() {
    let project = Project::new();
    project.write("example.yaml", include_str!("../../../docs/reference/clusters.yaml"));
    let render = || project.run("render --file example.yaml --cluster tools", 0);
    let [yaml, notes] = render();
    assert!(yaml.contains("controller.tools.acme-aws-us-east-1-shop-prod.example.com") && !yaml.contains("${"));
    assert_eq!([yaml, notes], render());
}

#[test]
fn every_workload_has_its_own_account_requests_and_a_pinned_image() {
    let objects = Project::new().render("");
    let mut accounts = BTreeSet::new();
    for workload in objects.iter().filter(|object| containers(object).next().is_some()) {
        let account = workload["spec"]["template"]["spec"]["serviceAccountName"].as_str().unwrap();
        find(&objects, "ServiceAccount", account);
        assert!(accounts.insert(account), "{account} is shared");
        for container in containers(workload) {
            let requests = &container["resources"]["requests"];
            assert!(requests["cpu"].is_string() && requests["memory"].is_string(), "{container}");
            assert!(container["image"].as_str().unwrap().rsplit_once(':').unwrap().1.contains('.'), "{container}");
        }
    }
    assert_eq!(accounts.len(), 21);
}

#[test]
fn every_service_targets_a_port_of_its_workload() {
    let objects = Project::new().render("");
    for service in objects.iter().filter(|object| object["kind"] == "Service") {
        let selects = |object: &&Value| object["spec"]["template"]["metadata"]["labels"] == service["spec"]["selector"];
        let ports = containers(objects.iter().find(selects).unwrap()).next().unwrap()["ports"].as_array().unwrap();
        for port in service["spec"]["ports"].as_array().unwrap() {
            assert!(ports.iter().any(|target| target["name"] == port["targetPort"]), "{service}");
        }
    }
}

#[test]
fn every_addon_is_documented_and_has_an_off_switch() {
    let project = Project::new();
    for addon in serde_json::from_str::<Vec<Value>>(&project.run("list -o json", 0)[0]).unwrap() {
        let name = addon["name"].as_str().unwrap();
        assert!(include_str!("../../../docs/kubernetes/addons.md").contains(&format!("| `{name}` |")), "{name}");
        let expected = (name != "helm-charts").then(|| name.to_owned());
        assert_eq!(addons(&project.only(name).render("--show-secrets")), expected.into_iter().collect());
    }
}

#[test]
fn top_level_switches_work_and_only_aws_needs_facts() {
    let project =
        Project::new().with("facts", json!({})).with("addons", json!({"aws": false, "enabled": {"datadog": true}}));
    let project = project.with("load_balancer_services", false);
    let enabled = addons(&project.with("enable_coredns", false).with("install_default_services", false).render(""));
    let expected = "cross-cluster-roles datadog kube-network-policies kube-proxy kubelet-roles metrics-server \
        monitoring-roles namespaces node-feature-discovery sealed-secrets traefik";
    assert_eq!(Vec::from_iter(enabled).join(" "), expected);
    // Forgetting the facts must not disable, and so prune, the Pod network.
    project.with("addons.aws", true).check("render", 78, &["AddonConfigInvalid", "--facts"]);
}

#[test]
fn the_default_storage_class_retains_disks_only_on_request() {
    let defaults = |project: Project| -> Value {
        let mut objects = project.render("");
        objects.retain(|one| one["metadata"]["annotations"]["storageclass.kubernetes.io/is-default-class"] == "true");
        objects.iter().map(|class| json!([class["metadata"]["name"], class["reclaimPolicy"]])).collect()
    };

    assert_eq!(defaults(Project::new().with("addons.enabled", json!({}))), json!([["ebs-sc", null]]));
    assert_eq!(defaults(Project::new().with("addons.enabled.ebs-retain", true)), json!([["ebs-retain", "Retain"]]));
}

/// `up` waits for the add-ons before there is any worker.
#[test]
fn every_deployment_tolerates_controllers() {
    for deployment in Project::new().render("").iter().filter(|object| object["kind"] == "Deployment") {
        let tolerations = deployment["spec"]["template"]["spec"]["tolerations"].as_array().unwrap();
        for taint in ["node-role.kubernetes.io/control-plane", "node-role.kubernetes.io/master"] {
            assert!(tolerations.iter().any(|item| item["key"] == taint), "{}: {taint}", deployment["metadata"]["name"]);
        }
    }
}

/// Otherwise a Pod in `kube-system`, or one with an `emptyDir`, keeps the autoscaler from removing its worker.
#[test]
fn every_deployment_that_can_run_on_a_worker_is_evictable() {
    let objects = Project::new().render("");
    for deployment in objects.iter().filter(|object| object["kind"] == "Deployment") {
        let (name, pod) = (&deployment["metadata"]["name"], &deployment["spec"]["template"]);
        let is_on_controllers = pod["spec"]["nodeSelector"]["node-role.kubernetes.io/control-plane"].is_string();
        let has_budget = objects.iter().any(|object| {
            object["kind"] == "PodDisruptionBudget" && object["spec"]["selector"] == deployment["spec"]["selector"]
        });
        let is_marked = pod["metadata"]["annotations"]["cluster-autoscaler.kubernetes.io/safe-to-evict"] == "true";
        assert!(is_on_controllers || has_budget || is_marked, "{name}");
    }
}

#[test]
fn every_workload_is_in_a_namespace_that_pod_security_exempts() {
    for workload in Project::new().render("").iter().filter(|object| containers(object).next().is_some()) {
        let namespace = workload["metadata"]["namespace"].as_str().unwrap();
        assert!(addons::HOST_ACCESS_NAMESPACES.contains(&namespace), "{}", workload["metadata"]);
    }
}

#[test]
fn a_prerelease_of_a_newer_minor_gets_its_own_proxy_and_the_newest_autoscaler() {
    let images = ["registry.k8s.io/kube-proxy:v1.38.0-rc.0", "autoscaling/cluster-autoscaler:v1.37."];
    Project::new().check("render --kubernetes-version 1.38.0-rc.0", 0, &images);
}

#[test]
fn the_autoscaler_selects_only_groups_of_its_own_environment() {
    Project::new().check("render", 0, &["asg:tag=thunder:service=k8s-agents,thunder:role=tools,thunder:sysenv=prod"]);
}

#[test]
fn without_facts_only_online_commands_ask_aws() {
    let project = Project::new();
    project.run("list", 0);
    for (command, asks_aws) in [("addons render", false), ("addons plan", true)] {
        let mut command = project.tool(binary_under_test("control-plane").as_str(), command);
        let output = command.env("AWS_ENDPOINT_URL", "http://127.0.0.1:1").output().unwrap();
        let error = String::from_utf8(output.stderr).unwrap();
        assert!(!output.status.success() && error.contains("--facts"), "{error}");
        assert_eq!(error.contains("deployed stack"), asks_aws, "{error}");
    }
}

#[test]
fn user_values_stay_text() {
    let objects = Project::new().render("--show-secrets");
    let login = find(&objects, "Secret", "login");
    assert_eq!(login["metadata"]["annotations"]["note"], AWKWARD);
    assert_eq!(login["data"]["password"], PASSWORD_BASE64);
    let webhook: Secret =
        serde_json::from_value(find(&objects, "Secret", "aws-node-termination-handler").clone()).unwrap();
    assert_eq!(webhook.data.unwrap()["WEBHOOK_TEMPLATE"].0, AWKWARD.as_bytes());
}

#[test]
fn the_corefile_has_both_domains_and_one_block_per_peer() {
    let peers = json!([
        {"sysenv": "eu", "resolver": "10.1.0.10"},
        {"sysenv": "us", "resolver": "10.2.0.10", "domain": "us.example"},
        {"sysenv": "eu", "resolver": "10.1.0.11"},
    ]);
    let objects = Project::new().with("coredns_domains", peers).render("");
    let corefile = find(&objects, "ConfigMap", "coredns")["data"]["Corefile"].as_str().unwrap();
    assert!(corefile.contains("kubernetes tools.thunder cluster.local in-addr.arpa ip6.arpa {"), "{corefile}");
    let blocks = "}\neu.thunder:53 {\n    errors\n    cache 30\n    forward . 10.1.0.10 10.1.0.11\n}\nus.example:53 {";
    assert!(corefile.contains(blocks), "{corefile}");
    assert_eq!(find(&objects, "Service", "coredns")["spec"]["clusterIP"], "10.96.0.10");
}

#[test]
fn iam_mappings_drop_role_paths() {
    let objects = Project::new().render("");
    let roles: Value =
        serde_saphyr::from_str(find(&objects, "ConfigMap", "aws-auth")["data"]["mapRoles"].as_str().unwrap()).unwrap();
    assert_eq!(roles[0]["username"], "system:node:{{SessionName}}");
    let arn = "arn:aws:iam::123456789012:role/web";
    assert_eq!(roles[4], json!({"rolearn": arn, "username": "iam-web-{{SessionName}}", "groups": ["iam:web"]}));
}

#[test]
fn images_and_fields_can_be_overridden() {
    let pinned = format!("example.com/dns@sha256:{}", "ab".repeat(32));
    let pod = json!({"containers": [{"name": "coredns", "resources": {"limits": null, "requests": {"cpu": "2"}}}]});
    let objects = Project::new()
        .with("addons.image_registry", "mirror:5000/k8s")
        .with("addons.images.coredns", pinned.as_str())
        .with(
            "addons.patches",
            json!([{"object": "Deployment kube-system/coredns", "merge": {"spec": {"template": {"spec": pod}}}}]),
        )
        .render("--kubernetes-version v1.35.4");
    let first = |kind, name| containers(find(&objects, kind, name)).next().unwrap();
    assert_eq!(first("Deployment", "coredns")["image"], pinned);
    assert_eq!(first("Deployment", "coredns")["resources"], json!({"requests": {"cpu": "2", "memory": "70Mi"}}));
    assert_eq!(first("DaemonSet", "kube-proxy")["image"], "mirror:5000/k8s/kube-proxy:v1.35.4");
    assert_eq!(
        first("Deployment", "cluster-autoscaler")["image"],
        "mirror:5000/k8s/autoscaling/cluster-autoscaler:v1.35.2"
    );
}

#[test]
fn a_bad_value_names_the_addon_and_object() {
    let chart =
        json!({"chart": "web", "namespace": "shop", "repo": "https://example.com", "version": "1", "values": {}});
    let project = Project::new().with("extra_helm_charts", json!([chart]));
    let patch = |merge| json!([{"object": "IngressClass traefik", "merge": merge}]);
    let (corefile, auth) =
        ("coredns: ConfigMap kube-system/coredns", "iam-authenticator: ConfigMap kube-system/aws-auth");
    let ingress = "traefik: RoleBinding: ingress_namespaces";
    for (path, value, location) in [
        ("coredns_domains", json!([{"sysenv": AWKWARD, "resolver": "10.1.0.10"}]), corefile),
        ("coredns_domains", json!([{"sysenv": "tools", "resolver": "10.1.0.10"}]), corefile),
        ("coredns_domains", json!([{"sysenv": "node.tools", "resolver": "10.1.0.10"}]), corefile),
        ("facts.controller_addresses", (1..=13).map(|host| format!("10.0.0.{host}")).collect(), corefile),
        ("addons.dns_upstreams", json!(["10.96.0.10"]), corefile),
        ("addons.iam_roles.0.name", json!("{{SessionName}}"), auth),
        ("addons.iam_roles.0.name", json!("web"), auth),
        ("addons.iam_roles.0.arn", json!("readers"), auth),
        ("addons.api_host", json!(AWKWARD), "kube-proxy: DaemonSet kube-system/kube-proxy"),
        ("ingress_namespaces", json!(["kube-system"]), ingress),
        ("ingress_namespaces", json!(["a,kube-system"]), ingress),
        ("addons.patches", patch(json!({"metadata": 1})), "traefik: IngressClass traefik"),
        ("addons.patches", patch(json!({"metadata": {"labels": []}})), "traefik: IngressClass traefik"),
        ("extra_namespaces", json!(["a/b"]), "namespaces: Namespace a/b"),
        ("extra_secrets.0.string_data", json!({"a b": PASSWORD}), "secrets: Secret: search/login"),
        ("extra_helm_charts", json!([chart, chart]), "helm-charts: Release shop/web"),
        ("extra_helm_charts.0.chart", json!("--debug"), "helm-charts: Release shop/--debug"),
        ("extra_helm_charts.0.version", json!(AWKWARD), "helm-charts: Release shop/web"),
        (
            "extra_helm_charts.0.repo",
            json!(format!("https://me:{PASSWORD}@example.com")),
            "helm-charts: Release shop/web",
        ),
        ("facts.pod_subnets", json!({"eu-west-1a": "subnet-1"}), "aws-vpc-cni: ENIConfig"),
        ("facts.addon_role_arns", json!({}), "ebs-csi: Deployment kube-system/ebs-csi-controller"),
    ] {
        let project = project.only(location.split_once(':').unwrap().0).with("addons.enabled.kube2iam", true);
        project.with(path, value).check("render", 78, &[&format!("AddonConfigInvalid: add-on {location}")]);
    }
    project.with("addons.enabled.treafik", false).check("list", 78, &["InvalidClusterFile", "treafik"]);
    project.with("addons.images.traefik", "traefik").check("list", 78, &["InvalidClusterFile", "add-on traefik"]);
    project.with("facts.cluster", "other").check("render", 78, &["AddonConfigInvalid", "other"]);
    for fact in ["public_pod_subnets", "web_identity", "pod_subnets"] {
        project.with(&format!("facts.{fact}"), "yes").check("render", 78, &[&format!("facts.json: {fact}: ")]);
    }
    project.with("facts.web_identty", true).check("render", 78, &["web_identty", "web_identity"]);
}

#[test]
fn a_malformed_kubeconfig_is_not_quoted() {
    let project = Project::new();
    project.write("kubeconfig", &format!("users: [{{token: {PASSWORD}"));
    project.check("plan", 1, &["AddonAccessDenied"]);
}
