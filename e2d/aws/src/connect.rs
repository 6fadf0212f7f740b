//! Resolves the endpoint and credentials the same way as the AWS tools.

use crate::Login;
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

const CONNECT_WITHIN: Duration = Duration::from_secs(5);
/// The time allowed from the start of a small request to the start of its response. Without it, a silently broken
/// connection would hang forever.
const ANSWER_WITHIN: Duration = Duration::from_secs(10);
/// The lowest upload bandwidth that the timeouts allow for.
const LEAST_BYTES_PER_SECOND: u64 = 64 * 1024;
/// The region used if none is configured or detected. S3-compatible servers ignore it.
const REGION: Region = Region::from_static("us-east-1");
/// The shortest time between a failed region lookup and the next.
const LOOKUP_INTERVAL: Duration = Duration::from_secs(5);

/// The resolved region, endpoint and credentials.
pub(super) struct Site {
    pub(super) config: SdkConfig,
    /// When the region lookup failed, if the region is only the default.
    guessed_at: Option<Instant>,
}

struct Made<C> {
    client: C,
    max_attempts: Option<u32>,
    guessed_at: Option<Instant>,
}

type Pending<C> = watch::Receiver<Option<Made<C>>>;

type Build<C> = Arc<dyn Fn(&Site) -> C + Send + Sync>;

/// A lazily created client for one AWS service.
pub(super) struct Connection<C> {
    login: Login,
    build: Build<C>,
    made: Mutex<Option<Pending<C>>>,
}

impl<C: Clone + Send + Sync + 'static> Connection<C> {
    pub(super) fn new(login: Login, build: Build<C>) -> Self {
        Self { login, build, made: Mutex::new(None) }
    }

    /// Returns the client. It is created in a separate task so that the work survives a timeout of the first caller:
    /// outside AWS, the region lookup takes seconds.
    pub(super) async fn client(&self) -> C {
        self.read(|made| made.client.clone()).await
    }

    /// Retries transient failures, as often as the `max_attempts` setting allows.
    pub(super) async fn retry<T, E: Error, F: Future<Output = Result<T, E>>>(
        &self,
        is_transient: impl Fn(&E) -> bool,
        attempt: impl Fn() -> F,
    ) -> Result<T, E> {
        retry_up_to(self.read(|made| made.max_attempts).await, is_transient, attempt).await
    }

    async fn read<T>(&self, field: impl FnOnce(&Made<C>) -> T) -> T {
        let mut made =
            self.made.lock().unwrap_or_else(PoisonError::into_inner).get_or_insert_with(|| self.make()).clone();
        if let Ok(client) = made.wait_for(Option::is_some).await
            && let Some(made) = &*client
        {
            return field(made);
        }
        // The task was cancelled because the runtime is shutting down, which will cancel this future too.
        std::future::pending().await
    }

    /// Makes the next request repeat a region lookup that failed. Call it when a request fails.
    pub(super) fn forget_guessed_region(&self) {
        self.made.lock().unwrap_or_else(PoisonError::into_inner).take_if(|made| {
            let guessed_at = made.borrow().as_ref().and_then(|made| made.guessed_at);
            guessed_at.is_some_and(|at| at.elapsed() >= LOOKUP_INTERVAL)
        });
    }

    fn make(&self) -> Pending<C> {
        let (done, made) = watch::channel(None);
        let (login, build) = (self.login.clone(), self.build.clone());
        tokio::spawn(async move {
            let site = connect(&login).await;
            let max_attempts = http::max_attempts(&site.config);
            done.send_replace(Some(Made { client: build(&site), max_attempts, guessed_at: site.guessed_at }));
        });
        made
    }
}

async fn connect(login: &Login) -> Site {
    let settings = Settings::load().await;
    // With another S3 server, this is probably not an EC2 instance, and the lookup in IMDS would take seconds.
    let is_elsewhere = login.endpoint.is_some() || settings.has_endpoint_variable("S3");
    let region = settings.region(!is_elsewhere).await;
    let guessed_at = (region.is_none() && !is_elsewhere).then(Instant::now);
    let config = configure(&settings, login, region.unwrap_or(REGION)).await;
    // See `crate::retry`. The credential providers keep their retries, and the adaptive mode its rate limiter.
    let retries = config.retry_config().cloned().unwrap_or_else(RetryConfig::standard).with_max_attempts(1);
    Site { config: config.into_builder().retry_config(retries).build(), guessed_at }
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
pub async fn sdk_config(login: &Login, region: &str) -> SdkConfig {
    configure(&Settings::load().await, login, Region::new(region.to_owned())).await
}

async fn configure(settings: &Settings, login: &Login, region: Region) -> SdkConfig {
    let overrides = Overrides {
        region: Some(region),
        endpoint: login.endpoint.clone(),
        timeouts: patience(ANSWER_WITHIN),
        default_attempts: RetryConfig::standard().max_attempts(),
    };
    let config = Box::pin(settings.sdk_config(overrides)).await;
    let provider = if let Some((id, secret)) = &login.key {
        SharedCredentialsProvider::new(Credentials::new(id, secret.expose_secret(), None, None, "configuration"))
    } else if let Some(role) = web_identity(login) {
        let provider = WebIdentityTokenCredentialsProvider::builder().configure(&http::provider_config(&config));
        SharedCredentialsProvider::new(provider.static_configuration(role).build())
    } else {
        return config;
    };
    config.into_builder().credentials_provider(provider).build()
}

/// Returns the response timeout for an attempt during which it and any concurrent requests upload `sent_bytes` in
/// total.
pub(super) fn answered_within(sent_bytes: u64) -> Duration {
    ANSWER_WITHIN + Duration::from_secs(sent_bytes / LEAST_BYTES_PER_SECOND)
}

/// Returns timeouts that fail an attempt if its response has not started in time. Reading the body has no limit as long
/// as data keeps arriving.
pub(super) fn patience(answered_within: Duration) -> TimeoutConfig {
    TimeoutConfig::builder().connect_timeout(CONNECT_WITHIN).read_timeout(answered_within).build()
}

/// Returns the web identity from the environment, if the options override its session name.
fn web_identity(login: &Login) -> Option<StaticConfiguration> {
    Some(StaticConfiguration {
        web_identity_token_file: variable("AWS_WEB_IDENTITY_TOKEN_FILE")?.into(),
        role_arn: variable("AWS_ROLE_ARN")?,
        session_name: login.session.clone()?,
    })
}
