//! An undo's requests to the running API server.

use crate::code::Code;
use crate::name::TEMPORARY_PREFIX;
use crate::object::Object;
use crate::undo::Cluster;
use crate::undo::past::values::Values;
use crate::{Name, edit};
use anyhow::Result;
use e2d_terminal::exit::Exit;
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use http::Method;
use http::header::{ACCEPT, CONTENT_TYPE};
use ipnet::IpNet;
use k8s_openapi::api::networking::v1::ServiceCIDR;
use kube::api::ListParams;
use kube::core::Status;
use kube::{Api, Client};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// The errors that the API server's update handler returns right after it has decoded the body.
const AFTER_DECODING: [&str; 2] = ["does not match the name on the URL", "does not match the expected API version"];
pub(in crate::undo) const CONCURRENCY: usize = 16;
/// The mistake itself may have taken the operator's permissions.
const FORBIDDEN_HINT: &str = "run the command with a kubeconfig of the group system:masters, which needs no role; on a \
    kubeadm cluster, pass --kubeconfig /etc/kubernetes/super-admin.conf";
const FORBIDDEN: u16 = 403;
pub(in crate::undo) const NOT_FOUND: u16 = 404;
pub(in crate::undo) const CONFLICT: u16 = 409;

/// Sets the `problem` of each built-in object that the API server cannot decode.
pub(in crate::undo) async fn check_decoding(
    cluster: &Cluster,
    values: &Values,
    objects: &mut BTreeMap<Name, Object>,
) -> Result<()> {
    let progress = &cluster.backups.start_wait();
    let built_in = objects.iter_mut().filter(|(name, object)| !name.resource.contains('.') && object.problem.is_none());
    let checks = stream::iter(built_in).map(|(name, object)| async move {
        progress.show("checking that the API server can decode the objects");
        let plain = values.plain(name)?;
        object.problem = decoding_problem(&cluster.api, name, &object.api_version, &plain).await?;
        Ok(())
    });
    checks.buffer_unordered(CONCURRENCY).try_collect().await
}

/// Sends the object as a dry-run update of another name. The API server decodes the body, and then rejects the name
/// before it calls any admission plugin or webhook.
async fn decoding_problem(api: &Client, name: &Name, api_version: &str, plain: &[u8]) -> Result<Option<String>> {
    let (body, format) = edit::request_body(plain)?;
    // A resource that has just become stable is still stored in its beta version, which is not served.
    let stable = api_version.split_once('/').map(|(group, _)| format!("{group}/v1"));

    for version in [api_version].into_iter().chain(stable.as_deref()) {
        let request =
            http::Request::put(path(&name.sibling(&name.resource, TEMPORARY_PREFIX), version) + "?dryRun=All");
        let Ok(request) = request.header(CONTENT_TYPE, format).body(body.clone()) else { break };
        match api.request_text(request).await {
            Err(kube::Error::Api(status)) if AFTER_DECODING.iter().any(|text| status.message.contains(text)) => {
                return Ok(None);
            }
            Err(kube::Error::Api(status)) if [400, 404, 405, 415].contains(&status.code) => {}
            response => return response.map(|_| None).map_err(failed("have the API server check an object")),
        }
    }
    // The API server's own message could quote the object.
    Ok(Some(format!("the API server cannot decode it as {api_version:?}")))
}

/// Sends JSON. The inner error is the API server's rejection.
pub(in crate::undo) async fn send(
    cluster: &Cluster,
    method: Method,
    url: &str,
    body: Option<&Value>,
) -> Result<Result<Value, Box<Status>>> {
    let format = if method == Method::PATCH { "application/merge-patch+json" } else { "application/json" };
    let request = http::Request::builder().method(method).uri(url);
    let request = request.header(CONTENT_TYPE, format).header(ACCEPT, "application/json");

    let body = body.map_or_default(Value::to_string);
    match cluster.api.request(request.body(body.into_bytes())?).await {
        Ok(answer) => Ok(Ok(answer)),
        Err(kube::Error::Api(status)) => Ok(Err(status)),
        Err(error) => Err(failed("reach the API server")(error)),
    }
}

/// Describes a rejected update without the values that the API server quotes.
pub(in crate::undo) fn rejection(name: &Name, status: &Status) -> String {
    let causes = status.details.iter().flat_map(|details| &details.causes);
    let fields: BTreeSet<&str> = causes.map(|cause| cause.field.as_str()).filter(|field| !field.is_empty()).collect();
    let fields = Vec::from_iter(fields).join(", ");

    let text = if status.message.contains("immutable") && !fields.is_empty() {
        format!("{fields} is immutable")
    } else if name.resource == "secrets" {
        let mut names = status.message.split(['"', '\'']).skip(1);
        let is_by_admission = ["webhook", "Policy"].iter().any(|word| status.message.contains(word));
        let origin = names.find(|one| *one != name.name && !one.contains(' '));
        match origin {
            Some(origin) if is_by_admission => format!("admission rejects its past state ({origin})"),
            _ => format!("the API server rejects its past state: {} {fields}", status.reason),
        }
    } else {
        format!("the API server rejects its past state: {}", status.message.lines().next().unwrap_or_default())
    };
    text.replace(char::is_control, "?").replace('`', "'")
}

/// Returns an object's URL path.
pub(in crate::undo) fn path(name: &Name, api_version: &str) -> String {
    let root = if api_version.contains('/') { "apis" } else { "api" };
    let scope = name.namespace.as_ref().map_or_default(|namespace| format!("namespaces/{namespace}/"));
    let plural = name.resource.split('.').next().unwrap_or_default();

    // The name of a role can hold almost any character.
    let escape = |byte: u8| {
        if byte.is_ascii_alphanumeric() || b"-.".contains(&byte) {
            char::from(byte).into()
        } else {
            format!("%{byte:02X}")
        }
    };
    format!("/{root}/{api_version}/{scope}{plural}/{}", name.name.bytes().map(escape).collect::<String>())
}

pub(in crate::undo) async fn service_cidrs(api: &Client) -> Result<Vec<IpNet>> {
    let all = Api::<ServiceCIDR>::all(api.clone()).list(&ListParams::default()).await;
    let active = all
        .map_err(failed("list the Service CIDRs"))?
        .into_iter()
        .filter(|one| one.metadata.deletion_timestamp.is_none());
    Ok(active.filter_map(|one| one.spec?.cidrs).flatten().filter_map(|cidr| cidr.parse().ok()).collect())
}

pub(in crate::undo) fn failed(action: &str) -> impl FnOnce(kube::Error) -> anyhow::Error {
    move |error| {
        let cause = match &error {
            kube::Error::Api(status) => status.to_string(),
            other => e2d_support::error::chain(other),
        };
        let is_forbidden = matches!(&error, kube::Error::Api(status) if status.code == FORBIDDEN);
        let hint = if is_forbidden { FORBIDDEN_HINT } else { "fix the cause, and run the command again" };

        let error = Code::UndoIncomplete.error(format!("cannot {action}: {cause}"));
        error.hint(hint).exit(Exit::TryAgain).into()
    }
}
