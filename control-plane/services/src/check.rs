//! Health check definitions, and the rule that turns their results into a health state.

mod probe;
#[cfg(test)]
mod tests;

use crate::endpoint::Endpoint;
use http::Uri;
use jiff::SignedDuration;
use serde::{Deserialize, Deserializer, de};
use std::fmt;
use std::num::NonZeroU8;
use std::ops::RangeInclusive;
use std::time::Duration;

// With these defaults, a service that hangs is withdrawn within 3 s.
const DEFAULT_INTERVAL: Duration = Duration::from_secs(1);
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(1);
const DEFAULT_FAILURES: u8 = 2;

const VALID_DURATIONS: RangeInclusive<Duration> = Duration::from_millis(100)..=Duration::from_hours(1);

const INVALID_COMMAND: &str = "`command` must list a binary and its arguments, such as [sh, -c, 'test -e /run/ready']";

/// A health check.
#[derive(Clone, Debug, Deserialize)]
#[serde(try_from = "Fields")]
pub struct Check {
    probe: Probe,
    pub(crate) interval: Duration,
    timeout: Duration,
    failures: u8,
}

#[derive(Clone, Debug)]
enum Probe {
    /// Connects to the endpoint, or else to the advertised address.
    Tcp(Option<Endpoint>),
    /// Requests the path from the endpoint, or else from the advertised address.
    Http(Option<Endpoint>, String),
    /// Runs a binary with arguments.
    Command(String, Vec<String>),
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Fields {
    tcp: Option<String>,
    http: Option<String>,
    #[serde(default, deserialize_with = "command")]
    command: Option<Vec<String>>,
    interval: Option<String>,
    timeout: Option<String>,
    failures: Option<NonZeroU8>,
}

fn command<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Vec<String>>, D::Error> {
    Vec::deserialize(deserializer).map(Some).map_err(|_| de::Error::custom(INVALID_COMMAND))
}

impl Default for Check {
    fn default() -> Self {
        Self {
            probe: Probe::Tcp(None),
            interval: DEFAULT_INTERVAL,
            timeout: DEFAULT_TIMEOUT,
            failures: DEFAULT_FAILURES,
        }
    }
}

impl TryFrom<Fields> for Check {
    type Error = String;

    fn try_from(fields: Fields) -> Result<Self, String> {
        let probe = match (fields.tcp, fields.http, fields.command) {
            (None, None, None) => Probe::Tcp(None),
            (Some(text), None, None) => {
                Probe::Tcp(Some(Endpoint::parse(&text, None).ok_or("`tcp` must have the form HOST:PORT")?))
            }
            (None, Some(url), None) => http_probe(&url).ok_or(
                "`http` must be a path or an http:// URL without credentials; for TLS or authentication, run curl \
                 in a `command` check",
            )?,
            (None, None, Some(command)) => match command.split_first() {
                Some((binary, arguments)) if !binary.is_empty() => Probe::Command(binary.clone(), arguments.into()),
                _ => return Err(INVALID_COMMAND.into()),
            },
            _ => return Err("a check takes only one of `tcp`, `http` and `command`".into()),
        };
        Ok(Self {
            probe,
            interval: fields.interval.map_or(Ok(DEFAULT_INTERVAL), |text| duration("interval", &text))?,
            timeout: fields.timeout.map_or(Ok(DEFAULT_TIMEOUT), |text| duration("timeout", &text))?,
            failures: fields.failures.map_or(DEFAULT_FAILURES, NonZeroU8::get),
        })
    }
}

fn http_probe(text: &str) -> Option<Probe> {
    let url: Uri = text.parse().ok()?;
    let endpoint = match url.scheme_str() {
        Some("http") => Some(Endpoint::parse(url.authority()?.as_str(), Some(80))?),
        None if text.starts_with('/') => None,
        _ => return None,
    };
    Some(Probe::Http(endpoint, url.path_and_query()?.to_string()))
}

fn duration(field: &str, text: &str) -> Result<Duration, String> {
    let parsed = text.parse::<SignedDuration>().ok().and_then(|signed| Duration::try_from(signed).ok());
    let valid = parsed.filter(|duration| VALID_DURATIONS.contains(duration));
    valid.ok_or_else(|| format!("`{field}` is {text:?}; expected a duration from 100ms to 1h, such as 5s"))
}

/// Omits URLs and arguments, which may contain secrets.
impl fmt::Display for Check {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let kind = match self.probe {
            Probe::Tcp(_) => "tcp",
            Probe::Http(..) => "http",
            Probe::Command(..) => "command",
        };
        write!(f, "{kind} every {:?}", self.interval)
    }
}

/// The state of a service, from its check's results so far.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Health {
    Passing { failures: u8 },
    Failing,
}

impl Health {
    /// One success makes a service healthy; only consecutive failures make it unhealthy.
    pub(crate) fn after(self, check: &Check, passed: bool) -> Self {
        match self {
            _ if passed => Self::Passing { failures: 0 },
            Self::Passing { failures } if failures + 1 < check.failures => Self::Passing { failures: failures + 1 },
            _ => Self::Failing,
        }
    }
}
