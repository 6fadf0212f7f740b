//! The instance metadata service, version 2.

use crate::error::Error;
use aws_config::imds::client::error::ImdsError;
use aws_config::provider_config::ProviderConfig;
use aws_sdk_ec2::config::SharedHttpClient;
use e2d_aws_http::imds::{self, DOCUMENT_PATH, TARGET_STATE_PATH};
use serde::Deserialize;

/// This instance, from its identity document.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Identity {
    pub instance_id: String,
    pub account_id: String,
    pub region: String,
    pub availability_zone: String,
}

/// A metadata client that honours `AWS_EC2_METADATA_SERVICE_ENDPOINT` and `AWS_EC2_METADATA_DISABLED`.
#[derive(Clone, Debug)]
pub struct Imds(Option<aws_config::imds::Client>);

impl Imds {
    /// Creates a client. `http` must not use a proxy.
    #[must_use]
    pub fn new(http: SharedHttpClient) -> Self {
        // The SDK checks this variable in its providers, but not in the client.
        let is_disabled = std::env::var("AWS_EC2_METADATA_DISABLED").is_ok_and(|set| set.eq_ignore_ascii_case("true"));
        let config = ProviderConfig::without_region().with_http_client(http);
        Self((!is_disabled).then(|| aws_config::imds::Client::builder().configure(&config).max_attempts(2).build()))
    }

    /// Wraps a configured client. `None` means that IMDS is disabled.
    #[must_use]
    pub fn with_client(client: Option<aws_config::imds::Client>) -> Self {
        Self(client)
    }

    pub async fn identity(&self) -> Result<Identity, Error> {
        let document = self.get(DOCUMENT_PATH).await?;
        let document = document.ok_or_else(|| Error::Metadata("instance identity document not found".to_owned()))?;
        serde_json::from_str(&document).map_err(|error| Error::Metadata(format!("invalid identity document: {error}")))
    }

    /// Reads the state that Auto Scaling is moving this instance to, such as `InService` or `Terminated`.
    pub async fn target_state(&self) -> Result<Option<String>, Error> {
        self.get(TARGET_STATE_PATH).await
    }

    /// Returns whether EC2 has announced a spot interruption.
    pub async fn is_interrupted(&self) -> Result<bool, Error> {
        Ok(self.get("/latest/meta-data/spot/instance-action").await?.is_some())
    }

    async fn get(&self, path: &str) -> Result<Option<String>, Error> {
        let client = self.0.as_ref().ok_or_else(|| Error::Metadata("AWS_EC2_METADATA_DISABLED is true".to_owned()))?;
        imds::get(client, path).await.map_err(|error| {
            Error::Metadata(match &*error {
                ImdsError::ErrorResponse(error) => {
                    format!("{path} returned HTTP {}", error.response().status().as_u16())
                }
                error => e2d_support::error::chain(error),
            })
        })
    }
}
