//! The standard AWS settings, from the environment and the shared configuration files.
//!
//! The Rust SDK ignores some that the AWS CLI honours, and panics on a `retry_mode` or `max_attempts` that it does not
//! accept. Here an invalid value is ignored, and listed in [`Settings::problems`].

use crate::variable;
use aws_config::environment::EnvironmentVariableRegionProvider;
use aws_config::imds::client::EndpointMode;
use aws_config::imds::region::ImdsRegionProvider;
use aws_config::meta::region::RegionProviderChain;
use aws_config::profile::{ProfileFileRegionProvider, ProfileSet};
use aws_config::provider_config::ProviderConfig;
use aws_config::retry::RetryMode;
use aws_config::{Region, imds};
use aws_runtime::env_config::file::EnvConfigFiles;
use aws_runtime::env_config::property::PropertiesKey;
use aws_smithy_http_client::tls::{TlsContext, TrustStore};
use aws_smithy_runtime_api::client::http::SharedHttpClient;
use aws_types::os_shim_internal::{Env, Fs};
use aws_types::service_config::{LoadServiceConfig, ServiceConfigKey};
use rustls::RootCertStore;
use rustls_pki_types::CertificateDer;
use rustls_pki_types::pem::PemObject as _;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

/// A setting's environment variable and its key in a profile.
pub(crate) type Name = (&'static str, &'static str);

pub(crate) const ENDPOINT_URL: Name = ("AWS_ENDPOINT_URL", "endpoint_url");
pub(crate) const MAX_ATTEMPTS: Name = ("AWS_MAX_ATTEMPTS", "max_attempts");
const RETRY_MODE: Name = ("AWS_RETRY_MODE", "retry_mode");
const CA_BUNDLE: Name = ("AWS_CA_BUNDLE", "ca_bundle");
const IGNORE_ENDPOINTS: Name = ("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS", "ignore_configured_endpoint_urls");
const IMDS_ENDPOINT: Name = ("AWS_EC2_METADATA_SERVICE_ENDPOINT", "ec2_metadata_service_endpoint");
const IMDS_MODE: Name = ("AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE", "ec2_metadata_service_endpoint_mode");
const IMDS_TIMEOUT: Name = ("AWS_METADATA_SERVICE_TIMEOUT", "metadata_service_timeout");
const IMDS_ATTEMPTS: Name = ("AWS_METADATA_SERVICE_NUM_ATTEMPTS", "metadata_service_num_attempts");

/// The settings of the selected profile, overridden by environment variables.
#[derive(Clone)]
pub struct Settings {
    pub(crate) profile: String,
    /// `None` if the files cannot be parsed, which the SDK's credential provider reports.
    pub(crate) files: Option<Arc<ProfileSet>>,
    /// Whether the profile alone determines the credentials and endpoints.
    pub(crate) is_isolated: bool,
}

/// Prints only the profile name, because the files hold secret keys.
impl fmt::Debug for Settings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Settings({})", self.profile)
    }
}

impl Settings {
    /// The SDK's default number of attempts for an IMDS request.
    pub const IMDS_DEFAULT_ATTEMPTS: u32 = 4;

    /// Reads the configuration files. Sends no request.
    pub async fn load() -> Self {
        let profile = variable("AWS_PROFILE").or_else(|| variable("AWS_DEFAULT_PROFILE"));
        Self::read(profile.unwrap_or_else(|| "default".into()), false).await
    }

    /// Reads a profile for a second account or server. Credentials and endpoints in the environment do not apply to
    /// it, and its region takes precedence.
    pub async fn load_profile(name: &str) -> Self {
        Self::read(name.to_owned(), true).await
    }

    async fn read(profile: String, is_isolated: bool) -> Self {
        let (fs, env, paths) = (Fs::real(), Env::real(), EnvConfigFiles::default());
        let files = aws_config::profile::load(&fs, &env, &paths, Some(profile.clone().into())).await;
        Self { profile, files: files.ok().map(Arc::new), is_isolated }
    }

    /// Returns the settings if the files have changed. Files that lack the profile may still be being written.
    pub(crate) async fn reread(&self) -> Option<Self> {
        let current = Self::read(self.profile.clone(), self.is_isolated).await;
        let has_profile = current.files.as_ref()?.get_profile(&self.profile).is_some();
        (has_profile && current.files != self.files).then_some(current)
    }

    /// Describes each setting that is ignored because of its value.
    #[must_use]
    pub fn problems(&self) -> Vec<String> {
        let counts = [MAX_ATTEMPTS, IMDS_TIMEOUT, IMDS_ATTEMPTS].map(|name| self.count(name).err());
        [self.retry_mode().err(), self.trust_store().err()].into_iter().chain(counts).flatten().collect()
    }

    /// Returns whether a variable, and not only the profile, sets the endpoint of a service such as `S3`.
    #[must_use]
    pub fn has_endpoint_variable(&self, service: &str) -> bool {
        !self.ignores_endpoints() && service_variable(ENDPOINT_URL.0, service).is_some()
    }

    /// Returns the region from the environment, else the profile, else IMDS if `use_imds` is set.
    pub async fn region(&self, use_imds: bool) -> Option<Region> {
        let preferred = self.in_profile("region").filter(|_| self.is_isolated).map(Region::new);
        let mut chain = RegionProviderChain::first_try(preferred)
            .or_else(EnvironmentVariableRegionProvider::new())
            .or_else(ProfileFileRegionProvider::builder().profile_name(&self.profile).build());
        if use_imds && let Some(client) = self.imds_client(Self::IMDS_DEFAULT_ATTEMPTS) {
            chain = chain.or_else(ImdsRegionProvider::builder().imds_client(client).build());
        }
        chain.region().await
    }

    /// Returns an IMDS client that uses no proxy, or `None` if `AWS_EC2_METADATA_DISABLED` is true.
    #[must_use]
    pub fn imds_client(&self, default_attempts: u32) -> Option<imds::Client> {
        if variable("AWS_EC2_METADATA_DISABLED").is_some_and(|value| is_true(&value)) {
            return None;
        }
        let config = ProviderConfig::without_region().with_http_client(crate::client(None, self.tls()));
        let attempts = self.count(IMDS_ATTEMPTS).ok().flatten().unwrap_or(default_attempts);
        let mut builder = imds::Client::builder().configure(&config).max_attempts(attempts);
        if let Ok(Some(seconds)) = self.count(IMDS_TIMEOUT) {
            let timeout = Duration::from_secs(seconds.into());
            // An attempt connects and reads twice: for the token, and for the value.
            builder = builder.connect_timeout(timeout).read_timeout(timeout).operation_attempt_timeout(timeout * 4);
            builder = builder.operation_timeout(timeout.saturating_mul(attempts.saturating_mul(5)));
        }
        // Under `AWS_DEFAULT_PROFILE`, the SDK would look up the IMDS endpoint and its mode in the wrong profile. The
        // SDK reports invalid values.
        if let Some(url) = self.get(IMDS_ENDPOINT) {
            builder = builder.clone().endpoint(url).unwrap_or(builder);
        } else if let Some(mode) = self.get(IMDS_MODE).and_then(|mode| mode.parse::<EndpointMode>().ok()) {
            builder = builder.endpoint_mode(mode);
        }
        Some(builder.build())
    }

    pub(crate) fn http_client(&self) -> SharedHttpClient {
        let proxy = crate::proxy(self.get(IMDS_ENDPOINT));
        let sdk = crate::client(proxy.as_ref(), self.tls());
        crate::self_signed::wrap(sdk, self.bundled_certificates(), proxy.map(|proxy| proxy.matcher))
    }

    /// Returns none if the CA bundle is invalid, which [`Self::trust_store`] reports.
    fn bundled_certificates(&self) -> Vec<CertificateDer<'static>> {
        let pem = self.get(CA_BUNDLE).and_then(|path| e2d_support::input::read(path).ok()).unwrap_or_default();
        CertificateDer::pem_slice_iter(&pem).collect::<Result<_, _>>().unwrap_or_default()
    }

    pub(crate) fn retry_mode(&self) -> Result<RetryMode, String> {
        match self.get(RETRY_MODE) {
            // The CLI's legacy mode differs from the standard one only in details.
            Some(mode) if !mode.eq_ignore_ascii_case("legacy") => {
                mode.parse().map_err(|_| invalid(RETRY_MODE, &mode, "expected standard, adaptive or legacy"))
            }
            _ => Ok(RetryMode::Standard),
        }
    }

    pub(crate) fn count(&self, name: Name) -> Result<Option<u32>, String> {
        let parse = |text: String| positive(&text).ok_or_else(|| invalid(name, &text, "expected a positive integer"));
        self.get(name).map(parse).transpose()
    }

    fn tls(&self) -> TlsContext {
        TlsContext::builder().with_trust_store(self.trust_store().unwrap_or_default()).build().unwrap_or_default()
    }

    /// Returns the system's CAs and those of the CA bundle. Validates the bundle, because the SDK would panic on an
    /// invalid certificate.
    fn trust_store(&self) -> Result<TrustStore, String> {
        let Some(path) = self.get(CA_BUNDLE) else { return Ok(TrustStore::default()) };
        let failed = |cause: &dyn fmt::Display| invalid(CA_BUNDLE, &path, cause);
        let pem = e2d_support::input::read(&path).map_err(|error| failed(&error))?;
        let mut roots = RootCertStore::empty();
        for certificate in CertificateDer::pem_slice_iter(&pem) {
            roots.add(certificate.map_err(|error| failed(&error))?).map_err(|error| failed(&error))?;
        }
        if roots.is_empty() {
            return Err(failed(&"the file has no PEM certificate"));
        }
        Ok(TrustStore::default().with_pem_certificate(pem))
    }

    fn ignores_endpoints(&self) -> bool {
        self.get(IGNORE_ENDPOINTS).is_some_and(|value| is_true(&value))
    }

    fn get(&self, (name, key): Name) -> Option<String> {
        variable(name).or_else(|| self.in_profile(key))
    }

    fn in_profile(&self, key: &str) -> Option<String> {
        self.files.as_ref()?.get(key).filter(|value| !value.is_empty()).map(Into::into)
    }

    /// Reads a key from the profile's `services` section. The AWS standard spells `Auto Scaling` as `auto_scaling`, and
    /// the Rust SDK as `auto-scaling`, so both are tried.
    fn in_services_section(&self, service: &str, key: &str) -> Option<String> {
        let (files, section) = (self.files.as_ref()?, self.in_profile("services")?);
        ["_", "-"].into_iter().find_map(|separator| {
            let path = PropertiesKey::builder().section_key("services").section_name(&section);
            let path = path.property_name(service.to_lowercase().replace(' ', separator)).sub_property_name(key);
            files.other_sections().get(&path.build().ok()?).filter(|value| !value.is_empty()).cloned()
        })
    }
}

impl LoadServiceConfig for Settings {
    fn load_config(&self, key: ServiceConfigKey<'_>) -> Option<String> {
        if key.env() == ENDPOINT_URL.0 && self.ignores_endpoints() {
            return None;
        }
        service_variable(key.env(), key.service_id())
            .filter(|_| !self.is_isolated || key.env() != ENDPOINT_URL.0)
            .or_else(|| self.in_services_section(key.service_id(), key.profile()))
            .or_else(|| self.in_profile(key.profile()))
    }
}

fn service_variable(name: &str, service: &str) -> Option<String> {
    variable(&format!("{name}_{}", service.to_uppercase().replace(' ', "_"))).or_else(|| variable(name))
}

fn invalid((name, key): Name, value: &str, cause: impl fmt::Display) -> String {
    let source = if variable(name).is_some() { name.to_owned() } else { format!("{key} in the AWS profile") };
    format!("ignoring {source}, which is {value:?}: {cause}")
}

pub(crate) fn positive(text: &str) -> Option<u32> {
    text.trim().parse().ok().filter(|count| *count > 0)
}

pub(crate) fn is_true(text: &str) -> bool {
    text.trim().eq_ignore_ascii_case("true")
}
