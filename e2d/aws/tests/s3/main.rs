//! Integration tests of the S3 and KMS backends against real servers.

#[cfg(test)]
mod conditions;
#[cfg(test)]
mod contract;
#[cfg(test)]
mod credentials;
#[cfg(test)]
mod environment;
#[cfg(test)]
mod errors;
#[cfg(test)]
mod fixture;
#[cfg(test)]
mod kms;
#[cfg(test)]
mod lifecycle;
#[cfg(test)]
mod network_faults;
#[cfg(test)]
mod recorder;
#[cfg(test)]
mod requests;
#[cfg(test)]
mod servers;
#[cfg(test)]
mod settings;
#[cfg(test)]
mod versions;

use anyhow::Result;
use e2d_aws::{AwsOptions, Bucket, S3Store};
use e2d_backup::store::Store;
use e2d_testkit::S3Server;
use std::sync::Arc;

/// Returns a store under a prefix of the test bucket.
#[cfg(test)]
fn store(endpoint: String, prefix: &str) -> Result<Arc<dyn Store>> {
    let bucket = Bucket::new(&format!("{}/{prefix}", S3Server::BUCKET))?;
    Ok(Arc::new(S3Store::new(bucket, test_options(endpoint))))
}

/// Returns options with the credentials that all test servers accept.
#[cfg(test)]
fn test_options(endpoint: String) -> AwsOptions {
    AwsOptions {
        endpoint: Some(endpoint),
        key: Some((S3Server::KEY.to_owned(), S3Server::SECRET.into())),
        session: None,
    }
}
