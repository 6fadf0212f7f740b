//! Reads and writes the Secrets of a Pod's namespace, as its service account.

use super::plan::Entries;
use base64ct::{Base64, Encoding as _};
use reqwest::{Certificate, Client, Method, StatusCode, header};
use serde_json::{Value, json};
use std::io;
use std::time::Duration;
use zeroize::Zeroizing;

const SERVICE_ACCOUNT: &str = "/var/run/secrets/kubernetes.io/serviceaccount";
const TIMEOUT: Duration = Duration::from_secs(30);

#[derive(Debug, thiserror::Error)]
pub(super) enum ApiError {
    #[error("this is not a Kubernetes Pod: {0} is not set")]
    NotInPod(&'static str),
    #[error("cannot read the Pod's service account")]
    ServiceAccount(#[from] io::Error),
    #[error("the request to the Kubernetes API server failed")]
    Request(#[from] reqwest::Error),
    #[error("the Kubernetes API server answered {status}: {message}")]
    Refused { status: StatusCode, message: String },
    #[error("the Kubernetes API server did not answer with a Secret")]
    NotASecret,
}

pub(super) struct Secret {
    /// Without those that are not text.
    pub(super) entries: Entries,
    /// Has the resource version, which makes an update conditional.
    object: Value,
}

pub(super) struct SecretsApi {
    client: Client,
    url: String,
    token: Zeroizing<String>,
}

impl SecretsApi {
    pub(super) fn in_pod() -> Result<Self, ApiError> {
        let host = variable("KUBERNETES_SERVICE_HOST")?;
        let host = if host.contains(':') { format!("[{host}]") } else { host };
        let port = variable("KUBERNETES_SERVICE_PORT")?;
        let url = format!("https://{host}:{port}/api/v1/namespaces/{}/secrets", account_file("namespace")?);

        let cas = Certificate::from_pem_bundle(account_file("ca.crt")?.as_bytes())?;
        let client = Client::builder().tls_certs_only(cas).no_proxy().timeout(TIMEOUT).build()?;
        Ok(Self { client, url, token: account_file("token")?.into() })
    }

    pub(super) async fn get(&self, name: &str) -> Result<Option<Secret>, ApiError> {
        let object = match self.send(Method::GET, &format!("/{name}"), String::new()).await {
            Err(ApiError::Refused { status: StatusCode::NOT_FOUND, .. }) => return Ok(None),
            result => result?,
        };

        let data = object["data"].as_object().into_iter().flatten();
        let entries = data.filter_map(|(file, value)| Some((file.clone(), decode(value)?))).collect();
        Ok(Some(Secret { entries, object }))
    }

    /// Fails if the Secret exists. It has no owner, so it outlives the Helm release.
    pub(super) async fn create(&self, name: &str, entries: &Entries) -> Result<(), ApiError> {
        let metadata = json!({"name": name, "labels": {"app.kubernetes.io/managed-by": "e2d"}});
        let object = json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata});
        self.send(Method::POST, "", with_entries(object, entries)).await.map(drop)
    }

    /// Fails if the Secret has changed since it was read. Its other entries stay.
    pub(super) async fn update(&self, name: &str, secret: Secret, entries: &Entries) -> Result<(), ApiError> {
        self.send(Method::PUT, &format!("/{name}"), with_entries(secret.object, entries)).await.map(drop)
    }

    async fn send(&self, method: Method, path: &str, body: String) -> Result<Value, ApiError> {
        let request = self.client.request(method, format!("{}{path}", self.url)).bearer_auth(&*self.token);
        let response = request.header(header::CONTENT_TYPE, "application/json").body(body).send().await?;

        let status = response.status();
        let answer: Value = serde_json::from_slice(&response.bytes().await?).unwrap_or_default();
        if !status.is_success() {
            return Err(ApiError::Refused { status, message: answer["message"].as_str().unwrap_or_default().into() });
        }
        if answer["kind"] == "Secret" { Ok(answer) } else { Err(ApiError::NotASecret) }
    }
}

fn variable(name: &'static str) -> Result<String, ApiError> {
    std::env::var(name).map_err(|_| ApiError::NotInPod(name))
}

fn account_file(name: &str) -> io::Result<String> {
    Ok(fs_err::read_to_string(format!("{SERVICE_ACCOUNT}/{name}"))?.trim().to_owned())
}

fn decode(value: &Value) -> Option<Zeroizing<String>> {
    let bytes = Base64::decode_vec(value.as_str()?).ok()?;
    String::from_utf8(bytes).ok().map(Zeroizing::new)
}

fn with_entries(mut object: Value, entries: &Entries) -> String {
    for (file, text) in entries {
        object["data"][file] = Base64::encode_string(text.as_bytes()).into();
    }
    object.to_string()
}
