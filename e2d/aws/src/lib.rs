//! S3 and KMS backends, for AWS and compatible servers.
//!
//! [`S3Store`] implements [`e2d_backup::store`] on a bucket, and [`KmsKey`] is a backup master key. The crate holds
//! no policy. It is separate because the AWS SDK is half of the build, and lower crates should not depend on it.

mod connect;
mod kms;
mod options;
mod retry;
mod s3;

pub use aws_config::SdkConfig;
pub use aws_sdk_s3::config::SharedHttpClient;
pub use connect::{direct_http_client, sdk_config};
pub use e2d_aws_http::{Settings, for_service, max_attempts};
pub use kms::{InvalidArn, KmsArn, KmsKey};
pub use options::AwsOptions;
pub use s3::{Bucket, InvalidBucket, InvalidSse, S3Store, Sse, remedy};

mod compat;
#[doc(hidden)]
pub use compat::*;
