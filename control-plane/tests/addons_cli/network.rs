//! The rendered Pod network, Service proxy and ingress controller.

use crate::project::{Project, avoids_controllers, find, pod, variable};
use serde_json::{Value, json};

fn traefik_flags(objects: &[Value]) -> Vec<&str> {
    let arguments = pod(objects, "DaemonSet", "traefik")["containers"][0]["args"].as_array().unwrap();
    arguments.iter().map(|flag| flag.as_str().unwrap()).collect()
}

#[test]
fn the_cni_translates_addresses_only_in_public_subnets() {
    for (is_public, external) in [(false, "true"), (true, "false")] {
        let objects = Project::new().with("facts.public_pod_subnets", is_public).render("");
        assert_eq!(variable(pod(&objects, "DaemonSet", "aws-node"), "AWS_VPC_K8S_CNI_EXTERNALSNAT"), Some(external));
    }
}

#[test]
fn kube_proxy_finds_the_controllers_without_dns() {
    let project = Project::new();
    let objects = project.render("");
    let proxy = pod(&objects, "DaemonSet", "kube-proxy");
    let host = variable(proxy, "KUBERNETES_SERVICE_HOST").unwrap();
    let aliases = ["10.24.0.11", "10.24.16.11", "10.24.32.11"].map(|ip| json!({"ip": ip, "hostnames": [host]}));
    assert_eq!(proxy["hostAliases"], json!(aliases));
    for other in
        [project.with("addons.api_host", "lb.example.com"), project.with("facts.controller_addresses", json!([]))]
    {
        assert!(pod(&other.render(""), "DaemonSet", "kube-proxy")["hostAliases"].is_null());
    }
}

#[test]
fn kube_proxy_keeps_pod_addresses_only_with_network_policy() {
    let proxy_flags = |objects: &[Value]| pod(objects, "DaemonSet", "kube-proxy")["containers"][0]["args"].clone();
    let hostname = "--hostname-override=$(NODE_NAME)";
    let mode = "--proxy-mode=iptables";

    let without = Project::new().with("network_policy", false).render("");
    assert_eq!(proxy_flags(&without), json!([hostname, mode, "--masquerade-all=true"]));
    assert!(without.iter().all(|object| object["metadata"]["name"] != "kube-network-policies"));

    let with = Project::new().render("");
    let veth = variable(pod(&with, "DaemonSet", "aws-node"), "AWS_VPC_K8S_CNI_VETHPREFIX").unwrap();
    let prefix = format!("--pod-interface-name-prefix={veth}");
    assert_eq!(proxy_flags(&with), json!([hostname, mode, "--detect-local-mode=InterfaceNamePrefix", prefix]));
    assert_eq!(pod(&with, "DaemonSet", "kube-network-policies")["tolerations"], json!([{"operator": "Exists"}]));
}

#[test]
fn traefik_runs_on_every_worker_and_no_controller() {
    let objects = Project::new().render("");
    let traefik = pod(&objects, "DaemonSet", "traefik");
    assert_eq!(traefik["tolerations"], json!([{"operator": "Exists"}]));
    assert!(avoids_controllers(traefik));
}

#[test]
fn traefik_can_be_limited_to_namespaces_and_still_sees_its_health_route() {
    let project = Project::new().only("traefik");
    assert!(!traefik_flags(&project.render("")).concat().contains("namespaces"));

    let objects = project.with("ingress_namespaces", json!(["shop", "default", "shop"])).render("");
    assert_eq!(find(&objects, "IngressRoute", "traefik-ping")["metadata"]["namespace"], "kube-public");
    for provider in ["kubernetesingress", "kubernetescrd"] {
        let flag = format!("--providers.{provider}.namespaces=default,kube-public,shop");
        assert!(traefik_flags(&objects).contains(&flag.as_str()), "{flag}");
    }
    let bindings = objects.iter().filter(|object| object["roleRef"]["name"] == "traefik");
    let namespaces: Value = bindings.map(|binding| binding["metadata"]["namespace"].clone()).collect();
    assert_eq!(namespaces, json!(["default", "kube-public", "shop"]));
}

#[test]
fn traefik_keeps_its_metrics_port_until_the_file_moves_it() {
    let project = Project::new().only("traefik");
    for (setting, port) in [(None, 9100), (Some(9101), 9101)] {
        let objects = project.with("ingress_metrics_port", setting).render("");
        assert!(traefik_flags(&objects).contains(&format!("--entrypoints.metrics.address=:{port}").as_str()));
        assert_eq!(pod(&objects, "DaemonSet", "traefik")["containers"][0]["ports"][3]["containerPort"], port);
    }

    project.with("ingress_metrics_port", 8080).check("render", 78, &["ingress_metrics_port"]);
}

#[test]
fn ingresses_get_the_load_balancers_name_unless_the_file_has_another() {
    let published = |project: &Project| {
        let objects = project.render("");
        let prefix = "--providers.kubernetesingress.ingressendpoint.hostname=";
        traefik_flags(&objects).into_iter().find_map(|flag| flag.strip_prefix(prefix).map(String::from))
    };

    let project = Project::new().only("traefik");
    assert_eq!(published(&project), None);

    let project = project.with("facts.load_balancer_hostname", "k8s-LoadB-1.elb.amazonaws.com");
    assert_eq!(published(&project).unwrap(), "k8s-loadb-1.elb.amazonaws.com");
    assert_eq!(published(&project.with("ingress_hostname", "example.com")).unwrap(), "example.com");
}

#[test]
fn coredns_keeps_its_immutable_selector_without_the_kube_dns_addon() {
    for (is_enabled, name) in [(false, "coredns"), (true, "kube-dns")] {
        let objects = Project::new().only("coredns").with("addons.enabled.kube-dns", is_enabled).render("");
        let labels = json!({"k8s-app": name});
        assert_eq!(find(&objects, "Deployment", "coredns")["spec"]["selector"]["matchLabels"], labels);
        for service in ["coredns", name] {
            assert_eq!(find(&objects, "Service", service)["spec"]["selector"], labels);
        }
    }
}

/// Every aggregated API server watches the `paramKind` of every policy, and is not ready until it may list that kind.
#[test]
fn no_admission_policy_has_parameters() {
    for object in Project::new().with("workload_identity", true).render("") {
        assert!(object["spec"]["paramKind"].is_null(), "{}", object["metadata"]["name"]);
    }
}
