//! EC2, Auto Scaling and instance metadata clients: peer discovery, instance state and lifecycle hooks.
//!
//! This is a leaf crate because `aws-sdk-ec2` takes minutes and 8 GB to compile. It decides nothing; the rules are in
//! [`e2d_core::cloud`] and [`e2d_core::lifecycle`].

mod error;
mod groups;
mod imds;
mod instances;

pub use error::Error;
pub use groups::{Hook, Membership, Transition};
pub use imds::{Identity, Imds};
pub use instances::{Instance, Lookup};

use aws_config::SdkConfig;
use aws_config::retry::RetryConfig;
use aws_config::timeout::TimeoutConfig;
use std::time::Duration;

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
        let retries = RetryConfig::standard().with_max_attempts(4).with_initial_backoff(Duration::from_millis(500));
        let timeouts = TimeoutConfig::builder()
            .connect_timeout(Duration::from_secs(3))
            .operation_attempt_timeout(Duration::from_secs(10))
            .operation_timeout(Duration::from_secs(20));
        let config = config.to_builder().retry_config(retries).timeout_config(timeouts.build()).build();
        Self {
            ec2: aws_sdk_ec2::Client::new(&config),
            autoscaling: aws_sdk_autoscaling::Client::new(&config),
            region: config.region().map(ToString::to_string).unwrap_or_default(),
        }
    }
}
