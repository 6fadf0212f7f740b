//! Reads EC2 instance metadata, with a client from [`crate::Settings::imds_client`].

use aws_config::imds::client::{Client, error::ImdsError};

pub const DOCUMENT_PATH: &str = "/latest/dynamic/instance-identity/document";
/// The state that Auto Scaling is moving this instance to, such as `InService` or `Terminated`.
pub const TARGET_STATE_PATH: &str = "/latest/meta-data/autoscaling/target-lifecycle-state";

/// Returns the value at `path` without surrounding whitespace, or `None` if there is none (HTTP 404).
pub async fn get(client: &Client, path: &str) -> Result<Option<String>, Box<ImdsError>> {
    match client.get(path).await {
        Ok(text) => Ok(Some(text.as_ref().trim().to_owned())),
        Err(ImdsError::ErrorResponse(error)) if error.response().status().as_u16() == 404 => Ok(None),
        Err(error) => Err(Box::new(error)),
    }
}
