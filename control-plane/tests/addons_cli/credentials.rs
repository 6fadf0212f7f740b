//! How add-ons and Pods get AWS credentials: kube2iam, web identity and the webhook.

use crate::project::{Project, avoids_controllers, find, pod, variable};
use serde_json::{Value, json};

/// The Deployments that call AWS, and the ends of their roles' names in the example facts.
const CLIENTS: [(&str, &str); 4] = [
    ("aws-load-balancer-controller", "load-balancers"),
    ("cluster-autoscaler", "autoscaler"),
    ("ebs-csi-controller", "ebs-controller"),
    ("aws-node-termination-handler", "termination-handler"),
];

fn role(suffix: &str) -> String {
    format!("arn:aws:iam::123456789012:role/services/k8s-node-tools-{suffix}")
}

fn kube2iam_role<'a>(objects: &'a [Value], name: &str) -> Option<&'a str> {
    find(objects, "Deployment", name)["spec"]["template"]["metadata"]["annotations"]["iam.amazonaws.com/role"].as_str()
}

fn with_workload_identity() -> Project {
    Project::new().with("workload_identity", true).with("addons.enabled", json!({}))
}

#[test]
fn addons_that_call_aws_need_a_source_of_credentials() {
    let project = Project::new().with("install_default_services", false).with("load_balancer_services", false);
    let [yaml, log] = project.run("render", 0);
    assert!(log.contains("no AWS credentials for ebs-csi, node-termination-handler, cluster-autoscaler;"), "{log}");
    assert!(yaml.contains("ebs-csi-controller") && !yaml.contains("iam.amazonaws.com/role:"));
    for project in [project.only("ebs-csi"), Project::new()] {
        assert!(!project.run("render", 0)[1].contains("no AWS credentials"));
    }
}

#[test]
fn addons_use_kube2iam_until_web_identity_is_active() {
    let objects = with_workload_identity().render("");
    for (name, suffix) in CLIENTS {
        assert_eq!(kube2iam_role(&objects, name), Some(role(suffix).as_str()));
        let pod = pod(&objects, "Deployment", name);
        assert!(variable(pod, "AWS_ROLE_ARN").is_none() && !pod.to_string().contains("aws-iam-token"), "{pod}");
    }
    assert!(!avoids_controllers(pod(&objects, "DaemonSet", "kube2iam")));
}

#[test]
fn with_web_identity_addons_project_their_own_tokens() {
    let project = with_workload_identity().with("facts.web_identity", true);
    let objects = project.with("addons.enabled.pod-identity-webhook", false).render("");
    for (name, suffix) in CLIENTS {
        let pod = pod(&objects, "Deployment", name);
        // The roles' trust policies name these accounts.
        assert_eq!(pod["serviceAccountName"], name);
        assert_eq!(kube2iam_role(&objects, name), None);
        assert_eq!(variable(pod, "AWS_ROLE_ARN"), Some(role(suffix).as_str()));
        assert_eq!(variable(pod, "AWS_STS_REGIONAL_ENDPOINTS"), Some("regional"));
        let volume = pod["volumes"].as_array().unwrap().iter().find(|volume| volume["projected"].is_object()).unwrap();
        let token = &volume["projected"]["sources"][0]["serviceAccountToken"];
        assert_eq!(token["audience"], "sts.amazonaws.com");
        let mounts = pod["containers"][0]["volumeMounts"].as_array().unwrap();
        let mount = mounts.iter().find(|mount| mount["name"] == volume["name"]).unwrap();
        let path = format!("{}/{}", mount["mountPath"].as_str().unwrap(), token["path"].as_str().unwrap());
        assert_eq!(variable(pod, "AWS_WEB_IDENTITY_TOKEN_FILE"), Some(path.as_str()));
    }
}

#[test]
fn with_web_identity_kube2iam_serves_only_workers() {
    let objects = with_workload_identity().with("facts.web_identity", true).render("");
    assert!(avoids_controllers(pod(&objects, "DaemonSet", "kube2iam")));
    let annotations = &find(&objects, "Namespace", "kube-system")["metadata"]["annotations"];
    assert_eq!(annotations["iam.amazonaws.com/allowed-roles"], "[]");
}

#[test]
fn web_identity_replaces_kube2iam_only_once_it_is_active() {
    let project = with_workload_identity().with("addons.enabled.kube2iam", false);
    let warns = |project: &Project, command| project.run(command, 0)[1].contains("no AWS credentials");
    assert!(warns(&project, "render"));
    assert!(!warns(&project.with("facts.web_identity", true), "render"));
    assert!(!warns(&project.with("facts", json!({})), "list"));
}

#[test]
fn workload_identity_enables_the_webhook() {
    let has_webhook =
        |project: Project| project.render("").iter().any(|object| object["metadata"]["name"] == "pod-identity-webhook");
    assert!(has_webhook(with_workload_identity()));
    assert!(!has_webhook(with_workload_identity().with("workload_identity", false)));
}
