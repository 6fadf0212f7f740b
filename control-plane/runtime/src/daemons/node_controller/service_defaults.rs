//! Chooses the annotations to add to a Service of type `LoadBalancer`. Pure.
//!
//! The AWS Load Balancer Controller has no setting for default subnets, and by itself finds none for an internal load
//! balancer in a default VPC.

mod client_addresses;

use k8s_openapi::api::core::v1::Service;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ManagedFieldsEntry;
use kube::ResourceExt as _;
use serde::Deserialize;
use std::collections::BTreeMap;

const CLASS: &str = "service.k8s.aws/nlb";
const FINALIZER: &str = "service.k8s.aws/resources";

const ATTRIBUTES: &str = "service.beta.kubernetes.io/aws-load-balancer-attributes";
const CROSS_ZONE: &str = "service.beta.kubernetes.io/aws-load-balancer-cross-zone-load-balancing-enabled";
const INTERNAL: &str = "service.beta.kubernetes.io/aws-load-balancer-internal";
const SCHEME: &str = "service.beta.kubernetes.io/aws-load-balancer-scheme";
const SUBNETS: &str = "service.beta.kubernetes.io/aws-load-balancer-subnets";
const TARGET_TYPE: &str = "service.beta.kubernetes.io/aws-load-balancer-nlb-target-type";
const TYPE: &str = "service.beta.kubernetes.io/aws-load-balancer-type";
/// The VPC of the subnets that were set by default. A backup can be restored into another.
const SUBNETS_VPC: &str = "control-plane.e2d/subnets-vpc";

const FIELD_MANAGER: &str = "control-plane";

/// The subnet IDs for each scheme are separated by commas. If there are none, the controller finds subnets by tags.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) struct Defaults {
    vpc: String,
    internal: String,
    internet_facing: String,
}

/// Annotations by key. `None` removes one.
type Changes<'a> = BTreeMap<String, Option<&'a str>>;

pub(super) fn plan<'a>(service: &Service, defaults: &'a Defaults) -> Changes<'a> {
    if !is_for_the_controller(service) {
        return Changes::new();
    }
    let mut changes = BTreeMap::new();

    // Only a new Service can get a class. These two annotations have the same effect.
    if class(service).is_none() {
        changes.extend([(TYPE, Some("external")), (TARGET_TYPE, Some("instance"))]);
    }
    changes.retain(|key, _| annotation(service, key).is_none());

    // A roll or a scale-in can leave a zone without workers while clients still use that zone's address. The
    // annotation overrides the attribute, so the default must give way to it.
    let has_attribute = annotation(service, ATTRIBUTES).is_some_and(|all| all.contains("load_balancing.cross_zone"));
    let has_annotation = annotation(service, CROSS_ZONE).is_some();
    if !has_attribute && !has_annotation {
        changes.insert(CROSS_ZONE, Some("true"));
    } else if has_attribute && has_annotation && !has_manager(service, CROSS_ZONE) {
        changes.insert(CROSS_ZONE, None);
    }

    let subnets = if is_internet_facing(service) { &defaults.internet_facing } else { &defaults.internal };
    let has_moved = annotation(service, SUBNETS_VPC).is_some_and(|vpc| vpc != defaults.vpc);
    let needs_subnets = has_moved || annotation(service, SUBNETS).is_none();
    if needs_subnets && !subnets.is_empty() {
        changes.extend([(SUBNETS, Some(subnets.as_str())), (SUBNETS_VPC, Some(defaults.vpc.as_str()))]);
    } else if has_moved {
        changes.extend([(SUBNETS, None), (SUBNETS_VPC, None)]);
    }

    let changes = changes.into_iter().map(|(key, value)| (key.to_owned(), value));
    changes.chain(client_addresses::plan(service)).collect()
}

/// Returns the field managers to keep, if ours is among them. A default must have no manager, or it would conflict
/// with the value of a later server-side apply, such as Helm's.
pub(super) fn other_managers(service: &Service) -> Option<Vec<&ManagedFieldsEntry>> {
    let (own, others): (Vec<_>, Vec<_>) =
        service.managed_fields().iter().partition(|entry| entry.manager.as_deref() == Some(FIELD_MANAGER));

    // The API server ignores an empty list.
    (!own.is_empty() && !others.is_empty()).then_some(others)
}

fn has_manager(service: &Service, annotation: &str) -> bool {
    let mut sets = service.managed_fields().iter().filter_map(|entry| entry.fields_v1.as_ref());
    sets.any(|fields| fields.0["f:metadata"]["f:annotations"][format!("f:{annotation}")].is_object())
}

fn is_for_the_controller(service: &Service) -> bool {
    if service.metadata.deletion_timestamp.is_some() {
        return false;
    }
    if let Some(class) = class(service) {
        return class == CLASS;
    }

    let addresses = service.status.as_ref().and_then(|status| status.load_balancer.as_ref()?.ingress.as_ref());
    let has_address = addresses.is_some_and(|list| !list.is_empty());
    let is_served_by_another = has_address && !service.finalizers().iter().any(|finalizer| finalizer == FINALIZER);

    let has_known_type = matches!(annotation(service, TYPE), None | Some("external" | "nlb-ip"));
    has_known_type && !is_served_by_another
}

fn is_internet_facing(service: &Service) -> bool {
    match annotation(service, SCHEME) {
        Some(scheme) => scheme == "internet-facing",
        // The spellings of Go's `ParseBool`.
        None => matches!(annotation(service, INTERNAL), Some("false" | "False" | "FALSE" | "f" | "F" | "0")),
    }
}

fn class(service: &Service) -> Option<&str> {
    service.spec.as_ref()?.load_balancer_class.as_deref()
}

fn annotation<'a>(service: &'a Service, key: &str) -> Option<&'a str> {
    service.annotations().get(key).map(String::as_str)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn defaults() -> Defaults {
        Defaults { vpc: "vpc-1".into(), internal: "private".into(), internet_facing: "public".into() }
    }

    fn service(class: Option<&str>, annotations: &Value) -> Service {
        let service = json!({"metadata": {"annotations": annotations}, "spec": {"loadBalancerClass": class}});
        serde_json::from_value(service).unwrap()
    }

    #[test]
    fn the_scheme_selects_the_subnets_unless_the_service_has_its_own() {
        for (annotations, expected) in [
            (json!({}), Some("private")),
            (json!({SCHEME: "internet-facing"}), Some("public")),
            (json!({INTERNAL: "false"}), Some("public")),
            (json!({INTERNAL: "false", SCHEME: "internal"}), Some("private")),
            (json!({SUBNETS: "own"}), None),
            (json!({SUBNETS: "edited", SUBNETS_VPC: "vpc-1"}), None),
            (json!({SUBNETS: "lost", SUBNETS_VPC: "vpc-0"}), Some("private")),
        ] {
            let changes = json!(plan(&service(Some(CLASS), &annotations), &defaults()));
            assert_eq!(changes[SUBNETS].as_str(), expected, "{annotations}");
        }
    }

    #[test]
    fn cross_zone_balancing_is_on_until_the_service_decides() {
        let off = "load_balancing.cross_zone.enabled=false";
        for (annotations, expected) in [
            (json!({ATTRIBUTES: "deletion_protection.enabled=true"}), Some(Some("true"))),
            (json!({CROSS_ZONE: "false"}), None),
            (json!({ATTRIBUTES: off}), None),
            (json!({ATTRIBUTES: off, CROSS_ZONE: "true"}), Some(None)),
        ] {
            let service = service(Some(CLASS), &annotations);
            assert_eq!(plan(&service, &defaults()).remove(CROSS_ZONE), expected, "{annotations}");
        }
    }

    #[test]
    fn a_plain_service_gets_a_load_balancer_that_its_own_workers_can_reach() {
        let plain = json!({"metadata": {}, "spec": {"loadBalancerClass": CLASS, "ports": [{"port": 1883}]}});

        let changes = json!(plan(&serde_json::from_value(plain).unwrap(), &defaults()));

        let attributes = &changes["service.beta.kubernetes.io/aws-load-balancer-target-group-attributes.1883"];
        assert_eq!(attributes, "preserve_client_ip.enabled=false");
    }

    #[test]
    fn a_restore_into_a_tagged_vpc_removes_the_default_subnets() {
        let tagged = Defaults { internal: String::new(), ..defaults() };
        let restored = service(Some(CLASS), &json!({SUBNETS: "lost", SUBNETS_VPC: "vpc-0"}));

        assert_eq!(plan(&restored, &tagged)[SUBNETS], None);
    }

    #[test]
    fn a_service_without_a_class_is_handed_over_once() {
        let added = json!(plan(&service(None, &json!({})), &defaults()));

        assert_eq!(added[TYPE], "external");
        assert_eq!(added[TARGET_TYPE], "instance");
        assert!(plan(&service(None, &added), &defaults()).is_empty());
    }

    #[test]
    fn the_services_of_other_controllers_are_left_alone() {
        let served = json!({"metadata": {}, "status": {"loadBalancer": {"ingress": [{"ip": "192.0.2.1"}]}}});
        let served = serde_json::from_value(served).unwrap();

        for other in [served, service(Some("example.com/other"), &json!({})), service(None, &json!({TYPE: "nlb"}))] {
            assert!(plan(&other, &defaults()).is_empty(), "{other:?}");
        }
    }
}
