//! The result of one check.

use crate::code::Code;
use crate::error::report;
use anyhow::Result;
use e2d_support::error::chain;
use e2d_terminal::doctor::CheckReport;
use e2d_terminal::exit::Failure;
use serde::Serialize;
use std::fmt;

/// The result of one check. Its JSON field names are a stable interface.
#[derive(Debug, Serialize)]
pub struct Check {
    name: &'static str,
    pub outcome: Outcome,
    message: Option<String>,
    hint: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Outcome {
    Pass,
    Fail,
    Skip,
    Warn,
}

/// Why a check does not apply.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(crate) struct Skipped(pub(crate) &'static str);

/// A risk that does not fail `doctor`.
#[derive(Debug, thiserror::Error)]
#[error("{message}")]
pub(super) struct Warning {
    pub(super) message: &'static str,
    pub(super) hint: &'static str,
}

/// Fails a check unless `condition` holds.
pub(super) fn require(condition: bool, message: String, hint: &str) -> Result<()> {
    if condition { Ok(()) } else { Err(Code::ClusterCheckFailed.error(message).hint(hint).into()) }
}

impl Check {
    pub(crate) fn new(name: &'static str, result: Result<()>) -> Self {
        let (outcome, message, hint) = match result {
            Ok(()) => (Outcome::Pass, None, None),
            Err(error) if error.is::<Skipped>() => (Outcome::Skip, Some(error.to_string()), None),
            Err(error) if error.is::<Warning>() => {
                let hint = error.downcast_ref::<Warning>().map(|warning| warning.hint.to_owned());
                (Outcome::Warn, Some(error.to_string()), hint)
            }
            Err(error) => {
                let first = if let Failure::Other { complaints, .. } = report(error) {
                    complaints.into_iter().next()
                } else {
                    None
                };
                (Outcome::Fail, first.as_ref().map(|first| chain(&*first.error)), first.and_then(|first| first.hint))
            }
        };
        Self { name, outcome, message, hint }
    }
}

impl fmt::Display for Check {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let status = match self.outcome {
            Outcome::Pass => "pass",
            Outcome::Fail => "FAIL",
            Outcome::Skip => "skip",
            Outcome::Warn => "WARN",
        };
        let advice = self.hint.as_deref().map(|hint| ("hint", hint));
        CheckReport { status, name: self.name, detail: self.message.as_deref(), advice }.fmt(f)
    }
}
