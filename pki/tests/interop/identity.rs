//! Tests that each kind of invalid identity file has its own error message.

use crate::fixture::{Fixture, days, member_pki, now};
use e2d_pki::{Identity, IdentityError, IdentityFiles, KeyType, Usage, Warning};
use std::net::{IpAddr, Ipv4Addr};

/// An address that is in the SANs of the test certificates.
const LOCALHOST: IpAddr = IpAddr::V4(Ipv4Addr::LOCALHOST);

/// Returns the error chain from loading an identity, with the directory removed from paths.
fn load_error(fixture: &Fixture, files: &IdentityFiles) -> String {
    let error = Identity::load(files, now()).unwrap_err();
    e2d_support::error::chain(&error).replace(&format!("{}/", fixture.dir), "")
}

#[test]
fn valid_identity_has_no_warnings() {
    let fixture = member_pki();
    for stem in ["server", "peer", "client"] {
        let identity = Identity::load(&fixture.identity_files(stem), now()).unwrap();
        assert_eq!(identity.warnings(), []);
        assert_eq!(identity.certificate().subject.common_name(), format!("etcd {stem}"));
    }
}

#[test]
fn own_certificate_verifies_only_for_its_usages_and_sans() {
    let fixture = member_pki();
    let accepted = |stem: &str, usage, host: IpAddr| {
        let identity = Identity::load(&fixture.identity_files(stem), now()).unwrap();
        identity.verify_own_certificate(usage, host, now()).map_err(|error| error.to_string())
    };
    assert_eq!(accepted("peer", Usage::ServerAndClient, LOCALHOST), Ok(()));
    assert_eq!(accepted("client", Usage::Client, LOCALHOST), Ok(()));
    for usage in [Usage::Server, Usage::ServerAndClient] {
        assert!(accepted("client", usage, LOCALHOST).unwrap_err().contains("extended key usage"));
        let elsewhere = accepted("peer", usage, Ipv4Addr::new(10, 9, 9, 9).into()).unwrap_err();
        assert!(elsewhere.contains("not valid for name \"10.9.9.9\""), "{elsewhere}");
    }
}

#[test]
fn each_invalid_file_has_a_specific_error() {
    let fixture = member_pki();
    let other_pki = member_pki();
    let good = fixture.identity_files("server");
    let with = |change: &dyn Fn(&mut IdentityFiles)| {
        let mut files = good.clone();
        change(&mut files);
        load_error(&fixture, &files)
    };
    let with_key = |name: &str| with(&|f| f.key = fixture.path(name));
    let with_certificate = |name: &str| with(&|f| f.certificate = fixture.path(name));
    assert_eq!(with_key("no.key"), "no.key does not exist");
    assert_eq!(with_certificate("no.crt"), "no.crt does not exist");
    assert_eq!(with(&|f| f.authorities[0] = fixture.path("no.crt")), "no.crt does not exist");
    assert_eq!(with(&|f| f.authorities.clear()), "no trusted CA is configured");
    fixture.write("text.crt", "hello");
    assert_eq!(with_certificate("text.crt"), "cannot load text.crt: not PEM: no -----BEGIN line found");
    assert_eq!(with_certificate("server.key"), "cannot load server.key: no CERTIFICATE block found");
    assert_eq!(
        with_key("server.crt"),
        "cannot load server.crt: no PRIVATE KEY block found; check that the certificate and the key are not swapped"
    );
    fixture.write("damaged.crt", "-----BEGIN CERTIFICATE-----\nAAEC\n-----END CERTIFICATE-----\n");
    assert_eq!(with_certificate("damaged.crt"), "cannot load damaged.crt: invalid X.509 certificate");
    assert_eq!(with_key("peer.key"), "private key peer.key does not match certificate server.crt");
    assert_eq!(
        with(&|f| f.authorities[0] = fixture.path("peer.crt")),
        "peer.crt is not a CA certificate (subject O=etcd, CN=etcd peer)"
    );
    fixture.write("other.crt", other_pki.read("ca.crt"));
    let mut identity = good.clone();
    identity.authorities[0] = fixture.path("other.crt");
    let identity = Identity::load(&identity, now()).unwrap();
    let error = identity.verify_own_certificate(Usage::Server, LOCALHOST, now()).unwrap_err();
    assert!(error.to_string().contains("BadSignature"));

    fixture.openssl("pkcs8 -topk8 -in server.key -out locked.key -passout pass:x");
    fixture.chmod("locked.key", 0o600);
    assert_eq!(
        with_key("locked.key"),
        "cannot load locked.key: private key is encrypted; decrypt it with `openssl pkey -in FILE -out NEW-FILE`"
    );
    fixture.openssl("genpkey -algorithm x25519 -out agreement.key");
    fixture.chmod("agreement.key", 0o600);
    assert_eq!(with_key("agreement.key"), "agreement.key contains an invalid or unsupported private key");
    fixture.openssl("req -new -key server.key -subj /CN=one -out one.csr");
    fixture.openssl("x509 -req -in one.csr -CA ca.crt -CAkey ca.key -set_serial 7 -days 365 -out one.crt");
    assert_eq!(
        with_certificate("one.crt"),
        "one.crt is X.509 version 1, but version 3 is required; reissue the certificate"
    );
}

#[test]
fn validity_errors_report_the_dates() {
    let fixture = member_pki();
    let at = |now| Identity::load(&fixture.identity_files("server"), now).unwrap_err().to_string();
    let path = fixture.path("server.crt");
    assert_eq!(
        at(now() + days(366)),
        format!("{path} expired at 2027-11-22T12:00:00Z; current time is 2027-11-23T12:00:00Z")
    );
    assert_eq!(
        at(now() - days(1)),
        format!("{path} is not valid before 2026-11-22T11:00:00Z; current time is 2026-11-21T12:00:00Z")
    );
    // A CA outlives its own leaves, so use an unrelated CA to test CA expiry.
    let old = Fixture::new();
    let long_ago = now() - days(3700);
    let ca = e2d_pki::Ca::create(&e2d_pki::Name::new("old"), KeyType::EcdsaP256, long_ago).unwrap();
    old.write("ca.crt", ca.certificate_pem());
    let mut expired = fixture.identity_files("server");
    expired.authorities = vec![old.path("ca.crt")];
    let error = Identity::load(&expired, now()).unwrap_err();
    assert!(matches!(&error, IdentityError::Expired { path, .. } if *path == old.path("ca.crt")), "{error}");
    expired.authorities.push(fixture.path("ca.crt"));
    let identity = Identity::load(&expired, now()).unwrap();
    assert!(matches!(identity.warnings(), [Warning::AuthorityNotValid { .. }]), "{:?}", identity.warnings());
}

/// The `permission` module gives the reasons for this rule.
#[test]
fn world_accessible_key_fails_and_group_accessible_key_warns() {
    let fixture = member_pki();
    let files = fixture.identity_files("server");
    for mode in [0o644, 0o604, 0o602, 0o666] {
        fixture.chmod("server.key", mode);
        let error = Identity::load(&files, now()).unwrap_err();
        assert!(
            matches!(error, IdentityError::Exposed { mode: reported, .. } if reported == mode),
            "{mode:o}: {error}"
        );
    }
    for mode in [0o640, 0o660] {
        fixture.chmod("server.key", mode);
        let identity = Identity::load(&files, now()).unwrap();
        assert!(matches!(identity.warnings(), [Warning::GroupCanReachKey { mode: reported, .. }] if *reported == mode));
    }
}

/// Certificates supplied by an operator may have intermediates, and key types that this crate does not generate.
#[test]
fn external_key_types_and_chains_are_accepted() {
    let fixture = Fixture::new();
    fixture.openssl("genpkey -algorithm ed25519 -out ca.key");
    fixture.openssl("req -x509 -new -key ca.key -days 3650 -subj /CN=root -out ca.crt");
    fixture.write("ca.ext", "basicConstraints=critical,CA:TRUE\nkeyUsage=critical,keyCertSign\n");
    fixture.write("leaf.ext", "basicConstraints=CA:FALSE\nextendedKeyUsage=serverAuth\nsubjectAltName=DNS:localhost\n");
    fixture.openssl("ecparam -name secp384r1 -genkey -noout -out middle.key");
    fixture.openssl("req -new -key middle.key -subj /CN=middle -out middle.csr");
    fixture.openssl(
        "x509 -req -in middle.csr -CA ca.crt -CAkey ca.key -set_serial 1 -days 999 -extfile ca.ext -out middle.crt",
    );
    fixture.openssl("genpkey -algorithm RSA -pkeyopt rsa_keygen_bits:3072 -out server.key");
    fixture.openssl("req -new -key server.key -subj /CN=server -out server.csr");
    fixture.openssl("x509 -req -in server.csr -CA middle.crt -CAkey middle.key -set_serial 2 -days 99 -extfile leaf.ext -out server.crt");
    fixture.write("server.crt", fixture.read("server.crt") + &fixture.read("middle.crt"));
    let today = jiff::Timestamp::now();
    let identity = Identity::load(&fixture.identity_files("server"), today).unwrap();
    assert_eq!(identity.warnings(), []);
    assert_eq!(identity.certificate().key, "RSA 3072");
}
