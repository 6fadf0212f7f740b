//! Sends requests to the region that the bucket is in.

use super::S3Store;
use crate::retry::{is_transient, status};
use aws_sdk_s3::Client;
use aws_sdk_s3::config::Region;
use aws_sdk_s3::error::{ProvideErrorMetadata, SdkError};
use std::error::Error;
use std::sync::PoisonError;

impl S3Store {
    /// Returns the client for the bucket's region if S3 has redirected a request, and the configured client otherwise.
    pub(super) async fn client(&self) -> Client {
        let redirected = self.redirected.lock().unwrap_or_else(PoisonError::into_inner).clone();
        match redirected {
            Some(client) => client,
            None => self.connection.client().await,
        }
    }

    /// Sends an idempotent request, with retries.
    pub(super) async fn send<T, E, F>(&self, request: impl Fn(Client) -> F) -> Result<T, SdkError<E>>
    where
        E: ProvideErrorMetadata + Error + 'static,
        F: Future<Output = Result<T, SdkError<E>>>,
    {
        self.connection.retry(is_transient, || self.send_once(&request)).await
    }

    /// Sends a request without retries. A region redirect is still followed, because S3 does not execute a request that
    /// it redirects.
    pub(super) async fn send_once<T, E, F>(&self, request: impl Fn(Client) -> F) -> Result<T, SdkError<E>>
    where
        F: Future<Output = Result<T, SdkError<E>>>,
    {
        let client = self.client().await;
        let error = match Box::pin(request(client.clone())).await {
            Ok(response) => return Ok(response),
            Err(error) => error,
        };
        let Some(region) = redirect(&error).filter(|region| client.config().region() != Some(region)) else {
            if !matches!(status(&error), Some(404 | 412)) {
                self.connection.forget_guessed_region();
            }
            return Err(error);
        };
        tracing::info!(store = self.url(""), %region, "following S3 redirect to the bucket's region");
        let client = Client::from_conf(client.config().to_builder().region(region).build());
        *self.redirected.lock().unwrap_or_else(PoisonError::into_inner) = Some(client.clone());
        Box::pin(request(client)).await
    }
}

/// The region named by a redirect, or by the rejection of a signature for the wrong region.
fn redirect<E>(error: &SdkError<E>) -> Option<Region> {
    let region = error.raw_response()?.headers().get("x-amz-bucket-region")?;
    // Validate the region, because it becomes part of a host name.
    let is_label = !region.is_empty() && region.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-');
    (is_label && matches!(status(error), Some(301 | 307 | 400))).then(|| Region::new(region.to_owned()))
}
