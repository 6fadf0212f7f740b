//! The namespaces of runs, and their heartbeats.
//!
//! A run increments an annotation of its namespace. Another run takes it for killed only after watching that stand
//! still, so the operators' clocks need not agree.

use super::api::{Kube, name_of};
use crate::deploy::deployed::Admin;
use anyhow::{Result, anyhow};
use e2d_terminal::output::note;
use serde_json::{Value, json};
use std::convert::Infallible;
use std::time::Duration;
use tokio::time::{sleep, timeout};

pub(super) const NAMESPACES: &str = "/api/v1/namespaces";
const OWNER: &str = "control-plane-verify";
const OWNER_LABEL: &str = "app.kubernetes.io/managed-by";
const ID_BYTES: usize = 6;

const HEARTBEAT: &str = "control-plane-verify/heartbeat";
const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(3);
const HEARTBEAT_TIMEOUT: Duration = Duration::from_secs(8);
const MAX_MISSED_HEARTBEATS: u32 = 10;

/// Creates the namespace of a new run, and returns its name.
pub(super) async fn start(kube: &Kube) -> Result<String> {
    let mut id = [0; ID_BYTES];
    aws_lc_rs::rand::fill(&mut id).map_err(|_| anyhow!("cannot generate a random name"))?;

    let name = format!("{OWNER}-{}", hex::encode(id));
    kube.create(NAMESPACES, &manifest(&name)).await?;
    Ok(name)
}

pub(super) fn manifest(name: &str) -> Value {
    let labels = json!({OWNER_LABEL: OWNER, "pod-security.kubernetes.io/enforce": "restricted"});
    json!({"metadata": {"name": name, "labels": labels}})
}

pub(super) fn is_run_name(name: &str) -> bool {
    let Some((prefix, id)) = name.rsplit_once('-') else { return false };
    prefix == OWNER && hex::decode(id).is_ok_and(|id| id.len() == ID_BYTES)
}

pub(super) fn is_run(namespace: &Value) -> bool {
    is_run_name(name_of(namespace)) && namespace["metadata"]["labels"][OWNER_LABEL] == OWNER
}

pub(super) fn is_terminating(namespace: &Value) -> bool {
    namespace["metadata"]["deletionTimestamp"].is_string()
}

pub(super) async fn send_heartbeats(admin: &Admin, mut kube: Kube, namespace: &str) -> Infallible {
    let path = format!("{NAMESPACES}/{namespace}");
    let mut count = 0_u64;
    loop {
        sleep(HEARTBEAT_INTERVAL).await;
        count += 1;

        let heartbeat = json!({"metadata": {"annotations": {HEARTBEAT: count.to_string()}}});
        let response = timeout(HEARTBEAT_TIMEOUT, kube.patch(&path, &heartbeat)).await;

        // This API server may have stopped. If none is ready, it may only be slow.
        let is_sent = matches!(response, Ok(Ok(())));
        if !is_sent && let Ok(ready) = Kube::connect(admin).await {
            kube = ready;
        }
    }
}

/// Deletes the namespaces of killed runs. Returns early once every other run has sent a heartbeat.
pub(super) async fn delete_abandoned(kube: &Kube, own: &str) -> Result<()> {
    let path = format!("{NAMESPACES}?labelSelector={OWNER_LABEL}={OWNER}");
    let mut silent = kube.list(&path).await?;
    silent.retain(|namespace| name_of(namespace) != own);

    for _ in 0..MAX_MISSED_HEARTBEATS {
        if silent.is_empty() {
            break;
        }
        sleep(HEARTBEAT_INTERVAL).await;
        silent = still_silent(&silent, kube.list(&path).await?);
    }

    for namespace in &silent {
        note(&format!("removing namespace {}, which a killed run left", name_of(namespace)));
        kube.delete(NAMESPACES, namespace).await?;
    }
    Ok(())
}

fn still_silent(earlier: &[Value], mut current: Vec<Value>) -> Vec<Value> {
    current.retain(|namespace| {
        let is_unchanged = earlier.iter().any(|one| heartbeat(one) == heartbeat(namespace));
        is_unchanged && is_run(namespace) && !is_terminating(namespace)
    });
    current
}

fn heartbeat(namespace: &Value) -> (&str, &Value) {
    (name_of(namespace), &namespace["metadata"]["annotations"][HEARTBEAT])
}

#[cfg(test)]
mod tests {
    use super::*;

    fn run(id: u8, count: &str) -> Value {
        let mut namespace = manifest(&format!("{OWNER}-{id:012}"));
        namespace["metadata"]["annotations"] = json!({HEARTBEAT: count});
        namespace
    }

    #[test]
    fn only_a_run_that_was_watched_without_a_heartbeat_is_silent() {
        let silent = still_silent(&[run(1, "7"), run(2, "7")], vec![run(1, "7"), run(2, "8"), run(3, "7")]);
        assert_eq!(silent, [run(1, "7")]);
    }

    #[test]
    fn a_run_has_both_the_name_and_the_label() {
        let mut unlabelled = run(1, "7");
        unlabelled["metadata"]["labels"] = json!({});
        let others = [unlabelled, manifest("shop"), manifest("control-plane-verify-cafe")];
        assert_eq!(still_silent(&others, others.to_vec()).len(), 0);
    }
}
