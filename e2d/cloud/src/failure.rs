//! Why a request failed, and what that means to a caller of the store.

use crate::url::CloudUrl;
use e2d_backup::lineage;
use e2d_backup::store::StoreError;
use e2d_support::error::sources;
use object_store::RetryError;
use object_store::client::HttpError;
use std::error::Error;
use std::fmt;

type Cause = Box<dyn Error + Send + Sync>;

const MAX_MESSAGE_CHARS: usize = 300;
const IMMUTABLE_LINEAGE: &str = "the object is immutable; to restore these backups, pass this store as --restore-from, \
    and set --snapshot-url to a bucket without a retention policy";

#[derive(Debug, thiserror::Error)]
pub(crate) enum Failure {
    /// The variables, or the files that they name, are missing or invalid.
    #[error("{0}")]
    Settings(String),
    #[error("cannot get credentials from {origin}: {cause}")]
    Credentials { origin: &'static str, cause: String, is_transient: bool },
    /// The request was not sent.
    #[error(transparent)]
    NoConnection(Cause),
    /// The request may have been applied.
    #[error(transparent)]
    NoResponse(Cause),
    #[error(transparent)]
    Rejected(Rejection),
    /// Known without the response to a write.
    #[error("the condition of the write does not hold")]
    ConditionFailed,
    #[error("{0}")]
    InvalidResponse(String),
}

/// An error response.
#[derive(Debug)]
pub(crate) struct Rejection {
    pub(crate) kind: Kind,
    pub(crate) status: u16,
    pub(crate) code: String,
    pub(crate) message: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    MissingObject,
    MissingBucket,
    ConditionFailed,
    /// The range starts at or after the end of the object.
    BeyondEnd,
    /// The identity lacks a permission.
    Forbidden,
    /// The credentials are invalid or have expired, or a policy forbids the request.
    Denied,
    /// A retention policy or a hold protects the object.
    Immutable,
    /// The object is in an offline tier.
    Archived,
    /// The request was not applied.
    Throttled,
    /// The request may have been applied.
    ServerError,
    Other,
}

impl Kind {
    /// Returns what a status means in both clouds.
    pub(crate) fn of_status(status: u16) -> Self {
        match status {
            401 | 403 => Self::Denied,
            416 => Self::BeyondEnd,
            429 => Self::Throttled,
            501 => Self::Other,
            408 | 500.. => Self::ServerError,
            _ => Self::Other,
        }
    }
}

impl fmt::Display for Rejection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the server returned HTTP {}", self.status)?;

        // Azure's later lines have only the request's ID and time.
        let message = self.message.lines().next().unwrap_or_default();
        for text in [self.code.as_str(), message].into_iter().filter(|text| !text.is_empty()) {
            write!(f, ": {}", text.chars().take(MAX_MESSAGE_CHARS).collect::<String>())?;
        }
        Ok(())
    }
}

impl Error for Rejection {}

/// A failure whose response alone would not tell an operator what is wrong.
#[derive(Debug, thiserror::Error)]
#[error("{cause}; {failure}")]
struct Explained {
    cause: String,
    failure: Failure,
    /// Set if the store answers, and refuses only this kind of request.
    remedy: Option<String>,
}

/// Returns how to allow a request that valid credentials may not make.
#[must_use]
pub fn remedy(error: &StoreError) -> Option<String> {
    error.source()?.downcast_ref::<Explained>()?.remedy.clone()
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Effect {
    /// The request changes no object, even if it is applied.
    None,
    Write,
}

impl Failure {
    pub(crate) fn invalid(what: impl fmt::Display) -> Self {
        Self::InvalidResponse(what.to_string())
    }

    /// The library's errors each repeat their source, so only the first and the last are kept.
    pub(crate) fn of_credentials(origin: &'static str, error: &(dyn Error + 'static)) -> Self {
        let mut cause = error.to_string();
        if let Some(root) = sources(error).last().map(ToString::to_string).filter(|root| !cause.contains(root)) {
            cause = format!("{cause}: {root}");
        }

        let is_temporary = |error: &(dyn Error + 'static)| {
            let status = error.downcast_ref::<RetryError>().and_then(RetryError::status);
            let kind = status.map(|status| Kind::of_status(status.as_u16()));

            matches!(kind, Some(Kind::ServerError | Kind::Throttled))
                || error.is::<HttpError>()
                || error.downcast_ref().is_some_and(Self::is_transient)
        };
        let is_transient = is_temporary(error) || sources(error).any(is_temporary);
        Self::Credentials { origin, cause: cause.split_whitespace().collect::<Vec<_>>().join(" "), is_transient }
    }

    pub(crate) fn kind(&self) -> Option<Kind> {
        match self {
            Self::Rejected(rejection) => Some(rejection.kind),
            Self::ConditionFailed => Some(Kind::ConditionFailed),
            _ => None,
        }
    }

    pub(crate) fn is(&self, kind: Kind) -> bool {
        self.kind() == Some(kind)
    }

    /// Returns whether to repeat the request. One for a token has been repeated already.
    pub(crate) fn is_transient(&self) -> bool {
        self.is_ambiguous() || self.is(Kind::Throttled) || matches!(self, Self::NoConnection(_))
    }

    /// Returns whether the request may have been applied.
    pub(crate) fn is_ambiguous(&self) -> bool {
        matches!(self, Self::NoResponse(_)) || self.is(Kind::ServerError)
    }

    pub(crate) fn is_denial(&self) -> bool {
        matches!(self, Self::Settings(_) | Self::Credentials { is_transient: false, .. })
            || matches!(self.kind(), Some(Kind::Forbidden | Kind::Denied))
    }

    pub(crate) fn into_store_error(self, url: &CloudUrl, key: &str, effect: Effect) -> StoreError {
        let object = format!("{url}{key}");
        let explain = |failure, cause: &str, remedy| Box::new(Explained { cause: cause.into(), failure, remedy });

        match self.kind() {
            // The object has been created, changed or deleted.
            Some(Kind::ConditionFailed | Kind::MissingObject) => StoreError::Conflict { object },
            Some(Kind::MissingBucket) => {
                let cause = format!("{} does not exist, and e2d does not create it", url.bucket_label());
                StoreError::Malformed { object, source: explain(self, &cause, None) }
            }
            Some(Kind::Forbidden) => {
                let cause = format!("the request needs {}", url.role());
                StoreError::Denied { object, source: explain(self, &cause, Some(url.grant_advice())) }
            }
            Some(Kind::Immutable) => {
                let remedy = "use a bucket without a retention policy or hold; only a replica can have one".into();
                let cause = if key == lineage::KEY { IMMUTABLE_LINEAGE } else { "the object is immutable" };
                StoreError::Denied { object, source: explain(self, cause, Some(remedy)) }
            }
            Some(Kind::Archived) => {
                let cause = "the blob is archived; rehydrate it, and exclude the backups from the lifecycle rule";
                StoreError::Denied { object, source: explain(self, cause, None) }
            }
            Some(Kind::Throttled) => {
                StoreError::Unreachable { object, source: explain(self, "the request was throttled", None) }
            }
            _ if self.is_denial() => StoreError::Denied { object, source: self.into() },
            _ if self.is_ambiguous() && effect == Effect::Write => {
                StoreError::Ambiguous { object, source: self.into() }
            }
            _ if self.is_transient() || matches!(self, Self::Credentials { .. }) => {
                StoreError::Unreachable { object, source: self.into() }
            }
            _ => StoreError::Malformed { object, source: self.into() },
        }
    }
}
