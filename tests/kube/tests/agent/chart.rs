//! Renders the chart with Helm, without a cluster.

use anyhow::{Context, Result, ensure};
use e2d_testkit::{Parts, repository_path, run_command};
use std::process::Command;

const STORE: &str = "--set=snapshotUrl=s3://bucket/prod/";

fn helm(arguments: &[&str]) -> Result<String> {
    let mut helm = Command::new(Parts::locate()?.binary("helm")?);
    run_command(helm.args(arguments).arg(repository_path("deploy/helm/e2d-agent")))
}

#[test]
fn chart_and_default_image_have_the_versions_of_this_release() -> Result<()> {
    let version = env!("CARGO_PKG_VERSION");
    let modules = include_str!("../../../parts/etcd-3.6/go.mod");
    let (_, rest) = modules.split_once("go.etcd.io/etcd/server/v3 v").context("go.mod does not pin etcd")?;
    let etcd = rest.split_whitespace().next().context("etcd has no version")?;

    let chart = helm(&["show", "all"])?;

    for expected in [
        format!("version: {version}"),
        format!("appVersion: {version}"),
        format!("image: localhost/e2d:{version}-etcd-{etcd}"),
    ] {
        ensure!(chart.lines().any(|line| line == expected), "deploy/helm/e2d-agent lacks `{expected}`");
    }
    Ok(())
}

#[test]
fn values_stay_text_for_yaml_helm_and_the_kubelet() -> Result<()> {
    let manifest = helm(&["template", STORE, r#"--set-json=env.NOTE="$(HOME) {{ .Values }} \"\nkind: Pod""#])?;

    ensure!(manifest.contains(r#"value: "$$(HOME) {{ .Values }} \"\nkind: Pod""#), "{manifest}");
    Ok(())
}

#[test]
fn missing_misspelt_and_mistyped_values_are_refused_by_name() -> Result<()> {
    let cases: [(&[&str], &str); 3] = [
        (&["template"], "snapshotUrl"),
        (&["template", STORE, "--set=allowWrite=true"], "allowWrite"),
        (&["template", STORE, "--set=env.E2D_ACCEPT_CLUSTER_ID=1234"], "E2D_ACCEPT_CLUSTER_ID"),
    ];

    for (arguments, name) in cases {
        let error = helm(arguments).err().with_context(|| format!("Helm accepted {arguments:?}"))?.to_string();
        // The text before Helm's message repeats the arguments.
        ensure!(error.split_once("Error: ").is_some_and(|(_, message)| message.contains(name)), "{error}");
    }
    Ok(())
}
