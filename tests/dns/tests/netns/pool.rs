//! DNS answers follow service health. The service gossip pool rejects other keys, and is separate from e2d's gossip.

use anyhow::{Result, ensure};
use camino::Utf8PathBuf;
use control_plane_services::PoolKey;
use e2d_testkit::{EtcdVersion, Parts, Process, run_command, wait_for, wait_for_text};
use e2d_tests_dns::{DOMAIN, KEY_FILE, TIMEOUT, Testbed, dig, healthy, ip, wait_for_instances};
use serde_json::json;
use std::io::{self, Write as _};
use std::net::{TcpListener, TcpStream};

fn binary() -> Result<Utf8PathBuf> {
    Ok(Parts::e2d()?.with_file_name("control-plane"))
}

fn wait_for_log(process: &Process, text: &str) -> Result<()> {
    wait_for_text(TIMEOUT, text, || process.log())
}

#[test]
fn dns_answers_follow_health_checks_crashes_and_stops() -> Result<()> {
    Testbed::run("answers", &binary()?, |testbed| {
        let _servers = [testbed.server(1, "")?, testbed.server(2, "--seeds 127.0.0.1")?];
        let db = json!({"name": "db", "port": 5432, "check": {"interval": "200ms"}});
        let mut checked = testbed.advertiser(11, json!({"services": [db, healthy("web")]}))?;
        let mut crashing = testbed.advertiser(12, json!({"services": [healthy("db")]}))?;
        wait_for_instances(2, "web", &[11])?;
        wait_for_instances(2, "db", &[12])?;
        wait_for_log(&checked, "ServiceCheckFailed: service db (port 5432) is unhealthy: cannot connect")?;

        let listener = TcpListener::bind((ip(11), 5432))?;
        wait_for_instances(2, "db", &[11, 12])?;
        let (records, target) = (dig(2, "db.service", "SRV")?, format!(" 5432 127-0-0-11.db.service.{DOMAIN}."));
        ensure!(records.iter().any(|record| record.ends_with(&target)), "{records:?}");
        drop(listener);
        wait_for_instances(2, "db", &[12])?;

        crashing.kill()?;
        wait_for_instances(2, "db", &[])?;
        let _restarted = testbed.advertiser(12, json!({"services": [healthy("web")]}))?;
        wait_for_instances(2, "web", &[11, 12])?;
        assert_eq!(dig(2, "db.service", "A")?, [""; 0]);

        checked.terminate()?;
        ensure!(checked.wait(TIMEOUT)?.success());
        wait_for_log(&checked, "withdrew all services")?;
        wait_for_instances(2, "web", &[12])
    })
}

#[test]
fn an_advertiser_exits_when_its_address_is_removed() -> Result<()> {
    Testbed::run("lost-address", &binary()?, |testbed| {
        run_command(&mut testbed.command("ip", "address add 192.0.2.1/32 dev lo"))?;
        let mut advertiser = testbed.advertiser(11, json!({"address": "192.0.2.1", "services": [healthy("db")]}))?;
        wait_for_log(&advertiser, "advertising services at 192.0.2.1")?;
        run_command(&mut testbed.command("ip", "address delete 192.0.2.1/32 dev lo"))?;
        assert_eq!(advertiser.wait(TIMEOUT)?.code(), Some(75));
        wait_for_log(&advertiser, "no longer has address 192.0.2.1")
    })
}

fn e2d_metrics() -> Result<String> {
    let mut stream = TcpStream::connect((ip(1), 7982))?;
    stream.write_all(b"GET /metrics HTTP/1.0\r\n\r\n")?;
    Ok(io::read_to_string(stream)?)
}

/// One advertiser has the default pool key, which is derived from e2d's gossip key. The other was given e2d's key file
/// by mistake.
#[test]
fn an_advertiser_that_is_pointed_at_e2d_never_becomes_its_peer() -> Result<()> {
    Testbed::run("separate-pools", &binary()?, |testbed| {
        let e2d_key = PoolKey::derive("e2d");
        testbed.write("e2d.key", &e2d_key)?;
        testbed.write(KEY_FILE, &PoolKey::derive(&e2d_key))?;
        for arguments in ["pki init --key-type ecdsa", "pki gencerts --key-type ecdsa --hosts 127.0.0.1"] {
            run_command(&mut testbed.command(Parts::e2d()?, arguments))?;
        }
        let flags = "run --data-dir data --host 127.0.0.1 --required-cluster-size 3 --gossip-key-file e2d.key \
            --ca-cert ca.crt --server-cert server.crt --server-key server.key --peer-cert peer.crt --peer-key peer.key \
            --bootstrap-addrs 127.0.0.11:7986,127.0.0.12:7986";
        let etcd = Parts::locate()?.etcd(EtcdVersion::DEFAULT)?;
        let _e2d = testbed.spawn("e2d", testbed.command(Parts::e2d()?, flags).env("E2D_ETCD_BIN_DIR", etcd))?;
        let config = |key| json!({"seeds": ["127.0.0.1:7980"], "key_file": key, "services": [healthy("db")]});
        for advertiser in [testbed.advertiser(11, config(KEY_FILE))?, testbed.advertiser(12, config("e2d.key"))?] {
            wait_for_log(&advertiser, "PoolKeyMismatch: seed 127.0.0.1:7980")?;
        }
        let metrics = e2d_metrics()?;
        let value = |name: &str| metrics.lines().find_map(|line| line.strip_prefix(name)?.trim().parse::<f64>().ok());
        let received = value(r#"e2d_gossip_packets_total{direction="in"}"#);
        ensure!(received > Some(0.0), "{metrics}");
        assert_eq!(value(r#"e2d_gossip_rejected_total{reason="unknown_key"}"#), received);
        assert_eq!([r#"e2d_peers{state="alive"}"#, r#"e2d_peers{state="dead"}"#].map(value), [Some(0.0); 2]);
        Ok(())
    })
}

mod slow {
    use super::*;

    #[test]
    fn wrong_pool_key_is_rejected_and_logged_by_both_sides() -> Result<()> {
        Testbed::run("wrong-key", &binary()?, |testbed| {
            let [old, new, wrong] = ["old", "new", "wrong"].map(|name| PoolKey::derive(name).to_string());
            // Machines 1 and 11 are in different steps of a key rotation.
            testbed.write(KEY_FILE, &format!("{new}{old}"))?;
            testbed.write("rotating.key", &format!("{old}{new}"))?;
            testbed.write("wrong.key", &wrong)?;
            let server = testbed.server(1, "")?;
            let config = |key| json!({"key_file": key, "services": [healthy("db")]});
            let member = testbed.advertiser(11, config("rotating.key"))?;
            let outsider = testbed.advertiser(12, config("wrong.key"))?;
            wait_for_log(&outsider, "PoolKeyMismatch: seed 127.0.0.1:7985")?;
            wait_for_log(&server, "PoolKeyMismatch: dropped")?;
            wait_for_log(&member, "joined the service pool")?;
            ensure!(!outsider.log()?.contains(wrong.trim()));
            wait_for_instances(1, "db", &[11])
        })
    }

    #[test]
    fn an_advertiser_takes_a_new_key_without_a_restart() -> Result<()> {
        Testbed::run("new-key", &binary()?, |testbed| {
            let [old, new] = ["old", "new"].map(|name| PoolKey::derive(name).to_string());
            testbed.write(KEY_FILE, &new)?;
            testbed.write("advertiser.key", &old)?;
            let _server = testbed.server(1, "")?;
            let config = json!({"key_file": "advertiser.key", "services": [healthy("db")]});
            let advertiser = testbed.advertiser(11, config)?;
            wait_for_log(&advertiser, "PoolKeyMismatch")?;

            testbed.write("advertiser.key", &new)?;
            wait_for_instances(1, "db", &[11])?;

            testbed.write("advertiser.key", "damaged")?;
            wait_for_log(&advertiser, "keeping the previous one")?;
            wait_for_instances(1, "db", &[11])
        })
    }

    /// A DNS forwarder tries the next server after SERVFAIL, but trusts NXDOMAIN.
    #[test]
    fn isolated_server_returns_servfail_instead_of_nxdomain() -> Result<()> {
        Testbed::run("isolated-server", &binary()?, |testbed| {
            let has_status = |status: &str| {
                let response = run_command(&mut testbed.command("dig", &format!("@127.0.0.1 db.service.{DOMAIN}")))?;
                ensure!(response.contains(&format!("status: {status}")), "{response}");
                Ok(())
            };
            let server = testbed.server(1, "--seeds 127.0.0.1,127.0.0.2")?;
            wait_for_log(&server, "PoolUnreachable")?;
            has_status("SERVFAIL")?;
            let mut peer = testbed.server(2, "")?;
            wait_for(TIMEOUT, "NXDOMAIN", || has_status("NXDOMAIN"))?;
            peer.kill()?;
            wait_for(TIMEOUT, "SERVFAIL", || has_status("SERVFAIL"))
        })
    }

    #[test]
    fn advertiser_resolves_its_seed_name_to_find_replacement_servers() -> Result<()> {
        Testbed::run("replaced-servers", &binary()?, |testbed| {
            let config = json!({"seeds": ["seed.test"], "key_file": KEY_FILE, "services": [healthy("db")]});
            testbed.write("advertise.yaml", &config.to_string())?;
            testbed.write("hosts", "127.0.0.2 seed.test\n")?;
            let mut with_hosts = testbed.command("unshare", "--mount --propagation private sh -ec");
            with_hosts.arg(r#"mount --bind hosts /etc/hosts; exec "$0" advertise --config advertise.yaml"#);
            let advertiser = testbed.spawn("advertise", with_hosts.arg(binary()?))?;
            // The second server replaces the first at the same address.
            for _ in 0..2 {
                let _server = testbed.server(2, "")?;
                wait_for_instances(2, "db", &[1])?;
            }
            wait_for_log(&advertiser, "PoolUnreachable: no seed is reachable (127.0.0.2:7985: Connection refused")?;
            let _server = testbed.server(3, "")?;
            testbed.write("hosts", "127.0.0.3 seed.test\n")?;
            wait_for_instances(3, "db", &[1])
        })
    }
}
