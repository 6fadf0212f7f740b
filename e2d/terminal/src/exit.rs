//! Exit codes and error reports.
//!
//! An error is printed once, to stderr, with its reason code, its causes and a hint.

use std::error::Error;
use std::fmt::{self, Write as _};
use std::io::{self, Write as _};
use std::process::ExitCode;

#[doc(hidden)]
pub use crate::compat::exit::*;

/// A process exit code. The systemd units restart the service on 1 and 75, but not on 2 or 78.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Exit {
    /// 0: success.
    Done,
    /// 1: general failure.
    Failed,
    /// 2: an unknown flag or command.
    Usage,
    /// 75: a temporary failure, which a retry may resolve.
    TryAgain,
    /// 78: a failure that needs an operator, such as an invalid value, a missing binary or certificate, or data that
    /// belongs to someone else.
    BadConfiguration,
}

impl Exit {
    /// Returns the numeric code. 75 and 78 are `EX_TEMPFAIL` and `EX_CONFIG` from `sysexits.h`.
    #[must_use]
    pub fn code(self) -> u8 {
        match self {
            Self::Done => 0,
            Self::Failed => 1,
            Self::Usage => 2,
            Self::TryAgain => 75,
            Self::BadConfiguration => 78,
        }
    }
}

#[derive(Debug)]
pub enum Failure {
    /// A clap error: invalid arguments, or a request for help, which exits with 0.
    Usage(clap::Error),
    Other {
        exit: Exit,
        /// The errors to report. There is at least one.
        complaints: Vec<ErrorReport>,
    },
}

#[derive(Debug)]
pub struct ErrorReport {
    pub error: Box<dyn Error + Send + Sync>,
    /// What the operator can do about the error.
    pub hint: Option<String>,
}

/// An error with a reason code in front of its message.
#[derive(Debug)]
struct CodedError {
    code: String,
    error: Box<dyn Error + Send + Sync>,
}

impl fmt::Display for CodedError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.code, self.error)
    }
}

impl Error for CodedError {
    fn source(&self) -> Option<&(dyn Error + 'static)> {
        self.error.source()
    }
}

impl Failure {
    /// Returns a failure with exit code 1 and no hint.
    pub fn failed(error: impl Error + Send + Sync + 'static) -> Self {
        Self::boxed(Exit::Failed, Box::new(error), None)
    }

    /// Returns a failure with exit code 1 and a hint for the operator.
    pub fn failed_with_hint(error: impl Error + Send + Sync + 'static, hint: impl Into<String>) -> Self {
        Self::with_hint(Exit::Failed, error, hint)
    }

    /// Returns a failure with the given exit code and a hint for the operator.
    pub fn with_hint(exit: Exit, error: impl Error + Send + Sync + 'static, hint: impl Into<String>) -> Self {
        Self::boxed(exit, Box::new(error), Some(hint.into()))
    }

    /// Returns a failure with the given exit code for a boxed error.
    #[must_use]
    pub fn boxed(exit: Exit, error: Box<dyn Error + Send + Sync>, hint: Option<String>) -> Self {
        Self::Other { exit, complaints: vec![ErrorReport { error, hint }] }
    }

    /// Attaches a stable reason code, printed as `error: Code: message`. An earlier, more specific code is kept.
    #[must_use]
    pub fn reason(self, code: impl fmt::Display) -> Self {
        let Self::Other { exit, complaints } = self else { return self };
        let attach = |ErrorReport { error, hint }| {
            let error =
                if error.is::<CodedError>() { error } else { Box::new(CodedError { code: code.to_string(), error }) };
            ErrorReport { error, hint }
        };
        Self::Other { exit, complaints: complaints.into_iter().map(attach).collect() }
    }

    #[must_use]
    pub fn exit(&self) -> Exit {
        match self {
            Self::Usage(error) if error.use_stderr() => Exit::Usage,
            Self::Usage(_) => Exit::Done,
            Self::Other { exit, .. } => *exit,
        }
    }

    /// Formats the failure as plain text, for stderr or, in the case of `--help`, stdout. Only clap's own printing adds
    /// colour.
    fn text(&self) -> String {
        let mut text = String::new();
        match self {
            Self::Usage(error) => {
                let _ = write!(text, "{error}");
            }
            Self::Other { complaints, .. } => {
                for ErrorReport { error, hint } in complaints {
                    write_report(&mut text, error.as_ref(), hint.as_deref());
                }
            }
        }
        text
    }
}

/// Appends an error, its sources and its hint, each on its own line.
fn write_report(text: &mut String, error: &dyn Error, hint: Option<&str>) {
    let _ = writeln!(text, "error: {error}");
    for cause in e2d_support::error::sources(error) {
        let _ = writeln!(text, "  because: {cause}");
    }
    if let Some(hint) = hint {
        let _ = writeln!(text, "hint: {hint}");
    }
}

/// Prints the failure, if any, and returns the process exit code.
pub fn report_outcome(outcome: Result<(), Failure>) -> ExitCode {
    let Err(failure) = outcome else {
        return ExitCode::SUCCESS;
    };
    crate::installed::note_adopted_service();

    // There is nowhere to report a failure to write to stderr.
    let _ = match &failure {
        Failure::Usage(error) => error.print(),
        Failure::Other { .. } => io::stderr().lock().write_all(failure.text().as_bytes()),
    };
    ExitCode::from(failure.exit().code())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Debug, thiserror::Error)]
    #[error("the socket {path} does not answer")]
    struct NoAnswer {
        path: String,
        source: io::Error,
    }

    #[test]
    fn an_error_is_printed_with_its_sources_and_its_hint() {
        let error = NoAnswer { path: "data/e2d/e2d.sock".into(), source: io::Error::other("connection refused") };
        let failure = Failure::with_hint(Exit::TryAgain, error, "is the daemon running?");
        assert_eq!(
            failure.text(),
            "error: the socket data/e2d/e2d.sock does not answer\n  because: connection refused\nhint: is the daemon running?\n"
        );
        assert_eq!(failure.exit().code(), 75);
    }

    #[test]
    fn the_first_reason_code_is_kept_with_the_causes_hint_and_exit_code() {
        let error = NoAnswer { path: "s".into(), source: io::Error::other("refused") };
        let failure = Failure::with_hint(Exit::TryAgain, error, "retry").reason("Specific").reason("Generic");
        assert_eq!(failure.text(), "error: Specific: the socket s does not answer\n  because: refused\nhint: retry\n");
        assert_eq!(failure.exit(), Exit::TryAgain);
    }

    #[test]
    fn every_error_gets_the_reason_code_except_usage_errors() {
        let complaints = ["a", "b"].map(|text| ErrorReport { error: text.into(), hint: None }).into();
        let failure = Failure::Other { exit: Exit::Failed, complaints }.reason("Bad");
        assert_eq!(failure.text(), "error: Bad: a\nerror: Bad: b\n");
        let usage = Failure::Usage(clap::Error::raw(clap::error::ErrorKind::UnknownArgument, "x")).reason("Bad");
        assert_eq!((usage.text().as_str(), usage.exit()), ("error: x", Exit::Usage));
    }
}
