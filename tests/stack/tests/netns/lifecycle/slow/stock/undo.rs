//! `control-plane undo` from the operator's machine, with running Pods and EBS volumes.
//! These are steps of other tests.

use super::server_pod;
use anyhow::{Result, ensure};
use e2d_testkit::{wait_for, wait_until};
use e2d_tests_cloud::TIMEOUT;
use e2d_tests_stack::Account;
use jiff::Timestamp;
use serde_json::{Value, json};
use std::time::Duration;

/// The first claim's disk outlives its volume, and the second's is deleted.
const CLAIMS: [&str; 2] = ["kept", "lost"];

pub(super) fn a_deleted_namespace_runs_again(account: &Account) -> Result<()> {
    let kubectl =
        |arguments: &str| account.kubectl(&format!("--namespace=shop {arguments}").split(' ').collect::<Vec<_>>());
    let exec = |script| {
        wait_for(TIMEOUT, "the Pod to run", || {
            kubectl("wait --for=condition=Ready --timeout=5m pods --selector=app=web")
        })?;
        account.kubectl(&["--namespace=shop", "exec", "deployment/web", "--", "sh", "-ec", script])
    };
    kubectl("create namespace shop")?;
    deploy(account)?;
    kubectl("expose deployment/web --port=8080")?;
    exec("echo data | tee /kept/file /lost/file")?;
    let uids = || kubectl("get deployments,replicasets,services,pvc --output=jsonpath={.items[*].metadata.uid}");
    let (before, volume) = (uids()?, kubectl("get pvc/kept --output=jsonpath={.spec.volumeName}")?);
    let set_policy = |policy| {
        kubectl(&format!("patch pv/{volume} --patch={}", json!({"spec": {"persistentVolumeReclaimPolicy": policy}})))
    };
    let no_volumes = || wait_until(TIMEOUT, "the volumes to be deleted", || Ok(kubectl("get pv")?.is_empty()));

    set_policy("Retain")?;
    kubectl(&format!("delete namespace/shop pv/{volume} --wait=false"))?;
    kubectl("wait --for=delete --timeout=5m namespace/shop")?;
    no_volumes()?;
    let refused = account.run(&["undo", "namespace/shop", "--yes"])?.stdout;
    ensure!(refused.matches("its disk is gone").count() == 1 && kubectl("get namespace/shop").is_err(), "{refused}");
    account.succeed(&["undo", "namespace/shop", "--yes", "--empty-volumes"])?;
    ensure!(exec("test ! -e /lost/file; cat /kept/file")? == "data\n" && uids()? == before);
    wait_for(TIMEOUT, "the Service to respond", || exec("curl -sS --max-time 5 http://web:8080/hostname"))?;

    set_policy("Delete")?;
    kubectl("delete namespace/shop --wait=false")?;
    no_volumes()
}

/// Checks that the summary leaves out whatever `operate` makes Kubernetes, the add-ons and `control-plane` write.
pub(super) fn only_a_mistake_is_summarized(account: &Account, operate: fn(&Account) -> Result<()>) -> Result<()> {
    account.kubectl(&["create", "configmap", "mistake"])?;
    // A change has the time of its backup.
    std::thread::sleep(Duration::from_secs(5));
    let since = Timestamp::now().to_string();

    operate(account)?;
    account.kubectl(&["delete", "configmap", "mistake"])?;

    let summary = wait_for(TIMEOUT, "the mistake's backup", || {
        let summary = account.succeed(&["history", "--summary", "--since", &since, "--output=json"])?.stdout;
        ensure!(summary.contains("mistake"), "{summary}");
        Ok(summary)
    })?;

    let items: Vec<Value> = serde_json::from_str(&summary)?;
    let objects: Vec<&Value> = items.iter().map(|item| &item["objects"]).collect();
    let mistake = json!([{"resource": "configmaps", "namespace": "default", "name": "mistake"}]);
    ensure!(objects == [&mistake], "{summary}");
    Ok(())
}

fn deploy(account: &Account) -> Result<()> {
    for name in CLAIMS {
        let resources = json!({"requests": {"storage": "1Gi"}});
        let spec = json!({"storageClassName": "ebs-sc", "accessModes": ["ReadWriteOnce"], "resources": resources});
        let metadata = json!({"name": name, "namespace": "shop"});
        account.apply(
            &json!({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": metadata, "spec": spec})
                .to_string(),
        )?;
    }
    let volumes = CLAIMS.map(|name| json!({"name": name, "persistentVolumeClaim": {"claimName": name}}));
    let mut pod = server_pod("web", json!({"volumes": volumes}));
    pod["spec"]["containers"][0]["volumeMounts"] =
        json!(CLAIMS.map(|name| json!({"name": name, "mountPath": format!("/{name}")})));
    let spec = json!({"selector": {"matchLabels": {"app": "web"}}, "template": {"metadata": pod["metadata"], "spec": pod["spec"]}});
    let metadata = json!({"name": "web", "namespace": "shop"});
    account
        .apply(&json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata, "spec": spec}).to_string())
        .map(drop)
}
