//! Deletes the `EndpointSlices` that Kubernetes made for a selector, because it leaves them when the selector is gone.

use crate::Name;
use crate::code::Code;
use crate::document::items;
use crate::undo::Cluster;
use crate::undo::cluster::api;
use anyhow::Result;
use http::Method;
use std::time::Duration;

/// The controller writes slices until it has seen that the selector is gone.
const CONTROLLER_DELAY: Duration = Duration::from_secs(1);
const MAX_ATTEMPTS: usize = 5;

pub(super) async fn remove(cluster: &Cluster, services: &[&Name]) -> Result<()> {
    let mut remaining = services.to_vec();

    for _ in 0..MAX_ATTEMPTS {
        tokio::time::sleep(CONTROLLER_DELAY).await;

        let mut had_slices = Vec::new();
        for service in remaining {
            if delete_slices(cluster, service).await? {
                had_slices.push(service);
            }
        }

        remaining = had_slices;
        if remaining.is_empty() {
            return Ok(());
        }
    }
    Err(failure(remaining[0], "Kubernetes keeps creating them"))
}

fn selector(service: &Name) -> String {
    let of_service = format!("kubernetes.io/service-name={}", service.name);
    format!("{of_service},endpointslice.kubernetes.io/managed-by=endpointslice-controller.k8s.io")
}

/// Returns whether there were any.
async fn delete_slices(cluster: &Cluster, service: &Name) -> Result<bool> {
    let namespace = service.namespace.as_deref().unwrap_or_default();
    let path = format!("/apis/discovery.k8s.io/v1/namespaces/{namespace}/endpointslices");

    match api::send(cluster, Method::DELETE, &format!("{path}?labelSelector={}", selector(service)), None).await? {
        Ok(deleted) => Ok(!items(&deleted["items"]).is_empty()),
        Err(status) => Err(failure(service, &status.reason)),
    }
}

/// Returns the command that deletes a Service's slices by hand.
pub(in crate::undo) fn command(service: &Name) -> String {
    let namespace = service.namespace.as_deref().unwrap_or_default();
    format!("kubectl delete endpointslices -n {namespace} -l {}", selector(service))
}

/// Another run would find nothing to revert, so the hint has the command.
fn failure(service: &Name, cause: &str) -> anyhow::Error {
    let error = Code::UndoIncomplete.error(format!("cannot delete the EndpointSlices of {service}: {cause}"));
    error.hint(format!("run `{}`, and then this command again", command(service))).into()
}
