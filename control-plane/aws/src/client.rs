//! The AWS client that all commands share. Each area of AWS adds its methods in its own module.

use crate::error::{Action as _, AwsError};
use crate::http;
use crate::written::Written;
use aws_config::retry::RetryConfig;
use aws_config::timeout::TimeoutConfig;
use aws_config::{BehaviorVersion, Region, SdkConfig};
use std::time::Duration;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(30);
/// The SDK's default of three gives up on throttling within three seconds. `AWS_MAX_ATTEMPTS` overrides this.
const MAX_ATTEMPTS: u32 = 6;

/// A client for one account and region. Requests time out, and are retried with backoff.
#[derive(Clone, Debug)]
pub struct Aws {
    config: SdkConfig,
    pub(crate) written: Written,
}

/// The IAM identity behind the credentials.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Caller {
    /// The account ID.
    pub account: String,
    /// The ARN of the user or assumed role.
    pub arn: String,
}

impl Aws {
    /// Loads the SDK's default configuration, with `region` taking precedence over it.
    pub async fn connect(region: Option<&str>) -> Self {
        let timeouts =
            TimeoutConfig::builder().connect_timeout(CONNECT_TIMEOUT).operation_attempt_timeout(ATTEMPT_TIMEOUT);
        let mut loader = aws_config::defaults(BehaviorVersion::latest())
            .http_client(http::proxied())
            .timeout_config(timeouts.build());
        if http::variable("AWS_MAX_ATTEMPTS").is_none() {
            loader = loader.retry_config(RetryConfig::standard().with_max_attempts(MAX_ATTEMPTS));
        }
        if let Some(region) = region {
            loader = loader.region(Region::new(region.to_owned()));
        }
        Self { config: Box::pin(loader.load()).await, written: Written::default() }
    }

    /// Returns the region that requests go to.
    #[must_use]
    pub fn region(&self) -> Option<&str> {
        self.config.region().map(AsRef::as_ref)
    }

    /// Checks the credentials and returns their identity. Requires no IAM permission.
    pub async fn caller(&self) -> Result<Caller, AwsError> {
        let identity = self.sts().get_caller_identity().send().await.action("sts:GetCallerIdentity")?;
        Ok(Caller { account: identity.account.unwrap_or_default(), arn: identity.arn.unwrap_or_default() })
    }

    /// Returns the SDK configuration, for this crate's other clients.
    #[must_use]
    pub fn config(&self) -> &SdkConfig {
        &self.config
    }

    pub(crate) fn autoscaling(&self) -> aws_sdk_autoscaling::Client {
        aws_sdk_autoscaling::Client::new(&self.config)
    }

    pub(crate) fn cloudformation(&self) -> aws_sdk_cloudformation::Client {
        aws_sdk_cloudformation::Client::new(&self.config)
    }

    pub(crate) fn ec2(&self) -> aws_sdk_ec2::Client {
        aws_sdk_ec2::Client::new(&self.config)
    }

    pub(crate) fn kms(&self) -> aws_sdk_kms::Client {
        aws_sdk_kms::Client::new(&self.config)
    }

    pub(crate) fn route53(&self) -> aws_sdk_route53::Client {
        aws_sdk_route53::Client::new(&self.config)
    }

    pub(crate) fn s3(&self) -> aws_sdk_s3::Client {
        aws_sdk_s3::Client::new(&self.config)
    }

    pub(crate) fn ssm(&self) -> aws_sdk_ssm::Client {
        aws_sdk_ssm::Client::new(&self.config)
    }

    pub(crate) fn sts(&self) -> aws_sdk_sts::Client {
        aws_sdk_sts::Client::new(&self.config)
    }
}
