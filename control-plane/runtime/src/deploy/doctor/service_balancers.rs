//! Compares the Services of type `LoadBalancer` with their resources in AWS.

use super::check::Warning;
use crate::deploy::deployed::Deployed;
use crate::deploy::maintenance::summarize;
use crate::deploy::service_balancers::{self, ServiceTargets};
use crate::support::kube_client;
use anyhow::{Context as _, Result};
use control_plane_aws::ServiceResource;
use k8s_openapi::api::core::v1::Service;
use kube::api::{Api, ListParams};
use kube::{Client, ResourceExt as _};

const NOT_SERVING: Warning = Warning {
    message: "these Services do not serve through a load balancer",
    hint: "a new one takes a few minutes; see `control-plane addons status` and `kubectl --namespace NAMESPACE get \
           events`. `kubectl --namespace NAMESPACE annotate service NAME --overwrite retried-at=$(date +%s)` recreates \
           a deleted one. Controllers that run an earlier release need `control-plane roll`",
};
const ORPHANED: Warning = Warning {
    message: "these resources have no Service, as after a restore, and AWS charges for a load balancer",
    hint: "create the Service again, which keeps its address, or run the commands above in order; repeat one whose \
           resource is still in use",
};
/// The controller remembers the ID of the shared security group.
const RESTART: &str = "kubectl --namespace kube-system rollout restart deployment/aws-load-balancer-controller";
const FINALIZER: &str = "service.k8s.aws/resources";
const LEGACY_TYPE: &str = "service.beta.kubernetes.io/aws-load-balancer-type";

pub(super) async fn serving(deployed: &Deployed, client: &Client) -> Result<()> {
    let services = list(client).await?;
    let groups = service_balancers::targets(&deployed.target.aws, client, None).await?;

    let problems = services.iter().filter_map(|one| Some(format!("{} ({})", name(one), problem(one, &groups)?)));
    let problems: Vec<String> = problems.collect();
    if problems.is_empty() {
        return Ok(());
    }
    Err(NOT_SERVING).context(format!("{NOT_SERVING}: {}", summarize(&problems)))
}

pub(super) async fn orphans(Deployed { target, .. }: &Deployed, client: &Client) -> Result<()> {
    // The resources come first, because each is created after its Service.
    let resources = service_balancers::resources(target).await?;
    let services: Vec<String> = list(client).await?.iter().map(name).collect();

    let mut lines = Vec::new();
    for orphan in resources.iter().filter(|resource| is_orphan(resource, &services)) {
        lines.push(format!("  {orphan}\n    {}", orphan.delete_command(&target.names.region)));
        if orphan.service.is_none() {
            lines.push(format!("    {RESTART}"));
        }
    }
    if lines.is_empty() {
        return Ok(());
    }
    Err(ORPHANED).context(format!("{ORPHANED}:\n{}", lines.join("\n")))
}

async fn list(client: &Client) -> Result<Vec<Service>> {
    let select = |service| (wants_load_balancer(&service) || has_finalizer(&service)).then_some(service);
    Ok(kube_client::list_paged(&Api::all(client.clone()), ListParams::default(), select).await?)
}

fn wants_load_balancer(service: &Service) -> bool {
    let kind = service.spec.as_ref().and_then(|spec| spec.type_.as_deref());
    kind == Some("LoadBalancer") && service.metadata.deletion_timestamp.is_none()
}

fn has_finalizer(service: &Service) -> bool {
    service.finalizers().iter().any(|finalizer| finalizer == FINALIZER)
}

fn name(service: &Service) -> String {
    format!("{}/{}", service.namespace().unwrap_or_default(), service.name_any())
}

fn problem(service: &Service, groups: &[ServiceTargets]) -> Option<String> {
    if !wants_load_balancer(service) {
        return Some("its load balancer is not deleted yet; check its annotations for deletion protection".into());
    }

    let addresses = service.status.as_ref().and_then(|status| status.load_balancer.as_ref()?.ingress.as_ref());
    if addresses.is_none_or(Vec::is_empty) {
        let has_class = service.spec.as_ref().is_some_and(|spec| spec.load_balancer_class.is_some());
        let is_ignored = !has_class && service.annotations().get(LEGACY_TYPE).is_some_and(|kind| kind == "nlb");
        return Some(if is_ignored { format!("set {LEGACY_TYPE} to external") } else { "no address".into() });
    }

    let own: Vec<_> = groups.iter().filter(|group| group.service == name(service)).collect();
    if own.is_empty() && has_finalizer(service) {
        return Some("no target group".into());
    }
    own.iter().any(|group| group.healthy().next().is_none()).then(|| "no healthy target".into())
}

fn is_orphan(resource: &ServiceResource, services: &[String]) -> bool {
    match &resource.service {
        Some(service) => !services.contains(service),
        None => services.is_empty(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_service_needs_an_address_and_a_healthy_target() {
        let address = json!([{"hostname": "example.com"}]);
        for (addresses, bound, state, expected) in [
            (&json!([]), "shop/web", "healthy", Some("no address")),
            (&address, "shop/other", "healthy", Some("no target group")),
            (&address, "shop/web", "unused", Some("no healthy target")),
            (&address, "shop/web", "healthy", None),
        ] {
            let service = json!({
                "metadata": {"namespace": "shop", "name": "web", "finalizers": [FINALIZER]},
                "spec": {"type": "LoadBalancer"},
                "status": {"loadBalancer": {"ingress": addresses}},
            });
            let states = [("i-1".into(), state.into())].into();
            let group = ServiceTargets { service: bound.into(), states, has_node_selector: false };

            assert_eq!(problem(&serde_json::from_value(service).unwrap(), &[group]).as_deref(), expected);
        }
    }

    #[test]
    fn the_shared_security_group_is_an_orphan_only_without_any_service() {
        let shared = ServiceResource::default();
        let mut own = ServiceResource::default();
        own.service = Some("shop/web".into());

        assert!(!is_orphan(&own, &["shop/web".into()]));
        assert!(is_orphan(&own, &["shop/other".into()]));
        assert!(!is_orphan(&shared, &["shop/other".into()]));
        assert!(is_orphan(&shared, &[]));
    }
}
