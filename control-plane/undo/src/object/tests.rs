//! Compares what is read with what a real API server stored.

use super::*;
use crate::samples::{decoded, parsed, stored};

#[test]
fn a_claim_and_its_volume_name_each_other() {
    let claim = decoded(CLAIMS, "claim-bound");
    assert_eq!(claim.details, Details::BoundClaim { volume: Name::global("persistentvolumes", "disk") });

    let name = Name::parse("/registry/persistentvolumeclaims/default/data").unwrap();
    for sample in ["volume-retain", "volume-delete", "volume-released"] {
        let expected = Details::Volume {
            claim: Some((name.clone(), claim.uid.clone())),
            is_retained: sample == "volume-retain",
            disk: Some(("example.com".into(), "vol-1".into())),
        };
        assert_eq!(decoded("persistentvolumes", sample).details, expected);
        assert_eq!(is_released(&stored(sample)), sample == "volume-released");
    }
}

#[test]
fn a_stateful_set_reads_the_same_from_protobuf_and_json() {
    let protobuf = decoded("statefulsets", "set");
    let json = decoded("statefulsets", "set-json");

    assert_eq!(
        protobuf.details,
        Details::StatefulSet(ClaimTemplates {
            names: vec!["logs".into()],
            ordinals: 5..7,
            ..ClaimTemplates::default()
        })
    );
    assert!(protobuf.created.is_some());
    assert_eq!(format!("{protobuf:?}"), format!("{json:?}"));
}

#[test]
fn details_are_the_same_in_every_format() {
    let balancer = Details::Service {
        addresses: [IpAddr::from([10, 96, 0, 77])].into(),
        node_ports: [30001, 30077].into(),
        has_selector: true,
    };
    let in_tree = Details::Volume { claim: None, is_retained: false, disk: Some((EBS_DRIVER.into(), "vol-1".into())) };

    for (resource, sample, expected) in [
        ("jobs", "job", Details::UnfinishedJob),
        ("services", "balancer", balancer),
        (VOLUMES, "volume", in_tree),
        (CRDS, "crd", Details::Crd { kind: "Widget".into(), stored_versions: vec!["v1".into()] }),
    ] {
        let cbor = document::encode_like(document::cbor::MAGIC, &parsed(sample));
        for plain in [stored(sample), stored(&format!("{sample}-json")), cbor] {
            assert_eq!(Object::read(&Name::global(resource, sample), 1, &plain).unwrap().details, expected);
        }
    }
}

#[test]
fn a_job_is_finished_once_a_final_condition_is_true() {
    for (condition, status, expected) in [
        ("Complete", "True", Details::None),
        ("Failed", "True", Details::None),
        ("Failed", "False", Details::UnfinishedJob),
        ("Suspended", "True", Details::UnfinishedJob),
    ] {
        let document = serde_json::json!({"status": {"conditions": [{"type": condition, "status": status}]}});
        assert_eq!(job(&document), expected);
    }
}

#[test]
fn metadata_is_the_same_in_every_format() {
    for sample in ["token", "token-json", "widget", "widget-terminating"] {
        let object = decoded("widgets.example.com", sample);
        assert!(object.is_controlled);
        assert_eq!(object.labels["owner"], "helm");
        assert_eq!(object.annotations["kubernetes.io/service-account.uid"], "account");
        assert_eq!(object.finalizers[0], "example.com/cleanup");

        let expected = Header {
            uid: object.uid,
            owners: vec!["first".into(), "second".into()],
            is_terminating: sample == "widget-terminating",
            is_uninstalling: true,
            service_account_uid: Some("account".into()),
        };
        assert_eq!(Header::read(&stored(sample)), Some(expected));
    }
}

#[test]
fn a_header_needs_only_a_uid() {
    for sample in ["lease", "lease-json", "deployment-json"] {
        let uid = text(&parsed(sample)["metadata"]["uid"]);
        assert_eq!(Header::read(&stored(sample)), Some(Header { uid, ..Header::default() }));
    }

    for sample in ["secret", "ports-none", "ports-json"] {
        assert_eq!(Header::read(&stored(sample)), None);
    }
}

#[test]
fn finished_jobs_and_bootstrap_tokens_expire() {
    let finished =
        serde_json::json!({"type": "Failed", "status": "True", "lastTransitionTime": "2026-01-01T00:00:00Z"});
    let job = serde_json::json!({"spec": {"ttlSecondsAfterFinished": 60}, "status": {"conditions": [finished]}});
    let token = serde_json::json!({"data": {"expiration": Base64::encode_string(b"2026-01-01T00:01:00Z")}});
    let expected = "2026-01-01T00:01:00Z".parse().ok();

    assert_eq!(expiry(&Name::global("jobs", "a"), &job), expected);
    assert_eq!(expiry(&Name::global("secrets", "bootstrap-token-abcdef"), &token), expected);
    assert_eq!(expiry(&Name::global("secrets", "login"), &token), None);
}
