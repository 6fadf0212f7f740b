//! Starts [`e2d_terminal::logging`] for a daemon or a command.

use clap::ValueEnum as _;
use control_plane_runtime::code::Code;
use e2d_terminal::logging::{self, LogFormat, Settings};
use e2d_terminal::output;
use tracing::Level;
use tracing::level_filters::LevelFilter;

/// Logs as text unless JSON is requested, because operators search the journal for messages that JSON would escape.
pub(super) fn start_for_daemon() {
    let format = variable("CONTROL_PLANE_LOG_FORMAT", "text or json", |text| LogFormat::from_str(text, true).ok());
    // At trace level, libraries would log requests and credentials.
    let level = variable("CONTROL_PLANE_LOG_LEVEL", "error, warn, info or debug", |text| {
        text.parse::<Level>().ok().filter(|level| *level != Level::TRACE)
    });
    logging::start(Settings::new(format.or(Some(LogFormat::Text)), level.unwrap_or(Level::INFO).into()));
}

/// Logs only the warnings of this workspace's crates. Those of libraries would repeat the command's own error report.
pub(super) fn start_for_command() {
    logging::start(Settings { format: Some(LogFormat::Text), level: LevelFilter::WARN, libraries: LevelFilter::OFF });
}

/// Parses an environment variable. An invalid value is ignored, so that a typo cannot keep a controller's services down.
fn variable<T>(name: &str, allowed: &str, parse: impl Fn(&str) -> Option<T>) -> Option<T> {
    let text = std::env::var_os(name).filter(|text| !text.is_empty())?;
    let value = text.to_str().and_then(parse);
    if value.is_none() {
        output::note(&format!("warning: {}: ignoring {name}; set it to {allowed}", Code::SuspiciousValue));
    }
    value
}
