//! Reads the instance identity and tags from EC2 instance metadata, using `IMDSv2` only.

use crate::http::Settings;
use crate::http::imds::{self, DOCUMENT_PATH, TARGET_STATE_PATH};
use aws_config::imds::client::{Client, error::ImdsError};
use serde::Deserialize;
use std::collections::BTreeMap;
use std::net::IpAddr;
use tokio::sync::OnceCell;

/// Lists the tag names; each value is at a subpath. Exists only if tags in instance metadata are enabled.
const TAGS_PATH: &str = "/latest/meta-data/tags/instance";
/// Exists only if the instance has a public address.
const PUBLIC_ADDRESS_PATH: &str = "/latest/meta-data/public-ipv4";

/// An EC2 instance's identity document and tags.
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
    /// The instance's private address in the VPC.
    pub private_ip: IpAddr,
    /// The instance's tags; empty unless tags in instance metadata are enabled.
    #[serde(skip)]
    pub tags: BTreeMap<String, String>,
}

/// Why instance metadata could not be read.
#[derive(Debug, thiserror::Error)]
pub enum IdentityError {
    /// The metadata service is unreachable, or rejected the request.
    #[error("cannot read the instance identity from EC2 instance metadata")]
    Ask(#[source] Box<ImdsError>),
    /// The identity document is malformed.
    #[error("EC2 instance metadata returned an invalid identity document")]
    Document(#[from] serde_json::Error),
    /// `AWS_EC2_METADATA_DISABLED` is true.
    #[error("cannot read EC2 instance metadata: AWS_EC2_METADATA_DISABLED is true")]
    Disabled,
}

fn request_error(error: ImdsError) -> IdentityError {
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

    /// Returns the instance's public IPv4 address, if it has one.
    pub async fn public_address(&self) -> Result<Option<IpAddr>, IdentityError> {
        let address = imds::get(self.client().await?, PUBLIC_ADDRESS_PATH).await.map_err(IdentityError::Ask)?;
        Ok(address.and_then(|address| address.parse().ok()))
    }

    /// Returns whether Auto Scaling is terminating this instance.
    pub async fn is_terminating(&self) -> Result<bool, IdentityError> {
        let state = imds::get(self.client().await?, TARGET_STATE_PATH).await.map_err(IdentityError::Ask)?;
        Ok(state.is_some_and(|state| state.ends_with("Terminated")))
    }
}

impl Identity {
    /// Reads the identity and tags from instance metadata. Outside EC2, this takes a few seconds to fail.
    pub async fn fetch() -> Result<Self, IdentityError> {
        let metadata = Metadata::default();
        let client = metadata.client().await?;
        let document = client.get(DOCUMENT_PATH).await.map_err(request_error)?;
        let identity: Self = serde_json::from_str(document.as_ref())?;
        let mut tags = BTreeMap::new();
        for name in imds::get(client, TAGS_PATH).await.map_err(IdentityError::Ask)?.unwrap_or_default().lines() {
            let value = client.get(format!("{TAGS_PATH}/{name}")).await.map_err(request_error)?;
            tags.insert(name.to_owned(), value.as_ref().to_owned());
        }
        Ok(Self { tags, ..identity })
    }
}
