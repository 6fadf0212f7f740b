//! Configuration keys for logging.

use super::table;
use crate::config::key::{Decl, Key, Places, Section, Shape};
use crate::config::value::{self, LogFormat, LogLevel};

table! {
    LOG_FORMAT: LogFormat = Decl::new(Section::Log, "log-format", "FORMAT", "Log format")
        .found("text on a terminal, otherwise json")
        .detail("Logs go to standard error.")
        .allowed("text or json", "json")
        .read_by(value::log_format);

    LOG_LEVEL: LogLevel = Decl::new(Section::Log, "log-level", "LEVEL", "Minimum log level")
        .default("info")
        .old_default("info (set by --verbose only)")
        .detail("Libraries log only warnings and errors, unless the level is trace.")
        .allowed("error, warn, info, debug or trace", "debug")
        .read_by(value::log_level);

    VERBOSE: bool = Decl::new(Section::Log, "verbose", "", "Enable debug logging, like `--log-level debug`")
        .short('v')
        .shape(Shape::Switch)
        .places(Places::FlagOnly)
        .default("false")
        .old_default("false")
        .allowed("true or false", "true")
        .read_by(value::switch);
}
