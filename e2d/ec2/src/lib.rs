//! EC2, Auto Scaling and instance metadata clients: peer discovery, instance state and lifecycle hooks.
//!
//! This is a leaf crate because `aws-sdk-ec2` takes minutes and 8 GB to compile. It decides nothing; the rules are in
//! [`e2d_core::protocol::cloud`] and [`e2d_core::protocol::lifecycle`].

mod error;
mod groups;
mod imds;
mod instances;

pub use error::Error;
pub use groups::{GroupMembership, Hook, Transition};
pub use imds::{Identity, Imds};
pub use instances::{Instance, Lookup};

use aws_config::SdkConfig;
use aws_config::retry::{RetryConfig, RetryMode};
use aws_config::timeout::TimeoutConfig;
use std::time::Duration;

mod compat;
#[doc(hidden)]
pub use compat::*;

/// EC2 and Auto Scaling in one region. Calls follow all pages, and retry with backoff when throttled.
#[derive(Clone, Debug)]
pub struct Client {
    ec2: aws_sdk_ec2::Client,
    autoscaling: aws_sdk_autoscaling::Client,
    region: String,
}

impl Client {
    /// Creates a client with the region, credentials and endpoints of `config`.
    #[must_use]
    pub fn new(config: &SdkConfig) -> Self {
        Self::with_services(|_| config.clone(), None)
    }

    /// Creates a client from the configuration for each service, which `config` returns by its SDK id.
    #[must_use]
    pub fn with_services(config: impl Fn(&str) -> SdkConfig, max_attempts: Option<u32>) -> Self {
        let timeouts = TimeoutConfig::builder()
            .connect_timeout(Duration::from_secs(3))
            .operation_attempt_timeout(Duration::from_secs(10))
            .operation_timeout(Duration::from_secs(20))
            .build();
        let [ec2, autoscaling] = ["EC2", "Auto Scaling"].map(|service| {
            let config = config(service);
            let retries = RetryConfig::standard()
                .with_retry_mode(config.retry_config().map_or(RetryMode::Standard, RetryConfig::mode))
                .with_max_attempts(max_attempts.unwrap_or(4))
                .with_initial_backoff(Duration::from_millis(500));
            config.into_builder().retry_config(retries).timeout_config(timeouts.clone()).build()
        });
        Self {
            ec2: aws_sdk_ec2::Client::new(&ec2),
            autoscaling: aws_sdk_autoscaling::Client::new(&autoscaling),
            region: ec2.region().map_or_default(ToString::to_string),
        }
    }
}
