//! The environment and command line that Go e2d's machine image uses.

use anyhow::{Result, ensure};
use camino::Utf8Path;
use e2d_testkit::{EtcdVersion, Parts, capture, run_command, wait_for};
use e2d_tests_cloud::{Cluster, Host, InstanceState, TIMEOUT, e2d_command};
use std::process::Command;

const CA: [&str; 4] = ["--ca-cert", "../ca.crt", "--ca-key", "../ca.key"];
const GROUPS: [&str; 3] = ["us-east-1a", "us-east-1b", "us-east-1c"];

fn pki(directory: &Utf8Path, args: &[&str]) -> Result<String> {
    run_command(Command::new(Parts::e2d()?).env_clear().current_dir(directory).arg("pki").args(args))
}

fn boot(host: &Host) -> Result<Command> {
    // One certificate serves as server, peer and client certificate.
    let address = host.namespace.address().to_string();
    let issue =
        ["issue", "server", "--common-name=etcd server", "--organization=etcd", "--client", "--hosts", &address];
    pki(&host.disk, &[&issue[..], &CA].concat())?;
    let (certificate, key) = (host.disk.join("server.crt"), host.disk.join("server.key"));
    let mut command = e2d_command(host, &Parts::e2d()?)?;
    command.arg("run").args(CA).arg("--data-dir").arg(host.disk.join("data")).envs([
        ("CLUSTER_NAME", "etcd"),
        ("LOG_LEVEL", "2"),
        ("ETCD_CA", CA[1]),
        ("ETCD_CA_KEY", CA[3]),
        ("E2D_NAME", &host.id),
        ("E2D_REQUIRED_CLUSTER_SIZE", "3"),
        ("E2D_PEER_DISCOVERY", "ec2-tags:ivy:sysenv=dev,ivy:service=k8s,ivy:group=etcd"),
        ("E2D_SERVER_CERT", certificate.as_str()),
        ("E2D_SERVER_KEY", key.as_str()),
        ("E2D_PEER_CERT", certificate.as_str()),
        ("E2D_PEER_KEY", key.as_str()),
        ("E2D_SNAPSHOT_BACKUP_URL", "s3://store/etcd/"),
        ("E2D_SNAPSHOT_COMPRESSION", "true"),
        ("E2D_SNAPSHOT_ENCRYPTION", "false"),
        ("E2D_SNAPSHOT_INTERVAL", "30m"),
        ("E2D_SNAPSHOT_RETENTION_TIME", "72h"),
    ]);
    Ok(command)
}

/// Runs etcdctl against each running instance, retrying until it succeeds.
fn etcdctl(cluster: &Cluster, args: &[&str]) -> Result<Vec<String>> {
    let mut outputs = Vec::new();
    for instance in cluster.cloud.running()? {
        let etcdctl = Parts::locate()?.etcd(EtcdVersion::for_long_scenarios()?)?.join("etcdctl");
        let mut command = cluster.cloud.host(&instance.id)?.command(etcdctl);
        command.args(["--cacert", CA[1], "--cert=server.crt", "--key=server.key"]);
        command.arg(format!("--endpoints=https://{}:2379", instance.address)).args(args);
        outputs.push(wait_for(TIMEOUT, &format!("{} to serve", instance.id), || capture(&mut command))?.concat());
    }
    Ok(outputs)
}

#[test]
fn go_e2d_configuration_bootstraps_and_resumes() -> Result<()> {
    let cluster = Cluster::with_image("go-e2d", Box::new(boot))?;
    pki(cluster.directory(), &["init"])?;
    for zone in GROUPS {
        cluster.cloud.create_group(
            zone,
            &[zone],
            &[("ivy:sysenv", "dev"), ("ivy:service", "k8s"), ("ivy:group", "etcd")],
        )?;
    }
    let scale = |capacity| GROUPS.iter().try_for_each(|group| cluster.cloud.set_capacity(group, capacity).map(drop));
    scale(1)?;
    etcdctl(&cluster, &["put", "hello", "world"])?;
    for members in etcdctl(&cluster, &["member", "list"])? {
        ensure!(members.matches(", started,").count() == 3, "{members}");
    }
    scale(0)?;
    cluster.cloud.wait_state(&cluster.cloud.instances()?, InstanceState::Terminated)?;
    scale(1)?;
    assert_eq!(etcdctl(&cluster, &["get", "hello", "--print-value-only"])?, ["world\n"; 3]);
    cluster.finish()
}
