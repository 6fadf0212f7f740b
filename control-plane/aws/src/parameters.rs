//! A secret store in AWS Systems Manager Parameter Store. Private values are encrypted with KMS.

use crate::http;
use aws_config::{BehaviorVersion, SdkConfig};
use aws_sdk_ssm::Client;
use aws_sdk_ssm::types::{ParameterTier, ParameterType};
use e2d_pki::vault::{BoxFuture, Vault, VaultError};
use std::error::Error;
use zeroize::Zeroizing;

/// A vault under a path, such as `/Infrastructure/prod/k8s-controllers/prod`.
#[derive(Clone, Debug)]
pub struct Parameters {
    client: Client,
    path: String,
}

impl Parameters {
    /// Finds the region and the credentials. Nothing is asked of the vault yet.
    pub async fn connect(path: &str) -> Self {
        let loader = aws_config::defaults(BehaviorVersion::latest()).http_client(http::proxied());
        Self::of(&loader.load().await, path)
    }

    /// With a region and credentials that are known.
    #[must_use]
    pub fn of(config: &SdkConfig, path: &str) -> Self {
        Self { client: Client::new(config), path: path.trim_end_matches('/').into() }
    }

    fn name(&self, name: &str) -> String {
        format!("{}/{name}", self.path)
    }

    async fn get(&self, name: &str) -> Result<Option<Zeroizing<Vec<u8>>>, Box<dyn Error + Send + Sync>> {
        let asked = self.client.get_parameter().name(self.name(name)).with_decryption(true).send().await;
        match asked.map_err(aws_sdk_ssm::Error::from) {
            Ok(found) => {
                let value = found.parameter.and_then(|parameter| parameter.value);
                Ok(value.map(|value| Zeroizing::new(value.into_bytes())))
            }
            Err(aws_sdk_ssm::Error::ParameterNotFound(_)) => Ok(None),
            Err(error) => Err(error.into()),
        }
    }

    /// `false`: there was one, and it may not be replaced.
    async fn put(
        &self,
        name: &str,
        value: &[u8],
        private: bool,
        replace: bool,
    ) -> Result<bool, Box<dyn Error + Send + Sync>> {
        let kind = if private { ParameterType::SecureString } else { ParameterType::String };
        let put = self.client.put_parameter().name(self.name(name)).value(str::from_utf8(value)?).r#type(kind);
        // Both certificates of an authority that follows another are longer than what the standard tier takes.
        let put = put.tier(ParameterTier::IntelligentTiering).overwrite(replace);
        match put.send().await.map_err(aws_sdk_ssm::Error::from) {
            Ok(_) => Ok(true),
            Err(aws_sdk_ssm::Error::ParameterAlreadyExists(_)) => Ok(false),
            Err(error) => Err(error.into()),
        }
    }
}

impl Vault for Parameters {
    fn read<'a>(&'a self, name: &'a str) -> BoxFuture<'a, Result<Option<Zeroizing<Vec<u8>>>, VaultError>> {
        let failed = |source| VaultError { name: self.name(name), writing: false, source };
        Box::pin(async move { self.get(name).await.map_err(failed) })
    }

    fn create<'a>(&'a self, name: &'a str, value: &'a [u8], private: bool) -> BoxFuture<'a, Result<bool, VaultError>> {
        let failed = |source| VaultError { name: self.name(name), writing: true, source };
        Box::pin(async move { self.put(name, value, private, false).await.map_err(failed) })
    }

    fn replace<'a>(&'a self, name: &'a str, value: &'a [u8], private: bool) -> BoxFuture<'a, Result<(), VaultError>> {
        let failed = |source| VaultError { name: self.name(name), writing: true, source };
        Box::pin(async move { self.put(name, value, private, true).await.map(drop).map_err(failed) })
    }
}
