//! Compares edited objects with what a real API server stored.

use super::*;
use crate::name::CLAIMS;
use crate::samples::{body, decoded, parsed, stored};
use serde_json::json;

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

/// Applies an edit, and checks that it keeps the format.
fn edited(sample: &str, change: impl Fn(&[u8]) -> Result<Vec<u8>>) -> Value {
    let value = change(&stored(sample)).unwrap();
    assert_eq!(value[0], stored(sample)[0]);
    document::parse(&value).unwrap()
}

#[test]
fn claims_and_volumes_are_edited_alike_in_protobuf_and_json() {
    let claim = edited("claim-json", unbind_claim);
    assert_eq!(claim.get("status"), None);
    assert_eq!(claim["metadata"]["annotations"], json!({"team": "shop"}));
    assert_eq!(claim["spec"], edited("claim", unbind_claim)["spec"]);

    assert_eq!(edited("volume-json", retain_volume)["spec"], edited("volume", retain_volume)["spec"]);
}

#[test]
fn a_rescued_custom_resource_gets_a_new_generation() {
    let mut expected = parsed("widget");
    expected["metadata"]["generation"] = 3.into();
    assert_eq!(edited("widget-terminating", clear_deletion), expected);
}

#[test]
fn removing_an_owner_changes_nothing_else() {
    for sample in ["token", "token-json", "widget"] {
        let mut expected = parsed(sample);
        expected["metadata"]["ownerReferences"].as_array_mut().unwrap().remove(0);
        assert_eq!(edited(sample, |plain| remove_owner(plain, "first")), expected);
    }
}

#[test]
fn cbor_is_sent_as_json() {
    assert_eq!(request_body(&stored("widget")).unwrap(), (parsed("widget").to_string().into_bytes(), JSON));
    assert_eq!(request_body(&stored("claim")).unwrap(), (stored("claim"), PROTOBUF));
}
