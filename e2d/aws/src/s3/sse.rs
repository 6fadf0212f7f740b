//! Server-side encryption headers, which some bucket policies require on every upload.

use crate::KmsArn;
use aws_sdk_s3::types::ServerSideEncryption;
use std::fmt;
use std::str::FromStr;

/// The server-side encryption to request: `AES256`, `aws:kms`, `aws:kms:dsse`, or a KMS key ARN.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Sse {
    pub(super) algorithm: ServerSideEncryption,
    pub(super) key: Option<String>,
}

#[derive(Debug, thiserror::Error)]
#[error("expected AES256, aws:kms, aws:kms:dsse, or a KMS key ARN (arn:aws:kms:REGION:ACCOUNT:key/ID)")]
pub struct InvalidSse;

impl Sse {
    /// The ARN of the KMS key, if one is named.
    #[must_use]
    pub fn kms_key(&self) -> Option<&str> {
        self.key.as_deref()
    }
}

impl FromStr for Sse {
    type Err = InvalidSse;

    fn from_str(text: &str) -> Result<Self, InvalidSse> {
        if matches!(text, "AES256" | "aws:kms" | "aws:kms:dsse") {
            return Ok(Self { algorithm: text.into(), key: None });
        }
        let key = KmsArn::new(text).map_err(|_| InvalidSse)?;
        Ok(Self { algorithm: ServerSideEncryption::AwsKms, key: Some(key.to_string()) })
    }
}

impl fmt::Display for Sse {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.kms_key().unwrap_or(self.algorithm.as_str()))
    }
}
