//! Assists the AWS Load Balancer Controller, if its add-on is installed.
//!
//! Services get [default annotations](super::service_defaults). And a binding whose target group no longer exists is
//! deleted: after `down`, a restore or an undo, the controller creates a new target group, but never replaces the old
//! binding, which has the name that the new one needs.

use super::service_defaults::{self, Defaults};
use crate::code::Code;
use crate::support::kube_client;
use crate::support::progress::Progress;
use crate::support::target_bindings::{self, Binding};
use anyhow::Result;
use control_plane_aws::Aws;
use jiff::Timestamp;
use k8s_openapi::api::core::v1::{ConfigMap, Service};
use kube::api::{DeleteParams, DynamicObject, ListParams, Patch, PatchParams, Preconditions};
use kube::{Api, Client, ResourceExt as _};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::time::Duration;

const LOG_TARGET: &str = "control_plane::daemons::node_controller::services";

const CONFIG_MAP: &str = "load-balancer-services";
const RETRY_ANNOTATION: &str = "control-plane.e2d/retried-at";
const ANNOTATE_INTERVAL: Duration = Duration::from_secs(3);
const SWEEP_INTERVAL: Duration = Duration::from_secs(15);
/// How many listings in a row must lack a target group. A new one may be missing from the first.
const REQUIRED_MISSES: u32 = 3;

/// Runs until cancelled. An outage of AWS does not delay the annotations.
pub(super) async fn run(client: &Client, aws: Option<&Aws>) {
    let Some(aws) = aws else { return std::future::pending().await };
    let mut misses = Misses::default();

    tokio::join!(
        repeat(ANNOTATE_INTERVAL, "annotate Services", async || Box::pin(annotate(client)).await),
        repeat(SWEEP_INTERVAL, "check the target groups of Services", async || {
            Box::pin(sweep(client, aws, &mut misses)).await
        }),
    );
}

async fn repeat(interval: Duration, what: &str, mut work: impl AsyncFnMut() -> Result<()>) {
    let mut progress = Progress::start();
    loop {
        tokio::time::sleep(interval).await;
        if let Err(error) = work().await {
            progress.warn(Code::ApiRequestFailed, &format!("cannot {what}: {error:#}"));
        }
    }
}

async fn read_defaults(client: &Client) -> Result<Option<Defaults>> {
    let config = Api::<ConfigMap>::namespaced(client.clone(), "kube-system").get_opt(CONFIG_MAP).await?;
    Ok(config.map(|config| serde_json::from_value(json!(config.data))).transpose()?)
}

async fn annotate(client: &Client) -> Result<()> {
    let Some(defaults) = read_defaults(client).await? else { return Ok(()) };
    let params = ListParams::default().fields("spec.type=LoadBalancer");

    // An admission policy that refuses one Service must not hold up the others.
    let mut outcome = Ok(());
    for service in Api::<Service>::all(client.clone()).list(&params).await? {
        match update(client, service, &defaults).await {
            Err(error) if !kube_client::is_stale(&error) => outcome = Err(error.into()),
            _ => {}
        }
    }
    outcome
}

async fn update(client: &Client, mut service: Service, defaults: &Defaults) -> kube::Result<()> {
    let namespace = service.namespace().unwrap_or_default();
    let name = service.name_any();

    let annotations = service_defaults::plan(&service, defaults);
    if !annotations.is_empty() {
        let metadata = json!({"resourceVersion": service.resource_version(), "annotations": annotations});
        service = patch(client, &namespace, &name, metadata).await?;
        tracing::info!(target: LOG_TARGET, "set the load balancer defaults of Service {namespace}/{name}");
    }

    if let Some(managers) = service_defaults::other_managers(&service) {
        let metadata = json!({"resourceVersion": service.resource_version(), "managedFields": managers});
        patch(client, &namespace, &name, metadata).await?;
    }
    Ok(())
}

async fn patch(client: &Client, namespace: &str, name: &str, metadata: Value) -> kube::Result<Service> {
    let patch = Patch::Merge(json!({"metadata": metadata}));
    Api::namespaced(client.clone(), namespace).patch(name, &PatchParams::default(), &patch).await
}

async fn sweep(client: &Client, aws: &Aws, misses: &mut Misses) -> Result<()> {
    if read_defaults(client).await?.is_none() {
        return Ok(());
    }

    // The bindings come first, because each is created after its target group.
    let bindings = target_bindings::list(client).await?;
    if bindings.is_empty() {
        return Ok(());
    }
    let target_groups = aws.target_group_arns().await?;

    for Binding { namespace, name, uid, service, .. } in misses.select_stale(bindings, &target_groups) {
        let options = DeleteParams::default().preconditions(Preconditions { uid: Some(uid), resource_version: None });
        let api = Api::<DynamicObject>::namespaced_with(client.clone(), &namespace, &target_bindings::resource());
        api.delete(&name, &options).await?;
        tracing::info!(
            target: LOG_TARGET,
            "deleted TargetGroupBinding {namespace}/{name}, whose target group no longer exists"
        );

        // The controller looks at an unchanged Service only every ten hours.
        let touch = json!({"annotations": {RETRY_ANNOTATION: Timestamp::now().to_string()}});
        patch(client, &namespace, &service, touch).await?;
    }
    Ok(())
}

/// How many listings in a row have lacked each binding's target group, by the binding's UID.
#[derive(Default)]
struct Misses(BTreeMap<String, u32>);

impl Misses {
    fn select_stale(&mut self, mut bindings: Vec<Binding>, target_groups: &[String]) -> Vec<Binding> {
        bindings.retain(|binding| !target_groups.contains(&binding.target_group_arn));

        let earlier = std::mem::take(&mut self.0);
        for Binding { uid, .. } in &bindings {
            self.0.insert(uid.clone(), earlier.get(uid).copied().unwrap_or_default() + 1);
        }

        bindings.retain(|binding| self.0[&binding.uid] >= REQUIRED_MISSES);
        bindings
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_binding_is_stale_only_after_three_misses_in_a_row() {
        let binding = Binding { target_group_arn: "own".into(), ..Binding::default() };
        let mut misses = Misses::default();

        let listings = ["other", "other", "own", "other", "other", "other"];
        let stale = listings.map(|listed| misses.select_stale(vec![binding.clone()], &[listed.into()]).len());

        assert_eq!(stale, [0, 0, 0, 0, 0, 1]);
    }
}
