//! HTTP clients for the AWS SDK, on rustls with aws-lc-rs, and the SDK's configuration.
//!
//! Both binaries use these, so that they treat proxies and [`Settings`] alike.

mod config;
mod credentials;
pub mod imds;
mod reload;
mod self_signed;
mod service;
mod settings;

pub use config::{Overrides, provider_config};
pub use service::{S3Settings, for_service, max_attempts};
pub use settings::Settings;

use aws_smithy_http_client::proxy::ProxyConfig;
use aws_smithy_http_client::tls::rustls_provider::CryptoMode;
use aws_smithy_http_client::tls::{Provider, TlsContext};
use aws_smithy_http_client::{Builder, Connector};
use aws_smithy_runtime_api::client::http::SharedHttpClient;
use e2d_support::code::Code;
use hyper_util::client::proxy::matcher::Matcher;

/// Variables that can move a credential endpoint from its plain HTTP default to HTTPS.
const CREDENTIAL_ENDPOINTS: [&str; 2] = ["AWS_EC2_METADATA_SERVICE_ENDPOINT", "AWS_CONTAINER_CREDENTIALS_FULL_URI"];

/// Returns a client that never uses a proxy.
#[must_use]
pub fn direct() -> SharedHttpClient {
    Builder::new().tls_provider(Provider::Rustls(CryptoMode::AwsLc)).build_https()
}

/// Returns a client that honours `HTTPS_PROXY` and `NO_PROXY`.
///
/// Plain HTTP is never proxied, which keeps IMDS and container credentials away from the proxy.
#[must_use]
pub fn proxied() -> SharedHttpClient {
    client(proxy(None).as_ref(), TlsContext::default())
}

/// A proxy, in the SDK's form and in one that tells which requests use it.
struct Proxy {
    config: ProxyConfig,
    matcher: Matcher,
}

fn client(proxy: Option<&Proxy>, tls: TlsContext) -> SharedHttpClient {
    let Some(proxy) = proxy.map(|proxy| proxy.config.clone()) else {
        return Builder::new().tls_provider(Provider::Rustls(CryptoMode::AwsLc)).tls_context(tls).build_https();
    };
    Builder::new().build_with_connector_fn(move |settings, components| {
        let mut connector = Connector::builder().proxy_config(proxy.clone());
        connector.set_connector_settings(settings.cloned());
        if let Some(components) = components {
            connector.set_sleep_impl(components.sleep_impl());
        }
        connector.tls_provider(Provider::Rustls(CryptoMode::AwsLc)).tls_context(tls.clone()).build()
    })
}

fn proxy(imds_endpoint: Option<String>) -> Option<Proxy> {
    let url = variable("HTTPS_PROXY").or_else(|| variable("https_proxy"))?;
    let url = if url.contains("://") { url } else { format!("http://{url}") };
    let mut exempt = variable("NO_PROXY").or_else(|| variable("no_proxy")).unwrap_or_default();
    // The SDK applies `*` to host names only, not to IP addresses.
    if exempt.split(',').any(|entry| entry.trim() == "*") {
        return None;
    }
    for endpoint in CREDENTIAL_ENDPOINTS.into_iter().filter_map(variable).chain(imds_endpoint) {
        exempt.extend([",", host(&endpoint).unwrap_or_default()]);
    }
    let Ok(config) = ProxyConfig::https(&url) else {
        // Don't log the URL, which may contain a password.
        tracing::warn!(reason = %Code::ProxyUrlInvalid, "ignoring HTTPS_PROXY: expected an http:// or https:// URL");
        return None;
    };
    Some(Proxy { config: config.no_proxy(&exempt), matcher: Matcher::builder().https(url).no(exempt).build_lossy() })
}

fn host(url: &str) -> Option<&str> {
    let authority = url.split_once("://")?.1.split(['/', '?']).next()?.rsplit('@').next()?;
    match authority.strip_prefix('[') {
        Some(ipv6) => ipv6.split(']').next(),
        None => authority.split(':').next(),
    }
}

/// Reads an environment variable. An empty one counts as unset.
#[must_use]
pub fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}
