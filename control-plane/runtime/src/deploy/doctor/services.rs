//! Finds Services of type `LoadBalancer` that nothing serves.

use super::check::Warning;
use crate::deploy::maintenance::summarize;
use anyhow::{Context as _, Result};
use k8s_openapi::api::core::v1::Service;
use kube::api::{Api, ListParams};
use kube::{Client, ResourceExt as _};

const UNSERVED: Warning = Warning {
    message: "`load_balancer_services` is off, so these Services of `type: LoadBalancer` get no address",
    hint: "set `load_balancer_services: true` and run `control-plane up`; or, for HTTP, set `type: ClusterIP` and run \
           `kubectl --namespace NAMESPACE create ingress NAME --rule 'HOST/*=NAME:PORT'`",
};

pub(super) async fn check(client: &Client) -> Result<()> {
    let services = Api::<Service>::all(client.clone()).list(&ListParams::default()).await?;
    let name = |service: &Service| format!("{}/{}", service.namespace().unwrap_or_default(), service.name_any());
    let unserved: Vec<String> = services.iter().filter(|service| is_unserved(service)).map(name).collect();

    if unserved.is_empty() {
        return Ok(());
    }
    Err(UNSERVED).context(format!("{UNSERVED}: {}", summarize(&unserved)))
}

fn is_unserved(service: &Service) -> bool {
    let Some(spec) = &service.spec else { return false };
    let wants_load_balancer = spec.type_.as_deref() == Some("LoadBalancer");

    let addresses = service.status.as_ref().and_then(|status| status.load_balancer.as_ref()?.ingress.as_ref());
    let has_address = addresses.is_some_and(|list| !list.is_empty());
    let has_external_ip = spec.external_ips.as_ref().is_some_and(|list| !list.is_empty());
    // A controller adds its finalizer before it creates the load balancer.
    let has_controller = spec.load_balancer_class.is_some() || !service.finalizers().is_empty();

    wants_load_balancer && !has_address && !has_external_ip && !has_controller
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn only_a_load_balancer_without_an_address_or_a_controller_is_unserved() {
        for (section, field, value, expected) in [
            ("status", "loadBalancer", json!({}), true),
            ("status", "loadBalancer", json!({"ingress": [{"hostname": "example.com"}]}), false),
            ("spec", "type", json!("NodePort"), false),
            ("spec", "externalIPs", json!(["192.0.2.1"]), false),
            ("spec", "loadBalancerClass", json!("service.k8s.aws/nlb"), false),
            ("metadata", "finalizers", json!(["service.k8s.aws/resources"]), false),
        ] {
            let mut service = json!({"metadata": {}, "spec": {"type": "LoadBalancer"}});
            service[section][field] = value;
            assert_eq!(is_unserved(&serde_json::from_value(service).unwrap()), expected, "{field}");
        }
    }
}
