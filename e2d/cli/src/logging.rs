//! Starts [`e2d_terminal::logging`] with e2d's settings.

use e2d_runtime::config::Log;
use e2d_runtime::config::value::{LogFormat, LogLevel};
use e2d_terminal::logging::{self, Settings};
use tracing::level_filters::LevelFilter;

/// Starts logging for a client command: text format, and only warnings and errors unless `verbose` is set.
pub fn start_for_client(verbose: bool) {
    let level = if verbose { LogLevel::Debug } else { LogLevel::Warn };
    start(Log { format: Some(LogFormat::Text), level });
}

/// Starts logging. Later calls have no effect.
pub fn start(log: Log) {
    let format = log.format.map(|format| match format {
        LogFormat::Text => logging::LogFormat::Text,
        LogFormat::Json => logging::LogFormat::Json,
    });
    let level = match log.level {
        LogLevel::Error => LevelFilter::ERROR,
        LogLevel::Warn => LevelFilter::WARN,
        LogLevel::Info => LevelFilter::INFO,
        LogLevel::Debug => LevelFilter::DEBUG,
        LogLevel::Trace => LevelFilter::TRACE,
    };
    logging::start(Settings::new(format, level));
}
