//! Changes of the CA while the cluster runs.

use crate::log_gate;
use anyhow::{Result, ensure};
use e2d_testkit::{LogGate, PkiDir, copy, wait_for, wait_for_text};
use e2d_tests_etcd::{Cluster, Setup, WAIT_TIMEOUT};
use std::collections::BTreeSet;
use std::time::{Duration, Instant};

const OLD_CLIENT: Option<(&str, &str)> = Some(("old/n1/client.crt", "old/n1/client.key"));
const NEW_CLIENT: Option<(&str, &str)> = Some(("new/n1/client.crt", "new/n1/client.key"));
const DONE: &str = "etcd uses the configured CAs and certificates";

/// Starts a cluster under the CA in `old`, and prepares its certificates from the CA in `new`. The test's own clients
/// keep their old certificate until `renew_client`, and trust both CAs.
fn start(name: &str, size: u8, flags: &[&str]) -> Result<(Cluster, BTreeSet<u64>)> {
    let mut cluster = Setup::new(name, size).with_tls().build()?;
    copy(&cluster.dir().join("pki"), &cluster.dir().join("old"))?;

    let new = PkiDir::new(&cluster.dir().join("new"))?;
    for n in cluster.all() {
        new.issue_certs(&format!("n{n}"), cluster.network().node(n).address(), "none")?;
        cluster.use_own_ca_file(n)?;
    }
    fs_err::write(cluster.dir().join("pki/ca.crt"), bundle(&cluster, &["old", "new"])?)?;

    cluster.set_all_flags(flags);
    cluster.start_all()?;
    let members = cluster.wait_healthy("at bootstrap")?;
    Ok((cluster, members))
}

fn bundle(cluster: &Cluster, cas: &[&str]) -> Result<String> {
    cas.iter().map(|ca| Ok(fs_err::read_to_string(cluster.dir().join(ca).join("ca.crt"))?)).collect()
}

fn install_from_new_ca(cluster: &Cluster, n: u8, stems: &[&str]) -> Result<()> {
    for file in stems.iter().flat_map(|stem| [format!("n{n}/{stem}.crt"), format!("n{n}/{stem}.key")]) {
        fs_err::copy(cluster.dir().join("new").join(&file), cluster.dir().join("pki").join(&file))?;
    }
    Ok(())
}

/// Gives a machine new certificates, and a CA file with these CAs.
fn renew_member(cluster: &Cluster, n: u8, cas: &[&str]) -> Result<()> {
    fs_err::write(cluster.dir().join(format!("pki/n{n}/ca.crt")), bundle(cluster, cas)?)?;
    install_from_new_ca(cluster, n, &["server", "peer"])
}

fn renew_client(cluster: &Cluster) -> Result<()> {
    install_from_new_ca(cluster, 1, &["client"])
}

fn wait_until_done(cluster: &mut Cluster, members: &BTreeSet<u64>) -> Result<()> {
    for n in cluster.all() {
        wait_for_text(WAIT_TIMEOUT, DONE, || cluster.log(n))?;
    }
    cluster.wait_same_members(members, "after the change of CA")
}

fn wait_for_advice(cluster: &Cluster, n: u8, text: &str) -> Result<()> {
    cluster.wait_status(n, text, |status| status["advice"].to_string().contains(text)).map(drop)
}

fn restarts(cluster: &Cluster, n: u8) -> Result<usize> {
    Ok(cluster.log(n)?.lines().filter(|line| line.contains("starting action") && line.contains("changed CA")).count())
}

fn ensure_only_new_clients_connect(cluster: &Cluster) -> Result<()> {
    for n in cluster.all() {
        wait_for(WAIT_TIMEOUT, "etcd to drop the old CA", || {
            ensure!(cluster.accepts_tls_client(n, 2379, NEW_CLIENT)?, "n{n} refuses a client of the new CA");
            ensure!(!cluster.accepts_tls_client(n, 2379, OLD_CLIENT)?, "n{n} accepts a client of the old CA");
            Ok(())
        })?;
    }
    Ok(())
}

/// No member may ever have rejected another.
fn finish(cluster: Cluster) -> Result<()> {
    cluster.assert_no_loss("after the change of CA")?;
    cluster.finish(&gate())
}

fn gate() -> LogGate {
    log_gate().allow("CaRemoved", "the CA file drops the old CA")
}

/// S4 S34: the files change as cert-manager changes them, with only the new CA.
#[test]
fn a_replaced_ca_is_bridged_until_all_members_have_restarted() -> Result<()> {
    let (mut cluster, members) = start("replaced_ca", 3, &[])?;
    cluster.start_writing()?;

    // The old CA's clients are served for as long as one member lacks the new CA.
    renew_member(&cluster, 1, &["new"])?;
    renew_member(&cluster, 2, &["new"])?;
    wait_for_advice(&cluster, 1, "the new CA is not yet loaded on")?;
    wait_for_advice(&cluster, 1, "every client needs that file")?;
    cluster.wait_serving("while one member has the old files")?;

    renew_member(&cluster, 3, &["new"])?;
    renew_client(&cluster)?;
    wait_until_done(&mut cluster, &members)?;
    wait_for_advice(&cluster, 1, "the change of CA has finished")?;

    ensure_only_new_clients_connect(&cluster)?;
    for n in cluster.all() {
        ensure!(restarts(&cluster, n)? <= 2, "n{n} restarted etcd more than twice");
    }
    finish(cluster)
}

mod slow {
    use super::*;

    /// S34: each node is restarted with its new files before the next one gets them, as in a rolling update.
    #[test]
    fn a_node_that_restarts_with_only_new_files_keeps_its_place() -> Result<()> {
        let (mut cluster, members) = start("restarted_with_new_ca", 3, &["--ca-restart", "manual"])?;

        for n in cluster.all() {
            cluster.power_off(n)?;
            renew_member(&cluster, n, &["new"])?;
            cluster.start(n)?;

            // Once the last member trusts the new CA, only the members' own use of the old one keeps it trusted.
            if n == 3 {
                renew_client(&cluster)?;
            }
            cluster.wait_same_members(&members, "after a restart with new files")?;
        }

        wait_for_advice(&cluster, 1, "--ca-restart is manual")?;
        for n in cluster.all() {
            assert_eq!(restarts(&cluster, n)?, 0, "n{n} restarted etcd by itself");
            cluster.power_off(n)?;
            cluster.start(n)?;
            cluster.wait_same_members(&members, "after the restart that the status asks for")?;
        }

        ensure_only_new_clients_connect(&cluster)?;
        finish(cluster)
    }

    /// S4 S34
    #[test]
    fn the_change_waits_for_a_member_that_is_down() -> Result<()> {
        let (mut cluster, members) = start("ca_with_member_down", 3, &[])?;
        cluster.power_off(3)?;
        cluster.wait_status(1, "n3 to be down", |status| status["health"]["state"] == "degraded")?;

        cluster.all().try_for_each(|n| renew_member(&cluster, n, &["new"]))?;
        wait_for_advice(&cluster, 1, "have quorum without it")?;
        cluster.sleep(Duration::from_secs(5));
        assert_eq!(restarts(&cluster, 1)? + restarts(&cluster, 2)?, 0, "a restart cost the quorum");

        cluster.start(3)?;
        renew_client(&cluster)?;
        wait_until_done(&mut cluster, &members)?;

        ensure_only_new_clients_connect(&cluster)?;
        finish(cluster)
    }

    /// S34
    #[test]
    fn a_single_member_restarts_once() -> Result<()> {
        let (mut cluster, members) = start("single_with_new_ca", 1, &[])?;

        renew_member(&cluster, 1, &["new"])?;
        renew_client(&cluster)?;
        wait_until_done(&mut cluster, &members)?;

        ensure_only_new_clients_connect(&cluster)?;
        assert_eq!(restarts(&cluster, 1)?, 1);
        finish(cluster)
    }
}

mod benchmarks {
    use super::*;

    /// Prints the longest write gap during a change with both CAs in the file, and in as long a time before it.
    #[test]
    fn write_gap_during_a_change_of_ca() -> Result<()> {
        let (mut cluster, members) = start("ca_write_gap", 3, &[])?;
        cluster.start_writing()?;
        cluster.wait_serving("before the change")?;

        let started = Instant::now();
        cluster.sleep(Duration::from_secs(20));
        let baseline = cluster.longest_gap_since(started);

        let started = Instant::now();
        cluster.all().try_for_each(|n| renew_member(&cluster, n, &["old", "new"]))?;
        wait_until_done(&mut cluster, &members)?;

        let gap = cluster.longest_gap_since(started);
        println!(
            "the change took {:.1?}; longest write gap {gap:.0?}, against {baseline:.0?} before",
            started.elapsed()
        );
        finish(cluster)
    }
}
