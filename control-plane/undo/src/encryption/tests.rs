//! Checks each provider against values from a real API server, and the reading of its configuration.

use super::*;
use crate::samples;
use serde_json::{Value, json};

const SECRET: &str = "MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY=";

fn load(content: impl AsRef<[u8]>) -> Result<Keyring, String> {
    let document = serde_json::from_slice(content.as_ref()).unwrap();
    Keyring::from_configuration(&document, "keys.yaml".into(), "/other/prefix/")
}

fn provider(name: &str, secret: &str) -> Value {
    json!({name: {"keys": [{"name": "one", "secret": secret}]}})
}

fn configuration(rules: &[(&str, Value)]) -> String {
    let rules = rules.iter().map(|(resource, provider)| json!({"resources": [resource], "providers": [provider]}));
    format!("{:#}", json!({"kind": "EncryptionConfiguration", "resources": rules.collect::<Vec<_>>()}))
}

fn object(resource: &str) -> Name {
    Name { namespace: Some("default".into()), ..Name::global(resource, "a") }
}

/// Returns a value that a real API server encrypted, after its keyring and its name.
fn sample(kind: &str) -> (Keyring, Name, Vec<u8>) {
    if kind == "secretbox" {
        return (samples::keyring(), object("secrets"), samples::stored("secret"));
    }

    let line = include_str!("stored.txt").lines().find_map(|line| line.strip_prefix(kind)).unwrap();
    let (secret, stored) = line.trim().split_once(' ').unwrap();
    let keyring = load(configuration(&[("*.*", provider(kind, secret))])).unwrap();
    let resource = if kind == "aescbc" { "secrets" } else { "configmaps" };
    (keyring, object(resource), Base64::decode_vec(stored).unwrap())
}

#[test]
fn each_provider_encrypts_as_the_api_server_does() {
    for kind in ["aescbc", "aesgcm", "secretbox"] {
        let (keyring, name, stored) = sample(kind);
        let plain = keyring.decrypt(&name, &stored).unwrap().into_owned();
        assert!(String::from_utf8_lossy(&plain).contains("word"), "{kind}");

        let key = &keyring.keys[0];
        let (nonce, sealed) = key.strip_header(&stored).unwrap().split_at(key.provider.nonce_bytes());
        let etcd_key = name.key_under(&keyring.etcd_prefix);
        assert_eq!(key.provider.seal(&key.secret, nonce, &etcd_key, plain.clone()).unwrap(), sealed, "{kind}");

        let encrypt = || keyring.encrypt_like(&name, &stored, plain.clone()).unwrap();
        assert_ne!(encrypt(), encrypt(), "{kind} reuses a nonce");
        assert_eq!(keyring.decrypt(&name, &encrypt()).unwrap(), plain, "{kind}");
    }
}

#[test]
fn a_damaged_or_truncated_value_is_rejected() {
    for kind in ["aesgcm", "secretbox"] {
        let (keyring, name, stored) = sample(kind);
        for index in ENCRYPTED.len()..stored.len() {
            let mut damaged = stored.clone();
            damaged[index] ^= 1;
            assert!(keyring.decrypt(&name, &damaged).is_err(), "{kind} {index}");
            assert!(keyring.decrypt(&name, &stored[..index]).is_err(), "{kind} {index}");
        }
    }
}

#[test]
fn aescbc_rejects_truncated_values_and_wrong_keys() {
    let (mut keyring, name, stored) = sample("aescbc");
    for length in ENCRYPTED.len()..stored.len() {
        assert!(keyring.decrypt(&name, &stored[..length]).is_err(), "{length}");
    }

    for number in 0..2000_u16 {
        keyring.keys[0].secret = number.to_be_bytes().repeat(16).into();
        assert!(keyring.decrypt(&name, &stored).is_err(), "{number}");
    }
}

#[test]
fn keys_with_the_same_name_are_told_apart() {
    let (right, name, stored) = sample("aesgcm");
    let mut keyring = load(configuration(&[("secrets", provider("aesgcm", SECRET))])).unwrap();
    assert!(keyring.decrypt(&name, &stored).unwrap_err().to_string().ends_with("does not decrypt it"));

    keyring.keys.extend(right.keys);
    assert_eq!(keyring.scheme_of(&name, &stored).unwrap(), Scheme::Key(1));

    let copy = load(keyring.reading_configuration().as_bytes()).unwrap();
    assert_eq!(copy.scheme_of(&name, &stored).unwrap(), Scheme::Key(1));
}

#[test]
fn an_unreadable_value_names_its_provider() {
    for (stored, expected) in [
        ("k8s:enc:kms:v2:vault:data", "KMS provider \"vault\""),
        ("k8s:enc:aescbc:v1:old:data", "aescbc encryption key \"old\"; pass --encryption-config"),
        ("k8s:enc:future:v1:a:data", "unknown provider \"future\""),
    ] {
        let error = Keyring::default().decrypt(&object("secrets"), stored.as_bytes()).unwrap_err();
        assert!(error.to_string().contains(expected), "{error}");
    }
}

#[test]
fn the_first_rule_that_covers_a_resource_applies() {
    let patterns = ["events", "deployments", "jobs.batch", "*.", "*.apps", "*.example.com", "*.*"];
    let keyring = load(configuration(&patterns.map(|pattern| (pattern, json!({"kms": {}}))))).unwrap();

    for (resource, expected) in [
        ("events", "events"),
        ("jobs", "jobs.batch"),
        ("secrets", "*."),
        ("deployments", "*.apps"),
        ("events.example.com", "*.example.com"),
        ("leases", "*.*"),
    ] {
        assert_eq!(patterns[keyring.rule_of(resource).unwrap()], expected);
        assert_eq!(keyring.configured_scheme(resource), Scheme::Kms);
    }
}

#[test]
fn a_bad_file_is_explained_without_quoting_it() {
    let with = |name, secret| configuration(&[("secrets", provider(name, secret))]);
    for (content, expected) in [
        (configuration(&[]), "`resources` must be a list"),
        (with(SECRET, SECRET), "resources[0]: providers[0]: expected exactly one of"),
        (with("aesgcm", &SECRET[..41]), "keys[0]: `secret` is not valid base64"),
        (with("secretbox", &SECRET[..32]), "has 24 bytes, but secretbox needs 32"),
    ] {
        let error = load(content).err().unwrap();
        assert!(error.contains(expected) && !error.contains(&SECRET[..8]), "{error}");
    }
}
