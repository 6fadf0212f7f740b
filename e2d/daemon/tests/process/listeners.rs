//! The daemon's listeners and their certificates: health and metrics over HTTP, and the admin API over mutual TLS.

use crate::fixture::{Cluster, WAIT_TIMEOUT, base_log_gate};
use anyhow::{Context as _, Result, ensure};
use e2d::proto::admin_client::AdminClient;
use e2d::proto::{ReleaseRequest, StatusRequest};
use e2d_pki::tls::{LiveIdentity, client_config};
use e2d_pki::{Ca, CaFiles, Host, Identity, IdentityFiles, IfExists, KeyType, Role, issue};
use e2d_testkit::{EtcdVersion, LogGate, PkiDir, Signal, send_signal, wait_for, wait_until, write_private};
use jiff::{SignedDuration, Timestamp};
use rustls::time_provider::DefaultTimeProvider;
use rustls_pki_types::ServerName;
use std::io::{Read as _, Write as _};
use std::net::{Ipv4Addr, SocketAddr, TcpStream};
use std::sync::Arc;
use tokio_rustls::TlsConnector;
use tonic::Code;
use tonic::transport::{Channel, Endpoint, Uri};

/// Sends a GET request to the metrics port, and returns the status code and the whole response.
pub(crate) fn get(address: Ipv4Addr, path: &str) -> Result<(u16, String)> {
    let mut stream = TcpStream::connect((address, 7982))?;
    stream.set_read_timeout(Some(WAIT_TIMEOUT))?;
    write!(stream, "GET {path} HTTP/1.1\r\nHost: e2d\r\nConnection: close\r\n\r\n")?;
    let mut text = String::new();
    stream.read_to_string(&mut text)?;
    let code = text.split(' ').nth(1).and_then(|code| code.parse().ok()).context("no status line")?;
    Ok((code, text))
}

/// S21: `/healthz`, `/readyz` and `/metrics` reflect the node's state, and a frozen etcd is not ready.
#[test]
fn health_readiness_and_metrics_reflect_the_node_state() -> Result<()> {
    for version in [EtcdVersion::V3_4, EtcdVersion::V3_6] {
        let cluster = Cluster::bootstrap("http", version, 1)?;
        cluster.leader()?;
        let address = cluster.address(0);
        ensure!(get(address, "/healthz")?.0 == 200);
        ensure!(get(address, "/readyz")?.0 == 200);
        ensure!(get(address, "/else")?.0 == 404);
        let (code, etcd_metrics) = get(address, "/metrics/etcd")?;
        ensure!(code == 200 && etcd_metrics.contains("\netcd_server_has_leader 1"), "{etcd_metrics}");
        cluster.etcdctl(0, &["put", "a", "1"])?;
        let metrics = wait_for(WAIT_TIMEOUT, "the metrics to show the delta", || -> Result<String> {
            let (code, text) = get(address, "/metrics")?;
            ensure!(code == 200 && text.contains("e2d_backup_reaches_revision 2.0"), "{text}");
            Ok(text)
        })?;
        for line in [
            "e2d_ready 1.0",
            "e2d_role{role=\"leader\"} 1.0",
            "e2d_members{kind=\"voter\"} 1.0",
            "e2d_backup_archives{verified=\"yes\"} 1.0",
            "e2d_acts_total{act=\"archive\",outcome=\"done\"} 1.0",
            "e2d_backup_lag_revisions 0.0",
            "e2d_backup_lag_seconds 0.0",
            "e2d_store_errors_total 0.0",
            "# EOF",
        ] {
            ensure!(metrics.lines().any(|found| found == line), "{line} is not in\n{metrics}");
        }
        // While etcd is frozen, e2d stays healthy but is not ready, so that clients use another node.
        let pid = cluster.etcd_pid(0).context("etcd is not running")?;
        send_signal(pid, Signal::STOP)?;
        wait_until(WAIT_TIMEOUT, "/readyz to fail", || Ok(get(address, "/readyz")?.0 == 503))?;
        ensure!(get(address, "/healthz")?.0 == 200);
        send_signal(pid, Signal::CONT)?;
        wait_until(WAIT_TIMEOUT, "readiness to return", || Ok(get(address, "/readyz")?.0 == 200))?;
        cluster.finish(&base_log_gate())?;
    }
    Ok(())
}

/// Connects to the admin API with the client certificate in `leaves` of `pki`, and trusts the CA of `trusted`.
async fn admin_client(pki: &PkiDir, leaves: &str, trusted: &PkiDir, to: Ipv4Addr) -> Result<AdminClient<Channel>> {
    admin_channel(pki, leaves, trusted, to).await.map(AdminClient::new)
}

pub(crate) async fn admin_channel(pki: &PkiDir, leaves: &str, trusted: &PkiDir, to: Ipv4Addr) -> Result<Channel> {
    let files = IdentityFiles {
        certificate: pki.file(&format!("{leaves}/client.crt")).into(),
        key: pki.file(&format!("{leaves}/client.key")).into(),
        authorities: vec![trusted.file("ca.crt").into()],
    };
    let live = LiveIdentity::new(Identity::load(&files, Timestamp::now())?);
    let mut config = client_config(&live, Arc::new(DefaultTimeProvider))?;
    config.alpn_protocols = vec![b"h2".to_vec()];
    let connector = TlsConnector::from(Arc::new(config));
    let connect = tower::service_fn(move |_: Uri| {
        let connector = connector.clone();
        async move {
            let stream = tokio::net::TcpStream::connect((to, 7981)).await?;
            let name = ServerName::IpAddress(std::net::IpAddr::V4(to).into());
            connector.connect(name, stream).await.map(hyper_util::rt::TokioIo::new)
        }
    });
    let endpoint = Endpoint::from(Uri::from_static("http://e2d")).timeout(WAIT_TIMEOUT);
    Ok(endpoint.connect_with_connector(connect).await?)
}

/// S18: the admin API requires a client certificate from the cluster's CA, whose organization determines the role.
/// SIGHUP loads a renewed server certificate, and rejects an invalid one.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn admin_api_requires_mutual_tls_and_enforces_roles() -> Result<()> {
    let mut cluster = Cluster::new("tls", EtcdVersion::V3_6, 1)?;
    let address = cluster.address(0);
    let ours = PkiDir::new(&cluster.path("ours"))?;
    let theirs = PkiDir::new(&cluster.path("theirs"))?;
    ours.issue_certs("reader", address, "read")?;
    ours.issue_certs("operator", address, "operate")?;
    ours.issue_certs("plain", address, "none")?;
    theirs.issue_certs("operator", address, "operate")?;
    cluster.serve_with(&ours.tls_flags("operator"))?;

    let connect = async |leaves: &str| admin_client(&ours, leaves, &ours, address).await;
    let status = async |mut client: AdminClient<Channel>| client.status(StatusRequest {}).await;
    let release = async |mut client: AdminClient<Channel>| client.release(ReleaseRequest {}).await;
    ensure!(release(connect("operator").await?).await.is_ok(), "the operate role was refused an action");
    let shown = status(connect("reader").await?).await?.into_inner();
    let kinds: Vec<&str> = shown.certificates.iter().map(|certificate| certificate.kind.as_str()).collect();
    ensure!(kinds == ["server", "peer", "authority"], "{kinds:?}");
    let refused = release(connect("reader").await?).await.err().context("the read role was allowed an action")?;
    ensure!(refused.code() == Code::PermissionDenied && refused.message().contains("e2d:operate"), "{refused:?}");
    ensure!(refused.metadata().get("e2d-reason").is_some_and(|reason| reason == "PermissionDenied"), "{refused:?}");
    let refused = status(connect("plain").await?).await.err().context("a certificate without a role was accepted")?;
    ensure!(refused.code() == Code::PermissionDenied, "{refused:?}");
    let foreign = admin_client(&theirs, "operator", &ours, address).await;
    let foreign = match foreign {
        Ok(client) => status(client).await.map(drop).map_err(anyhow::Error::from),
        Err(error) => Err(error),
    };
    ensure!(foreign.is_err(), "a certificate from another CA was accepted");
    // A plaintext HTTP/2 connection gets no HTTP response.
    let mut plain = TcpStream::connect(SocketAddr::from((address, 7981)))?;
    plain.set_read_timeout(Some(WAIT_TIMEOUT))?;
    plain.write_all(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")?;
    let mut answer = Vec::new();
    let _ = plain.read_to_end(&mut answer);
    ensure!(!answer.starts_with(b"HTTP") && answer.len() < 64, "a plaintext connection got a response");

    // Metrics on a loopback address are served without TLS, and include the certificate expiry.
    ensure!(get(address, "/metrics")?.1.contains("e2d_certificate_expiry_timestamp_seconds{certificate=\"peer\"}"));

    // An invalid certificate file is not loaded, and the previous certificate stays in use.
    let file = ours.file("operator/server.crt");
    let previous = fs_err::read(&file)?;
    fs_err::write(&file, "no certificate at all")?;
    cluster.signal(0, Signal::HUP)?;
    wait_for(WAIT_TIMEOUT, "the invalid certificate to be logged", || -> Result<()> {
        let log = cluster.log(0)?;
        ensure!(log.contains("CertificateInvalid") && log.contains("operator/server.crt"), "{log}");
        Ok(())
    })?;
    ensure!(status(connect("reader").await?).await.is_ok(), "the previous certificate is no longer served");
    // A renewed certificate is loaded.
    fs_err::write(&file, &previous)?;
    let before = shown.certificates[0].not_after_seconds;
    // Validity has a resolution of one second, so wait for the renewed certificate to get a later expiry.
    let second = || std::time::UNIX_EPOCH.elapsed().map_or_default(|since| since.as_secs());
    let now = second();
    wait_until(WAIT_TIMEOUT, "the next second", || Ok(second() > now))?;
    ours.issue_certs("renewed", address, "operate")?;
    for name in ["server.key", "server.crt"] {
        fs_err::copy(ours.file(&format!("renewed/{name}")), ours.file(&format!("operator/{name}")))?;
    }
    cluster.signal(0, Signal::HUP)?;
    cluster.wait_status(0, "the renewed certificate to be used", |status| {
        status["certificates"][0]["not_after_seconds"].as_i64() > Some(before)
    })?;
    ensure!(status(connect("reader").await?).await.is_ok(), "a request failed with the renewed certificate");
    // S19: no private key appears in the log, the status or the metrics.
    let key = fs_err::read_to_string(ours.file("operator/server.key"))?;
    let secret = key.lines().nth(1).context("no key")?;
    let outputs = [cluster.log(0)?, format!("{shown:?}"), get(address, "/metrics")?.1];
    ensure!(outputs.iter().all(|text| !text.contains(secret) && !text.contains("PRIVATE KEY")), "a key was shown");
    let gate = base_log_gate().allow("CertificateInvalid", "the test corrupts the certificate file");
    cluster.finish(&gate)
}

/// A node with the CA key renews a certificate in the last third of its lifetime, and uses it immediately. A
/// certificate that is renewed externally is also loaded, without a signal.
#[test]
fn certificates_are_renewed_while_a_node_runs() -> Result<()> {
    let mut cluster = Cluster::new("renewed", EtcdVersion::V3_6, 1)?;
    let (address, pki) = (cluster.address(0), PkiDir::new(&cluster.path("ours"))?);
    let days = |days: i64| SignedDuration::from_hours(24 * days);
    let files = CaFiles { certificate: pki.file("old.crt").into(), key: pki.file("old.key").into() };
    let issue = |dir: &str, at: Timestamp| -> Result<()> {
        let hosts = [Host::Ip(address.into())].into();
        let leaves = e2d_pki::leaf::etcd(&hosts, KeyType::EcdsaP256, Role::Operate);
        issue::run(pki.file(dir).as_str().into(), &leaves, &Ca::load(&files)?, None, at)?;
        Ok(())
    };
    let now = Timestamp::now();
    let name = Ca::default_name();
    Ca::init(&files, &name, KeyType::EcdsaP256, IfExists::Keep, None, now - days(400))?;
    issue("leaves", now - days(300))?;
    let arguments = pki.tls_flags("leaves");
    let arguments: Vec<String> = arguments.iter().map(|text| text.replace("/ca.", "/old.")).collect();
    cluster.serve_with(&arguments)?;
    let expiries = |status: &serde_json::Value| {
        [0, 1].map(|index| status["certificates"][index]["not_after_seconds"].as_i64().unwrap_or_default())
    };
    let is_later = |expiries: [i64; 2], than: Timestamp| expiries.iter().all(|end| *end > than.as_second());
    cluster.wait_status(0, "both certificates to be renewed", |status| is_later(expiries(status), now + days(360)))?;

    // Validity has a resolution of one second, so wait for the external renewal to get a later expiry.
    let previous = expiries(&cluster.status(0)?);
    wait_until(WAIT_TIMEOUT, "the next second", || {
        Ok((Timestamp::now() + days(365)).as_second() > previous[0].max(previous[1]))
    })?;
    fs_err::remove_dir_all(pki.file("leaves"))?;
    issue("leaves", Timestamp::now())?;
    cluster.wait_status(0, "the externally renewed certificates to be loaded", |status| {
        expiries(status).iter().zip(previous).all(|(end, previous)| *end > previous)
    })?;
    cluster.finish(&base_log_gate())
}

/// S14: the lineage object's owner MAC is rewritten when the gossip key changes: from no key to a key, and from one key
/// to the next. The cluster keeps owning the store, and backups continue.
#[test]
fn owner_mac_follows_gossip_key_rotation() -> Result<()> {
    let mut cluster = Cluster::new("marked", EtcdVersion::V3_6, 1)?;
    let pki = PkiDir::new(&cluster.path("ours"))?;
    pki.issue_certs("node", cluster.address(0), "operate")?;
    let store = cluster.data_dir(0).join("e2d/store");
    cluster.set_store_url(&format!("file://{store}/"));
    let owner = || -> Result<String> {
        let object: serde_json::Value = serde_json::from_slice(&fs_err::read(store.join("lineage"))?)?;
        Ok(object["owner"].as_str().context("the lineage object has no owner MAC")?.to_owned())
    };
    let wait_for_new_mac = |previous: &str| -> Result<String> {
        wait_for(WAIT_TIMEOUT, "the owner MAC to change", || -> Result<String> {
            let now = owner()?;
            ensure!(now != previous, "the owner MAC is still {previous}");
            Ok(now)
        })
    };
    cluster.start_all()?;
    let keyless = owner()?;
    cluster.stop(0)?;

    let (first, second) = (pki.file("first"), pki.file("second"));
    let key = |salt: u64| {
        (1..=2)
            .map(|n| {
                format!("{:032x}", u128::from(n * 37 + salt).wrapping_mul(0x9e37_79b9_7f4a_7c15_f39c_c060_5ced_c835))
            })
            .collect::<Vec<_>>()
            .concat()
    };
    let (a, b, c) = (key(1), key(2), key(3));
    let write = |one: &str, two: &str| -> Result<()> {
        write_private(&first, one)?;
        write_private(&second, two)
    };
    write(&a, &b)?;
    let keys = format!("{first},{second}");
    let mut arguments = pki.tls_flags("node");
    arguments.extend(["--gossip-key-file".to_owned(), keys]);
    cluster.serve_with(&arguments)?;
    let by_a = wait_for_new_mac(&keyless)?;
    write(&b, &a)?;
    cluster.signal(0, Signal::HUP)?;
    wait_for_new_mac(&by_a)?;
    write(&b, &c)?;
    cluster.signal(0, Signal::HUP)?;
    cluster.run_ok(0, &["snapshot", "save"])?;
    cluster.finish(&base_log_gate())
}

/// S22: an unusable certificate or key makes startup exit with code 78 before etcd starts. The error names the flag,
/// the file and, if relevant, the date.
#[test]
fn invalid_certificate_is_reported_at_startup() -> Result<()> {
    let mut cluster = Cluster::new("bad-tls", EtcdVersion::V3_6, 1)?;
    let address = cluster.address(0);
    let pki = PkiDir::new(&cluster.path("ours"))?;
    pki.issue_certs("good", address, "none")?;
    pki.issue_certs("other", address, "none")?;
    fs_err::copy(pki.file("other/server.key"), pki.file("good/server.key"))?;
    let expected = ["CertificateInvalid: failed to load --server-key\n", "good/server.key does not match"];
    cluster.assert_exits(&pki.tls_flags("good"), 78, &expected)?;
    for flag in ["--ca-cert", "--ca-key", "--server-cert", "--peer-cert", "--peer-key", "--gossip-key-file"] {
        let missing = pki.file(&format!("nowhere{flag}"));
        let mut arguments = pki.tls_flags("other");
        match arguments.iter().position(|argument| argument == flag) {
            Some(at) => arguments[at + 1].clone_from(&missing),
            None => arguments.extend([flag.to_owned(), missing.clone()]),
        }
        let (failed, cause) = (format!("failed to load {flag}\n"), format!("{missing} does not exist"));
        cluster.assert_exits(&arguments, 78, &[&failed, &cause])?;
    }
    // An expired certificate whose CA is still valid.
    let expired = expired_tls_flags(&cluster, address)?;
    cluster.assert_exits(&expired, 78, &["server.crt expired at 20"])?;
    ensure!(!cluster.data_dir(0).join("member").exists(), "etcd was started despite the invalid certificates");
    cluster.finish(&LogGate::new())
}

/// S22: a directory where a flag expects a file, or the reverse, makes startup exit with code 78 and an error that
/// names the path.
#[test]
fn path_of_the_wrong_type_is_reported_at_startup() -> Result<()> {
    let mut cluster = Cluster::new("kinds", EtcdVersion::V3_6, 1)?;
    let pki = PkiDir::new(&cluster.path("ours"))?;
    pki.issue_certs("node", cluster.address(0), "none")?;
    let good = pki.tls_flags("node");
    let with_key_file = [&good[..], &["--gossip-key-file".to_owned(), String::new()]].concat();
    for value in (1..with_key_file.len()).step_by(2) {
        let dir = pki.file(&format!("directory{}", with_key_file[value - 1]));
        fs_err::create_dir(&dir)?;
        // The CA key is read only if there is no gossip key file, so omit that flag for the other cases.
        let mut wrong = if value < good.len() { good.clone() } else { with_key_file.clone() };
        wrong[value].clone_from(&dir);
        cluster.assert_exits(&wrong, 78, &[&dir])?;
    }
    let data = cluster.data_dir(0);
    ensure!(!data.exists(), "the data directory was created");
    fs_err::write(&data, "")?;
    cluster.assert_exits(&good, 78, &[data.as_str()])?;
    fs_err::remove_file(&data)?;
    let bin_dir = cluster.use_empty_bin_dir()?;
    fs_err::remove_dir(&bin_dir)?;
    fs_err::write(&bin_dir, "")?;
    cluster.assert_exits(&good, 78, &[&format!("in {bin_dir}")])?;
    cluster.finish(&LogGate::new())
}

/// Returns the TLS flags of a node whose one-year certificates were issued two years ago.
fn expired_tls_flags(cluster: &Cluster, address: Ipv4Addr) -> Result<Vec<String>> {
    let dir = cluster.path("expired");
    fs_err::create_dir_all(&dir)?;
    let then = Timestamp::now() - jiff::SignedDuration::from_hours(2 * 365 * 24);
    let files = CaFiles { certificate: dir.join("ca.crt"), key: dir.join("ca.key") };
    Ca::init(&files, &Ca::default_name(), KeyType::EcdsaP256, IfExists::Keep, None, then)?;
    let ca = Ca::load(&files)?;
    let leaves = e2d_pki::leaf::etcd(&Host::parse_list(&address.to_string())?, KeyType::EcdsaP256, Role::None);
    issue::run(&dir.join("leaves"), &leaves, &ca, None, then)?;
    Ok(PkiDir(dir).tls_flags("leaves"))
}
