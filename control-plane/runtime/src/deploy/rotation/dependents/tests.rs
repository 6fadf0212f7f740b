//! Tests of what counts as depending on an old key.

use super::*;
use e2d_pki::cluster::ClusterCa;
use e2d_pki::{Ca, KeyType, Leaf, Usage};
use k8s_openapi::ByteString;
use serde_json::json;

fn ca(name: &Name) -> Ca {
    Ca::create(name, KeyType::EcdsaP256, Timestamp::now()).unwrap()
}

fn leaf(ca: &Ca) -> String {
    let leaf = Leaf::new("ci", Name::new("ci"), Usage::Client).with_key_type(KeyType::EcdsaP256);
    ca.issue_in_memory(&leaf, Timestamp::now()).unwrap().0
}

fn token(key_id: &str) -> String {
    let header = json!({"alg": "RS256", "kid": key_id}).to_string();
    format!("{}.e30.c2ln", Base64UrlUnpadded::encode_string(header.as_bytes()))
}

fn in_kubeconfig(field: &str, pem: &str) -> String {
    format!("kind: Config\n{field}: \"{}\"\n", Base64::encode_string(pem.as_bytes()))
}

fn secret(kind: &str, value: &str) -> Secret {
    let mut secret: Secret =
        serde_json::from_value(json!({"metadata": {"namespace": "ci", "name": "deploy"}, "type": kind})).unwrap();
    secret.data = Some([("value".into(), ByteString(value.into()))].into());
    secret
}

struct Cas {
    old: Ca,
    new: Ca,
    other_cluster: Ca,
    generations: Generations,
}

fn cas() -> Cas {
    let name = ClusterCa::Kubernetes.name("shop", "prod");
    let new = ca(&name.successor());
    let new_cas = [(Credential::KubernetesCa, new.certificate().clone())].into();
    let generations = Generations { new_cas, old_key_ids: vec!["old".into()] };

    Cas { old: ca(&name), new, other_cluster: ca(&ClusterCa::Kubernetes.name("tools", "prod")), generations }
}

#[test]
fn a_secret_blocks_the_finish_while_it_has_something_that_an_old_key_has_signed() {
    let Cas { old, new, other_cluster, generations } = cas();
    let old_certificate = Some(Need::OldCertificate(old.certificate().subject.common_name().into()));

    for (kind, value, expected) in [
        ("Opaque", leaf(&old), old_certificate.clone()),
        ("Opaque", in_kubeconfig("client-certificate-data", &leaf(&old)), old_certificate),
        ("Opaque", leaf(&new), None),
        ("Opaque", leaf(&other_cluster), None),
        ("Opaque", old.certificate_pem() + &new.certificate_pem(), None),
        ("Opaque", format!("TOKEN={}\n", token("old")), Some(Need::OldCopiedToken)),
        ("Opaque", json!({"bearerToken": token("old")}).to_string(), Some(Need::OldCopiedToken)),
        ("Opaque", token("another issuer's"), None),
        ("Opaque", format!("eyJ.. {ENCODED_CERTIFICATE}x \u{0}"), None),
        (TOKEN_TYPE, token("old"), Some(Need::OldManagedToken)),
        (TOKEN_TYPE, token("new"), None),
    ] {
        let found = generations.dependent(&secret(kind, &value), Phase::Withdraw, Timestamp::now());
        assert_eq!(found.map(|dependent| dependent.need), expected, "{kind} {value}");
    }
}

#[test]
fn an_expired_certificate_and_an_addons_token_block_nothing() {
    let Cas { old, generations, .. } = cas();
    let in_two_years = Timestamp::now() + SignedDuration::from_hours(2 * 8760);
    let mut addon_token = secret(TOKEN_TYPE, &token("old"));
    addon_token.labels_mut().insert(ADDON_LABEL.into(), "monitoring-roles".into());

    assert_eq!(generations.dependent(&secret("Opaque", &leaf(&old)), Phase::Drop, in_two_years), None);
    assert_eq!(generations.dependent(&addon_token, Phase::Drop, Timestamp::now()), None);
}

#[test]
fn a_secret_blocks_the_new_serving_certificates_while_it_has_only_the_old_ca() {
    let Cas { old, new, other_cluster, generations } = cas();

    for (bundle, is_dependent) in [
        (old.certificate_pem(), true),
        (old.certificate_pem() + &new.certificate_pem(), false),
        (other_cluster.certificate_pem(), false),
    ] {
        let secret = secret("Opaque", &in_kubeconfig("certificate-authority-data", &bundle));
        assert_eq!(generations.dependent(&secret, Phase::Issue, Timestamp::now()).is_some(), is_dependent, "{bundle}");
    }
}

#[test]
fn a_node_outside_the_node_groups_blocks_until_it_has_joined_again_or_renewed_its_tokens() {
    use Credential::{EtcdCa, KubernetesCa, ServiceAccountKey};
    let at = |hour: i64| Timestamp::from_second(hour * 3600).unwrap();

    // The new CA was trusted at hour 10, and has signed since hour 20.
    for (credential, phase, created, now, expected) in [
        (KubernetesCa, Phase::Issue, 9, 11, Some(Need::NodeWithOldCa)),
        (KubernetesCa, Phase::Issue, 11, 12, None),
        (KubernetesCa, Phase::Withdraw, 11, 100, Some(Need::NodeWithOldCa)),
        (KubernetesCa, Phase::Withdraw, 21, 22, None),
        (ServiceAccountKey, Phase::Withdraw, 9, 43, Some(Need::NodeWithOldTokens)),
        (ServiceAccountKey, Phase::Withdraw, 9, 44, None),
        (EtcdCa, Phase::Drop, 9, 21, None),
    ] {
        let credentials = [credential].into();
        let rotation =
            Rotation { credentials, trusted_at: Some(at(10)), issued_at: Some(at(20)), ..Rotation::default() };

        let need = node_need(Some(at(created)), &rotation, phase, at(now));
        assert_eq!(need, expected, "{credential} in {phase}, created at {created}, now {now}");
    }
}

#[test]
fn a_refusal_names_each_dependent_without_its_content() {
    let Cas { generations, .. } = cas();
    let found = generations.dependent(&secret(TOKEN_TYPE, &token("old")), Phase::Withdraw, Timestamp::now());

    let refusal = refuse(found.as_slice(), Phase::Withdraw).unwrap_err().to_string();

    assert!(refusal.contains("Secret ci/deploy"), "{refusal}");
    assert!(!refusal.contains(ENCODED_OBJECT), "{refusal}");
    assert!(refuse(&[], Phase::Withdraw).is_ok());
}
