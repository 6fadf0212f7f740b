//! Tests of rendering and planning. The workloads test in `tests/kube` requests the rendered endpoints.

use super::plan::Agent;
use super::render::Configuration;
use super::*;
use crate::node::tree::{self, Private};
use e2d_pki::secret_store::DirectorySecretStore;
use k8s_openapi::api::core::v1::Secret;
use serde_json::json;

const RESTART: &str = "run systemctl restart datadog-agent.service";

fn spec(forward_audit_logs: bool) -> Spec {
    let spec = json!({
        "secrets": "/keys",
        "machine": {"node": "n1", "address": "10.0.0.1", "zone": "a", "region": "r"},
        "cluster": "prod",
        "site": "datadoghq.eu",
        "server": "https://127.0.0.1:443",
        "role": {"controller": {"forward_audit_logs": forward_audit_logs}},
    });
    serde_json::from_value(spec).unwrap()
}

fn configuration(forward_audit_logs: bool, certificate: &str) -> Configuration {
    let secret = || "hunter2".to_owned().into();
    let credentials = Credentials {
        api_key: secret(),
        certificate: Some((certificate.to_owned().into(), secret())),
        cluster_agent: Some(("10.96.0.5:5005".parse().unwrap(), secret())),
        ..Credentials::default()
    };
    render::configuration(&spec(forward_audit_logs), &credentials)
}

fn running(configuration: &Configuration) -> Agent {
    Agent {
        generated: configuration.files.iter().map(|file| file.path.clone()).collect(),
        is_enabled: true,
        environment: Some(vec![configuration.digest.clone()]),
        ..Agent::default()
    }
}

fn planned(desired: &Configuration, agent: Agent, lookup_succeeded: bool) -> String {
    plan::configure(desired, agent, lookup_succeeded).iter().map(ToString::to_string).collect::<Vec<_>>().join("\n")
}

#[test]
fn secrets_are_only_in_private_files() {
    let desired = configuration(true, "a");
    assert!(desired.files.iter().all(|file| file.private != Private::No || !file.text.contains("hunter2")));
    let plan = planned(&desired, Agent { outdated: desired.files.clone(), ..Agent::default() }, true);
    assert!(plan.contains("datadog.yaml") && !plan.contains("hunter2"), "{plan}");
}

#[test]
fn the_agent_owns_no_file_in_a_directory_that_it_can_replace() {
    for file in configuration(true, "a").files.iter().filter(|file| file.private != Private::No) {
        assert_eq!(file.path.parent().unwrap(), "etc/datadog-agent", "{file:?}");
    }
}

#[test]
fn a_host_name_outside_ec2_includes_the_cluster() {
    assert!(configuration(false, "a").files.iter().any(|file| file.text.contains(r#""hostname": "n1-prod""#)));
}

#[test]
fn a_renewed_certificate_restarts_the_agent_even_if_an_earlier_run_wrote_it() {
    let (old, new) = (configuration(true, "a"), configuration(true, "b"));
    assert!(planned(&new, running(&old), true).ends_with(RESTART));
    assert_eq!(planned(&new, running(&new), true), "");
}

#[test]
fn an_api_outage_starts_a_stopped_agent_and_leaves_a_running_one_alone() {
    let (old, new) = (configuration(true, "a"), configuration(false, "b"));
    assert_eq!(planned(&new, Agent { outdated: new.files.clone(), ..running(&old) }, false), "");
    assert!(planned(&new, Agent::default(), false).ends_with(RESTART));
}

#[test]
fn turning_off_audit_logs_removes_the_source_and_the_group() {
    let desired = configuration(false, "a");
    let plan = planned(&desired, running(&configuration(true, "a")), true);
    assert!(plan.starts_with("remove /etc/datadog-agent/conf.d/kubernetes_audit.d/") && plan.ends_with(RESTART));
    assert!(desired.files.iter().all(|file| !file.text.contains("SupplementaryGroups")));
}

#[tokio::test]
async fn disabling_removes_only_a_configuration_that_was_enabled_here() {
    let directory = tempfile::tempdir().unwrap();
    let root = Utf8Path::from_path(directory.path()).unwrap();
    let files = configuration(true, "a").files;
    for file in &files {
        tree::apply(root, file, &Account::CURRENT).unwrap();
    }
    let custom = root.join("etc/datadog-agent/conf.d/etcd.d/conf.yaml");
    std::fs::write(&custom, "").unwrap();
    assert_eq!(setup(None, root, false).await.concat(), "");

    assert_eq!(setup(Some(&spec(true)), root, false).await, ["write /etc/kubernetes/datadog.json"]);
    assert_eq!(setup(Some(&spec(true)), root, false).await.concat(), "");
    assert_eq!(setup(None, root, true).await, setup(None, root, false).await);
    assert!(custom.exists() && files.iter().all(|file| !root.join(&file.path).exists()));
}

#[tokio::test]
async fn keys_are_trimmed_and_never_quoted_in_errors() {
    let directory = tempfile::tempdir().unwrap();
    let store = DirectorySecretStore(Utf8Path::from_path(directory.path()).unwrap().into());
    let read = async |text: &str| {
        std::fs::write(store.0.join("KEY"), text).unwrap();
        observe::key(&store, "KEY").await
    };
    for text in ["hunter2", "hunter2\n", "\u{feff} hunter2\r\n\r\n"] {
        assert_eq!(*read(text).await.unwrap().unwrap(), "hunter2");
    }
    for text in ["\n", "KEY=hunter2", "\"hunter2\"", "hunter2\nhunter2"] {
        assert!(!format!("{:#}", read(text).await.unwrap_err()).contains("hunter2"));
    }
}

#[test]
fn a_new_api_key_keeps_the_token_and_the_app_key() {
    let secret = |api_key| kubernetes::with_keys(Secret::default(), api_key, Some("app"), "first");
    assert_eq!(kubernetes::with_keys(secret("old"), "new", None, "second"), secret("new"));
}
