//! A secret store in AWS Systems Manager Parameter Store. Private values are encrypted with KMS.
//!
//! A write that names no key uses `aws/ssm`, even if it overwrites a value under another key. Every principal in the
//! account that may call `ssm:GetParameter` can decrypt with `aws/ssm`, so writes look up the key that is in use.

use crate::client::Aws;
use crate::error::{Action as _, AwsError, ErrorKind, optional};
use crate::http::for_service;
use crate::parameter_tags;
use crate::recent_writes::RecentWrites;
use aws_config::SdkConfig;
use aws_sdk_ssm::Client;
use aws_sdk_ssm::types::{ParameterStringFilter, ParameterTier, ParameterType, Tag};
use e2d_pki::cluster::secrets::{names, optional_names};
use e2d_pki::secret_store::{BoxFuture, SecretStore, SecretStoreError};
use std::collections::BTreeMap;
use std::time::Duration;
use zeroize::Zeroizing;

const DEFAULT_KEY: &str = "alias/aws/ssm";
/// A parameter that `control-plane up` publishes next to the secrets, and `down` keeps.
const MANAGED_MARKER: &str = "outputs/kubernetes_version";
const BACKOFF_MILLIS: [u64; 5] = [200, 500, 1000, 2000, 4000];

/// The secrets under a path, such as `/Infrastructure/prod/k8s-controllers/prod`.
#[derive(Clone, Debug)]
pub struct Parameters {
    client: Client,
    path: String,
    key: Option<String>,
    written: RecentWrites,
    tags: Vec<Tag>,
}

impl Aws {
    /// Returns the secret store under a path. Its reads reflect all earlier writes through this client.
    #[must_use]
    pub fn secret_store(&self, path: &str) -> Parameters {
        Parameters {
            written: self.written.clone(),
            tags: self.parameter_tags.clone(),
            ..Parameters::from_config(self.config(), path)
        }
    }
}

impl Parameters {
    /// Uses the SDK's default region and credentials.
    pub async fn connect(path: &str) -> Self {
        Self::from_config(Aws::connect(None).await.config(), path)
    }

    /// Uses the given region and credentials.
    #[must_use]
    pub fn from_config(config: &SdkConfig, path: &str) -> Self {
        Self {
            client: Client::new(&for_service(config, "SSM")),
            path: path.trim_end_matches('/').into(),
            key: None,
            written: RecentWrites::default(),
            tags: Vec::new(),
        }
    }

    /// Encrypts private values with this KMS key, instead of the one that the store already uses.
    #[must_use]
    pub fn with_key(self, key: impl Into<String>) -> Self {
        Self { key: Some(key.into()), ..self }
    }

    /// Rewrites the cluster secrets that are under another key than that of [`Self::with_key`], and returns their
    /// names. Their earlier versions stay readable with the old key.
    pub async fn reencrypt(&self) -> Result<Vec<String>, AwsError> {
        let Some(key) = &self.key else { return Ok(Vec::new()) };
        let (current, mut changed) = (self.keys().await?, Vec::new());
        for (name, is_private) in names().chain(optional_names()) {
            if is_private
                && current.get(&self.full_name(&name)).is_some_and(|current| current != key)
                && let Some(value) = self.get(&name).await?
            {
                self.put(&name, &value, true, true).await?;
                changed.push(name);
            }
        }
        Ok(changed)
    }

    fn full_name(&self, name: &str) -> String {
        format!("{}/{name}", self.path)
    }

    /// Returns the KMS key of each encrypted parameter, by full name.
    pub async fn keys(&self) -> Result<BTreeMap<String, String>, AwsError> {
        const ACTION: &str = "ssm:DescribeParameters";
        let filter =
            ParameterStringFilter::builder().key("Name").option("BeginsWith").values(self.full_name("")).build();
        let filter = filter.map_err(|error| AwsError::other(ACTION, error))?;
        let request = self.client.describe_parameters().parameter_filters(filter).max_results(50);
        let pages =
            retry(|| async { request.clone().into_paginator().send().try_collect().await.action(ACTION) }).await?;
        let parameters = pages.into_iter().filter_map(|page| page.parameters).flatten();
        Ok(parameters.filter_map(|parameter| parameter.name.zip(parameter.key_id)).collect())
    }

    /// Chooses the configured key, else the parameter's own, else that of the store's other secrets.
    async fn key_for(&self, name: &str) -> Result<Option<String>, AwsError> {
        if self.key.is_some() {
            return Ok(self.key.clone());
        }
        match self.keys().await {
            Ok(mut keys) => {
                Ok(keys.remove(&self.full_name(name)).or_else(|| keys.into_values().find(|key| key != DEFAULT_KEY)))
            }
            // Only a store that `up` manages is known to have its own key, so others work without the permission.
            Err(error) if error.kind == ErrorKind::Denied => match self.get(MANAGED_MARKER).await {
                Ok(Some(_)) => Err(error),
                Err(other) if other.kind != ErrorKind::Denied => Err(other),
                _ => Ok(None),
            },
            Err(error) => Err(error),
        }
    }

    async fn get(&self, name: &str) -> Result<Option<Zeroizing<Vec<u8>>>, AwsError> {
        const ACTION: &str = "ssm:GetParameter";
        let name = self.full_name(name);
        let request = self.client.get_parameter().name(&name).with_decryption(true);
        let get = || async {
            let result = retry(|| async { request.clone().send().await.action(ACTION) }).await;
            Ok(optional(result, "ParameterNotFound")?.into_iter().filter_map(|found| found.parameter).collect())
        };
        let value = self.written.read(ACTION, |other| other == name, get).await?.pop().and_then(|found| found.value);
        Ok(value.map(|value| Zeroizing::new(value.into_bytes())))
    }

    /// Returns `false` if the parameter exists and `replace` is not set.
    async fn put(&self, name: &str, value: &[u8], private: bool, replace: bool) -> Result<bool, AwsError> {
        const ACTION: &str = "ssm:PutParameter";
        let value = str::from_utf8(value).map_err(|error| AwsError::other(ACTION, error))?;
        let request = self.client.put_parameter().name(self.full_name(name)).value(value).overwrite(replace);
        // During a CA rotation, the bundle exceeds the standard tier's 4 KB.
        let request = request.tier(ParameterTier::IntelligentTiering);
        let request = if private {
            request.r#type(ParameterType::SecureString).set_key_id(self.key_for(name).await?)
        } else {
            request.r#type(ParameterType::String)
        };
        let result = retry(|| parameter_tags::put(request.clone(), &self.tags)).await;
        let written = optional(result, "ParameterAlreadyExists")?;
        // The loser of a race reads the winner's value next.
        self.written.record(&self.full_name(name), written.as_ref().map_or(1, |written| written.version));
        Ok(written.is_some())
    }
}

/// Retries throttling for longer than the SDK does, and two errors that the SDK does not retry: `TooManyUpdates`, and
/// `InvalidKeyId`, which a KMS key or alias can cause just after its creation.
async fn retry<T, F: Future<Output = Result<T, AwsError>>>(send: impl Fn() -> F) -> Result<T, AwsError> {
    let mut delays = BACKOFF_MILLIS.into_iter().map(Duration::from_millis);
    loop {
        match (Box::pin(send()).await, delays.next()) {
            (Err(error), Some(delay)) if error.kind == ErrorKind::Throttled || error.is("InvalidKeyId") => {
                tokio::time::sleep(delay).await;
            }
            (result, _) => return result,
        }
    }
}

impl SecretStore for Parameters {
    fn read<'a>(&'a self, name: &'a str) -> BoxFuture<'a, Result<Option<Zeroizing<Vec<u8>>>, SecretStoreError>> {
        let to_error =
            |error: AwsError| SecretStoreError { name: self.full_name(name), writing: false, source: error.into() };
        Box::pin(async move { self.get(name).await.map_err(to_error) })
    }

    fn create<'a>(
        &'a self,
        name: &'a str,
        value: &'a [u8],
        private: bool,
    ) -> BoxFuture<'a, Result<bool, SecretStoreError>> {
        let to_error =
            |error: AwsError| SecretStoreError { name: self.full_name(name), writing: true, source: error.into() };
        Box::pin(async move { self.put(name, value, private, false).await.map_err(to_error) })
    }

    fn replace<'a>(
        &'a self,
        name: &'a str,
        value: &'a [u8],
        private: bool,
    ) -> BoxFuture<'a, Result<(), SecretStoreError>> {
        let to_error =
            |error: AwsError| SecretStoreError { name: self.full_name(name), writing: true, source: error.into() };
        Box::pin(async move { self.put(name, value, private, true).await.map(drop).map_err(to_error) })
    }
}
