//! Settings that depend on the service, resolved as the AWS CLI does.

use crate::settings::{ENDPOINT_URL, MAX_ATTEMPTS, Name, is_true, positive};
use aws_config::SdkConfig;
use aws_types::service_config::ServiceConfigKey;

/// The nested `s3` settings of a profile. They have no environment variable, so the first name is a placeholder that no
/// variable can have.
const S3_BLOCK: Name = ("(none)", "s3");

/// Adapts the configuration to a service, named by its SDK id, such as `EC2` or `Auto Scaling`.
///
/// A custom endpoint takes precedence over FIPS and dual-stack. The SDK would reject the combination.
#[must_use]
pub fn for_service(config: &SdkConfig, service: &str) -> SdkConfig {
    if has_endpoint(config, service) {
        config.to_builder().use_fips(false).use_dual_stack(false).build()
    } else {
        config.clone()
    }
}

/// Returns `max_attempts` if the environment or the profile sets it.
#[must_use]
pub fn max_attempts(config: &SdkConfig) -> Option<u32> {
    positive(&lookup(config, "default", MAX_ATTEMPTS)?)
}

/// How to address S3 buckets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct S3Settings {
    /// Whether the bucket name is in the path, and not in the host name.
    pub path_style: bool,
    pub dual_stack: bool,
    /// Whether to use S3 Transfer Acceleration.
    pub accelerate: bool,
}

impl S3Settings {
    /// Reads the profile's `s3` block. Requests to a custom endpoint are path-style by default.
    #[must_use]
    pub fn of(config: &SdkConfig) -> Self {
        let (block, is_custom) = (lookup(config, "S3", S3_BLOCK).unwrap_or_default(), has_endpoint(config, "S3"));
        let get = |key: &str| {
            let mut entries = block.lines().filter_map(|line| line.split_once('='));
            entries.rfind(|(name, _)| name.trim() == key).map(|(_, value)| value.trim())
        };
        let accelerate = !is_custom && get("use_accelerate_endpoint").is_some_and(is_true);
        let path_style = match get("addressing_style") {
            Some("path") => !accelerate,
            Some("virtual") => false,
            _ => is_custom,
        };
        let dual_stack = get("use_dualstack_endpoint").map(is_true).or(config.use_dual_stack());
        Self { path_style, dual_stack: !is_custom && dual_stack == Some(true), accelerate }
    }
}

fn has_endpoint(config: &SdkConfig, service: &str) -> bool {
    config.endpoint_url().is_some() || lookup(config, service, ENDPOINT_URL).is_some()
}

fn lookup(config: &SdkConfig, service: &str, (name, key): Name) -> Option<String> {
    let key = ServiceConfigKey::builder().service_id(service).env(name).profile(key).build().ok()?;
    config.service_config()?.load_config(key)
}
