//! Applying, updating, pruning and waiting. Each step starts from the state that the previous one left.

use super::server::Server;
use crate::project::{PASSWORD_BASE64, Project, find};
use addons::{Api, Applied, Connection, Helm};
use serde_json::{Value, json};
use std::io::{BufRead, BufReader};
use std::process::Stdio;
use std::time::Duration;

const APPLY: &str = "apply --no-wait";
const INVENTORY: &str = "/api/v1/namespaces/kube-system/configmaps/control-plane-addons";
const HEADLAMP: &str = "/apis/apps/v1/namespaces/kube-system/deployments/headlamp";
const SEARCH: &str = "/api/v1/namespaces/search";
const LOGIN: &str = "/api/v1/namespaces/search/secrets/login";

#[track_caller]
pub(super) fn assert_converged(project: &Project) {
    let [summary, progress] = project.run(APPLY, 0);
    assert!(summary.starts_with("0 changed"), "{summary}{progress}");
}

pub(super) fn a_rejected_object_fails_before_any_write(project: &Project, server: &Server) {
    let patch = json!([{"object": "Deployment kube-system/headlamp", "merge": {"spec": {"replicaz": 2}}}]);
    let expected = ["AddonObjectRejected: add-on dashboard: Deployment kube-system/headlamp", "replicaz"];
    project.only("dashboard").with("addons.patches", patch).check(APPLY, 1, &expected);
    project.only("secrets").check(APPLY, 1, &["AddonObjectRejected: add-on secrets: Secret search/login"]);
    project.only("dashboard").check("plan", 0, &["dashboard: create Service kube-system/headlamp", "3 to change"]);
    assert!(!server.has(INVENTORY) && !server.has("/api/v1/namespaces/kube-system/serviceaccounts/headlamp"));
}

pub(super) fn an_interrupted_apply_completes(project: &Project, server: &Server) {
    let mut child = project.command(APPLY).stderr(Stdio::piped()).spawn().unwrap();
    let lines: Vec<String> = BufReader::new(child.stderr.take().unwrap()).lines().take(8).map(Result::unwrap).collect();
    child.kill().unwrap();
    assert_eq!(child.wait().unwrap().code(), None, "{lines:?}");
    assert!(server.has(INVENTORY) && !server.has(HEADLAMP));
    project.check(APPLY, 0, &["create ENIConfig us-east-1a", "create Deployment kube-system/headlamp"]);

    let service = server.get("/apis/apiregistration.k8s.io/v1/apiservices/v1beta1.metrics.k8s.io");
    let secret = server.get("/api/v1/namespaces/kube-system/secrets/metrics-server-tls");
    assert_eq!(service["spec"]["caBundle"].as_str().unwrap(), secret["data"]["tls.crt"]);
    let webhook =
        server.get("/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations/pod-identity-webhook");
    let own = server.get("/api/v1/namespaces/kube-system/secrets/pod-identity-webhook-tls");
    assert_eq!(webhook["webhooks"][0]["clientConfig"]["caBundle"].as_str().unwrap(), own["data"]["tls.crt"]);
    assert_ne!(own["data"]["tls.crt"], secret["data"]["tls.crt"]);
    let proxy = server.get("/apis/apps/v1/namespaces/kube-system/daemonsets/kube-proxy");
    let image = proxy["spec"]["template"]["spec"]["containers"][0]["image"].as_str().unwrap();
    assert!(server.get("/version")["gitVersion"].as_str().unwrap().starts_with(image.split_once(':').unwrap().1));
}

pub(super) fn a_second_apply_changes_nothing(project: &Project, server: &Server) {
    // The DNS autoscaler does this.
    server.request(
        "PATCH",
        "/apis/apps/v1/namespaces/kube-system/deployments/coredns/scale",
        &json!({"spec": {"replicas": 5}}),
    );
    let state = || {
        let lists = ["/api/v1/secrets", "/api/v1/services", "/apis/apps/v1/deployments", "/apis/apps/v1/daemonsets"];
        (server.get(INVENTORY), lists.map(|path| server.get(path)["items"].take()))
    };
    let before = state();
    assert_converged(project);
    assert_eq!(state(), before);
}

pub(super) fn kubectl_accepts_the_rendered_yaml(project: &Project, server: &Server) {
    project.write("all.yaml", &project.run("render --show-secrets", 0)[0]);
    let arguments = "apply --server-side --validate=strict --dry-run=server --field-manager=control-plane-addons -o json -f all.yaml";
    let list: Value = serde_json::from_str(&server.run("kubectl", arguments)).unwrap();
    let login = find(list["items"].as_array().unwrap(), "Secret", "login");
    assert_eq!(login["metadata"]["annotations"], server.get(LOGIN)["metadata"]["annotations"]);
}

pub(super) fn a_switch_that_needs_a_manual_step_is_refused(project: &Project, server: &Server) {
    let without_kube_dns = project.with("addons.enabled.kube-dns", false);
    without_kube_dns.check(APPLY, 1, &["`addons.enabled.kube-dns: true`", "--selector k8s-app=kube-dns"]);

    let policies = "/apis/networking.k8s.io/v1/namespaces/kube-system/networkpolicies";
    server.request("POST", policies, &json!({"metadata": {"name": "deny"}, "spec": {"podSelector": {}}}));
    let without_enforcer = project.with("addons.enabled.kube-network-policies", false);
    without_enforcer.check("prune --yes", 78, &["NetworkPolicy kube-system/deny"]);
    assert!(server.has("/apis/apps/v1/namespaces/kube-system/daemonsets/kube-network-policies"));

    server.request("DELETE", &format!("{policies}/deny"), &json!({}));
    without_enforcer.check("prune --dry-run", 0, &["delete DaemonSet kube-system/kube-network-policies"]);
}

pub(super) fn a_conflict_needs_force(project: &Project, server: &Server) {
    let project = project.only("dashboard");
    server.request("PATCH", &format!("{HEADLAMP}?fieldManager=on-call"), &json!({"spec": {"replicas": 3}}));
    project.check(
        APPLY,
        1,
        &["AddonConflict: add-on dashboard: Deployment kube-system/headlamp", "on-call", ".spec.replicas"],
    );
    project.check("plan --force-conflicts --no-prune", 0, &[".spec.replicas: 3 -> 1"]);
    project.run("apply --no-wait --force-conflicts --no-prune", 0);
    assert_eq!(server.get(HEADLAMP)["spec"]["replicas"], 1);
    project.with("name", "other").with("facts", json!({})).check(APPLY, 78, &["AddonInventoryMismatch", "tools"]);
    assert!(server.has(LOGIN), "neither a failed apply nor --no-prune may prune");
}

pub(super) fn a_reapply_goes_on_past_a_conflict(project: &Project, server: &Server) {
    let service = "/api/v1/namespaces/kube-system/services/headlamp";
    let project = project.only("dashboard");
    let record = json!({"at": "2026-01-02T03:04:05Z", "prunes": true, "objects": project.render(""), "charts": []});
    let mut applied: Applied = serde_json::from_value(record).unwrap();

    server.request("PATCH", &format!("{HEADLAMP}?fieldManager=on-call"), &json!({"spec": {"replicas": 3}}));
    server.request("DELETE", service, &json!({}));

    let conflicts = server.runtime.block_on(async {
        let kubeconfig = project.path("kubeconfig").to_str().map(Into::into);
        let api = Api::new(Connection { kubeconfig, context: None }).await.unwrap();
        let helm = Helm::new("helm".into(), &api, Duration::ZERO);

        let conflicts = applied.remove_conflicts(&api).await.unwrap();
        let plan = addons::plan(&Box::pin(applied.observe(&api, &helm, "tools")).await.unwrap()).unwrap();
        Box::pin(addons::apply(&api, &helm, &plan, &|_| ())).await.unwrap();
        conflicts
    });

    assert_eq!(conflicts.len(), 1);
    assert!(conflicts[0].to_string().contains("Deployment kube-system/headlamp"), "{}", conflicts[0]);
    assert_eq!(server.get(HEADLAMP)["spec"]["replicas"], 3);
    assert!(server.has(service));
    project.run("apply --no-wait --force-conflicts --no-prune", 0);
}

pub(super) fn secrets_change_without_being_printed(project: &Project, server: &Server) {
    assert_eq!(server.get(LOGIN)["data"]["password"], PASSWORD_BASE64);
    let project = project.only("secrets").with("extra_secrets.0.string_data", json!({"password": "new"}));
    for format in ["table", "json"] {
        project.check(&format!("plan --no-prune -o {format}"), 0, &[".data.password", "[redacted]"]);
    }
    project.run("apply --no-wait --no-prune", 0);
    assert_eq!(server.get(LOGIN)["data"], json!({"password": "bmV3"}));
}

pub(super) fn pruning_keeps_user_data(project: &Project, server: &Server) {
    let claim = json!({"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}});
    let user_objects = [
        (format!("{SEARCH}/persistentvolumeclaims"), json!({"spec": claim})),
        (format!("{SEARCH}/secrets"), json!({})),
        (
            "/apis/bitnami.com/v1alpha1/namespaces/search/sealedsecrets".into(),
            json!({"apiVersion": "bitnami.com/v1alpha1", "kind": "SealedSecret"}),
        ),
    ];
    let paths = user_objects.map(|(collection, mut body)| {
        // With our labels, as a copy of one of our objects would have.
        body["metadata"] = json!({"name": "mine", "labels": server.get(LOGIN)["metadata"]["labels"]});
        server.request("POST", &collection, &body);
        format!("{collection}/mine")
    });
    let annotations = || {
        [SEARCH, "/api/v1/namespaces/kube-system"].map(|path| server.get(path)["metadata"]["annotations"].is_object())
    };
    assert_eq!(annotations(), [true, true]);

    let project = project.only("dashboard");
    project.check("apply --dry-run", 0, &["traefik: delete DaemonSet kube-system/traefik"]);
    project.check(APPLY, 0, &["traefik: delete DaemonSet kube-system/traefik", "keep Namespace search"]);
    assert!(!server.has(LOGIN) && server.has(HEADLAMP));
    assert_eq!(server.get("/apis/apps/v1/daemonsets")["items"], json!([]));
    assert_eq!(annotations(), [false, false], "kept namespaces must stop granting IAM roles");
    assert_converged(&project);

    let crd = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/sealedsecrets.bitnami.com";
    project.check("prune --delete-data -y --dry-run", 0, &["delete Namespace search"]);
    project.check("prune --delete-data", 2, &["AddonPruneUnconfirmed", "delete Namespace search"]);
    assert!(server.has(SEARCH) && server.has(crd) && paths.iter().all(|path| server.has(path)));
    project.run("prune --delete-data --yes", 0);
    assert!(!server.has(SEARCH) && !server.has(crd) && server.has("/api/v1/namespaces/kube-system"));
}

/// The test writes the status that the controllers and a kubelet would.
pub(super) fn readiness_follows_the_rollout(project: &Project, server: &Server) {
    let project = project.only("dashboard");
    let set_available = |count: u8| {
        let generation = server.get(HEADLAMP)["metadata"]["generation"].take();
        let status = json!({"observedGeneration": generation, "replicas": 1, "updatedReplicas": 1, "readyReplicas": count, "availableReplicas": count});
        server.request("PATCH", &format!("{HEADLAMP}/status"), &json!({"status": status}));
    };
    set_available(0);
    let (pods, mut pod) = ("/api/v1/namespaces/kube-system/pods", server.get(HEADLAMP)["spec"]["template"].take());
    pod["metadata"]["name"] = "ui".into();
    server.request("POST", pods, &pod);
    let container = json!({"name": "headlamp", "state": {"waiting": {"reason": "ImagePullBackOff"}}});
    server.request("PATCH", &format!("{pods}/ui/status"), &json!({"status": {"containerStatuses": [container]}}));
    let expected =
        ["AddonNotReady", "dashboard", "Deployment kube-system/headlamp: 0/1 Pods available; Pod ui: ImagePullBackOff"];
    project.check("status", 75, &expected);
    project.check("apply --timeout 1s", 75, &expected);

    let mut child = project.command("apply --timeout 1m").stderr(Stdio::piped()).spawn().unwrap();
    let mut progress = BufReader::new(child.stderr.take().unwrap()).lines().map(Result::unwrap);
    assert!(progress.any(|line| line.contains("0/1")));
    set_available(1);
    assert_eq!(progress.next().unwrap(), "dashboard: Deployment kube-system/headlamp: ready");
    assert!(child.wait().unwrap().success());
    project.check("status", 0, &["3/3"]);
}
