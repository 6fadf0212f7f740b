//! Tests that openssl accepts our CAs and that we can use CAs made by openssl.

use crate::fixture::{Fixture, leaves, member_pki, now};
use e2d_pki::{Ca, CaFiles, IfExists, InitOutcome, KeyType, Name, SaveError};
use std::os::unix::fs::PermissionsExt;

fn non_empty_lines(text: &str) -> Vec<&str> {
    text.lines().map(str::trim).filter(|line| !line.is_empty()).collect()
}

#[test]
fn openssl_parses_the_expected_ca_fields() {
    for (key_type, algorithm, key) in [
        (KeyType::Rsa2048, "sha256WithRSAEncryption", "Public-Key: (2048 bit)"),
        (KeyType::EcdsaP256, "ecdsa-with-SHA256", "Public-Key: (256 bit)"),
    ] {
        let fixture = Fixture::new();
        fixture.create_ca(key_type);
        let text = fixture.openssl("x509 -in ca.crt -noout -text");
        let lines = non_empty_lines(&text);
        for expected in [
            "Version: 3 (0x2)",
            "Issuer: C = US, ST = MA, L = Boston, O = Critical Stack, CN = e2d-ca",
            "Subject: C = US, ST = MA, L = Boston, O = Critical Stack, CN = e2d-ca",
            "Not Before: Nov 22 11:00:00 2026 GMT",
            "Not After : Nov 19 12:00:00 2036 GMT",
            "X509v3 Subject Key Identifier:",
            key,
        ] {
            assert!(lines.contains(&expected), "{expected} is not in {text}");
        }
        assert!(text.contains(algorithm));
        let after = |head: &str| lines[lines.iter().position(|line| *line == head).unwrap() + 1];
        assert_eq!(after("X509v3 Key Usage: critical"), "Certificate Sign, CRL Sign");
        assert_eq!(after("X509v3 Basic Constraints: critical"), "CA:TRUE, pathlen:0");
        fixture.openssl("verify -x509_strict -attime 1795348800 -CAfile ca.crt ca.crt");
        fixture.openssl("pkey -in ca.key -check -noout");
    }
}

#[test]
fn rsa_ca_key_is_pkcs1_for_go_e2d() {
    let fixture = Fixture::new();
    fixture.create_ca(KeyType::Rsa2048);
    assert!(fixture.read("ca.key").starts_with("-----BEGIN RSA PRIVATE KEY-----\n"));
    // The encoding is byte-identical to openssl's.
    assert_eq!(fixture.openssl("rsa -in ca.key -traditional"), fixture.read("ca.key"));
    let mode = |name| std::fs::metadata(fixture.path(name)).unwrap().permissions().mode() & 0o7777;
    assert_eq!((mode("ca.key"), mode("ca.crt")), (0o600, 0o644));
}

/// Covers every key format that an existing cluster may have on disk, each with a certificate from openssl.
#[test]
fn ca_from_openssl_issues_leaves_that_openssl_verifies() {
    for (make_key, label) in [
        ("genrsa -traditional -out ca.key 2048", "-----BEGIN RSA PRIVATE KEY-----"),
        ("genpkey -algorithm RSA -pkeyopt rsa_keygen_bits:2048 -out ca.key", "-----BEGIN PRIVATE KEY-----"),
        ("ecparam -name prime256v1 -genkey -out ca.key", "-----BEGIN EC PARAMETERS-----"),
        ("genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out ca.key", "-----BEGIN PRIVATE KEY-----"),
    ] {
        let fixture = Fixture::new();
        fixture.openssl(make_key);
        assert!(fixture.read("ca.key").starts_with(label), "{make_key}");
        // openssl chooses the name encodings, the attribute order and the key identifier (SHA-1).
        fixture.openssl(
            "req -x509 -new -key ca.key -days 3650 -addext keyUsage=critical,keyCertSign -subj /CN=old/O=Thunder/OU=sys/C=US/emailAddress=a@b.c -out ca.crt",
        );
        let ca = Ca::load(&fixture.ca_files()).unwrap();
        let today = ca.certificate().validity.not_before + jiff::SignedDuration::from_hours(2);
        let outcome = fixture.issue(&ca, &leaves(), today);
        assert_eq!(outcome.done.len(), 3, "{:?}", outcome.plan);
        for leaf in ["server", "peer", "client"] {
            fixture.openssl(&format!("verify -x509_strict -attime {} -CAfile ca.crt {leaf}.crt", today.as_second()));
        }
    }
}

#[test]
fn ca_whose_subject_cannot_be_copied_as_issuer_is_rejected() {
    let fixture = Fixture::new();
    fixture.openssl("ecparam -name prime256v1 -genkey -noout -out ca.key");
    fixture.openssl("req -x509 -new -key ca.key -days 9 -subj /OU=a/OU=b/CN=two-units -out ca.crt");
    let error = Ca::from_pem(fixture.read("ca.crt").as_bytes(), fixture.read("ca.key").as_bytes()).unwrap_err();
    assert_eq!(
        error.to_string(),
        "CA subject OU=a, OU=b, CN=two-units has an unsupported encoding and cannot be used as an issuer name"
    );
}

#[test]
fn each_invalid_ca_has_a_specific_error() {
    let fixture = member_pki();
    let load = |certificate: &str, key: &str| {
        let error = Ca::from_pem(fixture.read(certificate).as_bytes(), fixture.read(key).as_bytes()).unwrap_err();
        match std::error::Error::source(&error) {
            Some(source) => format!("{error}: {source}"),
            None => error.to_string(),
        }
    };
    assert_eq!(
        load("ca.crt", "server.key"),
        "private key does not match the certificate for C=US, ST=MA, L=Boston, O=Critical Stack, CN=e2d-ca"
    );
    assert_eq!(
        load("server.crt", "server.key"),
        "certificate for O=etcd, CN=etcd server is not a CA certificate: it has CA:FALSE or lacks the keyCertSign key usage"
    );
    for (extension, name) in [("basicConstraints=CA:FALSE", "leaf"), ("keyUsage=cRLSign", "no-signer")] {
        fixture.write("req.conf", "[req]\ndistinguished_name=n\n[n]\n");
        let constraint = if name == "leaf" { "" } else { "-addext basicConstraints=CA:TRUE" };
        fixture.openssl(&format!(
            "req -x509 -config req.conf -key server.key -subj /CN={name} {constraint} -addext {extension} -out self.crt"
        ));
        let error = load("self.crt", "server.key");
        assert!(error.starts_with(&format!("certificate for CN={name} is not a CA certificate")), "{error}");
    }
    assert_eq!(load("ca.key", "ca.key"), "cannot parse the CA certificate: no CERTIFICATE block found");
    assert_eq!(
        load("ca.crt", "ca.crt"),
        "invalid CA private key: no PRIVATE KEY block found; check that the certificate and the key are not swapped"
    );
    for (make, name) in [
        ("pkcs8 -topk8 -in ca.key -out locked.key -passout pass:x", "PKCS#8"),
        ("ec -in ca.key -aes256 -out locked.key -passout pass:x", "SEC1"),
    ] {
        fixture.openssl(make);
        let error = load("ca.crt", "locked.key");
        assert!(error.contains("private key is encrypted; decrypt it with"), "{name}: {error}");
    }
    fixture.openssl("genpkey -algorithm ed25519 -out other.key");
    assert!(load("ca.crt", "other.key").contains("expected RSA (2048 to 8192 bits) or ECDSA P-256"));
    fixture.openssl("genrsa -out small.key 1024");
    assert!(load("ca.crt", "small.key").contains("expected RSA (2048 to 8192 bits)"));
}

/// During a CA rotation, `ca.crt` contains both CAs.
#[test]
fn loading_a_bundle_selects_the_certificate_matching_the_key() {
    let ((old, _), (new, ca)) = (Fixture::with_ca(), Fixture::with_ca());
    let bundle = old.read("ca.crt") + &new.read("ca.crt");
    let loaded = Ca::from_pem(bundle.as_bytes(), new.read("ca.key").as_bytes()).unwrap();
    assert_eq!(loaded.certificate().serial, ca.certificate().serial);
}

#[test]
fn existing_ca_is_overwritten_only_on_request() {
    let fixture = Fixture::new();
    let files = CaFiles { certificate: fixture.path("tls/ca.crt"), key: fixture.path("tls/ca.key") };
    let init = |existing| Ca::init(&files, &Ca::default_name(), KeyType::EcdsaP256, existing, None, now());
    let both = || (fixture.read("tls/ca.crt"), fixture.read("tls/ca.key"));
    let (first, saved) = init(IfExists::Keep).unwrap();
    assert_eq!(saved, InitOutcome::Created);
    let written = both();

    let error = init(IfExists::Keep).unwrap_err();
    assert!(matches!(&error, SaveError::Exists(path) if *path == fixture.path("tls/ca.key")), "{error}");
    assert_eq!(both(), written);

    // Simulate a crash between writing the key and the certificate.
    std::fs::remove_file(fixture.path("tls/ca.crt")).unwrap();
    let (completed, saved) = init(IfExists::Keep).unwrap();
    assert_eq!((saved, fixture.read("tls/ca.key")), (InitOutcome::Completed, written.1.clone()));
    assert_eq!(completed.certificate().public_key_info(), first.certificate().public_key_info());

    std::fs::remove_file(fixture.path("tls/ca.key")).unwrap();
    let without_key = fixture.read("tls/ca.crt");
    assert!(matches!(init(IfExists::Keep).unwrap_err(), SaveError::KeyElsewhere { .. }));
    assert_eq!(fixture.read("tls/ca.crt"), without_key);
    assert!(!fixture.path("tls/ca.key").exists());

    fixture.write("tls/ca.key", &written.1);
    let (_, saved) = init(IfExists::Replace).unwrap();
    assert_eq!(saved, InitOutcome::Replaced);
    assert_eq!((fixture.read("tls/ca.crt.old"), fixture.read("tls/ca.key.old")), (without_key, written.1.clone()));
    assert_ne!(fixture.read("tls/ca.key"), written.1);
    Ca::load(&files).unwrap();
}

#[test]
fn world_accessible_ca_key_is_rejected() {
    let (fixture, _) = Fixture::with_ca();
    for (mode, accepted) in [(0o600, true), (0o640, true), (0o644, false)] {
        fixture.chmod("ca.key", mode);
        assert_eq!(Ca::load(&fixture.ca_files()).is_ok(), accepted, "{mode:o}");
    }
}

/// RFC 5280 requires serial numbers to be unique per issuer.
#[test]
fn serial_numbers_are_random_and_128_bits_wide() {
    let fixture = Fixture::new();
    let mut serials = std::collections::BTreeSet::new();
    let mut bits = [0_u32; 2];
    for index in 0..40 {
        let ca = Ca::create(&Name::new("x"), KeyType::EcdsaP256, now()).unwrap();
        if index == 0 {
            fixture.write("ca.crt", ca.certificate_pem());
            let printed = fixture.openssl("x509 -in ca.crt -noout -serial").trim().to_lowercase();
            let printed = printed.trim_start_matches("serial=").trim_start_matches('0').to_owned();
            assert_eq!(printed, ca.certificate().serial.trim_start_matches('0'));
        }
        let serial = u128::from_str_radix(&ca.certificate().serial, 16).unwrap();
        bits = [bits[0] + (serial >> 127) as u32, bits[1] + (serial & 1) as u32];
        assert!(serials.insert(serial));
    }
    // The probability that a random bit is the same in all 40 serial numbers is below 10^-11.
    assert!(bits.iter().all(|ones| (1..40).contains(ones)), "{bits:?}");
}
