//! Runs old and new etcd versions with our certificates: peers connect, trusted clients are accepted and others
//! rejected. The HTTP gateway shows why the server certificate needs client authentication.

use crate::fixture::Fixture;
use anyhow::{Context, Result, bail};
use camino::Utf8PathBuf;
use e2d_pki::tls::{LiveIdentity, client_config};
use e2d_pki::{Ca, Host, Identity, KeyType, Leaf, Role, Usage, leaf};
use e2d_testkit::{EtcdVersion, LogGate, Parts, Process, Scratch, wait_for};
use jiff::{SignedDuration, Timestamp};
use rustls::ClientConnection;
use rustls::time_provider::DefaultTimeProvider;
use rustls_pki_types::ServerName;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_mins(1);

/// Two etcd members, each on its own loopback address to avoid port conflicts.
struct Members {
    hosts: [String; 2],
    bin: Utf8PathBuf,
    _processes: Vec<Process>,
}

/// Returns two addresses that are unique to this process and test. All of 127.0.0.0/8 is loopback, and the PID
/// determines the last two bytes.
fn addresses(test: u8) -> [String; 2] {
    let [_, high, middle, low] = std::process::id().to_be_bytes();
    [0, 1].map(|member| format!("127.{}.{}.{low}", 128 + test * 2 + member, middle ^ high))
}

impl Members {
    fn start(scratch: &Scratch, fixture: &Fixture, version: EtcdVersion, hosts: [String; 2]) -> Result<Self> {
        let bin = Parts::locate()?.etcd(version)?;
        let cluster: Vec<String> =
            hosts.iter().enumerate().map(|(index, host)| format!("n{index}=https://{host}:2380")).collect();
        let mut processes = Vec::new();
        for (index, host) in hosts.iter().enumerate() {
            let mut command = Command::new(bin.join("etcd"));
            command
                .args(["--name", &format!("n{index}"), "--initial-cluster", &cluster.join(",")])
                .arg("--data-dir")
                .arg(scratch.path().join(format!("n{index}.etcd")))
                .args(["--listen-client-urls", &format!("https://{host}:2379")])
                .args(["--advertise-client-urls", &format!("https://{host}:2379")])
                .args(["--listen-peer-urls", &format!("https://{host}:2380")])
                .args(["--initial-advertise-peer-urls", &format!("https://{host}:2380")])
                .args(["--client-cert-auth", "--peer-client-cert-auth"]);
            for (flag, file) in [
                ("--trusted-ca-file", "ca.crt"),
                ("--cert-file", "server.crt"),
                ("--key-file", "server.key"),
                ("--peer-trusted-ca-file", "ca.crt"),
                ("--peer-cert-file", "peer.crt"),
                ("--peer-key-file", "peer.key"),
            ] {
                command.arg(flag).arg(fixture.path(file));
            }
            processes.push(scratch.spawn(&format!("n{index}"), &mut command)?);
        }
        Ok(Self { hosts, bin, _processes: processes })
    }

    /// Runs etcdctl against one member, with the CA in `trusted` and the client certificate given by `identity`.
    fn etcdctl(
        &self,
        member: usize,
        trusted: &Fixture,
        identity: (&Fixture, &str),
        arguments: &[&str],
    ) -> Result<String> {
        let (fixture, stem) = identity;
        let output = Command::new(self.bin.join("etcdctl"))
            .env("ETCDCTL_API", "3")
            .args(["--endpoints", &format!("https://{}:2379", self.hosts[member])])
            .args(["--dial-timeout=2s", "--command-timeout=5s", "--cacert"])
            .arg(trusted.path("ca.crt"))
            .arg("--cert")
            .arg(fixture.path(&format!("{stem}.crt")))
            .arg("--key")
            .arg(fixture.path(&format!("{stem}.key")))
            .args(arguments)
            .output()?;
        if !output.status.success() {
            bail!("{}", String::from_utf8_lossy(&output.stderr));
        }
        Ok(String::from_utf8(output.stdout)?)
    }

    /// Waits until the first member accepts a write of `k=v`.
    fn wait_for_write(&self, fixture: &Fixture) -> Result<String> {
        wait_for(TIMEOUT, "etcd to accept a write", || {
            self.etcdctl(0, fixture, (fixture, "client"), &["put", "k", "v"])
        })
    }

    /// Writes a key through the first member's HTTP gateway with this crate's TLS client, and returns the status line.
    fn put_via_gateway(&self, fixture: &Fixture) -> Result<String> {
        let files = fixture.identity_files("client");
        let live = LiveIdentity::new(Identity::load(&files, Timestamp::now())?);
        let config = client_config(&live, Arc::new(DefaultTimeProvider))?;
        let host = self.hosts[0].clone();
        let mut connection = ClientConnection::new(Arc::new(config), ServerName::try_from(host.clone())?)?;
        let mut socket = TcpStream::connect((host.as_str(), 2379))?;
        socket.set_read_timeout(Some(TIMEOUT))?;
        let mut stream = rustls::Stream::new(&mut connection, &mut socket);
        let body = r#"{"key":"Zw==","value":"dw=="}"#;
        let length = body.len();
        write!(
            stream,
            "POST /v3/kv/put HTTP/1.1\r\nHost: {host}\r\nContent-Length: {length}\r\nConnection: close\r\n\r\n{body}"
        )?;
        let mut reply = Vec::new();
        // etcd may close the connection without a TLS `close_notify`, which rustls reports as an error. Keep the data
        // already read.
        let _ = stream.read_to_end(&mut reply);
        let reply = String::from_utf8_lossy(&reply).into_owned();
        reply.lines().next().map(str::to_owned).context("no reply")
    }
}

fn member_pki(hosts: &[String; 2], change: impl Fn(Leaf) -> Leaf) -> Result<Fixture> {
    let ca = Ca::create(&Ca::default_name(), KeyType::Rsa2048, Timestamp::now())?;
    member_pki_from_ca(&ca, hosts, change)
}

fn member_pki_from_ca(ca: &Ca, hosts: &[String; 2], change: impl Fn(Leaf) -> Leaf) -> Result<Fixture> {
    let (fixture, now) = (Fixture::new(), Timestamp::now());
    fixture.write("ca.crt", ca.certificate_pem());
    let desired = leaf::etcd(&Host::parse_list(&hosts.join(","))?, KeyType::EcdsaP256, Role::Operate);
    fixture.issue(ca, &desired.into_iter().map(change).collect::<Vec<_>>(), now);
    Ok(fixture)
}

fn check_etcd_trusts_only_our_ca(version: EtcdVersion, salt: u8) -> Result<()> {
    let hosts = addresses(salt);
    let (ours, theirs) = (member_pki(&hosts, |leaf| leaf)?, member_pki(&hosts, |leaf| leaf)?);
    let scratch = Scratch::new("pki-etcd")?;
    let members = Members::start(&scratch, &ours, version, hosts)?;
    // Reading from one member what was written to the other proves that they accept each other's peer certificates.
    let client = (&ours, "client");
    members.wait_for_write(&ours)?;
    wait_for(TIMEOUT, "the second member to serve the written key", || {
        let read = members.etcdctl(1, &ours, client, &["get", "k", "--print-value-only"])?;
        if read.trim() == "v" { Ok(()) } else { bail!("the second member returned {read:?}") }
    })?;
    // The server certificate also works as a client certificate.
    members.etcdctl(0, &ours, (&ours, "server"), &["get", "k"])?;
    assert_eq!(members.put_via_gateway(&ours)?, "HTTP/1.1 200 OK");
    // A client that trusts our CA but presents a certificate from another CA is rejected.
    let untrusted = members.etcdctl(0, &ours, (&theirs, "client"), &["get", "k"]);
    assert!(untrusted.is_err(), "{version}: a client from another CA was accepted: {untrusted:?}");
    members.etcdctl(0, &ours, client, &["get", "k"])?;
    let log = |name: &str| std::fs::read_to_string(scratch.path().join(name)).unwrap_or_default();
    let rejection_messages = ["unknown authority", "failed to verify certificate", "bad certificate"];
    let logs = log("n0.log");
    assert!(
        rejection_messages.iter().any(|text| logs.contains(text)),
        "{version} did not log the rejected certificate:\n{logs}"
    );
    drop(members);
    scratch.passed(&LogGate::new())
}

#[test]
fn etcd_3_4_accepts_only_certificates_from_our_ca() -> Result<()> {
    check_etcd_trusts_only_our_ca(EtcdVersion::V3_4, 0)
}

#[test]
fn etcd_3_6_accepts_only_certificates_from_our_ca() -> Result<()> {
    check_etcd_trusts_only_our_ca(EtcdVersion::V3_6, 1)
}

/// Shows why the server certificate has `clientAuth`: without it, etcd's HTTP gateway cannot connect to etcd.
fn check_gateway_needs_client_auth(version: EtcdVersion, salt: u8) -> Result<()> {
    let hosts = addresses(salt);
    let fixture = member_pki(&hosts, |leaf| Leaf {
        usage: if leaf.stem == "server" { Usage::Server } else { leaf.usage },
        ..leaf
    })?;
    let scratch = Scratch::new("pki-gateway")?;
    let members = Members::start(&scratch, &fixture, version, hosts)?;
    members.wait_for_write(&fixture)?;
    let reply = members.put_via_gateway(&fixture)?;
    assert_ne!(reply, "HTTP/1.1 200 OK", "{version}: the gateway works without clientAuth");
    drop(members);
    scratch.passed(&LogGate::new())
}

#[test]
fn etcd_3_4_gateway_needs_client_auth_on_the_server_certificate() -> Result<()> {
    check_gateway_needs_client_auth(EtcdVersion::V3_4, 2)
}

#[test]
fn etcd_3_6_gateway_needs_client_auth_on_the_server_certificate() -> Result<()> {
    check_gateway_needs_client_auth(EtcdVersion::V3_6, 3)
}

/// S13: etcd reads the certificate and key separately at each handshake, and must never see a mismatched pair.
#[test]
fn no_etcd_3_6_handshake_fails_during_renewal() -> Result<()> {
    let (hosts, now) = (addresses(4), Timestamp::now());
    let ca = Ca::create(&Ca::default_name(), KeyType::EcdsaP256, now)?;
    let fixture = member_pki_from_ca(&ca, &hosts, |leaf| leaf)?;
    let server = leaf::etcd(&Host::parse_list(&hosts.join(","))?, KeyType::EcdsaP256, Role::Operate).remove(0);
    assert_eq!(server.stem, "server");
    // Make the certificate always due for renewal.
    let server = Leaf { renew_in_last: 1, ..server };
    let scratch = Scratch::new("pki-renewal")?;
    let members = Members::start(&scratch, &fixture, EtcdVersion::V3_6, hosts)?;
    members.wait_for_write(&fixture)?;
    let request_count = AtomicU32::new(0);
    let send_requests = || {
        let replies = std::iter::from_fn(|| {
            let more = request_count.fetch_add(1, Ordering::Relaxed) < 500;
            more.then(|| members.put_via_gateway(&fixture).unwrap_or_else(|error| format!("{error:#}")))
        });
        replies.filter(|reply| *reply != "HTTP/1.1 200 OK").collect::<Vec<_>>()
    };
    let failed = std::thread::scope(|scope| {
        let clients = [(); 4].map(|()| scope.spawn(send_requests));
        // Advance by whole seconds: that is the resolution of expiry times, and renewal happens only if it extends the
        // expiry.
        for second in (1..).take_while(|_| clients.iter().any(|client| !client.is_finished())) {
            fixture.issue(&ca, std::slice::from_ref(&server), now + SignedDuration::from_secs(second));
        }
        clients.map(|client| client.join().unwrap()).concat()
    });
    assert!(failed.is_empty(), "{} handshakes failed: {}", failed.len(), failed[0]);
    drop(members);
    scratch.passed(&LogGate::new())
}
