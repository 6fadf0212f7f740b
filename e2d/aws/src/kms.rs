//! A master key that never leaves AWS KMS.

use crate::AwsOptions;
use crate::connect::{Connection, ResolvedConfig};
use crate::retry::is_transient;
use aws_sdk_kms::Client;
use aws_sdk_kms::config::{Builder, Region};
use aws_sdk_kms::error::{ProvideErrorMetadata, SdkError};
use aws_sdk_kms::primitives::Blob;
use e2d_aws_http::for_service;
use e2d_backup::keys::{MasterKey, MasterKeyError, Secret, Wrapped};
use e2d_backup::store::BoxFuture;
use std::error::Error;
use std::fmt;
use std::sync::Arc;
use zeroize::Zeroizing;

/// The name of this key wrapping method, which is `kms:Encrypt` with [`CONTEXT`].
const WRAPPING: &str = "aws-kms";
/// The encryption context of every request. It lets a key policy distinguish backups from other uses.
const CONTEXT: (&str, &str) = ("purpose", "e2d archive");
const MAX_ARN_LENGTH: usize = 200;

#[derive(Debug, thiserror::Error)]
#[error("invalid KMS key ARN: expected arn:aws:kms:REGION:ACCOUNT:key/ID")]
pub struct InvalidArn;

/// The ARN of a key, or of an alias for one. After an alias moves, older backups need the ARN of the previous key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KmsArn {
    arn: String,
    region: String,
}

impl KmsArn {
    /// Parses `arn:PARTITION:kms:REGION:ACCOUNT:key/ID`, or the same with `alias/NAME` as the last part.
    pub fn new(text: &str) -> Result<Self, InvalidArn> {
        let parts: Vec<&str> = text.split(':').collect();
        let is_printable = |part: &&str| !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_graphic());
        let is_key = |key: &str| {
            let name = key.strip_prefix("key/").or_else(|| key.strip_prefix("alias/"));
            name.is_some_and(|name| !name.is_empty())
        };
        match parts.as_slice() {
            ["arn", _, "kms", region, _, key]
                if parts.iter().all(is_printable) && is_key(key) && text.len() <= MAX_ARN_LENGTH =>
            {
                Ok(Self { arn: text.to_owned(), region: (*region).to_owned() })
            }
            _ => Err(InvalidArn),
        }
    }
}

impl fmt::Display for KmsArn {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.arn)
    }
}

/// A backup master key in KMS. Using it requires `kms:Encrypt` and `kms:Decrypt`. Constructing it sends no request.
pub struct KmsKey {
    arn: KmsArn,
    connection: Connection<Client>,
}

impl fmt::Debug for KmsKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "KmsKey({})", self.arn)
    }
}

impl KmsKey {
    /// Creates a client for the key. The endpoint and credentials are resolved as for [`crate::S3Store`].
    #[must_use]
    pub fn new(arn: KmsArn, options: AwsOptions) -> Self {
        let region = Region::new(arn.region.clone());
        let build = move |resolved: &ResolvedConfig| {
            Client::from_conf(Builder::from(&for_service(&resolved.config, "KMS")).region(region.clone()).build())
        };
        Self { arn, connection: Connection::new(options, Arc::new(build)) }
    }

    /// Takes the credentials and the endpoint from this AWS profile instead of the environment.
    #[must_use]
    pub fn with_profile(mut self, profile: Option<String>) -> Self {
        self.connection.profile = profile;
        self
    }

    /// Classifies the failure of a request that needs the IAM action `action`.
    fn classify<E>(&self, action: &str, error: SdkError<E>) -> MasterKeyError
    where
        E: ProvideErrorMetadata + Error + Send + Sync + 'static,
    {
        let code = error.code().unwrap_or_default();
        let fix = match code {
            "InvalidCiphertextException" | "IncorrectKeyException" => return MasterKeyError::Unfit,
            "AccessDeniedException" => &format!("allow {action} in the IAM policy and the key policy"),
            "DisabledException" => "enable the key with `aws kms enable-key`",
            "KMSInvalidStateException" => "check with `aws kms describe-key` whether the key is pending deletion",
            "NotFoundException" => "check the ARN",
            "InvalidKeyUsageException" => "use a symmetric encryption key",
            _ => {
                self.connection.forget_guessed_region();
                return MasterKeyError::Unreachable(error.into());
            }
        };
        MasterKeyError::Refused(format!("{action} on {} failed with {code}; {fix}", self.arn))
    }
}

impl MasterKey for KmsKey {
    fn id(&self) -> String {
        self.arn.to_string()
    }

    /// An alias can point to any key of its account and region. Decryption always names the configured key, never one
    /// read from the store, so write access to the bucket is not enough to forge a backup.
    fn may_be(&self, id: &str) -> bool {
        self.arn.arn.rsplit_once(':').zip(id.rsplit_once(':')).is_some_and(
            |((account, key), (other_account, other))| {
                account == other_account && (key == other || key.starts_with("alias/") || other.starts_with("alias/"))
            },
        )
    }

    fn wrap<'a>(&'a self, key: &'a Secret) -> BoxFuture<'a, Result<Wrapped, MasterKeyError>> {
        Box::pin(async {
            let request = self.connection.client().await.encrypt().key_id(&self.arn.arn);
            let request = request.encryption_context(CONTEXT.0, CONTEXT.1).plaintext(Blob::new(key.as_slice()));
            let response = self.connection.retry(is_transient, || request.clone().send()).await;
            let response = response.map_err(|error| self.classify("kms:Encrypt", error))?;
            let bytes = response.ciphertext_blob.ok_or(MasterKeyError::Unfit)?.into_inner();
            let resolved_key_id = response.key_id.filter(|id| *id != self.arn.arn && self.may_be(id));
            Ok(Wrapped { wrapping: WRAPPING.to_owned(), bytes, resolved_key_id })
        })
    }

    fn unwrap<'a>(&'a self, wrapping: &'a str, wrapped: &'a [u8]) -> BoxFuture<'a, Result<Secret, MasterKeyError>> {
        Box::pin(async move {
            if wrapping != WRAPPING {
                return Err(MasterKeyError::Unfit);
            }
            let request = self.connection.client().await.decrypt().key_id(&self.arn.arn);
            let request = request.encryption_context(CONTEXT.0, CONTEXT.1).ciphertext_blob(Blob::new(wrapped));
            let response = self.connection.retry(is_transient, || request.clone().send()).await;
            let response = response.map_err(|error| self.classify("kms:Decrypt", error))?;
            let key = Zeroizing::new(response.plaintext.unwrap_or_default().into_inner());
            key.as_slice().try_into().map(Zeroizing::new).map_err(|_| MasterKeyError::Unfit)
        })
    }
}
