//! Resolves the endpoint and credentials the same way as the AWS tools.

use crate::AwsOptions;
use crate::retry::retry_up_to;
use aws_config::retry::RetryConfig;
use aws_config::timeout::TimeoutConfig;
use aws_config::web_identity_token::{StaticConfiguration, WebIdentityTokenCredentialsProvider};
use aws_config::{Region, SdkConfig};
use aws_sdk_s3::config::{Credentials, SharedCredentialsProvider, SharedHttpClient};
use e2d_aws_http::{self as http, Overrides, Settings, variable};
use secrecy::ExposeSecret as _;
use std::error::Error;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};
use tokio::sync::watch;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// The time allowed from the start of a small request to the start of its response. Without it, a silently broken
/// connection would hang forever.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(10);
/// The lowest upload bandwidth that the timeouts allow for.
const MIN_BYTES_PER_SECOND: u64 = 64 * 1024;
/// The region used if none is configured or detected. S3-compatible servers ignore it.
const DEFAULT_REGION: Region = Region::from_static("us-east-1");
/// The shortest time between a failed region lookup and the next.
const LOOKUP_INTERVAL: Duration = Duration::from_secs(5);

pub(super) struct ResolvedConfig {
    pub(super) config: SdkConfig,
    /// When the region lookup failed, if the region is only the default.
    guessed_at: Option<Instant>,
}

struct ClientState<C> {
    client: C,
    max_attempts: Option<u32>,
    guessed_at: Option<Instant>,
}

type PendingClient<C> = watch::Receiver<Option<ClientState<C>>>;

type Build<C> = Arc<dyn Fn(&ResolvedConfig) -> C + Send + Sync>;

/// A lazily created client for one AWS service.
pub(super) struct Connection<C> {
    options: AwsOptions,
    /// A profile that replaces the credentials and endpoints of the environment.
    pub(super) profile: Option<String>,
    build: Build<C>,
    state: Mutex<Option<PendingClient<C>>>,
}

impl<C: Clone + Send + Sync + 'static> Connection<C> {
    pub(super) fn new(options: AwsOptions, build: Build<C>) -> Self {
        Self { options, profile: None, build, state: Mutex::new(None) }
    }

    /// Returns the client. It is created in a separate task so that the work survives a timeout of the first caller:
    /// outside AWS, the region lookup takes seconds.
    pub(super) async fn client(&self) -> C {
        self.read(|state| state.client.clone()).await
    }

    /// Retries transient failures, as often as the `max_attempts` setting allows.
    pub(super) async fn retry<T, E: Error, F: Future<Output = Result<T, E>>>(
        &self,
        is_transient: impl Fn(&E) -> bool,
        attempt: impl Fn() -> F,
    ) -> Result<T, E> {
        retry_up_to(self.read(|state| state.max_attempts).await, is_transient, attempt).await
    }

    async fn read<T>(&self, field: impl FnOnce(&ClientState<C>) -> T) -> T {
        let mut receiver =
            self.state.lock().unwrap_or_else(PoisonError::into_inner).get_or_insert_with(|| self.spawn_init()).clone();
        if let Ok(client) = receiver.wait_for(Option::is_some).await
            && let Some(receiver) = &*client
        {
            return field(receiver);
        }
        // The task was cancelled because the runtime is shutting down, which will cancel this future too.
        std::future::pending().await
    }

    /// Makes the next request repeat a region lookup that failed. Call it when a request fails.
    pub(super) fn forget_guessed_region(&self) {
        self.state.lock().unwrap_or_else(PoisonError::into_inner).take_if(|state| {
            let guessed_at = state.borrow().as_ref().and_then(|state| state.guessed_at);
            guessed_at.is_some_and(|at| at.elapsed() >= LOOKUP_INTERVAL)
        });
    }

    fn spawn_init(&self) -> PendingClient<C> {
        let (sender, receiver) = watch::channel(None);
        let (options, profile, build) = (self.options.clone(), self.profile.clone(), self.build.clone());
        tokio::spawn(async move {
            let resolved = resolve_config(&options, profile.as_deref()).await;
            let max_attempts = http::max_attempts(&resolved.config);
            sender.send_replace(Some(ClientState {
                client: build(&resolved),
                max_attempts,
                guessed_at: resolved.guessed_at,
            }));
        });
        receiver
    }
}

async fn resolve_config(options: &AwsOptions, profile: Option<&str>) -> ResolvedConfig {
    let settings = match profile {
        Some(name) => Settings::load_profile(name).await,
        None => Settings::load().await,
    };
    // With another S3 server, this is probably not an EC2 instance, and the lookup in IMDS would take seconds.
    let has_custom_endpoint = options.endpoint.is_some() || settings.has_endpoint_variable("S3");
    let region = settings.region(!has_custom_endpoint).await;
    let guessed_at = (region.is_none() && !has_custom_endpoint).then(Instant::now);
    let config = configure(&settings, options, region.unwrap_or(DEFAULT_REGION)).await;
    // Turn off the SDK's retries; `crate::retry` explains why. The credential providers keep their retries, and the
    // adaptive mode keeps its rate limiter.
    let retries = config.retry_config().cloned().unwrap_or_else(RetryConfig::standard).with_max_attempts(1);
    ResolvedConfig { config: config.into_builder().retry_config(retries).build(), guessed_at }
}

/// Returns an HTTP client that never uses a proxy, for IMDS.
#[must_use]
pub fn direct_http_client() -> SharedHttpClient {
    http::direct()
}

/// Builds the SDK configuration for a region, without sending a request.
///
/// It has e2d's TLS stack and timeouts and the SDK's standard retries, and honours `HTTPS_PROXY`, `NO_PROXY` and
/// the SDK's endpoint and credential variables.
pub async fn sdk_config(options: &AwsOptions, region: &str) -> SdkConfig {
    configure(&Settings::load().await, options, Region::new(region.to_owned())).await
}

async fn configure(settings: &Settings, options: &AwsOptions, region: Region) -> SdkConfig {
    let overrides = Overrides {
        region: Some(region),
        endpoint: options.endpoint.clone(),
        timeouts: request_timeouts(RESPONSE_TIMEOUT),
        default_attempts: RetryConfig::standard().max_attempts(),
    };
    let config = Box::pin(settings.sdk_config(overrides)).await;
    let provider = if let Some((id, secret)) = &options.key {
        SharedCredentialsProvider::new(Credentials::new(id, secret.expose_secret(), None, None, "configuration"))
    } else if let Some(role) = web_identity(options) {
        let provider = WebIdentityTokenCredentialsProvider::builder().configure(&http::provider_config(&config));
        SharedCredentialsProvider::new(provider.static_configuration(role).build())
    } else {
        return config;
    };
    config.into_builder().credentials_provider(provider).build()
}

/// Returns the response timeout for an attempt during which it and any concurrent requests upload `sent_bytes` in
/// total.
pub(super) fn response_timeout(sent_bytes: u64) -> Duration {
    RESPONSE_TIMEOUT + Duration::from_secs(sent_bytes / MIN_BYTES_PER_SECOND)
}

/// Returns timeouts that fail an attempt if its response has not started in time. Reading the body has no limit as long
/// as data keeps arriving.
pub(super) fn request_timeouts(read_timeout: Duration) -> TimeoutConfig {
    TimeoutConfig::builder().connect_timeout(CONNECT_TIMEOUT).read_timeout(read_timeout).build()
}

/// Returns the web identity from the environment, if the options override its session name.
fn web_identity(options: &AwsOptions) -> Option<StaticConfiguration> {
    Some(StaticConfiguration {
        web_identity_token_file: variable("AWS_WEB_IDENTITY_TOKEN_FILE")?.into(),
        role_arn: variable("AWS_ROLE_ARN")?,
        session_name: options.session.clone()?,
    })
}
