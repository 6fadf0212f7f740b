//! Runs the examples in the help of every command against a single node.

use crate::fixture::{Cluster, base_log_gate};
use anyhow::{Context as _, Result, ensure};
use clap::CommandFactory as _;
use e2d_testkit::EtcdVersion;

/// Substrings of the examples that are not run. The unit test `every_example_parses` checks their syntax.
const NOT_RUN: &[&str] = &[
    // These examples run until they are interrupted.
    "--watch",
    "e2d ui ",
    "e2d run",
    // These examples need other machines or an outage. The tests of those commands run them.
    "ssh ",
    "e2d members remove ",
    "e2d recover",
    "e2d step-down",
    "e2d resize ",
    "e2d drain ",
    "e2d upgrade --abort",
    // These examples need the files of Go e2d or of a Kubernetes controller, or encrypted backups.
    "--old-ca-key",
    "e2d pki backup ",
    "e2d pki restore ",
    "e2d snapshot rewrap ",
];

/// Lists each command's name and examples.
fn examples(command: &clap::Command, name: &str) -> Vec<(String, Vec<String>)> {
    let help = command.get_after_help().map_or_default(ToString::to_string);
    let lines = help.lines().skip_while(|line| !line.starts_with("Example")).filter_map(|line| line.strip_prefix("  "));
    let inner = command.get_subcommands().flat_map(|inner| examples(inner, &format!("{name}-{}", inner.get_name())));
    [(name.to_owned(), lines.map(str::to_owned).collect())].into_iter().chain(inner).collect()
}

#[test]
fn help_examples_work_as_printed() -> Result<()> {
    let mut cluster = Cluster::new("examples", EtcdVersion::V3_6, 1)?;
    // The first snapshot must be old enough for the examples with a relative time.
    let clock = cluster.clock()?;
    clock.set(-3 * 3600)?;
    cluster.start_all()?;
    cluster.wait_backed_up(0, 1)?;
    cluster.etcdctl(0, &["put", "/app/config", "1"])?;
    cluster.wait_backed_up(0, 2)?;
    clock.set(0)?;
    cluster.sh(
        0,
        r#"mkdir -p root/tmp root/etc/e2d root/etc/bash_completion.d root/etc/kubernetes/etcd/pki backups/go-e2d backups/new backups/replica &&
        echo "snapshot-url = 's3://backups/prod/'" > root/etc/e2d/e2d.toml &&
        cd root/etc/kubernetes/etcd/pki && e2d pki init --key-type ecdsa && e2d pki gencerts --key-type ecdsa --hosts 10.0.0.1"#,
    )?;
    let (mut failures, mut count) = (Vec::new(), 0);
    for (name, examples) in examples(&e2d::cli::Cli::command(), "e2d") {
        let directory = cluster.path(&name);
        fs_err::create_dir(&directory)?;
        let setup = match name.as_str() {
            "e2d-pki-gencerts" | "e2d-pki-issue" => "cp ../root/etc/kubernetes/etcd/pki/ca.* .",
            "e2d-pki-rotate" => "cp -r ../root/etc/kubernetes/etcd/pki .",
            "e2d-snapshot-import" => "e2d snapshot save snapshot.db",
            // The epoch that the restore examples started needs a snapshot.
            "e2d-keys" => "e2d snapshot save",
            _ => "true",
        };
        cluster.sh(0, &format!("cd {name} && {setup}"))?;
        for example in examples {
            if NOT_RUN.iter().any(|part| example.contains(part)) {
                continue;
            }
            if name != "e2d-resume" {
                cluster.wait_serving(0)?;
            }
            let command = localize(&cluster, &example)?;
            let output = cluster.shell(0, &directory, &command)?;
            if !output.status.success() {
                failures
                    .push(format!("{command}: {}", String::from_utf8_lossy(&[output.stdout, output.stderr].concat())));
            }
            count += 1;
        }
    }
    ensure!(failures.is_empty(), "{}", failures.join("\n"));
    ensure!(count > 50, "only {count} examples were run");
    cluster.finish(&base_log_gate().allow("quarantined etcd data", "a restore quarantines the data"))
}

/// Replaces an example's paths, bucket, names and IDs with this test's.
fn localize(cluster: &Cluster, example: &str) -> Result<String> {
    let mut command = example.replace(" /tmp/", " ../root/tmp/").replace(" /etc/", " ../root/etc/");
    command = command.replace("/var/lib/etcd/data", cluster.data_dir(0).as_str());
    if command.contains("iam-policy") {
        return Ok(format!("unset E2D_SNAPSHOT_URL; {command}"));
    }
    if command.contains("4f2a91") {
        let list: serde_json::Value = serde_json::from_str(&cluster.run_ok(0, &["snapshot", "list", "-o", "json"])?)?;
        command = command.replace("4f2a91", list[0]["id"].as_str().and_then(|id| id.get(..6)).context("no snapshot")?);
    }
    for (placeholder, field) in [("8e9e05c52164694d", "id"), ("etcd-2", "name")] {
        if command.contains(placeholder) {
            let member = cluster.status(0)?["members"][0].take();
            command = command.replace(placeholder, member[field].as_str().context("no member")?);
        }
    }
    Ok(command.replace("s3://backups/", &format!("file://{}/", cluster.path("backups"))))
}
