//! [Workload Identity Federation](https://google.aip.dev/auth/4117) with a token in a file, which `object_store` lacks.

use crate::failure::{Failure, Kind, Rejection};
use crate::http::{self, Http, escape};
use e2d_backup::store::with_backoff;
use reqwest::RequestBuilder;
use serde::Deserialize;
use serde_json::{Value, json};
use std::error::Error;
use std::time::Duration;
use tokio::sync::Mutex;
use tokio::time::Instant;

const SCOPE: &str = "https://www.googleapis.com/auth/cloud-platform";
/// What an impersonated token is requested for.
const LIFETIME: Duration = Duration::from_hours(1);

/// The delays between attempts while there is no valid token.
const RETRY_DELAYS: [Duration; 3] = [Duration::from_millis(200), Duration::from_millis(600), Duration::from_secs(2)];
/// No retry starts after this long, so an attempt that timed out is the last.
const RETRY_DEADLINE: Duration = Duration::from_secs(5);
/// The delay after a failed renewal of a token that is still valid.
const RENEWAL_DELAY: Duration = Duration::from_secs(30);

type Cause = Box<dyn Error + Send + Sync>;

pub(super) struct ExternalAccount {
    config: Config,
    http: Http,
    cached: Mutex<Option<Token>>,
}

#[derive(Deserialize)]
struct Config {
    audience: String,
    subject_token_type: String,
    token_url: String,
    service_account_impersonation_url: Option<String>,
    credential_source: Source,
}

#[derive(Deserialize)]
struct Source {
    file: String,
    #[serde(default)]
    format: Format,
}

#[derive(Default, Deserialize)]
struct Format {
    /// Set if the file is JSON.
    subject_token_field_name: Option<String>,
}

struct Token {
    text: String,
    renew_at: Instant,
    /// Shortly before it expires.
    usable_until: Instant,
}

impl Token {
    fn new(text: String, requested_at: Instant, lifetime: Duration) -> Self {
        Self { text, renew_at: requested_at + lifetime / 2, usable_until: requested_at + lifetime * 9 / 10 }
    }
}

impl ExternalAccount {
    /// The error says what is wrong with the file.
    pub(super) fn new(file: Value, http: Http) -> Result<Self, String> {
        if !file["credential_source"]["file"].is_string() {
            return Err("has an unsupported credential_source; only a token in a file is supported".into());
        }

        let config = serde_json::from_value(file).map_err(|error| format!("is invalid: {error}"))?;
        Ok(Self { config, http, cached: Mutex::default() })
    }

    pub(super) async fn token(&self) -> Result<String, Failure> {
        let mut cached = self.cached.lock().await;
        if let Some(token) = cached.as_ref().filter(|token| Instant::now() < token.renew_at) {
            return Ok(token.text.clone());
        }

        let origin = "Workload Identity Federation";
        let exchange = || async { self.exchange().await.map_err(|error| Failure::of_credentials(origin, &*error)) };

        // An outage of the token service does not matter while the old token is valid.
        if let Some(old) = cached.as_mut().filter(|token| Instant::now() < token.usable_until) {
            match exchange().await {
                Ok(new) => *old = new,
                Err(_) => old.renew_at = old.usable_until.min(Instant::now() + RENEWAL_DELAY),
            }
            return Ok(old.text.clone());
        }

        let started = Instant::now();
        let may_retry = |failure: &Failure| {
            matches!(failure, Failure::Credentials { is_transient: true, .. }) && started.elapsed() < RETRY_DEADLINE
        };
        let token = with_backoff(RETRY_DELAYS.into_iter(), may_retry, exchange).await?;
        Ok(cached.insert(token).text.clone())
    }

    async fn exchange(&self) -> Result<Token, Cause> {
        let (client, started) = (self.http.token_client(), Instant::now());
        let fields = [
            ("grant_type", "urn:ietf:params:oauth:grant-type:token-exchange"),
            ("audience", &self.config.audience),
            ("scope", SCOPE),
            ("requested_token_type", "urn:ietf:params:oauth:token-type:access_token"),
            ("subject_token_type", &self.config.subject_token_type),
            ("subject_token", &self.subject_token().await?),
        ];
        let form = fields.map(|(name, value)| format!("{name}={}", escape(value))).join("&");

        let request = client.post(&self.config.token_url).header("content-type", "application/x-www-form-urlencoded");
        let reply = call(request.body(form)).await?;
        let federated = field(&reply, "access_token")?;

        let Some(url) = &self.config.service_account_impersonation_url else {
            let lifetime = reply["expires_in"].as_u64().map_or(LIFETIME, Duration::from_secs).min(LIFETIME);
            return Ok(Token::new(federated, started, lifetime));
        };

        let body = json!({"scope": [SCOPE], "lifetime": format!("{}s", LIFETIME.as_secs())});
        let request = client.post(url).bearer_auth(federated).header("content-type", "application/json");
        let reply = call(request.body(body.to_string())).await?;
        Ok(Token::new(field(&reply, "accessToken")?, started, LIFETIME))
    }

    /// The file is read each time, because its issuer renews it.
    async fn subject_token(&self) -> Result<String, Cause> {
        let Source { file, format } = &self.config.credential_source;
        let text = tokio::fs::read_to_string(file).await.map_err(|error| format!("cannot read {file}: {error}"))?;

        match &format.subject_token_field_name {
            Some(name) => field(&serde_json::from_str(&text)?, name),
            None => Ok(text.trim().to_owned()),
        }
    }
}

async fn call(request: RequestBuilder) -> Result<Value, Cause> {
    let response = request.send().await.map_err(http::transport_failure)?;
    let status = response.status();
    let reply: Value = serde_json::from_slice(&http::document(response).await?).unwrap_or_default();

    if !status.is_success() {
        let message = reply["error_description"].as_str().or(reply["error"]["message"].as_str()).unwrap_or_default();
        let status = status.as_u16();
        let rejection =
            Rejection { kind: Kind::of_status(status), status, code: String::new(), message: message.into() };
        return Err(Failure::Rejected(rejection).into());
    }
    Ok(reply)
}

fn field(json: &Value, name: &str) -> Result<String, Cause> {
    Ok(json[name].as_str().ok_or_else(|| format!("the field {name} is missing"))?.to_owned())
}
