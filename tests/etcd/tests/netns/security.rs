//! A client without keys can neither read nor change anything.

use crate::log_gate;
use anyhow::{Result, ensure};
use e2d_testkit::{Signal, wait_for, wait_for_text};
use e2d_tests_etcd::{Cluster, Setup, WAIT_TIMEOUT, key_file};
use std::time::Duration;

/// How much e2d's resident memory may grow while it receives garbage, in kB.
const MAX_GROWTH_KB: u64 = 32 * 1024;

/// S18: gossip over UDP and TCP is encrypted. Replaying it has no effect, either on the processes that received it or
/// on restarted ones, so a powered-off node does not appear alive.
#[test]
fn replayed_gossip_has_no_effect() -> Result<()> {
    let mut cluster = Setup::new("replay", 3).with_tls().health_check_timeout("5m").build()?;
    // Start capturing before the nodes start, to include their first handshakes.
    let recorder = cluster.capture_gossip();
    cluster.start_all()?;
    let members = cluster.wait_healthy("with TLS")?;
    let capture = recorder.stop()?;
    let captured = (capture.datagrams.len(), capture.streams.len());
    ensure!(captured.0 > 20 && captured.1 > 5, "captured only {captured:?} datagrams and TCP streams");
    for secret in ["2380", "10.77.0", "phase", "lineage"] {
        ensure!(!capture.contains_plaintext(secret), "the capture contains {secret:?} in plaintext");
    }
    cluster.power_off(3)?;
    let refused = || -> Result<usize> { Ok(cluster.rejected_replays(1)? + cluster.rejected_replays(2)?) };
    let before = refused()?;
    let replayed = cluster.replay_streams(&capture)?;
    ensure!(replayed > 3, "only {replayed} connections were accepted");
    wait_for(WAIT_TIMEOUT, "the replayed messages to be rejected", || -> Result<()> {
        let refused = refused()? - before;
        ensure!(refused >= replayed, "{refused} of {replayed}");
        Ok(())
    })?;
    for n in [1, 2] {
        // Restart only e2d, so that it forgets its gossip peers. etcd keeps running.
        cluster.e2d(n)?.kill()?;
        cluster.start(n)?;
    }
    for _ in 0..5 {
        for n in [1, 2] {
            wait_for(WAIT_TIMEOUT, "n1 and n2 to see each other", || -> Result<()> {
                let peers = alive_peers(&cluster, n)?;
                ensure!(peers == 1, "n{n} sees {peers} others");
                Ok(())
            })?;
        }
        cluster.replay_datagrams(&capture)?;
        cluster.replay_streams(&capture)?;
        cluster.sleep(Duration::from_secs(1));
        for n in [1, 2] {
            ensure!(alive_peers(&cluster, n)? == 1, "replayed gossip made n3 appear alive to n{n}");
        }
    }
    cluster.start(3)?;
    cluster.wait_same_members(&members, "after the replay")?;
    cluster.finish(&log_gate())
}

/// S18: the gossip key is rotated on three running nodes, one at a time: the new key is first accepted, then used, and
/// then the old one is dropped. No node ever loses a peer, and afterwards a node with only the old key sees no peers.
#[test]
fn gossip_key_is_rotated_without_downtime() -> Result<()> {
    let mut cluster = Setup::new("new_key", 3).with_tls().spares(1).build()?;
    let untrusted = 4;
    let files = |n: u8| ["primary", "secondary"].map(|name| cluster.dir().join(format!("{name}-{n}")));
    let all: Vec<_> = cluster.all().chain([untrusted]).map(files).collect();
    let write = |n: u8, keys: [u8; 2]| -> Result<()> {
        for (file, key) in all[usize::from(n) - 1].iter().zip(keys) {
            key_file(file, key)?;
        }
        Ok(())
    };
    for n in cluster.all().chain([untrusted]) {
        write(n, [1, 9])?;
        cluster.set_flags(n, &["--gossip-key-file", &all[usize::from(n) - 1].clone().map(String::from).join(",")]);
    }
    cluster.start_all()?;
    let members = cluster.wait_healthy("with the old key")?;
    for (rounds, keys) in (1..).zip([[1, 2], [2, 1], [2, 9]]) {
        for n in cluster.all() {
            write(n, keys)?;
            cluster.e2d(n)?.signal(Signal::HUP)?;
            wait_for(WAIT_TIMEOUT, "the keys to be reloaded", || -> Result<()> {
                // Each SIGHUP first reloads the peer and server certificates, which logs two lines.
                let read = cluster.log(n)?.matches("certificate reloaded").count();
                ensure!(read >= 2 * rounds, "only {read} certificate reloads were logged");
                Ok(())
            })?;
            if n == 1 {
                // Wait long enough for peers to mark a node as down if they cannot decrypt its packets.
                cluster.sleep(Duration::from_secs(4));
            }
            for n in cluster.all() {
                ensure!(alive_peers(&cluster, n)? == 2, "n{n} lost a peer with keys {keys:?}");
            }
        }
    }
    cluster.use_untrusted_ca(untrusted)?;
    cluster.start(untrusted)?;
    cluster.wait_for_reason_with(untrusted, "NotEnoughNodes", "1 of 3")?;
    cluster.sleep(Duration::from_secs(5));
    ensure!(alive_peers(&cluster, untrusted)? == 0, "a node with only the old key sees a peer");
    cluster.ensure_off(untrusted)?;
    cluster.wait_same_members(&members, "with the new key")?;
    cluster.power_off_all()?;
    cluster.start_all()?;
    cluster.wait_same_members(&members, "after all machines lost power")?;
    cluster.wait_for_snapshot()?;
    cluster.finish(&log_gate())
}

/// S18 S22: ten seconds of garbage and oversized messages on the gossip ports, over UDP and TCP, leave the cluster
/// healthy and e2d's memory bounded.
#[test]
fn garbage_on_the_gossip_port_uses_bounded_memory() -> Result<()> {
    let (mut cluster, members) = Setup::new("garbage", 3).with_tls().bootstrap()?;
    let before = cluster.all().map(|n| cluster.memory_kb(n)).collect::<Result<Vec<_>>>()?;
    let sent = cluster.send_garbage(Duration::from_secs(10))?;
    ensure!(sent > 1000, "only {sent} datagrams were sent");
    for (n, before) in cluster.all().zip(before) {
        let after = cluster.memory_kb(n)?;
        ensure!(after <= before + MAX_GROWTH_KB, "n{n} has {after} kB after {sent} datagrams, and had {before} kB");
        ensure!(alive_peers(&cluster, n)? == 2, "n{n} lost a peer");
    }
    cluster.wait_same_members(&members, "after the garbage")?;
    cluster.finish(&log_gate())
}

/// Returns how many peers a node considers alive.
fn alive_peers(cluster: &Cluster, n: u8) -> Result<usize> {
    let status = wait_for(WAIT_TIMEOUT, "a status", || cluster.status(n))?;
    let peers = status["peers"].as_array().map_or_default(Vec::as_slice);
    Ok(peers.iter().filter(|peer| peer["alive"] == true).count())
}

mod smoke {
    use super::*;

    /// S18: with TLS, etcd requires a trusted certificate from both clients and peers. A node with no keys, or with another
    /// CA's, sees no gossip peers, and no member sees it.
    #[test]
    fn untrusted_node_cannot_join_gossip_or_reach_etcd() -> Result<()> {
        let (mut cluster, members) = Setup::new("untrusted", 3).with_tls().spares(1).bootstrap()?;
        let untrusted = 4;
        for with_other_keys in [false, true] {
            if with_other_keys {
                cluster.use_untrusted_ca(untrusted)?;
            }
            cluster.start(untrusted)?;
            cluster.wait_for_reason_with(untrusted, "NotEnoughNodes", "1 of 3")?;
            cluster.sleep(Duration::from_secs(5));
            cluster.wait_for_reason_with(untrusted, "NotEnoughNodes", "1 of 3")?;
            for n in cluster.all() {
                ensure!(alive_peers(&cluster, n)? == 2, "n{n} does not see exactly its two trusted peers");
            }
            ensure!(alive_peers(&cluster, untrusted)? == 0, "the untrusted node sees a peer");
            cluster.ensure_off(untrusted)?;
        }

        let client = Some(("pki/n1/client.crt", "pki/n1/client.key"));
        let peer = Some(("pki/n1/peer.crt", "pki/n1/peer.key"));
        let untrusted_cert = Some(("pki-other/n1/peer.crt", "pki-other/n1/peer.key"));
        for (port, trusted) in [(2379, client), (2380, peer)] {
            ensure!(cluster.accepts_tls_client(1, port, trusted)?, "port {port} rejects a trusted certificate");
            ensure!(!cluster.accepts_tls_client(1, port, None)?, "port {port} accepts a client without a certificate");
            ensure!(
                !cluster.accepts_tls_client(1, port, untrusted_cert)?,
                "port {port} accepts a certificate from another CA"
            );
        }
        cluster.wait_same_members(&members, "after the untrusted node ran")?;
        cluster.finish(&log_gate())
    }

    #[test]
    fn a_bootstrap_names_a_gossip_key_that_differs() -> Result<()> {
        let mut cluster = Setup::new("other_key", 3).with_tls().build()?;
        cluster.use_untrusted_ca(3)?;

        cluster.start_all()?;

        for n in cluster.all() {
            wait_for_text(WAIT_TIMEOUT, "another node has sent gossip", || cluster.status_text(n, &[]))?;
        }
        cluster.finish(&log_gate())
    }
}
