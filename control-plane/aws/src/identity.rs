//! Reads the instance identity and tags from EC2 instance metadata, using `IMDSv2` only.

use crate::http::Settings;
use aws_config::imds::client::{Client, error::ImdsError};
use serde::Deserialize;
use std::collections::BTreeMap;
use std::net::IpAddr;
use tokio::sync::OnceCell;

const DOCUMENT: &str = "/latest/dynamic/instance-identity/document";
/// Their names, and below it the value of each. They are there if the instance was started so.
const TAGS: &str = "/latest/meta-data/tags/instance";
const TARGET_STATE: &str = "/latest/meta-data/autoscaling/target-lifecycle-state";

/// What AWS says of a machine.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Identity {
    /// Such as `i-0abc`.
    pub instance_id: String,
    /// Such as `t3.xlarge`.
    pub instance_type: String,
    /// Such as `us-west-2a`.
    pub availability_zone: String,
    /// Such as `us-west-2`.
    pub region: String,
    /// The address that others in the network reach it by.
    pub private_ip: IpAddr,
    /// Its tags; none if it may not see them.
    #[serde(skip)]
    pub tags: BTreeMap<String, String>,
}

/// Why it is not known.
#[derive(Debug, thiserror::Error)]
pub enum IdentityError {
    /// There is no such service here, or it refused.
    #[error("cannot read the instance identity from EC2 instance metadata")]
    Ask(#[source] Box<ImdsError>),
    /// It said something else.
    #[error("EC2 instance metadata returned an invalid identity document")]
    Document(#[from] serde_json::Error),
    /// The environment forbids the request.
    #[error("cannot read EC2 instance metadata: AWS_EC2_METADATA_DISABLED is true")]
    Disabled,
}

fn refused(error: ImdsError) -> IdentityError {
    IdentityError::Ask(Box::new(error))
}

/// An instance metadata client. It caches its session token.
#[derive(Debug, Default)]
pub struct Metadata(OnceCell<Option<Client>>);

impl Metadata {
    async fn client(&self) -> Result<&Client, IdentityError> {
        let connect = || async { Settings::load().await.imds_client(Settings::IMDS_DEFAULT_ATTEMPTS) };
        self.0.get_or_init(connect).await.as_ref().ok_or(IdentityError::Disabled)
    }

    /// Returns whether Auto Scaling is terminating this instance.
    pub async fn is_terminating(&self) -> Result<bool, IdentityError> {
        Ok(get_or_empty(self.client().await?, TARGET_STATE).await?.trim().ends_with("Terminated"))
    }
}

async fn get_or_empty(client: &Client, path: &str) -> Result<String, IdentityError> {
    match client.get(path).await {
        Ok(text) => Ok(text.as_ref().to_owned()),
        Err(ImdsError::ErrorResponse(error)) if error.response().status().as_u16() == 404 => Ok(String::new()),
        Err(error) => Err(refused(error)),
    }
}

impl Identity {
    /// Asks for it. Where there is no AWS this takes some seconds.
    pub async fn ask() -> Result<Self, IdentityError> {
        let metadata = Metadata::default();
        let client = metadata.client().await?;
        let document = client.get(DOCUMENT).await.map_err(refused)?;
        let identity: Self = serde_json::from_str(document.as_ref())?;
        let mut tags = BTreeMap::new();
        for name in get_or_empty(client, TAGS).await?.lines() {
            let value = client.get(format!("{TAGS}/{name}")).await.map_err(refused)?;
            tags.insert(name.to_owned(), value.as_ref().to_owned());
        }
        Ok(Self { tags, ..identity })
    }
}
