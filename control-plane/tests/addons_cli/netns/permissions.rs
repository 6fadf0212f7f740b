//! Checks each account's permissions with access reviews, as `kubectl auth can-i` does.

use super::server::Server;
use crate::project::Project;
use e2d_testkit::wait_for;
use serde_json::json;
use std::time::Duration;

/// Service account or @group | allowed | denied. A request is `VERB RESOURCE[.GROUP][/SUBRESOURCE] [NAMESPACE [NAME]]`.
const TABLE: &str = "\
aws-load-balancer-controller | patch services, watch ingresses.networking.k8s.io | patch ingresses.networking.k8s.io, patch nodes
aws-node | watch eniconfigs.crd.k8s.amazonaws.com | update nodes
aws-node-termination-handler | create pods/eviction, patch nodes | delete nodes
cluster-autoscaler | list resourceslices.resource.k8s.io, update nodes | update configmaps kube-system aws-auth
coredns | watch endpointslices.discovery.k8s.io, list services | update services
coredns-autoscaler | update deployments.apps/scale kube-system coredns | update deployments.apps/scale kube-system headlamp
datadog-cluster-agent | list pods, update secrets kube-system webhook-certificate | get secrets kube-system monitoring-secret
ebs-csi-controller | create persistentvolumes | update leases.coordination.k8s.io kube-system kube-scheduler
ebs-csi-node | get nodes | patch nodes, delete persistentvolumes
headlamp | | list pods, list namespaces
kube-network-policies | watch pods, watch namespaces, watch networkpolicies.networking.k8s.io | patch pods
kube-proxy | watch services, watch endpointslices.discovery.k8s.io | list pods
kube-state-metrics | list deployments.apps | list configmaps
kube2iam | watch pods, watch namespaces | patch namespaces
metrics-server | get nodes/metrics, get configmaps kube-system extension-apiserver-authentication | list configmaps
nfd-gc | delete nodefeatures.nfd.k8s-sigs.io | patch nodes
nfd-master | patch nodes | delete nodes
nfd-worker | create nodefeatures.nfd.k8s-sigs.io kube-system | patch nodes
pod-identity-webhook | get serviceaccounts, watch serviceaccounts | create certificatesigningrequests.certificates.k8s.io
sealed-secrets-controller | list secrets, create secrets | delete sealedsecrets.bitnami.com
thunder-controller-monitoring | get nodes/stats | get secrets kube-system datadog, get secrets kube-system monitoring-secret
thunder-cross-cluster-admin | list pods, create deployments.apps frontend | create deployments.apps kube-system
thunder-node-monitoring | get nodes/stats | get secrets kube-system datadog
traefik | list secrets, watch ingresses.networking.k8s.io, watch middlewares.traefik.io | update secrets
@system:bootstrappers | | get secrets kube-system monitoring-secret, get secrets kube-system node-secrets
@system:nodes | get secrets kube-system node-secrets, get secrets kube-system monitoring-secret | get secrets kube-system datadog
@system:nodes | create certificatesigningrequests.certificates.k8s.io/selfnodeclient | update certificatesigningrequests.certificates.k8s.io/approval
@iam:readers | list pods, list pods.metrics.k8s.io | delete pods frontend
@iam:web | create deployments.apps frontend | list pods backend";

/// Denied unless a row allows it.
const PRIVILEGED: [&str; 6] = [
    "* *.*",
    "list secrets",
    "get nodes/proxy",
    "create pods kube-system",
    "create serviceaccounts/token kube-system",
    "create clusterrolebindings.rbac.authorization.k8s.io",
];

pub(super) fn accounts_have_least_privilege(_: &Project, server: &Server) {
    for account in server.get("/api/v1/serviceaccounts")["items"].as_array().unwrap() {
        let name = account["metadata"]["name"].as_str().unwrap();
        assert!(TABLE.lines().any(|row| row.starts_with(&format!("{name} |"))), "{name} has no row");
    }
    for row in TABLE.lines() {
        let cells: Vec<&str> = row.split('|').map(str::trim).collect();
        let subject = cells[0];
        for request in cells[1].split_terminator(", ") {
            // Role aggregation is asynchronous.
            wait_for(Duration::from_secs(30), subject, || can(server, subject, request).then_some(()).ok_or(request))
                .unwrap();
        }
        for request in cells[2].split(", ").chain(PRIVILEGED.into_iter().filter(|request| !cells[1].contains(request)))
        {
            assert!(!can(server, subject, request), "{subject} can {request}");
        }
    }
}

pub(super) fn traefik_reads_only_the_listed_namespaces(project: &Project, server: &Server) {
    let limited = project.with("ingress_namespaces", json!(["frontend"]));
    let check = |requests: &[&str], expected: bool| {
        for request in requests {
            // The authorizer reads from a cache.
            let has_settled = || (can(server, "traefik", request) == expected).then_some(()).ok_or(*request);
            wait_for(Duration::from_secs(30), "the authorizer", has_settled).unwrap();
        }
    };
    limited.run("apply --no-wait", 0);
    check(&["list secrets", "get secrets kube-system monitoring-secret", "list secrets backend"], false);
    check(&["list secrets frontend", "watch ingressroutes.traefik.io kube-public"], true);
    check(&["watch nodes", "watch ingressclasses.networking.k8s.io"], true);
    project.run("apply --no-wait", 0);
    check(&["list secrets"], true);
}

/// Submits each workload's Pod to a namespace that enforces the `restricted` standard.
pub(super) fn all_but_node_agents_and_datadog_are_restricted(project: &Project, server: &Server) {
    let metadata = json!({"name": "strict", "labels": {"pod-security.kubernetes.io/enforce": "restricted"}});
    server.request("POST", "/api/v1/namespaces", &json!({"metadata": metadata}));
    server.request("POST", "/api/v1/namespaces/strict/serviceaccounts", &json!({"metadata": {"name": "default"}}));
    for workload in project.with("facts.web_identity", true).render("") {
        let mut spec = workload["spec"]["template"]["spec"].clone();
        if spec.is_null() {
            continue;
        }
        spec["serviceAccountName"] = "default".into();
        let pod = json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "test"}, "spec": spec});
        project.write("pod.json", &pod.to_string());
        let output =
            project.tool("kubectl", "create --namespace strict --dry-run=server -f pod.json").output().unwrap();
        let (name, error) = (&workload["metadata"]["name"], String::from_utf8(output.stderr).unwrap());
        if workload["kind"] == "DaemonSet" || name == "datadog-cluster-agent" {
            assert!(error.contains("violates PodSecurity"), "{name}: {error}");
        } else {
            assert!(output.status.success(), "{name}: {error}");
        }
    }
}

fn can(server: &Server, subject: &str, request: &str) -> bool {
    let words: Vec<&str> = request.split(' ').collect();
    let (resource, subresource) = words[1].split_once('/').unwrap_or((words[1], ""));
    let (resource, group) = resource.split_once('.').unwrap_or((resource, ""));
    let (user, membership) = match subject.strip_prefix('@') {
        Some(name) => ("member".to_owned(), name),
        None => (format!("system:serviceaccount:kube-system:{subject}"), "system:serviceaccounts"),
    };
    let review = json!({"spec": {
        "user": user,
        "groups": ["system:authenticated", membership],
        "resourceAttributes": {
            "verb": words[0], "group": group, "resource": resource, "subresource": subresource,
            "namespace": words.get(2), "name": words.get(3),
        },
    }});
    server.request("POST", "/apis/authorization.k8s.io/v1/subjectaccessreviews", &review)["status"]["allowed"]
        .as_bool()
        .unwrap()
}
