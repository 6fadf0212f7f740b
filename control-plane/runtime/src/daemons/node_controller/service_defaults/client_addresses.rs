//! Turns off the preservation of client addresses where it only does harm.
//!
//! With preservation, a connection from a worker or its Pods times out whenever an internal load balancer chooses that
//! same worker as the target. kube-proxy hides the client's address from the Pods anyway, unless the Service has
//! `externalTrafficPolicy: Local`.
//!
//! The default is an annotation for each port, because the one for all ports may hold the user's other attributes.

use super::{Changes, TARGET_TYPE, TYPE, annotation, has_manager, is_internet_facing};
use k8s_openapi::api::core::v1::{Service, ServicePort};
use kube::ResourceExt as _;

const ATTRIBUTES: &str = "service.beta.kubernetes.io/aws-load-balancer-target-group-attributes";
const NO_SECURITY_GROUP: &str = "service.beta.kubernetes.io/aws-load-balancer-disable-nlb-sg";

const ATTRIBUTE: &str = "preserve_client_ip.enabled";
const OFF: &str = "preserve_client_ip.enabled=false";
const ON: &str = "preserve_client_ip.enabled=true";

pub(super) fn plan(service: &Service) -> Changes<'static> {
    let is_default = |key: &str| matches!(annotation(service, key), Some(OFF | ON)) && !has_manager(service, key);

    // A default stays only if the loop below confirms it.
    let port_prefix = format!("{ATTRIBUTES}.");
    let defaults = service.annotations().keys().filter(|key| key.starts_with(&port_prefix) && is_default(key));
    let mut changes: Changes<'_> = defaults.map(|key| (key.clone(), None)).collect();

    // A port's annotation overrides the one for all ports, so the default must give way to it.
    let has_decided = annotation(service, ATTRIBUTES).is_some_and(|all| all.contains(ATTRIBUTE));
    for port in tcp_ports(service).filter(|_| !has_decided) {
        let key = format!("{port_prefix}{port}");
        let is_unset = annotation(service, &key).is_none();

        if is_default(&key) {
            // The controller never resets an attribute, so AWS's own default has to be spelled out.
            changes.insert(key, Some(if should_preserve(service) { ON } else { OFF }));
        } else if is_unset && !should_preserve(service) && !has_ip_targets(service) {
            changes.insert(key, Some(OFF));
        }
    }

    changes.retain(|key, value| annotation(service, key) != *value);
    changes
}

fn should_preserve(service: &Service) -> bool {
    let policy = service.spec.as_ref().and_then(|spec| spec.external_traffic_policy.as_deref());
    let pods_see_clients = policy == Some("Local");
    // The workers' security group then enforces `loadBalancerSourceRanges`.
    let workers_filter_clients = annotation(service, NO_SECURITY_GROUP).is_some_and(|value| value != "false");

    !has_ip_targets(service) && (pods_see_clients || workers_filter_clients || is_internet_facing(service))
}

/// AWS does not preserve client addresses for these by default.
fn has_ip_targets(service: &Service) -> bool {
    annotation(service, TARGET_TYPE) == Some("ip") || annotation(service, TYPE) == Some("nlb-ip")
}

/// AWS refuses to turn preservation off for UDP, also on a listener that is shared with TCP.
fn tcp_ports(service: &Service) -> impl Iterator<Item = i32> {
    let ports = service.spec.as_ref().and_then(|spec| spec.ports.as_deref()).unwrap_or_default();
    let is_tcp = |port: &ServicePort| port.protocol.as_deref().is_none_or(|protocol| protocol == "TCP");

    let numbers = ports.iter().map(|port| port.port);
    numbers.filter(move |number| ports.iter().filter(|port| port.port == *number).all(is_tcp))
}

#[cfg(test)]
mod tests {
    use super::super::SCHEME;
    use super::*;
    use serde_json::{Value, json};

    const PORT_80: &str = "service.beta.kubernetes.io/aws-load-balancer-target-group-attributes.80";

    fn service(annotations: &Value, policy: &str) -> Value {
        let spec = json!({"externalTrafficPolicy": policy, "ports": [{"port": 80, "protocol": "TCP"}]});
        json!({"metadata": {"annotations": annotations}, "spec": spec})
    }

    fn changes(service: Value) -> Value {
        json!(plan(&serde_json::from_value(service).unwrap()))
    }

    #[test]
    fn preservation_is_turned_off_only_where_nothing_uses_the_address() {
        let (off, unchanged) = (json!({PORT_80: OFF}), json!({}));
        for (annotations, policy, expected) in [
            (json!({}), "Cluster", &off),
            (json!({ATTRIBUTES: "deregistration_delay.timeout_seconds=30"}), "Cluster", &off),
            (json!({}), "Local", &unchanged),
            (json!({SCHEME: "internet-facing"}), "Cluster", &unchanged),
            (json!({NO_SECURITY_GROUP: "true"}), "Cluster", &unchanged),
            (json!({TARGET_TYPE: "ip"}), "Cluster", &unchanged),
            (json!({TYPE: "nlb-ip"}), "Cluster", &unchanged),
            (json!({ATTRIBUTES: ON}), "Cluster", &unchanged),
            (json!({PORT_80: "stickiness.enabled=true"}), "Cluster", &unchanged),
            (json!({PORT_80: OFF}), "Cluster", &unchanged),
        ] {
            assert_eq!(&changes(service(&annotations, policy)), expected, "{annotations} {policy}");
        }
    }

    #[test]
    fn the_default_follows_a_change_of_the_service() {
        for (annotations, policy, expected) in [
            (json!({PORT_80: OFF}), "Local", json!({PORT_80: ON})),
            (json!({PORT_80: OFF, SCHEME: "internet-facing"}), "Cluster", json!({PORT_80: ON})),
            (json!({PORT_80: ON}), "Cluster", json!({PORT_80: OFF})),
            (json!({PORT_80: ON, TARGET_TYPE: "ip"}), "Local", json!({PORT_80: OFF})),
            (json!({PORT_80: OFF, ATTRIBUTES: ON}), "Cluster", json!({PORT_80: null})),
        ] {
            assert_eq!(changes(service(&annotations, policy)), expected, "{annotations} {policy}");
        }
    }

    #[test]
    fn a_users_annotation_of_a_port_stays() {
        for (value, policy) in [(ON, "Cluster"), (OFF, "Local")] {
            let mut service = service(&json!({PORT_80: value}), policy);
            let fields = json!({"f:metadata": {"f:annotations": {format!("f:{PORT_80}"): {}}}});
            service["metadata"]["managedFields"] = json!([{"manager": "helm", "fieldsV1": fields}]);

            assert_eq!(changes(service), json!({}), "{value}");
        }
    }

    #[test]
    fn a_port_with_udp_has_no_default() {
        let mut service = service(&json!({PORT_80: OFF}), "Cluster");
        service["spec"]["ports"] = json!([{"port": 80}, {"port": 80, "protocol": "UDP"}, {"port": 443}]);

        assert_eq!(changes(service), json!({PORT_80: null, format!("{ATTRIBUTES}.443"): OFF}));
    }
}
