//! Builds the SDK configuration from [`Settings`].

use crate::Settings;
use crate::reload::Reloading;
use crate::settings::MAX_ATTEMPTS;
use aws_config::identity::IdentityCache;
use aws_config::provider_config::ProviderConfig;
use aws_config::retry::{RetryConfig, RetryMode};
use aws_config::timeout::TimeoutConfig;
use aws_config::{BehaviorVersion, Region, SdkConfig};
use aws_credential_types::provider::SharedCredentialsProvider;
use e2d_support::code::Code;
use std::io::IsTerminal as _;
use std::time::Duration;

/// How long credentials may take on a terminal, where an MFA prompt or a `credential_process` waits for a person.
const INTERACTIVE_TIMEOUT: Duration = Duration::from_mins(5);

/// The SDK settings that the calling binary chooses.
#[derive(Clone, Debug)]
pub struct Overrides {
    /// The region, usually from [`Settings::region`].
    pub region: Option<Region>,
    /// An endpoint for all services, which takes precedence over the settings.
    pub endpoint: Option<String>,
    pub timeouts: TimeoutConfig,
    /// The number of attempts, unless `max_attempts` is set.
    pub default_attempts: u32,
}

impl Settings {
    /// Builds the SDK configuration. Pass it through [`crate::for_service`] for each client.
    ///
    /// An invalid setting is logged and replaced by its default, so this never fails.
    pub async fn sdk_config(&self, overrides: Overrides) -> SdkConfig {
        for problem in self.problems() {
            tracing::warn!(reason = %Code::AwsSettingInvalid, problem, "ignoring an invalid AWS setting");
        }

        let retry_mode = self.retry_mode().unwrap_or(RetryMode::Standard);
        let max_attempts = self.count(MAX_ATTEMPTS).ok().flatten().unwrap_or(overrides.default_attempts);
        let retries = RetryConfig::standard().with_retry_mode(retry_mode).with_max_attempts(max_attempts);

        let mut loader = aws_config::defaults(BehaviorVersion::latest())
            .profile_name(&self.profile)
            .http_client(self.http_client())
            .region(overrides.region)
            .timeout_config(overrides.timeouts)
            .retry_config(retries)
            .no_credentials();
        if let Some(url) = &overrides.endpoint {
            loader = loader.endpoint_url(url);
        }
        // On a terminal, loading credentials may have to wait for the user's input.
        if std::io::stdin().is_terminal() {
            loader = loader.identity_cache(IdentityCache::lazy().load_timeout(INTERACTIVE_TIMEOUT).build());
        }

        let mut config = Box::pin(loader.load()).await.into_builder().service_config(self.clone());
        if self.is_isolated {
            // Only the profile may choose endpoints, so discard the `AWS_ENDPOINT_URL` that the loader has read. The
            // profile's endpoint comes from the service configuration.
            config.set_endpoint_url(overrides.endpoint);
        }
        let config = config.build();

        // The credentials provider is added last, because it is built from the rest of the configuration.
        let provider = SharedCredentialsProvider::new(Reloading::new(self, &config).await);
        config.into_builder().credentials_provider(provider).build()
    }
}

/// Returns the configuration for a credential provider that behaves like the clients of `config`.
#[must_use]
pub fn provider_config(config: &SdkConfig) -> ProviderConfig {
    let sts = crate::for_service(config, "STS");
    // `with_default_region` would build an IMDS client before an HTTP client is set, which panics.
    ProviderConfig::without_region()
        .with_http_client(config.http_client().unwrap_or_else(crate::proxied))
        .with_region(config.region().cloned())
        .with_use_fips(sts.use_fips())
        .with_use_dual_stack(sts.use_dual_stack())
        .with_behavior_version(config.behavior_version())
        .with_retry_config(config.retry_config().cloned().unwrap_or_else(RetryConfig::standard))
        .with_timeout_config(config.timeout_config().cloned().unwrap_or_else(TimeoutConfig::disabled))
}
