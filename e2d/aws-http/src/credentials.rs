//! The credential chain: the SDK's, extended for the profiles that work only with the AWS CLI.
//!
//! The SDK ignores `mfa_serial` and `duration_seconds`, and rejects an SSO profile that repeats its session's settings.

use crate::settings::positive;
use crate::{Settings, for_service, provider_config};
use aws_config::default_provider::credentials::DefaultCredentialsChain;
use aws_config::ecs::EcsCredentialsProvider;
use aws_config::environment::EnvironmentVariableCredentialsProvider;
use aws_config::identity::IdentityCache;
use aws_config::imds::credentials::ImdsCredentialsProvider;
use aws_config::meta::credentials::CredentialsProviderChain;
use aws_config::profile::{Profile, ProfileFileCredentialsProvider, ProfileSet};
use aws_config::provider_config::ProviderConfig;
use aws_config::sso::SsoCredentialsProvider;
use aws_config::{Region, SdkConfig, imds};
use aws_credential_types::Credentials;
use aws_credential_types::provider::error::CredentialsError;
use aws_credential_types::provider::{self, ProvideCredentials, SharedCredentialsProvider, future};
use aws_sdk_sts::error::ProvideErrorMetadata as _;
use std::collections::BTreeMap;
use std::io::{self, IsTerminal as _, Write as _};
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use tokio::sync::{Mutex, oneshot};

/// Limits a chain of assumed roles, in case `source_profile` loops. The SDK's provider then reports the loop.
const MAX_ROLES: usize = 16;
/// An MFA session is renewed when it has less than this left.
const RENEWAL_MARGIN: Duration = Duration::from_mins(1);

/// The sessions that needed an MFA code, by role ARN. A code works only once, so all clients share them.
static MFA_SESSIONS: Mutex<BTreeMap<String, Credentials>> = Mutex::const_new(BTreeMap::new());

pub(crate) async fn provider(settings: &Settings, config: &SdkConfig) -> SharedCredentialsProvider {
    let (providers, imds) = (provider_config(config), settings.imds_client(Settings::IMDS_DEFAULT_ATTEMPTS));
    let extended = settings.files.as_deref().and_then(|files| {
        let profiles = Profiles { files, providers: &providers, imds: imds.as_ref(), sts: for_service(config, "STS") };
        profiles.resolve(files.get_profile(&settings.profile)?, 0)
    });
    if settings.is_isolated {
        let plain = ProfileFileCredentialsProvider::builder().configure(&providers).profile_name(&settings.profile);
        return extended.unwrap_or_else(|| SharedCredentialsProvider::new(plain.build()));
    }
    if let Some(profile) = extended {
        let chain = CredentialsProviderChain::first_try("Environment", EnvironmentVariableCredentialsProvider::new());
        return SharedCredentialsProvider::new(chain.or_else("Profile", profile));
    }
    let mut chain = DefaultCredentialsChain::builder().configure(providers).region(config.region().cloned());
    if let Some(client) = imds {
        chain = chain.imds_client(client);
    }
    SharedCredentialsProvider::new(chain.profile_name(&settings.profile).build().await)
}

struct Profiles<'a> {
    files: &'a ProfileSet,
    providers: &'a ProviderConfig,
    imds: Option<&'a imds::Client>,
    sts: SdkConfig,
}

impl Profiles<'_> {
    /// Returns `None` for a profile that is left to the SDK, including every invalid one.
    fn resolve(&self, profile: &Profile, depth: usize) -> Option<SharedCredentialsProvider> {
        if profile.get("web_identity_token_file").is_some() || depth == MAX_ROLES {
            return None;
        }
        let Some(arn) = profile.get("role_arn") else { return self.redundant_sso(profile) };
        let source = match (profile.get("source_profile"), profile.get("credential_source")) {
            (Some(name), None) => self.source_profile(self.files.get_profile(name)?, depth)?,
            (None, Some(name)) => self.credential_source(name)?,
            _ => return None,
        };
        let get = |key| profile.get(key).filter(|value| !value.is_empty()).map(str::to_owned);
        Some(SharedCredentialsProvider::new(Role {
            arn: arn.into(),
            session_name: get("role_session_name"),
            external_id: get("external_id"),
            duration_seconds: profile.get("duration_seconds").and_then(positive).and_then(|n| n.try_into().ok()),
            mfa_serial: get("mfa_serial"),
            source,
            sts: self.sts.clone(),
        }))
    }

    /// In a source profile, static keys take precedence over a role.
    fn source_profile(&self, profile: &Profile, depth: usize) -> Option<SharedCredentialsProvider> {
        if let Some((id, secret)) = profile.get("aws_access_key_id").zip(profile.get("aws_secret_access_key")) {
            let token = profile.get("aws_session_token").map(str::to_owned);
            return Some(SharedCredentialsProvider::new(Credentials::new(id, secret, token, None, "ProfileFile")));
        }
        let resolved = self.resolve(profile, depth + 1);
        if resolved.is_some() || profile.get("source_profile").is_some() {
            return resolved;
        }
        let builder = ProfileFileCredentialsProvider::builder().configure(self.providers);
        Some(SharedCredentialsProvider::new(builder.profile_name(profile.name()).build()))
    }

    fn credential_source(&self, name: &str) -> Option<SharedCredentialsProvider> {
        match name.to_ascii_lowercase().as_str() {
            "environment" => Some(SharedCredentialsProvider::new(EnvironmentVariableCredentialsProvider::new())),
            "ecscontainer" => Some(SharedCredentialsProvider::new(
                EcsCredentialsProvider::builder().configure(self.providers).build(),
            )),
            "ec2instancemetadata" => {
                let builder = ImdsCredentialsProvider::builder().configure(self.providers);
                Some(SharedCredentialsProvider::new(builder.imds_client(self.imds?.clone()).build()))
            }
            _ => None,
        }
    }

    /// Handles a profile that repeats the start URL or the region of its `sso_session`.
    fn redundant_sso(&self, profile: &Profile) -> Option<SharedCredentialsProvider> {
        profile.get("sso_start_url").or_else(|| profile.get("sso_region"))?;
        let name = profile.get("sso_session")?;
        let session = self.files.sso_session(name)?;
        let consistent = |key| session.get(key).filter(|value| profile.get(key).is_none_or(|own| own == *value));
        let builder = SsoCredentialsProvider::builder()
            .configure(self.providers)
            .session_name(name)
            .start_url(consistent("sso_start_url")?)
            .region(Region::new(consistent("sso_region")?.to_owned()))
            .account_id(profile.get("sso_account_id")?)
            .role_name(profile.get("sso_role_name")?);
        Some(SharedCredentialsProvider::new(builder.build()))
    }
}

#[derive(Clone)]
struct Role {
    arn: String,
    session_name: Option<String>,
    external_id: Option<String>,
    duration_seconds: Option<i32>,
    mfa_serial: Option<String>,
    source: SharedCredentialsProvider,
    sts: SdkConfig,
}

impl std::fmt::Debug for Role {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Role({})", self.arn)
    }
}

impl ProvideCredentials for Role {
    fn provide_credentials<'a>(&'a self) -> future::ProvideCredentials<'a>
    where
        Self: 'a,
    {
        future::ProvideCredentials::new(async move {
            // Without a terminal there is no code to send. STS then decides whether the role requires one.
            let Some(serial) = self.mfa_serial.clone().filter(|_| io::stdin().is_terminal()) else {
                return self.assume(self.source.provide_credentials().await?, None).await;
            };
            // In its own task, the MFA prompt outlives a request that times out.
            tokio::spawn(self.clone().assume_with_mfa(serial)).await.map_err(CredentialsError::unhandled)?
        })
    }
}

impl Role {
    async fn assume_with_mfa(self, serial: String) -> provider::Result {
        // Get the source credentials before locking, because the source role may need MFA and this lock too.
        let source = self.source.provide_credentials().await?;
        let mut sessions = MFA_SESSIONS.lock().await;
        let is_valid = |session: &&Credentials| session.expiry() > Some(SystemTime::now() + RENEWAL_MARGIN);
        if let Some(session) = sessions.get(&self.arn).filter(is_valid) {
            return Ok(session.clone());
        }
        let code = prompt(format!("Enter MFA code for {serial}: ")).await.map_err(CredentialsError::provider_error)?;
        let session = self.assume(source, Some((serial, code))).await?;
        sessions.insert(self.arn.clone(), session.clone());
        Ok(session)
    }

    async fn assume(&self, source: Credentials, mfa: Option<(String, String)>) -> provider::Result {
        let config = self.sts.to_builder().credentials_provider(SharedCredentialsProvider::new(source));
        let client = aws_sdk_sts::Client::new(&config.identity_cache(IdentityCache::no_cache()).build());
        let default_name =
            || format!("assume-role-from-profile-{}", UNIX_EPOCH.elapsed().unwrap_or_default().as_millis());
        let (serial, code) = mfa.unzip();
        let request = (client.assume_role())
            .role_arn(&self.arn)
            .role_session_name(self.session_name.clone().unwrap_or_else(default_name))
            .set_external_id(self.external_id.clone())
            .set_duration_seconds(self.duration_seconds)
            .set_serial_number(serial)
            .set_token_code(code);
        let failed = |cause: &str| CredentialsError::provider_error(format!("cannot assume {}: {cause}", self.arn));
        let response = Box::pin(request.send()).await.map_err(|error| match error.code() {
            Some(code) => failed(&format!("{code}: {}", error.message().unwrap_or_default())),
            None => failed(&e2d_support::error::chain(&error)),
        })?;
        let session = response.credentials.ok_or_else(|| failed("the response has no session"))?;
        let (token, expiry) = (Some(session.session_token), session.expiration.try_into().ok());
        Ok(Credentials::new(session.access_key_id, session.secret_access_key, token, expiry, "AssumeRole"))
    }
}

/// Reads a line from the terminal. A blocking task would keep the runtime from shutting down until a key is pressed.
async fn prompt(question: String) -> io::Result<String> {
    let (sender, answer) = oneshot::channel();
    std::thread::Builder::new().spawn(move || {
        let mut line = String::new();
        let read = io::stderr().write_all(question.as_bytes()).and_then(|()| io::stdin().read_line(&mut line));
        // The receiver is only gone while the process exits.
        let _ = sender.send(read.map(|_| line.trim().to_owned()));
    })?;
    answer.await.map_err(io::Error::other)?
}
