//! Configuration keys for logging.

use super::table;
use crate::config::key::{Decl, Key, Section, Shape, Sources};
use crate::config::value::{self, LogFormat, LogLevel};

table! {
    LOG_FORMAT: LogFormat = Decl::new(Section::Log, "log-format", "FORMAT", "Log format")
        .derived_default("text on a terminal, otherwise json")
        .detail("Logs go to standard error.")
        .allowed("text or json", "json")
        .parse_with(value::log_format);

    LOG_LEVEL: LogLevel = Decl::new(Section::Log, "log-level", "LEVEL", "Minimum log level")
        .default("info")
        .old_default("info (set by --verbose only)")
        .detail("Libraries log only warnings and errors, unless the level is trace.")
        .allowed("error, warn, info, debug or trace", "debug")
        .parse_with(value::log_level);

    VERBOSE: bool = Decl::new(Section::Log, "verbose", "", "Enable debug logging, like `--log-level debug`")
        .short('v')
        .shape(Shape::Switch)
        .sources(Sources::FlagOnly)
        .default("false")
        .old_default("false")
        .allowed("true or false", "true")
        .parse_with(value::boolean);
}
