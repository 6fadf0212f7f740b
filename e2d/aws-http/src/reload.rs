//! Reads the shared configuration files again, so that a running process uses renewed keys.
//!
//! The SDK reads those files once, and caches keys that never expire.

use crate::{Settings, credentials};
use aws_config::SdkConfig;
use aws_credential_types::Credentials;
use aws_credential_types::provider::{self, ProvideCredentials, SharedCredentialsProvider, future};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant, SystemTime};

/// The expiry that the SDK is given for keys that have none. It asks again 10 to 15 seconds before that.
const RECHECK_AFTER: Duration = Duration::from_secs(30);
/// How long such keys are reused while the files are unchanged. It is the SDK's default, and spares `credential_process`.
const REUSE_FOR: Duration = Duration::from_mins(15);

#[derive(Debug)]
pub(crate) struct Reloading {
    /// The configuration that providers are built from.
    config: SdkConfig,
    loaded: Mutex<Loaded>,
}

#[derive(Clone, Debug)]
struct Loaded {
    settings: Settings,
    provider: SharedCredentialsProvider,
    /// The provider's last keys if they never expire, and when it returned them.
    lasting: Option<(Credentials, Instant)>,
}

impl Loaded {
    async fn new(settings: Settings, config: &SdkConfig) -> Self {
        let provider = Box::pin(credentials::provider(&settings, config)).await;
        Self { settings, provider, lasting: None }
    }
}

impl Reloading {
    pub(crate) async fn new(settings: &Settings, config: &SdkConfig) -> Self {
        Self { config: config.clone(), loaded: Mutex::new(Loaded::new(settings.clone(), config).await) }
    }

    fn loaded(&self) -> MutexGuard<'_, Loaded> {
        self.loaded.lock().unwrap_or_else(PoisonError::into_inner)
    }

    async fn provide(&self) -> provider::Result {
        let mut loaded = self.loaded().clone();
        if let Some(settings) = loaded.settings.reread().await {
            loaded = Loaded::new(settings, &self.config).await;
            *self.loaded() = loaded.clone();
        }

        let mut credentials = match &loaded.lasting {
            Some((credentials, at)) if at.elapsed() < REUSE_FOR => credentials.clone(),
            _ => {
                let credentials = loaded.provider.provide_credentials().await?;
                loaded.lasting = credentials.expiry().is_none().then(|| (credentials.clone(), Instant::now()));
                *self.loaded() = loaded;
                credentials
            }
        };

        credentials.expiry_mut().get_or_insert_with(|| SystemTime::now() + RECHECK_AFTER);
        Ok(credentials)
    }
}

impl ProvideCredentials for Reloading {
    fn provide_credentials<'a>(&'a self) -> future::ProvideCredentials<'a>
    where
        Self: 'a,
    {
        future::ProvideCredentials::new(self.provide())
    }

    fn fallback_on_interrupt(&self) -> Option<Credentials> {
        self.loaded().provider.fallback_on_interrupt()
    }
}
