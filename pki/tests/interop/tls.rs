//! Tests mutual TLS in memory: accepted peers, rejected peers and live reload.

use crate::fixture::{Fixture, days, leaves, now};
use e2d_pki::tls::{LiveIdentity, client_config, server_config};
use e2d_pki::{Identity, IdentityFiles, KeyType, Leaf, Name, Role, Usage, leaf};
use jiff::Timestamp;
use rustls::time_provider::TimeProvider;
use rustls::{ClientConfig, ClientConnection, ConnectionCommon, ServerConfig, ServerConnection};
use rustls_pki_types::{ServerName, UnixTime};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

#[derive(Debug)]
struct Clock(Timestamp);

impl TimeProvider for Clock {
    fn current_time(&self) -> Option<UnixTime> {
        Some(UnixTime::since_unix_epoch(Duration::from_secs(self.0.as_second() as u64)))
    }
}

fn clock(at: Timestamp) -> Arc<Clock> {
    Arc::new(Clock(at))
}

/// Creates a CA, the etcd certificates, a client with the read role, and a server-only certificate.
fn test_pki() -> Fixture {
    let (fixture, ca) = Fixture::with_ca();
    let mut desired = leaves();
    let reader = leaf::etcd(&BTreeSet::new(), KeyType::EcdsaP256, Role::Read).remove(2);
    desired.push(Leaf { stem: "reader".into(), ..reader });
    let web = Leaf::new("web", Name::new("web"), Usage::Server).with_hosts(&BTreeSet::new());
    desired.push(Leaf { key_type: KeyType::EcdsaP256, ..web });
    fixture.issue(&ca, &desired, now());
    fixture
}

fn live(fixture: &Fixture, stem: &str) -> Arc<LiveIdentity> {
    LiveIdentity::new(Identity::load(&fixture.identity_files(stem), now()).unwrap())
}

/// Delivers everything that one end has to send, and returns the receiver's error, if any.
fn transfer<A, B>(from: &mut ConnectionCommon<A>, to: &mut ConnectionCommon<B>) -> Result<(), rustls::Error> {
    let mut wire = Vec::new();
    while from.wants_write() {
        from.write_tls(&mut wire).unwrap();
    }
    let mut wire = &wire[..];
    while !wire.is_empty() {
        to.read_tls(&mut wire).unwrap();
        to.process_new_packets()?;
    }
    Ok(())
}

/// The client and server ends of an in-memory TLS connection.
#[derive(Debug)]
struct Connection {
    client: ClientConnection,
    server: ServerConnection,
}

impl Connection {
    fn start(client: &Arc<ClientConfig>, server: &Arc<ServerConfig>, name: &str) -> Self {
        let name = ServerName::try_from(name.to_owned()).unwrap();
        Self {
            client: ClientConnection::new(Arc::clone(client), name).unwrap(),
            server: ServerConnection::new(Arc::clone(server)).unwrap(),
        }
    }

    /// Transfers bytes until neither end has more to send. An error names the end that failed first.
    fn exchange(&mut self) -> Result<(), String> {
        while self.client.wants_write() || self.server.wants_write() {
            transfer(&mut self.client, &mut self.server).map_err(|error| format!("server: {error}"))?;
            transfer(&mut self.server, &mut self.client).map_err(|error| format!("client: {error}"))?;
        }
        Ok(())
    }

    fn send(&mut self, text: &str) -> String {
        use std::io::{Read, Write};
        self.client.writer().write_all(text.as_bytes()).unwrap();
        self.exchange().unwrap();
        let mut received = vec![0; text.len()];
        self.server.reader().read_exact(&mut received).unwrap();
        String::from_utf8(received).unwrap()
    }
}

fn connect(client: &Arc<ClientConfig>, server: &Arc<ServerConfig>, name: &str) -> Result<Connection, String> {
    let mut connection = Connection::start(client, server, name);
    connection.exchange()?;
    assert!(!connection.client.is_handshaking() && !connection.server.is_handshaking());
    Ok(connection)
}

fn handshake(client: &Arc<LiveIdentity>, server: &Arc<LiveIdentity>, at: Timestamp) -> Result<Connection, String> {
    let client = Arc::new(client_config(client, clock(at)).unwrap());
    let server = Arc::new(server_config(server, clock(at)).unwrap());
    connect(&client, &server, "localhost")
}

#[test]
fn handshake_enforces_usages_and_assigns_roles() {
    let fixture = test_pki();
    let wrong_usage = |end: &str, usage: &str| {
        let reason = format!("certificate does not allow extended key usage for {usage} authentication");
        Err(format!("{end}: invalid peer certificate: {reason}"))
    };
    for (client, server, expected) in [
        ("client", "server", Ok(Role::Operate)),
        ("reader", "server", Ok(Role::Read)),
        ("peer", "server", Ok(Role::None)),
        ("server", "peer", Ok(Role::None)),
        ("client", "web", Ok(Role::Operate)),
        // A client certificate used as a server certificate, and vice versa.
        ("client", "client", wrong_usage("client", "server")),
        ("web", "server", wrong_usage("server", "client")),
    ] {
        let result = handshake(&live(&fixture, client), &live(&fixture, server), now());
        match (result, expected) {
            (Ok(result), Ok(role)) => assert_eq!(Role::of_peer(&result.server), role, "{client} to {server}"),
            (Err(error), Err(expected)) => assert!(error.starts_with(&expected), "{client} to {server}: {error}"),
            (result, _) => panic!("{client} to {server}: {result:?}"),
        }
    }
}

#[test]
fn untrusted_ca_is_rejected_by_client_and_server() {
    let (ours, theirs) = (test_pki(), test_pki());
    let with = |fixture: &Fixture, stem, trusted: &Fixture| {
        let files = IdentityFiles { authorities: vec![trusted.path("ca.crt")], ..fixture.identity_files(stem) };
        LiveIdentity::new(Identity::load(&files, now()).unwrap())
    };
    let untrusted_client =
        handshake(&with(&theirs, "client", &ours), &with(&ours, "server", &ours), now()).unwrap_err();
    assert_eq!(untrusted_client, "server: invalid peer certificate: BadSignature");
    let untrusted_server =
        handshake(&with(&ours, "client", &ours), &with(&theirs, "server", &ours), now()).unwrap_err();
    assert_eq!(untrusted_server, "client: invalid peer certificate: BadSignature");
    // During a CA rotation, both CAs are trusted.
    let mut both = ours.identity_files("server");
    both.authorities.push(theirs.path("ca.crt"));
    let server = LiveIdentity::new(Identity::load(&both, now()).unwrap());
    handshake(&with(&theirs, "client", &ours), &server, now()).unwrap();
    handshake(&with(&ours, "client", &ours), &server, now()).unwrap();
}

#[test]
fn client_and_server_check_validity_periods() {
    let fixture = test_pki();
    let (client, server) = (live(&fixture, "client"), live(&fixture, "server"));
    let with = |client_at, server_at| {
        let client = Arc::new(client_config(&client, clock(client_at)).unwrap());
        let server = Arc::new(server_config(&server, clock(server_at)).unwrap());
        connect(&client, &server, "localhost").map(drop)
    };
    let (early, late) = (now() - days(1), now() + days(366));
    with(now(), now()).unwrap();
    for (client_at, server_at, expected) in [
        (late, now(), "client: invalid peer certificate: certificate expired"),
        (early, now(), "client: invalid peer certificate: certificate not valid yet"),
        (now(), late, "server: invalid peer certificate: certificate expired"),
        (now(), early, "server: invalid peer certificate: certificate not valid yet"),
    ] {
        let error = with(client_at, server_at).unwrap_err();
        assert!(error.starts_with(expected), "{error}");
    }
}

#[test]
fn missing_client_certificate_and_wrong_server_name_are_rejected() {
    let fixture = test_pki();
    let server = Arc::new(server_config(&live(&fixture, "server"), clock(now())).unwrap());
    let mut roots = rustls::RootCertStore::empty();
    let text = std::fs::read(fixture.path("ca.crt")).unwrap();
    let ca = rustls_pki_types::pem::PemObject::from_pem_slice(&text).unwrap();
    roots.add(ca).unwrap();
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let anonymous = ClientConfig::builder_with_details(provider, clock(now()))
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_root_certificates(roots)
        .with_no_client_auth();
    let error = connect(&Arc::new(anonymous), &server, "localhost").unwrap_err();
    assert_eq!(error, "server: peer sent no certificates");

    let client = Arc::new(client_config(&live(&fixture, "client"), clock(now())).unwrap());
    for name in ["localhost", "etcd.example.com", "127.0.0.1", "::1", "10.0.0.1"] {
        connect(&client, &server, name).unwrap();
    }
    for name in ["example.com", "10.0.0.2"] {
        let error = connect(&client, &server, name).unwrap_err();
        assert!(error.starts_with("client: invalid peer certificate: certificate not valid for name"), "{error}");
    }
}

/// rustls exposes the peer certificate after the client has proved possession of its key, but before the handshake
/// completes. The certificate must not grant a role yet.
#[test]
fn peer_has_no_role_until_the_handshake_completes() {
    let fixture = test_pki();
    let mut client = client_config(&live(&fixture, "client"), clock(now())).unwrap();
    // Small enough that no TLS record holds both the end of `CertificateVerify` and all of `Finished`.
    client.max_fragment_size = Some(32);
    let server = Arc::new(server_config(&live(&fixture, "server"), clock(now())).unwrap());
    let mut connection = Connection::start(&Arc::new(client), &server, "localhost");
    let mut exposed_early = 0;
    while connection.server.is_handshaking() {
        let mut wire = Vec::new();
        while connection.client.wants_write() {
            connection.client.write_tls(&mut wire).unwrap();
        }
        for byte in wire {
            assert_eq!(connection.server.read_tls(&mut &[byte][..]).unwrap(), 1);
            connection.server.process_new_packets().unwrap();
            if connection.server.is_handshaking() {
                assert_eq!(Role::of_peer(&connection.server), Role::None);
                exposed_early += usize::from(connection.server.peer_certificates().is_some());
            }
        }
        transfer(&mut connection.server, &mut connection.client).unwrap();
    }
    assert!(exposed_early > 0, "rustls never exposed the certificate early, so the test proves nothing");
    assert_eq!(Role::of_peer(&connection.server), Role::Operate);
}

#[test]
fn tls_1_3_is_preferred_and_1_2_is_supported() {
    let fixture = test_pki();
    let server = Arc::new(server_config(&live(&fixture, "server"), clock(now())).unwrap());
    let client = client_config(&live(&fixture, "client"), clock(now())).unwrap();
    let connection = connect(&Arc::new(client.clone()), &server, "localhost").unwrap();
    assert_eq!(connection.server.protocol_version(), Some(rustls::ProtocolVersion::TLSv1_3));
    // rustls cannot restrict the versions of a finished configuration, so build a TLS 1.2 client, like old etcd's, from
    // scratch.
    let identity = fixture.identity_files("client");
    let pem = |path: &camino::Utf8Path| std::fs::read(path).unwrap();
    let chain: Vec<_> =
        rustls_pki_types::pem::PemObject::pem_slice_iter(&pem(&identity.certificate)).map(Result::unwrap).collect();
    let key = rustls_pki_types::pem::PemObject::from_pem_slice(&pem(&identity.key)).unwrap();
    let mut roots = rustls::RootCertStore::empty();
    roots.add(rustls_pki_types::pem::PemObject::from_pem_slice(&pem(&fixture.path("ca.crt"))).unwrap()).unwrap();
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let old = ClientConfig::builder_with_details(provider, clock(now()))
        .with_protocol_versions(&[&rustls::version::TLS12])
        .unwrap()
        .with_root_certificates(roots)
        .with_client_auth_cert(chain, key)
        .unwrap();
    let connection = connect(&Arc::new(old), &server, "localhost").unwrap();
    assert_eq!(connection.server.protocol_version(), Some(rustls::ProtocolVersion::TLSv1_2));
    assert_eq!(Role::of_peer(&connection.server), Role::Operate);
}

#[test]
fn reload_swaps_certificates_without_dropping_connections() {
    let fixture = test_pki();
    let (client_live, server_live) = (live(&fixture, "client"), live(&fixture, "server"));
    let client = Arc::new(client_config(&client_live, clock(now())).unwrap());
    let server = Arc::new(server_config(&server_live, clock(now())).unwrap());
    let mut first = connect(&client, &server, "localhost").unwrap();
    let presented = |connection: &Connection| {
        (
            connection.client.peer_certificates().unwrap()[0].clone(),
            connection.server.peer_certificates().unwrap()[0].clone(),
        )
    };
    let before = presented(&first);

    let ca = e2d_pki::Ca::load(&fixture.ca_files()).unwrap();
    let later = now() + days(300);
    assert_eq!(fixture.issue(&ca, &leaves(), later).done.len(), 3);
    // A failed reload keeps the current identity.
    server_live
        .reload(&IdentityFiles { key: fixture.path("no.key"), ..fixture.identity_files("server") }, later)
        .unwrap_err();
    assert_eq!(presented(&connect(&client, &server, "localhost").unwrap()), before);

    server_live.reload(&fixture.identity_files("server"), now()).unwrap_err();
    server_live.reload(&fixture.identity_files("server"), later).unwrap();
    client_live.reload(&fixture.identity_files("client"), later).unwrap();
    let at = |config: &Arc<ClientConfig>| {
        let mut config = ClientConfig::clone(config);
        config.time_provider = clock(later);
        Arc::new(config)
    };
    let mut server_later = ServerConfig::clone(&server);
    server_later.time_provider = clock(later);
    let second = connect(&at(&client), &Arc::new(server_later), "localhost").unwrap();
    let after = presented(&second);
    assert!(after.0 != before.0 && after.1 != before.1);
    assert_eq!(first.send("still here"), "still here");
}

/// A resumed session would skip verification, so the server refuses resumption even if the client offers it.
#[test]
fn removed_ca_is_rejected_on_the_next_connection() {
    let (ours, theirs) = (test_pki(), test_pki());
    let mut server_files = ours.identity_files("server");
    server_files.authorities.push(theirs.path("ca.crt"));
    let server_live = LiveIdentity::new(Identity::load(&server_files, now()).unwrap());
    let server = Arc::new(server_config(&server_live, clock(now())).unwrap());
    let trusting = IdentityFiles { authorities: vec![ours.path("ca.crt")], ..theirs.identity_files("client") };
    let mut client =
        client_config(&LiveIdentity::new(Identity::load(&trusting, now()).unwrap()), clock(now())).unwrap();
    client.resumption = rustls::client::Resumption::in_memory_sessions(8);
    let client = Arc::new(client);
    for _ in 0..2 {
        let server_files = connect(&client, &server, "localhost").unwrap();
        assert_eq!(server_files.server.handshake_kind(), Some(rustls::HandshakeKind::Full));
    }
    server_live.reload(&ours.identity_files("server"), now()).unwrap();
    assert_eq!(connect(&client, &server, "localhost").unwrap_err(), "server: invalid peer certificate: BadSignature");
}

#[test]
fn throwaway_certificate_works_as_client_and_server() {
    let throwaway_pki = || {
        let (fixture, throwaway) = (Fixture::new(), e2d_pki::Throwaway::generate(now()).unwrap());
        fixture.write("ca.crt", &throwaway.authority);
        fixture.write("gated.crt", &throwaway.certificate);
        fixture.write("gated.key", throwaway.key.as_bytes());
        fixture
    };
    let fixture = throwaway_pki();
    let gated = live(&fixture, "gated");
    let connection = handshake(&gated, &gated, now() + days(6)).unwrap();
    assert_eq!(Role::of_peer(&connection.server), Role::None);
    handshake(&gated, &gated, now() + days(8)).unwrap_err();
    fixture.openssl(&format!("verify -x509_strict -attime {} -CAfile ca.crt gated.crt", now().as_second()));
    // A certificate from another throwaway CA is rejected.
    handshake(&live(&throwaway_pki(), "gated"), &gated, now()).unwrap_err();
}
