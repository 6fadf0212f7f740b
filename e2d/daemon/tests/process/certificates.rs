//! Certificates that are expired or not yet valid, and clients of a node with TLS.

use crate::fixture::{Cluster, WAIT_TIMEOUT, base_log_gate};
use anyhow::{Context as _, Result, ensure};
use e2d_pki::tls::{self, LiveIdentity};
use e2d_pki::{Identity, IdentityFiles};
use e2d_testkit::{EtcdVersion, wait_for, write_private};
use rustls::time_provider::DefaultTimeProvider;
use rustls::{ClientConnection, StreamOwned};
use serde_json::Value;
use std::io::{Read as _, Write as _};
use std::net::{IpAddr, TcpStream};
use std::sync::Arc;

const DAY: i64 = 86_400;
const GET: &str = r#"eval "$(e2d env)" && etcdctl --command-timeout 2s get key"#;

/// Creates a single-node cluster with TLS. The daemon does not use the client certificate, so it is kept in another
/// directory.
fn with_tls(test: &str, version: EtcdVersion, has_ca_key: bool) -> Result<Cluster> {
    let mut cluster = Cluster::new(test, version, 1)?;
    cluster.sh(0, "mkdir ca && cd ca && e2d pki init --key-type ecdsa")?;
    cluster.sh(0, "cd ca && e2d pki gencerts --key-type ecdsa --hosts $E2D_HOST --output-dir ../node")?;
    cluster.sh(0, "mkdir client && mv node/client.* client/")?;
    write_private(cluster.path("gossip.key"), "5fee57cfb3c184e6c489c45897ff0754684accf6376e1bfac280f74c5e1b4a30")?;
    for (name, file) in [
        ("E2D_CA_CERT", "ca/ca.crt"),
        if has_ca_key { ("E2D_CA_KEY", "ca/ca.key") } else { ("E2D_GOSSIP_KEY_FILE", "gossip.key") },
        ("E2D_PEER_CERT", "node/peer.crt"),
        ("E2D_PEER_KEY", "node/peer.key"),
        ("E2D_SERVER_CERT", "node/server.crt"),
        ("E2D_SERVER_KEY", "node/server.key"),
    ] {
        let path = cluster.path(file);
        cluster.set_env(name, path.as_str());
    }
    Ok(cluster)
}

fn clients_connect(cluster: &Cluster) -> Result<()> {
    wait_for(WAIT_TIMEOUT, "a client to connect", || cluster.sh(0, GET))?;
    cluster.wait_health(0, "healthy").map(drop)
}

fn starts_in_the_future(status: &Value) -> bool {
    let now = jiff::Timestamp::now().as_second();
    (0..2).all(|index| status["certificates"][index]["not_before_seconds"].as_i64() > Some(now))
}

/// Runs `e2d doctor`, and returns its exit code and one of its checks.
fn doctor(cluster: &Cluster, name: &str) -> Result<(Option<i32>, Value)> {
    let output = cluster.shell(0, &cluster.path(""), "e2d doctor --output json")?;
    let report: Value = serde_json::from_slice(&output.stdout).with_context(|| format!("{output:?}"))?;
    let check = report["checks"].as_array().into_iter().flatten().find(|check| check["name"] == name);
    Ok((output.status.code(), check.with_context(|| format!("{report:#}"))?.clone()))
}

/// Returns the command in backticks.
fn quoted(text: &str) -> Result<&str> {
    text.split('`').nth(1).with_context(|| format!("no command in {text}"))
}

#[test]
fn certificates_expired_by_a_clock_step_are_renewed_at_once() -> Result<()> {
    let mut cluster = with_tls("overtaken", EtcdVersion::V3_6, true)?;
    let clock = cluster.clock()?;
    cluster.start_all()?;
    clock.set(400 * DAY)?;
    cluster.wait_status(0, "a renewal", starts_in_the_future)?;
    cluster.wait_health(0, "healthy")?;
    cluster.finish(&base_log_gate())
}

/// S34
#[test]
fn a_member_in_the_chart_restarts_with_its_previous_files_while_the_new_ones_are_invalid() -> Result<()> {
    let mut cluster = with_tls("restart-with-copies", EtcdVersion::V3_6, false)?;
    cluster.sh(0, "mkdir mounted")?;
    let mounted = cluster.path("mounted");
    cluster.set_env("E2D_ENV_DIRS", mounted.as_str());
    cluster.start_all()?;
    cluster.stop(0)?;

    // The certificates arrive before their CA.
    cluster.sh(0, "cp --archive node old-node && mkdir next && cd next && e2d pki init --key-type ecdsa")?;
    cluster.sh(0, "cd next && e2d pki gencerts --key-type ecdsa --hosts $E2D_HOST --output-dir node")?;
    cluster.sh(0, "cp next/node/server.* next/node/peer.* node/")?;
    cluster.start_all()?;

    cluster.wait_health(0, "degraded: CertificateInvalid")?;
    let old_client = "--cacert ca/ca.crt --cert client/client.crt --key client/client.key";
    let get = GET.replace("&&", "&& unset ETCDCTL_CACERT ETCDCTL_CERT ETCDCTL_KEY &&");
    cluster.sh(0, &format!("{get} {old_client}")).context("etcd does not serve its previous certificate")?;

    cluster.sh(0, "cp old-node/* node/")?;
    clients_connect(&cluster)?;
    cluster.finish(&base_log_gate().allow("CertificateInvalid", "the certificates are of another CA"))
}

#[test]
fn expired_certificate_error_prints_a_working_renew_command() -> Result<()> {
    let mut cluster = with_tls("expired", EtcdVersion::V3_6, true)?;
    cluster.clock()?.set(400 * DAY)?;
    let output = cluster.shell(0, &cluster.path(""), "e2d run")?;
    let error = String::from_utf8(output.stderr)?;
    ensure!(output.status.code() == Some(78) && error.contains("expired at"), "{error}");
    let (_, check) = doctor(&cluster, "certificates")?;
    assert_eq!(quoted(check["fix"].as_str().unwrap_or_default())?, quoted(&error)?);
    cluster.sh(0, quoted(&error)?)?;
    cluster.start_all()?;
    cluster.finish(&base_log_gate())
}

/// Posts to etcd's HTTP gateway with a client certificate, and returns the body of the response.
fn post(cluster: &Cluster, certificate: &str, path: &str, token: &str, body: &str) -> Result<String> {
    let files = IdentityFiles {
        certificate: cluster.path(&format!("client/{certificate}.crt")),
        key: cluster.path(&format!("client/{certificate}.key")),
        authorities: vec![cluster.path("ca/ca.crt")],
    };
    let identity = LiveIdentity::new(Identity::load(&files, jiff::Timestamp::now())?);
    let config = tls::client_config(&identity, Arc::new(DefaultTimeProvider))?;
    let address = IpAddr::from(cluster.address(0));
    let connection = ClientConnection::new(Arc::new(config), address.into())?;
    let mut stream = StreamOwned::new(connection, TcpStream::connect((address, 2379))?);
    let authorization = if token.is_empty() { String::new() } else { format!("Authorization: {token}\r\n") };
    write!(stream, "POST /v3/{path} HTTP/1.0\r\n{authorization}Content-Length: {}\r\n\r\n{body}", body.len())?;
    let mut response = String::new();
    stream.read_to_string(&mut response)?;
    Ok(response.split_once("\r\n\r\n").with_context(|| response.clone())?.1.to_owned())
}

#[test]
fn http_gateway_accepts_a_certificate_without_a_common_name() -> Result<()> {
    let mut cluster = with_tls("gateway", EtcdVersion::V3_6, true)?;
    cluster.set_env("E2D_ETCD_CERT_AUTH", "true");
    cluster.start_all()?;
    cluster.sh(
        0,
        r#"eval "$(e2d env)" && export ETCDCTL_COMMAND_TIMEOUT=1m &&
        for user in root 'etcd peer'; do etcdctl user add "$user:made-up" && etcdctl user grant-role "$user" root; done &&
        etcdctl put key value && etcdctl auth enable &&
        cd ca && e2d pki issue gateway-client --key-type ecdsa --output-dir ../client"#,
    )?;
    let login = r#"{"name":"root","password":"made-up"}"#;
    ensure!(post(&cluster, "client", "auth/authenticate", "", login)?.contains("CommonName"), "etcd refuses a CN");
    let reply: Value = serde_json::from_str(&post(&cluster, "gateway-client", "auth/authenticate", "", login)?)?;
    let token = reply["token"].as_str().with_context(|| format!("{reply}"))?;
    let reply = post(&cluster, "gateway-client", "kv/range", token, r#"{"key":"a2V5"}"#)?;
    ensure!(reply.contains(r#""value":"dmFsdWU=""#), "{reply}");

    cluster.clock()?.set(300 * DAY)?;
    ensure!(!cluster.sh(0, "e2d pki renew ca client")?.contains("kept"));
    let files: Value = serde_json::from_str(&cluster.sh(0, "e2d pki inspect client/gateway-client.crt -o json")?)?;
    assert_eq!(files["files"][0]["content"]["certificates"][0]["subject"], "O=etcd", "a renewal adds no CN");
    cluster.finish(&base_log_gate())
}

#[test]
fn env_output_causes_no_etcdctl_warning() -> Result<()> {
    let mut cluster = with_tls("env", EtcdVersion::V3_6, true)?;
    cluster.start_all()?;
    for version in EtcdVersion::covered()?.into_iter().chain([EtcdVersion::V3_4]) {
        cluster.use_etcd_version(version)?;
        let output = cluster.shell(0, &cluster.path(""), &format!("export ETCDCTL_API=2 && {GET}"))?;
        ensure!(output.status.success() && output.stderr.is_empty(), "etcdctl {version}: {output:?}");
    }
    cluster.finish(&base_log_gate())
}

#[test]
fn doctor_passes_before_the_first_start_and_fails_without_a_cluster() -> Result<()> {
    let mut cluster = with_tls("doctor", EtcdVersion::V3_6, true)?;
    let expect = |cluster: &Cluster, code, status: &str| -> Result<()> {
        let (exit, check) = doctor(cluster, "cluster")?;
        ensure!(exit == Some(code) && check["status"] == status, "{exit:?}: {check}");
        Ok(())
    };
    expect(&cluster, 0, "ok")?;
    cluster.start_all()?;
    cluster.wait_health(0, "healthy")?;
    expect(&cluster, 0, "ok")?;
    // etcd keeps running after e2d is killed.
    cluster.kill_daemon(0)?;
    expect(&cluster, 0, "warn")?;
    cluster.kill_etcd(0);
    wait_for(WAIT_TIMEOUT, "doctor to fail", || expect(&cluster, 1, "fail"))?;
    cluster.finish(&base_log_gate())
}

mod slow {
    use super::*;

    #[test]
    fn certificates_renewed_in_the_future_are_reissued_automatically() -> Result<()> {
        let mut cluster = with_tls("future-certificates", EtcdVersion::V3_6, true)?;
        let clock = cluster.clock()?;
        for is_running in [true, false] {
            clock.set(300 * DAY)?;
            cluster.start_all()?;
            cluster.wait_status(0, "a renewal", starts_in_the_future)?;
            ensure!(cluster.sh(0, GET).is_err(), "etcdctl has the right time");
            if !is_running {
                cluster.stop(0)?;
            }
            clock.set(0)?;
            if !is_running {
                cluster.start_all()?;
            }
            clients_connect(&cluster)?;
            cluster.stop(0)?;
        }
        cluster.finish(&base_log_gate())
    }

    #[test]
    fn status_and_doctor_print_the_renew_command_without_a_ca_key() -> Result<()> {
        let mut cluster = with_tls("future-files", EtcdVersion::V3_6, false)?;
        let ahead = e2d_testkit::Clock::open(&cluster.path(""), "ahead")?;
        ahead.set(300 * DAY)?;
        let environment = ahead.environment().map(|(name, value)| format!("{name}={value}")).join(" ");
        cluster.start_all()?;
        cluster.sh(0, &format!("{environment} e2d pki renew ca node"))?;

        let status = cluster.wait_health(0, "degraded: CertificateInvalid")?;
        let with_valid_client = format!(
            "{} --cert client/client.crt --key client/client.key",
            GET.replace("&&", "&& unset ETCDCTL_CERT ETCDCTL_KEY &&")
        );
        cluster.sh(0, &with_valid_client).context("etcd no longer serves its previous certificate")?;

        let (code, check) = doctor(&cluster, "certificates")?;
        ensure!(code == Some(1) && check["status"] == "fail", "{check}");
        ensure!(check["detail"].to_string().contains("is not valid before"), "{check}");
        let renew = quoted(check["fix"].as_str().unwrap_or_default())?;
        let status = status.split_whitespace().collect::<Vec<_>>().join(" ");
        ensure!(status.contains(renew), "{status}\n{check}");

        ensure!(cluster.sh(0, renew)?.contains("issued"));
        clients_connect(&cluster)?;
        cluster.finish(&base_log_gate().allow("CertificateInvalid", "the files are not yet valid"))
    }
}
