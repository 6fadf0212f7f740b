//! Tests that the gossip secret is independent of the key's file format and that invalid files are rejected.

use crate::fixture::Fixture;
use e2d_pki::gossip::SecretError;
use e2d_pki::{GossipSecret, GossipSecrets, SecretSource};

fn source(fixture: &Fixture, name: &str) -> SecretSource {
    SecretSource::AuthorityKey(fixture.path(name))
}

/// Nodes of one cluster may have the same key in different formats: written by Go e2d, written by openssl, or
/// converted.
#[test]
fn secret_is_independent_of_the_key_format() {
    let fixture = Fixture::new();
    fixture.openssl("genrsa -traditional -out pkcs1.key 2048");
    fixture.openssl("pkey -in pkcs1.key -out pkcs8.key");
    fixture.openssl("ecparam -name prime256v1 -genkey -noout -out sec1.key");
    fixture.openssl("pkey -in sec1.key -out ec8.key");
    // Further variants: with a separate `EC PARAMETERS` block, and without the public key.
    let parameters = fixture.openssl("ecparam -name prime256v1");
    fixture.write("parameters.key", parameters + &fixture.read("sec1.key"));
    fixture.openssl("ec -in sec1.key -no_public -out private.key");
    let secret = |name: &str| *GossipSecret::load(&source(&fixture, name)).unwrap().expose();
    assert_eq!(secret("pkcs1.key"), secret("pkcs8.key"));
    for name in ["ec8.key", "parameters.key", "private.key"] {
        assert_eq!(secret("sec1.key"), secret(name), "{name}");
    }
    assert_ne!(secret("pkcs1.key"), secret("sec1.key"));
}

/// Compares with openssl's HKDF (RFC 5869), applied to the private scalar that openssl prints.
#[test]
fn openssl_derives_the_same_secret() {
    let fixture = Fixture::new();
    fixture.openssl("ecparam -name prime256v1 -genkey -noout -out ec.key");
    let text = fixture.openssl("pkey -in ec.key -noout -text");
    let scalar: String = {
        let (_, rest) = text.split_once("priv:").unwrap();
        let (scalar, _) = rest.split_once("pub:").unwrap();
        scalar.chars().filter(char::is_ascii_hexdigit).collect()
    };
    let scalar = format!("{:0>64}", &scalar[scalar.len().saturating_sub(64)..]);
    let label = hex::encode(b"e2d gossip secret of an authority key, version 1");
    let derived = fixture
        .openssl(&format!("kdf -keylen 32 -kdfopt digest:SHA256 -kdfopt hexkey:{scalar} -kdfopt hexinfo:{label} HKDF"));
    let ours = hex::encode(GossipSecret::load(&source(&fixture, "ec.key")).unwrap().expose());
    assert_eq!(derived.trim().replace(':', "").to_lowercase(), ours);
}

#[test]
fn key_file_may_be_hex_base64_or_raw() {
    let fixture = Fixture::new();
    fixture.openssl("rand -out raw 32");
    fixture.openssl("rand -out hex -hex 32");
    fixture.openssl("rand -out base64 -base64 48");
    for name in ["raw", "hex", "base64"] {
        fixture.chmod(name, 0o600);
        GossipSecret::load(&SecretSource::KeyFile(fixture.path(name)))
            .unwrap_or_else(|error| panic!("{name}: {error:?}"));
    }
    // All three encodings of one value yield the same secret.
    fixture.openssl("enc -base64 -in raw -out raw.base64");
    let raw = std::fs::read(fixture.path("raw")).unwrap();
    let hex = hex::encode(&raw).to_uppercase();
    let secret = |content: &[u8]| *GossipSecret::from_key_file(content).unwrap().expose();
    assert_eq!(secret(&raw), secret(fixture.read("raw.base64").as_bytes()));
    assert_eq!(secret(&raw), secret(format!("  {hex}\r\n").as_bytes()));
}

#[test]
fn key_rotation_requires_two_different_secrets() {
    let fixture = Fixture::new();
    fixture.openssl("genrsa -traditional -out old.key 2048");
    fixture.openssl("pkey -in old.key -out same.key");
    fixture.openssl("rand -out new -hex 32");
    fixture.chmod("new", 0o600);
    let new = SecretSource::KeyFile(fixture.path("new"));
    let old = source(&fixture, "old.key");
    let secrets = GossipSecrets::load(&new, Some(&old)).unwrap();
    assert_ne!(secrets.current.expose(), secrets.former.unwrap().expose());
    assert!(GossipSecrets::load(&new, None).unwrap().former.is_none());
    let error = GossipSecrets::load(&old, Some(&source(&fixture, "same.key"))).unwrap_err();
    assert!(matches!(error, SecretError::Same(..)), "{error}");
}

/// A world-readable key must be assumed compromised.
#[test]
fn world_readable_key_is_rejected() {
    let fixture = Fixture::new();
    fixture.openssl("genrsa -traditional -out ca.key 2048");
    for (mode, accepted) in [(0o600, true), (0o640, true), (0o644, false)] {
        fixture.chmod("ca.key", mode);
        let loaded = GossipSecret::load(&source(&fixture, "ca.key"));
        assert_eq!(loaded.is_ok(), accepted, "{mode:o}: {loaded:?}");
    }
    let missing = GossipSecret::load(&source(&fixture, "missing.key")).unwrap_err();
    assert_eq!(missing.to_string(), format!("{} does not exist", fixture.path("missing.key")));
}
