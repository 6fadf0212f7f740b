//! Kubernetes requests in plain JSON, with errors of one line.

use super::failure;
use crate::deploy::deployed::Admin;
use crate::support::kube_client;
use anyhow::Result;
use http::{Method, Request};
use serde_json::{Value, json};

const NOT_FOUND: u16 = 404;
const CONFLICT: u16 = 409;

#[derive(Clone)]
pub(in crate::deploy) struct Kube(pub(in crate::deploy) kube::Client);

impl Kube {
    pub(in crate::deploy) async fn connect(admin: &Admin) -> Result<Self> {
        Ok(Self(Box::pin(admin.client()).await?))
    }

    /// Returns `null` if the object does not exist.
    pub(in crate::deploy) async fn get(&self, path: &str) -> Result<Value> {
        self.send(Method::GET, path, None, &[NOT_FOUND]).await
    }

    pub(in crate::deploy) async fn list(&self, path: &str) -> Result<Vec<Value>> {
        let list = self.send(Method::GET, path, None, &[]).await?;
        Ok(items(&list["items"]).to_vec())
    }

    pub(in crate::deploy) async fn create(&self, path: &str, object: &Value) -> Result<Value> {
        self.send(Method::POST, path, Some(object), &[]).await
    }

    /// Creates an object, unless one of its name exists.
    pub(in crate::deploy) async fn ensure(&self, path: &str, object: &Value) -> Result<()> {
        self.send(Method::POST, path, Some(object), &[CONFLICT]).await.map(drop)
    }

    pub(in crate::deploy) async fn patch(&self, path: &str, change: &Value) -> Result<()> {
        self.send(Method::PATCH, path, Some(change), &[]).await.map(drop)
    }

    /// Deletes an object of the collection at `path`, unless it has changed since it was read.
    pub(in crate::deploy) async fn delete(&self, path: &str, object: &Value) -> Result<()> {
        let path = format!("{path}/{}", name_of(object));
        let options = json!({"preconditions": {"resourceVersion": object["metadata"]["resourceVersion"]}});
        self.send(Method::DELETE, &path, Some(&options), &[NOT_FOUND, CONFLICT]).await.map(drop)
    }

    /// Deletes an object of the collection at `path`, whatever its state.
    pub(in crate::deploy) async fn remove(&self, path: &str, name: &str) -> Result<()> {
        self.send(Method::DELETE, &format!("{path}/{name}"), None, &[NOT_FOUND]).await.map(drop)
    }

    /// Returns `null` for a status in `tolerated`.
    async fn send(&self, method: Method, path: &str, body: Option<&Value>, tolerated: &[u16]) -> Result<Value> {
        let format = if method == Method::PATCH { "application/merge-patch+json" } else { "application/json" };
        let body = body.map_or_default(Value::to_string);
        let request = Request::builder().method(&method).uri(path).header("content-type", format);

        match Box::pin(self.0.request(request.body(body.into_bytes())?)).await {
            Ok(response) => Ok(response),
            Err(kube::Error::Api(status)) if tolerated.contains(&status.code) => Ok(Value::Null),
            Err(error) => {
                let message = format!("{method} {path} failed: {}", one_line(&kube_client::describe(&error)));
                Err(failure(message, "fix the reported cause, or run `control-plane doctor`"))
            }
        }
    }
}

pub(in crate::deploy) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

pub(in crate::deploy) fn items(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

pub(in crate::deploy) fn name_of(object: &Value) -> &str {
    text(&object["metadata"]["name"])
}

/// Whether a Pod or Node has the condition `Ready`.
pub(in crate::deploy) fn is_ready(object: &Value) -> bool {
    let conditions = items(&object["status"]["conditions"]);
    conditions.iter().any(|condition| condition["type"] == "Ready" && condition["status"] == "True")
}

/// Makes a message from the cluster safe to print.
pub(in crate::deploy) fn one_line(message: &str) -> String {
    message.replace(char::is_control, " ").split_whitespace().collect::<Vec<_>>().join(" ")
}
