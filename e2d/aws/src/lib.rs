//! What e2d asks of AWS, and of whatever speaks its protocols.
//!
//! AWS's own crates are half of all that is compiled, so they live here and nowhere below. Nothing here decides anything:
//! [`S3Store`] keeps the promises of [`e2d_backup::store`] on a bucket, and [`KmsKey`] is a master key of archives.

mod connect;
mod kms;
mod login;
mod retry;
mod s3;

pub use aws_config::SdkConfig;
pub use aws_sdk_s3::config::SharedHttpClient;
pub use connect::{direct_http_client, sdk_config};
pub use kms::{InvalidArn, KmsArn, KmsKey};
pub use login::Login;
pub use s3::{Bucket, InvalidBucket, InvalidSse, S3Store, Sse};
