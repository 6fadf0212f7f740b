//! Reads the `TargetGroupBindings`, by which the AWS Load Balancer Controller ties a Service's port to a target group.

use super::kube_client;
use kube::api::{ApiResource, DynamicObject, GroupVersionKind, ListParams};
use kube::{Api, Client, ResourceExt as _, Result};

/// The label of the bindings that the controller has created itself. Its value is the Service's name.
const SERVICE_LABEL: &str = "service.k8s.aws/stack-name";

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Binding {
    pub(crate) namespace: String,
    pub(crate) name: String,
    pub(crate) uid: String,
    pub(crate) service: String,
    pub(crate) target_group_arn: String,
    pub(crate) has_node_selector: bool,
}

pub(crate) fn resource() -> ApiResource {
    ApiResource::from_gvk(&GroupVersionKind::gvk("elbv2.k8s.aws", "v1beta1", "TargetGroupBinding"))
}

/// Lists the controller's own bindings that are not being deleted. Without the CRD, there are none.
pub(crate) async fn list(client: &Client) -> Result<Vec<Binding>> {
    let api = Api::all_with(client.clone(), &resource());
    match kube_client::list_paged(&api, ListParams::default().labels(SERVICE_LABEL), summarize).await {
        Err(kube::Error::Api(status)) if status.code == 404 => Ok(Vec::new()),
        result => result,
    }
}

fn summarize(binding: DynamicObject) -> Option<Binding> {
    if binding.metadata.deletion_timestamp.is_some() {
        return None;
    }

    Some(Binding {
        service: binding.labels().get(SERVICE_LABEL)?.clone(),
        target_group_arn: binding.data["spec"]["targetGroupARN"].as_str()?.into(),
        has_node_selector: binding.data["spec"]["nodeSelector"].is_object(),
        namespace: binding.metadata.namespace?,
        name: binding.metadata.name?,
        uid: binding.metadata.uid?,
    })
}
