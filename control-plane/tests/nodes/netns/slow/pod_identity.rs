//! An outage of the real Pod identity webhook, with the add-on's admission objects and the real workload controllers.

use crate::ec2::Ec2;
use crate::netns::cluster::{Cluster, TIMEOUT};
use anyhow::{Context as _, Result, ensure};
use e2d_testkit::{LogGate, Network, Parts, Scratch, wait_for, wait_until};
use jiff::Timestamp;
use k8s_openapi::ByteString;
use serde_json::{Value, json};

const MANIFEST: &str = include_str!("../../../../../addons/manifests/pod-identity-webhook/manifest.yaml");
const WEBHOOK_FLAGS: &str =
    "--port=8443 --in-cluster=false --kubeconfig=admin --tls-cert=pki/apiserver.crt --tls-key=pki/apiserver.key";
const TRY_POD: &str = r#"run try --image db --dry-run=server --overrides {"spec":{"serviceAccountName":"db"}}"#;
const KINDS: [&str; 3] = ["DaemonSet", "ReplicaSet", "StatefulSet"];

#[test]
fn every_workload_has_its_token_after_an_outage_of_the_webhook() -> Result<()> {
    let scratch = Scratch::new("pod-identity")?;
    let network = Network::new(1)?;

    let test = || {
        let ec2 = Ec2::start();
        ec2.set(1, "running");
        let mut cluster = Cluster::start(&scratch, &ec2.url)?;
        cluster.start_controller_manager("daemonset,replicaset,statefulset")?;
        let _replica = cluster.start_replica(1)?;

        cluster.register("w1", 11, &[])?;

        // As in a restored cluster that predates the add-on.
        cluster.kubectl("create namespace restored")?;
        create_workloads(&cluster, "restored")?;
        wait_for_pods(&cluster, "restored", 0)?;

        let mut configuration = addon_object("MutatingWebhookConfiguration")?;
        let ca = ByteString(fs_err::read(scratch.path().join("pki/apiserver.crt"))?);
        for webhook in configuration["webhooks"].as_array_mut().unwrap() {
            webhook["clientConfig"] = json!({"url": "https://127.0.0.1:8443/mutate", "caBundle": ca});
        }
        cluster.create("", &configuration)?;
        only_pods_that_may_need_the_webhook_are_refused(&cluster)?;

        let binary = Parts::locate()?.binary("pod-identity-webhook")?;
        let _webhook = scratch.spawn("webhook", &mut cluster.command(binary, WEBHOOK_FLAGS))?;
        wait_for(TIMEOUT, "the webhook", || cluster.kubectl(TRY_POD))?;
        report_the_webhook_as_ready(&cluster)?;

        ["default", "restored", "kube-system"]
            .into_iter()
            .try_for_each(|name| wait_for_pods(&cluster, name, KINDS.len()))
    };

    network.node(1).inside(test)??;
    scratch.passed(&LogGate::new())
}

fn addon_object(kind: &str) -> Result<Value> {
    let objects: Vec<Value> = serde_saphyr::from_multiple(MANIFEST)?;
    objects.into_iter().find(|object| object["kind"] == kind).with_context(|| format!("the add-on has no {kind}"))
}

/// Creates a service account with an IAM role, and a workload of each kind with one Pod.
fn create_workloads(cluster: &Cluster<'_>, namespace: &str) -> Result<()> {
    let flags = format!("--namespace {namespace}");
    let role = json!({"eks.amazonaws.com/role-arn": "arn:aws:iam::123456789012:role/db"});
    let metadata = json!({"name": "db", "annotations": role});
    cluster.create(&flags, &json!({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata}))?;

    for kind in KINDS {
        let labels = json!({"workload": kind});
        let pod = json!({
            "serviceAccountName": "db",
            "containers": [{"name": "db", "image": "db"}],
            "tolerations": [{"operator": "Exists"}],
        });
        let spec =
            json!({"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}});
        let metadata = json!({"name": kind.to_lowercase()});
        cluster.create(&flags, &json!({"apiVersion": "apps/v1", "kind": kind, "metadata": metadata, "spec": spec}))?;
    }
    Ok(())
}

/// Waits until every workload has its Pod, and `with_token` of them have a token.
fn wait_for_pods(cluster: &Cluster<'_>, namespace: &str, with_token: usize) -> Result<()> {
    let pods = format!("pods --namespace {namespace} --selector workload");

    wait_for(TIMEOUT, &format!("the Pods in {namespace}"), || {
        let volumes = cluster.field(&pods, ".items[*].spec.volumes[*].name")?;
        ensure!(volumes.matches("kube-api-access").count() == KINDS.len(), "Pods are missing: {volumes}");
        ensure!(volumes.matches("aws-iam-token").count() == with_token, "their volumes are {volumes}");
        Ok(())
    })
}

fn only_pods_that_may_need_the_webhook_are_refused(cluster: &Cluster<'_>) -> Result<()> {
    wait_until(TIMEOUT, "a refusal", || Ok(cluster.kubectl(&format!("{TRY_POD} --namespace restored")).is_err()))?;

    // Each failed sync doubles a controller's backoff, as the events of a recovering cluster do.
    create_workloads(cluster, "default")?;
    for sync in 0..16 {
        cluster.kubectl(&format!("annotate {} --all --overwrite sync={sync}", KINDS.join(",")))?;
    }
    assert_eq!(cluster.kubectl("get pods --output name")?, "");
    let refusal = format!("{:#}", cluster.kubectl(TRY_POD).unwrap_err());
    assert!(refusal.contains("required.pod-identity-webhook"), "{refusal}");

    cluster.kubectl("run no-role --image web")?;
    cluster.kubectl(&format!("{TRY_POD} --labels eks.amazonaws.com/skip-pod-identity-webhook=true"))?;
    cluster.kubectl(&format!("{TRY_POD} --env AWS_WEB_IDENTITY_TOKEN_FILE=/token"))?;
    cluster.kubectl(&TRY_POD.replace(r#""db"}"#, r#""db","hostNetwork":true}"#))?;

    cluster.kubectl("label namespace restored control-plane.e2d/pod-identity=optional")?;
    wait_for(TIMEOUT, "the exemption", || cluster.kubectl(&format!("{TRY_POD} --namespace restored")))?;

    create_workloads(cluster, "kube-system")?;
    wait_for_pods(cluster, "kube-system", 0)
}

fn report_the_webhook_as_ready(cluster: &Cluster<'_>) -> Result<()> {
    cluster.kubectl("--namespace kube-system run webhook --image webhook --labels k8s-app=pod-identity-webhook")?;

    let ready = json!({"type": "Ready", "status": "True", "lastTransitionTime": Timestamp::now().to_string()});
    cluster.set_status("--namespace kube-system pod webhook", &json!({"conditions": [ready]}))
}
