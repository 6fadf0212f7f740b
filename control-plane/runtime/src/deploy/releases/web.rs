//! Fetches a small file with the AWS SDK's HTTP client, which honours `HTTPS_PROXY` and `AWS_CA_BUNDLE`.

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use aws_smithy_runtime::client::orchestrator::operation::Operation;
use aws_smithy_runtime::client::retries::classifiers::{HttpStatusCodeClassifier, TransientErrorClassifier};
use aws_smithy_runtime_api::client::behavior_version::BehaviorVersion;
use aws_smithy_runtime_api::client::interceptors::context::{Output, OutputOrError};
use aws_smithy_runtime_api::client::orchestrator::{HttpRequest, HttpResponse};
use aws_smithy_runtime_api::client::ser_de::DeserializeResponse;
use control_plane_aws::Aws;
use http::Uri;
use http_body_util::{BodyExt as _, Limited};
use std::convert::Infallible;
use std::time::Duration;

/// Covers all attempts and redirects.
const TIMEOUT: Duration = Duration::from_secs(30);
const MAX_ATTEMPTS: u32 = 3;
const MAX_REDIRECTS: usize = 5;
const MAX_BYTES: usize = 4096;

/// Returns the file's text, or `None` if the server does not have it. Sends no credentials.
pub(crate) async fn get(aws: &Aws, url: &str) -> Result<Option<String>> {
    let response = tokio::time::timeout(TIMEOUT, Box::pin(follow_redirects(aws, url.parse()?))).await;
    response.with_context(|| format!("no response within {} s", TIMEOUT.as_secs()))?
}

/// Returns the status of a single request, which is not retried.
pub(crate) async fn status(aws: &Aws, url: &str) -> Result<u16> {
    Ok(send(aws, &url.parse()?, 1).await?.status().as_u16())
}

async fn follow_redirects(aws: &Aws, mut url: Uri) -> Result<Option<String>> {
    for _ in 0..=MAX_REDIRECTS {
        let response = send(aws, &url, MAX_ATTEMPTS).await?;
        match response.status().as_u16() {
            200 => {
                let body = Limited::new(response.into_body(), MAX_BYTES).collect().await;
                let body = body.map_err(|error| anyhow!(error))?.to_bytes();
                return Ok(Some(String::from_utf8_lossy(&body).into_owned()));
            }
            301..=303 | 307 | 308 => {
                url = redirect(&url, response.headers().get("location").context("a redirect has no Location")?)?;
            }
            404 => return Ok(None),
            status => bail!("HTTP status {status}"),
        }
    }
    bail!("more than {MAX_REDIRECTS} redirects")
}

/// Resolves a `Location` header. It is never shown, because it may be a signed URL.
fn redirect(from: &Uri, location: &str) -> Result<Uri> {
    let scheme = from.scheme_str().unwrap_or_default();
    let target = if location.starts_with("https://") || location.starts_with("http://") {
        location.into()
    } else if location.starts_with("//") {
        format!("{scheme}:{location}")
    } else if location.starts_with('/') {
        format!("{}{location}", origin(from))
    } else {
        format!("{}{}/{location}", origin(from), from.path().rsplit_once('/').unwrap_or_default().0)
    };
    ensure!(scheme == "http" || target.starts_with("https://"), "a redirect leads from HTTPS to HTTP");
    target.parse().context("a redirect has an invalid Location")
}

fn origin(url: &Uri) -> String {
    format!("{}://{}", url.scheme_str().unwrap_or_default(), url.authority().map_or("", |host| host.as_str()))
}

/// Sends one request, and retries network errors and 5xx responses.
async fn send(aws: &Aws, url: &Uri, max_attempts: u32) -> Result<HttpResponse> {
    let config = aws.config();
    let settings = config.http_client().zip(config.retry_config()).zip(config.timeout_config());
    let ((client, retries), timeouts) = settings.context("the AWS configuration has no HTTP client")?;
    let operation = Operation::builder()
        .service_name("releases")
        .operation_name("Get")
        .behavior_version(BehaviorVersion::latest())
        .http_client(client)
        .endpoint_url(&origin(url))
        .no_auth()
        .timeout_config(timeouts.clone())
        .standard_retry(&retries.clone().with_max_attempts(max_attempts))
        .retry_classifier(TransientErrorClassifier::<Infallible>::new())
        .retry_classifier(HttpStatusCodeClassifier::default())
        .serializer(|path: String| Ok(HttpRequest::get(path)?))
        .deserializer_impl::<HttpResponse, Infallible>(Unbuffered)
        .build();
    Ok(operation.invoke(url.path_and_query().map_or("/", |path| path.as_str()).to_owned()).await?)
}

/// Returns the response with its body unread. The SDK would otherwise buffer a body of any size.
#[derive(Debug)]
struct Unbuffered;

impl DeserializeResponse for Unbuffered {
    fn deserialize_streaming(&self, response: &mut HttpResponse) -> Option<OutputOrError> {
        let mut taken = HttpResponse::new(response.status(), response.take_body());
        taken.headers_mut().clone_from(response.headers());
        Some(Ok(Output::erase(taken)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn redirects_are_resolved_and_never_leave_https() {
        let from = Uri::from_static("https://mirror:8443/a/b?c");
        for (location, expected) in [
            ("https://cdn/x?signature=1", "https://cdn/x?signature=1"),
            ("//cdn/x", "https://cdn/x"),
            ("/x", "https://mirror:8443/x"),
            ("x", "https://mirror:8443/a/x"),
        ] {
            assert_eq!(redirect(&from, location).unwrap(), expected);
        }
        assert!(redirect(&from, "http://cdn/x").is_err());
    }
}
