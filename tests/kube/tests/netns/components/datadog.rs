//! Runs a controller's Datadog settings through `datadog-checks-base`, against real e2d, etcd and Kubernetes.

use anyhow::{Context as _, Result, ensure};
use camino::Utf8Path;
use control_plane_runtime::node::datadog::{self, Spec};
use e2d_testkit::{LogGate, Parts, repository_path, run_command, wait_for};
use e2d_tests_kube::Laptop;
use serde_json::{Value, json};
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_mins(1);
const AGENT_DIRECTORY: &str = "/etc/datadog-agent";
/// Each check, with a metric that only its own component has.
const CHECKS: [(&str, &str); 5] = [
    ("etcd", "etcd.etcd_server_has_leader"),
    ("kube_apiserver_metrics", "kube_apiserver_metrics.apiserver_longrunning_requests"),
    (
        "kube_controller_manager",
        "kube_controller_manager.node_collector_update_all_nodes_health_duration_seconds.count",
    ),
    ("kube_scheduler", "kube_scheduler.scheduler_pending_pods"),
    ("openmetrics", "e2d.role"),
];
/// The status of a service check that has passed.
const OK: u8 = 0;

#[test]
fn datadogs_library_collects_from_every_component_of_a_controller() -> Result<()> {
    let (laptop, guard) = (Laptop::new("datadog-checks")?, tempfile::tempdir()?);
    let directory = <&Utf8Path>::try_from(guard.path())?;
    laptop.up(1)?;
    laptop.kubectl(&[
        "apply",
        "--filename",
        repository_path("addons/manifests/monitoring-roles/manifest.yaml").as_str(),
    ])?;
    write_agent_files(&laptop, directory)?;

    // The components take their Leases and register some metrics only after they are ready.
    let results = wait_for(TIMEOUT, "every check to collect", || {
        let results = run_checks(&laptop, directory, "file")?;
        CHECKS.iter().try_for_each(|(check, metric)| ensure_collected(&results[check], metric))?;
        anyhow::Ok(results)
    })?;
    let names = results.as_object().context("no results")?.keys();
    assert!(names.eq(CHECKS.map(|(check, _)| check)), "a configured check has no expected metric");

    let e2d = &results["openmetrics"]["metrics"];
    assert_eq!(e2d["e2d.ready"]["value"], "1.0");
    let tags = e2d["e2d.build_info"]["tags"].as_array().context("no e2d.build_info")?;
    assert!(tags.contains(&json!(concat!("e2d_version:", env!("CARGO_PKG_VERSION")))), "{tags:?}");

    for check in ["kube_controller_manager", "kube_scheduler"] {
        assert_eq!(results[check]["statuses"][format!("{check}.leader_election.status")], OK, "{check}");
    }

    // The same settings in a Pod's annotation must not get the agent's client certificate.
    let annotated = &run_checks(&laptop, directory, "kubernetes-container-allinone")?["kube_apiserver_metrics"];
    assert!(annotated["error"].as_str().is_some_and(|error| error.contains("untrusted")), "{}", annotated["error"]);
    assert_eq!(annotated["metrics"], json!({}));

    laptop.local(&["down"])?;
    laptop.passed(&LogGate::new())
}

/// Writes the files that belong in the agent's directory to `directory`, with the paths in them changed accordingly.
fn write_agent_files(laptop: &Laptop, directory: &Utf8Path) -> Result<()> {
    let spec: Spec = serde_json::from_value(json!({
        "secrets": "/keys",
        "machine": {"node": "controller", "address": "127.0.0.1", "zone": "a", "region": "local"},
        "cluster": "local",
        "site": "datadog.invalid",
        "server": "https://127.0.0.1:6443",
        "role": {"controller": {"forward_audit_logs": false}},
    }))?;

    for file in datadog::local_files(&spec, &laptop.state_dir().disk(1), "key")? {
        let Ok(name) = file.path.strip_prefix(AGENT_DIRECTORY.trim_start_matches('/')) else { continue };
        let path = directory.join(name);
        fs_err::create_dir_all(path.parent().context("no parent")?)?;
        fs_err::write(path, file.text.replace(AGENT_DIRECTORY, directory.as_str()))?;
    }
    Ok(())
}

fn run_checks(laptop: &Laptop, directory: &Utf8Path, provider: &str) -> Result<Value> {
    let mut python = laptop.on_controller(1, Parts::locate()?.python("datadog-checks-base")?.as_str())?;
    python.arg(repository_path("tests/kube/tests/netns/components/run_checks.py")).arg(directory).arg(provider);

    Ok(serde_json::from_str(&run_command(python.env("no_proxy", "*"))?)?)
}

fn ensure_collected(result: &Value, metric: &str) -> Result<()> {
    ensure!(result["error"].is_null(), "the check of {metric} failed: {}", result["error"]);
    ensure!(result["warnings"] == json!([]), "the check of {metric} warned: {}", result["warnings"]);
    ensure!(result["metrics"][metric].is_object(), "{metric} was not submitted");

    let statuses = result["statuses"].as_object().context("no service checks")?;
    ensure!(!statuses.is_empty(), "the check of {metric} reported no status");
    ensure!(statuses.values().all(|status| *status == OK), "{statuses:?}");
    Ok(())
}
