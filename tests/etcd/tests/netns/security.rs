//! A client without keys can neither read nor change anything.

use crate::gate;
use anyhow::{Result, ensure};
use e2d_testkit::{Signal, wait_for};
use e2d_tests_etcd::{Cluster, PATIENCE, Setup, key_file};
use std::time::Duration;

/// How much e2d's resident memory may grow while it receives garbage, in kB.
const GROWTH_KB: u64 = 32 * 1024;

/// S18: with TLS, etcd requires a trusted certificate from both clients and peers. A node with no keys, or with another
/// CA's, sees no gossip peers, and no member sees it.
#[test]
fn untrusted_node_cannot_join_gossip_or_reach_etcd() -> Result<()> {
    let mut cluster = Setup::new("stranger", 3).with_keys().spares(1).build()?;
    cluster.start_all()?;
    let members = cluster.is_whole("with keys")?;
    let stranger = 4;
    for with_other_keys in [false, true] {
        if with_other_keys {
            cluster.other_keys(stranger)?;
        }
        cluster.start(stranger)?;
        cluster.waits_with(stranger, "NotEnoughNodes", "1 of 3")?;
        cluster.lasts(Duration::from_secs(5));
        cluster.waits_with(stranger, "NotEnoughNodes", "1 of 3")?;
        for n in cluster.all() {
            ensure!(alive(&cluster, n)? == 2, "n{n} has met the stranger");
        }
        ensure!(alive(&cluster, stranger)? == 0, "the stranger has met somebody");
        cluster.unplug(stranger)?;
    }

    let ours = Some(("pki/n1/client.crt", "pki/n1/client.key"));
    let peer = Some(("pki/n1/peer.crt", "pki/n1/peer.key"));
    let theirs = Some(("pki-other/n1/peer.crt", "pki-other/n1/peer.key"));
    for (port, good) in [(2379, ours), (2380, peer)] {
        ensure!(cluster.lets_in(1, port, good)?, "port {port} refuses its own");
        ensure!(!cluster.lets_in(1, port, None)?, "port {port} lets in who has no certificate");
        ensure!(!cluster.lets_in(1, port, theirs)?, "port {port} lets in who has another authority's certificate");
    }
    ensure!(cluster.is_whole("after the strangers")? == members, "a stranger has changed the members");
    cluster.passed(&gate())
}

/// S18: gossip over UDP and TCP is encrypted. Replaying it has no effect, either on the processes that received it or
/// on restarted ones, so a powered-off node does not appear alive.
#[test]
fn replayed_gossip_has_no_effect() -> Result<()> {
    let mut cluster = Setup::new("tape", 3).with_keys().silence("5m").build()?;
    // Start capturing before the nodes start, to include their first handshakes.
    let recorder = cluster.record();
    cluster.start_all()?;
    let members = cluster.is_whole("with keys")?;
    let tape = recorder.stop()?;
    let heard = (tape.datagrams.len(), tape.calls.len());
    ensure!(heard.0 > 20 && heard.1 > 5, "{heard:?} datagrams and calls were heard");
    for secret in ["2380", "10.77.0", "phase", "lineage"] {
        ensure!(!tape.shows(secret), "the wire shows {secret:?}");
    }
    cluster.power_off(3)?;
    let refused = || -> Result<usize> { Ok(cluster.refused_as_replayed(1)? + cluster.refused_as_replayed(2)?) };
    let before = refused()?;
    let again = cluster.call_again(&tape)?;
    ensure!(again > 3, "{again} calls were taken");
    wait_for(PATIENCE, "what was heard before to be refused", || -> Result<()> {
        let refused = refused()? - before;
        ensure!(refused >= again, "{refused} of {again}");
        Ok(())
    })?;
    for n in [1, 2] {
        // Restart only e2d, so that it forgets its gossip peers. etcd keeps running.
        cluster.e2d(n)?.kill()?;
        cluster.start(n)?;
    }
    for _ in 0..5 {
        for n in [1, 2] {
            wait_for(PATIENCE, "the two to see each other", || -> Result<()> {
                let peers = alive(&cluster, n)?;
                ensure!(peers == 1, "n{n} sees {peers} others");
                Ok(())
            })?;
        }
        cluster.play(&tape)?;
        cluster.call_again(&tape)?;
        cluster.lasts(Duration::from_secs(1));
        for n in [1, 2] {
            ensure!(alive(&cluster, n)? == 1, "n{n} was told by a tape that n3 lives");
        }
    }
    cluster.start(3)?;
    ensure!(cluster.is_whole("after the tape")? == members, "a tape has changed the members");
    cluster.passed(&gate())
}

/// S18: the gossip key is rotated on three running nodes, one at a time: the new key is first accepted, then used, and
/// then the old one is dropped. No node ever loses a peer, and afterwards a node with only the old key sees no peers.
#[test]
fn gossip_key_is_rotated_without_downtime() -> Result<()> {
    let mut cluster = Setup::new("new_key", 3).with_keys().spares(1).build()?;
    let stranger = 4;
    let files = |n: u8| ["seals", "opens"].map(|name| cluster.folder().join(format!("{name}-{n}")));
    let all: Vec<_> = cluster.all().chain([stranger]).map(files).collect();
    let write = |n: u8, keys: [u8; 2]| -> Result<()> {
        for (file, key) in all[usize::from(n) - 1].iter().zip(keys) {
            key_file(file, key)?;
        }
        Ok(())
    };
    for n in cluster.all().chain([stranger]) {
        write(n, [1, 9])?;
        cluster.flags(n, &["--gossip-key-file", &all[usize::from(n) - 1].clone().map(String::from).join(",")]);
    }
    cluster.start_all()?;
    let members = cluster.is_whole("with the former key")?;
    for (rounds, keys) in (1..).zip([[1, 2], [2, 1], [2, 9]]) {
        for n in cluster.all() {
            write(n, keys)?;
            cluster.e2d(n)?.signal(Signal::HUP)?;
            wait_for(PATIENCE, "the keys to be read again", || -> Result<()> {
                // Each SIGHUP first reloads the peer and server certificates, which logs two lines.
                let read = cluster.log(n)?.matches("certificate reloaded").count();
                ensure!(read >= 2 * rounds, "{read} times");
                Ok(())
            })?;
            if n == 1 {
                // Wait long enough for peers to mark a node as down if they cannot decrypt its packets.
                cluster.lasts(Duration::from_secs(4));
            }
            for n in cluster.all() {
                ensure!(alive(&cluster, n)? == 2, "n{n} has lost somebody with keys {keys:?}");
            }
        }
    }
    cluster.other_keys(stranger)?;
    cluster.start(stranger)?;
    cluster.waits_with(stranger, "NotEnoughNodes", "1 of 3")?;
    cluster.lasts(Duration::from_secs(5));
    ensure!(alive(&cluster, stranger)? == 0, "who has the former key has met somebody");
    cluster.unplug(stranger)?;
    ensure!(cluster.is_whole("with the new key")? == members, "the members have changed");
    for n in cluster.all() {
        cluster.power_off(n)?;
    }
    cluster.start_all()?;
    ensure!(cluster.is_whole("after all lost power")? == members, "the members have changed");
    cluster.archived()?;
    cluster.passed(&gate())
}

/// S18 S22: ten seconds of garbage and oversized messages on the gossip ports, over UDP and TCP, leave the cluster
/// healthy and e2d's memory bounded.
#[test]
fn garbage_on_the_gossip_port_uses_bounded_memory() -> Result<()> {
    let mut cluster = Setup::new("garbage", 3).with_keys().build()?;
    cluster.start_all()?;
    let members = cluster.is_whole("with keys")?;
    let before = cluster.all().map(|n| cluster.memory_kb(n)).collect::<Result<Vec<_>>>()?;
    let sent = cluster.garbage(Duration::from_secs(10))?;
    ensure!(sent > 1000, "only {sent} datagrams were sent");
    for (n, before) in cluster.all().zip(before) {
        let after = cluster.memory_kb(n)?;
        ensure!(after <= before + GROWTH_KB, "n{n} has {after} kB after {sent} datagrams, and had {before} kB");
        ensure!(alive(&cluster, n)? == 2, "n{n} has lost somebody");
    }
    ensure!(cluster.is_whole("after the garbage")? == members, "garbage has changed the members");
    cluster.passed(&gate())
}

/// Returns how many peers a node considers alive.
fn alive(cluster: &Cluster, n: u8) -> Result<usize> {
    let status = wait_for(PATIENCE, "a status", || cluster.status(n))?;
    let peers = status["peers"].as_array().map(Vec::as_slice).unwrap_or_default();
    Ok(peers.iter().filter(|peer| peer["alive"] == true).count())
}
