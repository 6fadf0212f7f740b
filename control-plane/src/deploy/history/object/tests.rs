//! Compares what is read and edited by field number with what a real API server stored.

use super::*;
use crate::deploy::history::samples::{body, decoded, stored};

#[test]
fn retaining_a_volume_matches_a_patch() {
    assert_eq!(retain_volume(&stored("volume-delete")).unwrap(), stored("volume-retain"));
}

#[test]
fn clearing_a_deletion_gives_the_object_before_it() {
    assert!(decoded(CLAIMS, "claim-terminating").is_terminating);
    assert!(!decoded(CLAIMS, "claim-bound").is_terminating);
    assert_eq!(clear_deletion(&stored("claim-terminating")).unwrap(), stored("claim-bound"));
}

#[test]
fn an_unbound_claim_is_the_new_claim_without_its_status() {
    let unbound = unbind_claim(&stored("claim-bound")).unwrap();
    let pending = stored("claim-pending");

    // The API server also encodes an empty volume name.
    let spec = body(&pending).get(2).retain(|_, content| !content.0.is_empty());
    assert_eq!(body(&unbound).get(1).0, body(&pending).get(1).0);
    assert_eq!(body(&unbound).get(2).0, spec);
    assert!(!body(&unbound).has(3));
}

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

    assert_eq!(protobuf.details, Details::StatefulSet(ClaimTemplates { names: vec!["logs".into()], ordinals: 5..7 }));
    assert!(protobuf.created.is_some());
    assert_eq!(format!("{protobuf:?}"), format!("{json:?}"));
}
