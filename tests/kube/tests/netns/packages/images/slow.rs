//! What the container guide promises. Every e2d here runs as non-root on a read-only root.

use super::container::{Container, Host, bind};
use crate::packages::TIMEOUT;
use anyhow::{Result, ensure};
use e2d_testkit::{blocks, wait_for};
use std::time::Duration;

const GUIDE: &str = include_str!("../../../../../../docs/e2d/container.md");
const FS_GROUP: u32 = 2000;
/// A challenge lasts 18 s.
const LONGER_THAN_A_CHALLENGE: Duration = Duration::from_secs(22);

fn write_values(container: &Container<'_>) -> Result<()> {
    container.wait_until_ready()?;
    container.etcdctl("put k/1 snapshot")?;
    container.exec("e2d snapshot save")?;
    container.etcdctl("put k/2 delta").map(drop)
}

fn check_values(container: &Container<'_>) -> Result<()> {
    container.wait_until_ready()?;
    let values = container.etcdctl("get --prefix k/ --print-value-only")?;
    ensure!(values == "snapshot\ndelta", "{values}");
    Ok(())
}

#[test]
fn image_serves_backs_up_and_restores_after_a_shutdown_or_a_crash() -> Result<()> {
    let host = Host::start("image-restores", "e2d")?;
    let first = host.run("first", "")?;
    write_values(&first)?;

    let etcd = first.exec("etcd --version | sed -n 's/etcd Version: //p'")?;
    assert_eq!(host.image, format!("localhost/e2d:{}-etcd-{etcd}", env!("CARGO_PKG_VERSION")));
    assert_eq!(first.exec("id -u")?, "65532");
    first.exec("touch /tmp/file 2>&1 | grep Read-only")?;
    first.exec("test ! -e /etc/machine-id; grep -q BEGIN /etc/ssl/certs/ca-certificates.crt")?;
    first.exec("cd /usr/share/doc; ls e2d/THIRD-PARTY-NOTICES e2d-etcd/THIRD-PARTY-NOTICES libc6/copyright")?;
    first.exec("e2d snapshot verify --drill; e2d keys get k/1")?;
    first.stop()?;

    let second = host.run("second", "")?;
    check_values(&second)?;
    second.wait_for_log("recorded a graceful shutdown")?;
    second.signal("SIGKILL")?;
    second.expect_exit(137)?;

    let third = host.run("third", "")?;
    check_values(&third)?;
    third.wait_for_log("no replaced member answered a challenge")?;
    host.machine.passed()
}

/// S1: both containers have the same address and kernel, and neither has a machine ID.
#[test]
fn twin_of_a_live_container_restores_only_after_recover_lost() -> Result<()> {
    let host = Host::start("image-twin", "e2d")?;
    let original = host.run("original", "")?;
    write_values(&original)?;
    let member = original.etcdctl("member list | cut -d , -f 1")?;

    let twin = host.run("twin", "")?;
    twin.wait_for_log("ClusterAlive")?;
    check_values(&original)?;

    // The original may only be restarting.
    original.stop()?;
    std::thread::sleep(LONGER_THAN_A_CHALLENGE);
    twin.exec("test ! -e $E2D_DATA_DIR/member")?;

    twin.exec(&format!("e2d recover --lost {member:0>16} --yes"))?;
    check_values(&twin)?;
    host.machine.passed()
}

#[test]
fn pid_1_reaps_orphans_and_passes_on_signals_and_exit_codes() -> Result<()> {
    let host = Host::start("image-init", "e2d")?;
    host.run("invalid", "--env E2D_REQUIRED_CLUSTER_SIZE=2")?.expect_exit(78)?;
    let node = host.run("node", "")?;
    write_values(&node)?;

    let orphan = node.exec("sh -c 'sleep 600 >/dev/null 2>&1 & echo $!'")?;
    assert_eq!(node.exec(&format!("cut -d ' ' -f 4 /proc/{orphan}/stat; kill {orphan}"))?, "1");
    wait_for(TIMEOUT, "the orphan to be reaped", || node.exec(&format!("test ! -e /proc/{orphan}")))?;

    // e2d can know the cause only from etcd's exit status.
    node.exec(r#"kill -KILL $(ps -o pid,comm | awk '$2 == "etcd" {print $1}')"#)?;
    node.wait_for_log(r#""cause":"Killed""#)?;
    wait_for(TIMEOUT, "etcd to restart", || check_values(&node))?;

    node.signal("SIGUSR2")?;
    node.wait_for_log("re-executing e2d")?;
    wait_for(TIMEOUT, "e2d to answer again", || check_values(&node))?;

    // The daemon has no handler for this signal, which is number 10.
    node.signal("SIGUSR1")?;
    node.expect_exit(128 + 10)?;
    host.machine.passed()
}

/// Starts the guide's Pod with the volume `data` as its data directory, after changing the volumes as the kubelet does
/// on each mount.
fn start_pod<'a>(host: &'a Host, name: &'a str, address: &str, data: &str) -> Result<Container<'a>> {
    host.shell(&format!(
        "mkdir -p {data}/lost+found backups/lost+found
         chgrp -R {FS_GROUP} {data} backups; chmod -R ug+rw {data} backups
         find {data} backups -type d -exec chmod ug+x,g+s {{}} +"
    ))?;

    let volumes =
        [bind(data, "/var/lib/etcd/data", "rw"), bind("backups", "/backups", "rw"), bind("keys", "/etc/e2d", "ro")];
    let options: Vec<String> = GUIDE.lines().filter_map(environment_option).chain(volumes).collect();
    host.run_pod(name, address, FS_GROUP, &options.join(" "))
}

/// Converts a line of the guide's `env` list into an option of `ctr`.
fn environment_option(line: &str) -> Option<String> {
    let (name, rest) = line.trim().strip_prefix("- {name: ")?.split_once(", value: \"")?;
    let (value, _) = rest.split_once('"')?;
    Some(format!("--env {name}={value}"))
}

/// Creates the guide's keys, laid out like a Secret volume with the default mode.
fn create_secret(host: &Host) -> Result<()> {
    host.machine.write("/root/keys/..data/create.sh", blocks(GUIDE)[0])?;
    let mount = bind("keys/..data", "/work", "rw");
    host.shell(&format!(
        "ctr run --rm --user 0 --cwd /work {mount} {} keys sh -e create.sh
         cd keys; rm ..data/ca.key; ln -s ..data/* .
         chgrp -R {FS_GROUP} .; chmod 0755 . ..data; chmod 0644 ..data/*",
        host.image
    ))?;
    Ok(())
}

#[test]
fn pod_with_fs_group_and_tls_answers_probes_and_survives_new_addresses() -> Result<()> {
    let host = Host::start("image-pod", "e2d")?;
    create_secret(&host)?;
    let exposed = start_pod(&host, "exposed", "10.88.0.1", "data")?;
    exposed.expect_exit(78)?;
    exposed.wait_for_log("defaultMode: 0440")?;

    host.shell("chmod 0440 keys/..data/*")?;
    let first = start_pod(&host, "first", "10.88.0.2", "data")?;
    write_values(&first)?;
    let log = first.log()?;
    ensure!(!log.contains("server.key"), "a warning names the key: {log}");

    let curl = "ip netns exec first curl --silent --output /dev/null --write-out '%{http_code}'";
    for (path, code) in [("healthz", "200"), ("readyz", "200"), ("metrics", "404"), ("metrics/etcd", "404")] {
        assert_eq!(host.shell(&format!("{curl} http://10.88.0.2:7979/{path}"))?, code, "{path}");
    }
    let client = "--cacert keys/ca.crt --cert keys/client.crt --key keys/client.key --resolve etcd:2379:10.88.0.2";
    assert_eq!(host.shell(&format!("{curl} {client} https://etcd:2379/health"))?, "200");
    first.signal("SIGKILL")?;
    first.expect_exit(137)?;

    let remounted = start_pod(&host, "remounted", "10.88.0.3", "data")?;
    check_values(&remounted)?;
    assert_eq!(host.shell("stat --format=%a data/member data/e2d")?, "700\n700");
    remounted.stop()?;

    check_values(&start_pod(&host, "restored", "10.88.0.4", "empty")?)?;
    host.machine.passed()
}

#[test]
fn volume_of_another_user_or_group_is_refused() -> Result<()> {
    let host = Host::start("image-volumes", "e2d")?;
    for (name, attributes) in [
        ("other-group", "-o 0 -g 2000 -m 2775"),
        ("other-user", "-o 1000 -g 65532 -m 2775"),
        ("unwritable", "-o 0 -g 65532 -m 2755"),
    ] {
        host.shell(&format!("install -d {attributes} {name}/data"))?;
        let container = host.run(name, "")?;
        container.expect_exit(78)?;
        container.wait_for_log("DataDirWrongOwner")?;
    }
    host.machine.passed()
}

#[test]
fn control_plane_image_writes_and_previews_a_cluster_file() -> Result<()> {
    let host = Host::start("image-control-plane", "control-plane")?;
    host.shell("install -d -o 1000 work")?;
    let options = format!("--user 1000:1000 --env AWS_EC2_METADATA_DISABLED=true {}", bind("work", "/work", "rw"));
    let run = |command: &str| host.shell(&format!("ctr run --rm {options} {} cli {command}", host.image));

    let help = run("")?;
    ensure!(help.contains("Usage: control-plane"), "{help}");
    run("control-plane init --region eu-west-1 --allow 203.0.113.7")?;
    run("control-plane plan --offline")?;
    assert_eq!(host.shell("stat --format=%u work/clusters.yaml")?, "1000");
    host.machine.passed()
}
