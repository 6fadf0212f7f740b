//! `e2d status` and `e2d doctor` name the cause of an outage, and a fix that works.

use crate::log_gate;
use anyhow::{Result, ensure};
use e2d_testkit::{EtcdVersion, Parts, wait_for_text};
use e2d_tests_etcd::{CertificateFault, Cluster, Setup, WAIT_TIMEOUT};
use serde_json::Value;

/// Waits until a node's health has this reason code, and its message contains `detail`.
fn wait_for_health(cluster: &Cluster, n: u8, reason: &str, detail: &str) -> Result<Value> {
    cluster.wait_status(n, &format!("the health reason {reason:?}"), |status| {
        status["health"]["reason"] == reason && status["health"]["message"].to_string().contains(detail)
    })
}

/// Runs `e2d` on a machine, in the directory of the CA, with `line` split at whitespace as its arguments. Returns the
/// exit code and stdout.
fn e2d(cluster: &Cluster, n: u8, line: &str) -> Result<(Option<i32>, String)> {
    let mut command = cluster.network().node(n).command(Parts::e2d()?);
    let output = command.args(line.split_whitespace()).current_dir(cluster.dir().join("pki")).output()?;
    Ok((output.status.code(), String::from_utf8(output.stdout)?))
}

fn doctor(cluster: &Cluster, n: u8) -> Result<(Option<i32>, String)> {
    let peers: Vec<String> = cluster.all().map(|n| cluster.network().node(n).address().to_string()).collect();
    let line = format!(
        "doctor --host {} --required-cluster-size 3 --bootstrap-addrs {} --data-dir {} --etcd-bin-dir {} --ca-cert ca.crt \
         --ca-key ca.key --peer-cert n{n}/peer.crt --peer-key n{n}/peer.key --server-cert n{n}/server.crt \
         --server-key n{n}/server.key",
        cluster.network().node(n).address(),
        peers.join(","),
        cluster.data_dir(n),
        Parts::locate()?.etcd(EtcdVersion::DEFAULT)?,
    );
    e2d(cluster, n, &line)
}

/// Makes a machine's TCP connections to its peers come from a second address, and returns that address.
fn add_source_address(cluster: &Cluster, n: u8) -> Result<String> {
    let (node, source) = (cluster.network().node(n), format!("10.77.0.{}", 100 + n));
    node.ip(&["addr", "add", &format!("{source}/32"), "dev", "eth0"])?;
    node.ip(&["route", "replace", "10.77.0.0/24", "dev", "eth0", "src", &source])?;
    Ok(source)
}

#[test]
fn source_address_missing_from_the_sans_is_diagnosed() -> Result<()> {
    for version in EtcdVersion::covered()? {
        let mut cluster = Setup::new("source_address", 3).version(version).with_tls().build()?;
        let sources = cluster.all().map(|n| add_source_address(&cluster, n)).collect::<Result<Vec<_>>>()?;
        let (code, report) = doctor(&cluster, 1)?;
        let expected = format!("FAIL  certificates: this node connects to its peers from {}", sources[0]);
        ensure!(code == Some(1) && report.contains(&expected) && report.contains("ok    cluster"), "{report}");

        cluster.start_all()?;
        for (n, source) in cluster.all().zip(&sources) {
            let status = wait_for_health(&cluster, n, "PeerCertificateRejected", source)?;
            assert_eq!(status["health"]["state"], "unavailable");
        }
        let rejected = format!("a peer connects from {}, but its certificate has SANs only for", sources[0]);
        cluster.wait_status(2, "the rejection of node 1", |status| status.to_string().contains(&rejected))?;
        let (code, report) = doctor(&cluster, 2)?;
        ensure!(code == Some(1) && report.contains("FAIL  certificates: a peer connects from"), "{report}");
        ensure!(report.contains("FAIL  cluster: unavailable: PeerCertificateRejected"), "{report}");

        for (n, source) in cluster.all().zip(&sources) {
            let own = cluster.network().node(n).address();
            let (code, _) = e2d(&cluster, n, &format!("pki gencerts --hosts {own},{source} --output-dir n{n}"))?;
            assert_eq!(code, Some(0));
        }
        cluster.wait_healthy("with both addresses in the SANs")?;
        wait_for_health(&cluster, 2, "", "etcd is serving")?;
        let (code, report) = doctor(&cluster, 2)?;
        ensure!(code == Some(0), "{report}");
        cluster.finish(&log_gate().allow("PeerCertificateRejected", "the SANs are incomplete"))?;
    }
    Ok(())
}

#[test]
fn peer_certificate_from_another_ca_is_diagnosed_on_both_sides() -> Result<()> {
    let mut cluster = Setup::new("other_ca", 3).with_tls().spares(1).health_check_timeout("5m").build()?;
    cluster.use_untrusted_ca(4)?;
    cluster.set_flags(1, &["--name", "first"]);
    cluster.all().try_for_each(|n| cluster.use_own_ca_file(n))?;
    cluster.start_all()?;
    cluster.wait_healthy("at bootstrap")?;

    // Machine 1 trusts both CAs, so it accepts its own certificate. Without its copies, it has no other to serve.
    cluster.power_off(1)?;
    let cas = ["pki/ca.crt", "pki-other/ca.crt"].map(|file| fs_err::read_to_string(cluster.dir().join(file)));
    let bundle: String = cas.into_iter().collect::<std::io::Result<_>>()?;
    fs_err::write(cluster.dir().join("pki/n1/ca.crt"), bundle)?;
    cluster.set_certificate_fault("peer", CertificateFault::OtherCa)?;
    fs_err::remove_dir_all(cluster.data_dir(1).join("e2d/tls"))?;
    cluster.start(1)?;

    wait_for_health(&cluster, 1, "PeerCertificateRejected", "rejects this node's certificate")?;
    let status = wait_for_health(
        &cluster,
        2,
        "PeerCertificateRejected",
        "member first is rejected: certificate signed by unknown",
    )?;
    assert_eq!(status["health"]["state"], "degraded");
    ensure!(cluster.log(2)?.contains("e2d pki gencerts"), "the warning lacks the remedy");

    cluster.set_certificate_fault("peer", CertificateFault::Valid)?;
    cluster.wait_healthy("with a valid certificate")?;
    wait_for_health(&cluster, 2, "", "etcd is serving")?;
    let gate = log_gate().allow("EtcdCrashLoop", "etcd cannot reach its peers");
    cluster.finish(&gate.allow("PeerCertificateRejected", "the peer certificate is signed by another CA"))
}

#[test]
fn single_node_with_a_full_disk_advises_freeing_space() -> Result<()> {
    let mut cluster = Setup::new("single_full_disk", 1).build()?;
    cluster.mount_small(1, "n1", "200m", &[])?;
    cluster.start(1)?;
    let members = cluster.wait_healthy("at bootstrap")?;

    cluster.kill_etcd(1)?;
    wait_for_text(WAIT_TIMEOUT, "etcd was killed (signal 9); check `dmesg`", || cluster.log(1))?;
    cluster.wait_healthy("after the kill")?;

    let filler = cluster.fill_disk(1, "n1/e2d")?;
    let value = "x".repeat(100_000);
    ensure!(
        (0..200).any(|n| cluster.etcdctl(&["put", &format!("bulk/{n}"), &value]).is_err()),
        "no write failed on the full disk"
    );
    let status = cluster.wait_status(1, "the advice to free disk space", |status| {
        status["advice"][0].to_string().contains("free at least 256 MiB")
    })?;
    ensure!(
        status["health"]["state"] == "unavailable" && status["health"]["next"].to_string().contains("df -h"),
        "{status:#}"
    );
    ensure!(status["fixes"].as_array().into_iter().flatten().all(|fix| fix["command"] == ""), "{status:#}");
    fs_err::remove_file(filler)?;
    cluster.wait_same_members(&members, "with free space")?;
    cluster.assert_no_loss("after a disk filled up")?;
    let because = "the disk is full";
    let gate = log_gate()
        .allow("LocalWriteFailed", because)
        .allow("InsufficientDiskSpace", because)
        .allow("EtcdCrashLoop", because)
        .allow("EtcdPidFileError", because);
    cluster.finish(&gate.allow("failed to write the decision log", because))
}

#[test]
fn blocked_peer_port_is_named_until_it_is_opened() -> Result<()> {
    let mut cluster = Setup::new("peer_port", 3).build()?;
    let names_port = |status: &Value| status["advice"].to_string().contains("open TCP 2380");
    for (a, b) in [(1, 2), (1, 3), (2, 3)] {
        cluster.network().cut_port(a, b, 2380)?;
    }

    cluster.start_all()?;
    cluster.wait_status(1, "the advice to open the peer port", names_port)?;

    cluster.network().heal_all()?;
    cluster.wait_healthy("with the peer port open")?;
    cluster.wait_status(1, "the advice to end", |status| !names_port(status))?;
    cluster.finish(&log_gate())
}
