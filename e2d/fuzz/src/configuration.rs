//! Fuzz target for flags, environment variables and the configuration file.
//!
//! In the input, `--KEY VALUE` lines are flags, `$NAME VALUE` lines are variables, and the rest is the file.

use crate::ensure;
use e2d::config::{self, ConfigFile, RawConfig};
use std::net::{IpAddr, Ipv4Addr};

pub(crate) fn parse(bytes: &[u8]) {
    let text = String::from_utf8_lossy(bytes);
    let (mut flags, mut variables, mut file) = (Vec::new(), Vec::new(), String::new());
    for line in text.split('\n') {
        let (name, value) = line.split_once(' ').unwrap_or((line, ""));
        if let Some(flag) = name.strip_prefix("--") {
            flags.push((flag.to_owned(), value.into()));
        } else if let Some(variable) = name.strip_prefix('$') {
            variables.push((variable.into(), value.into()));
        } else {
            file.push_str(line);
            file.push('\n');
        }
    }
    let given = RawConfig::new(flags, variables).with_file(ConfigFile::new("e2d.toml", file));
    if let Err(error) = config::site(&given).map(drop).and_then(|()| config::client_access(&given).map(drop)) {
        ensure_explained(&error);
    }
    let settled =
        config::parse(&given).and_then(|draft| draft.resolve_host(|| Ok(IpAddr::V4(Ipv4Addr::new(10, 0, 0, 1)))));
    if let Err(error) = settled {
        ensure_explained(&error);
    }
}

/// S22: a rejected configuration has at least one problem, and each problem has a message and a hint.
fn ensure_explained(error: &config::InvalidConfigError) {
    ensure(!error.problems.is_empty(), "configuration was rejected without a reason");
    for problem in &error.problems {
        ensure(!problem.to_string().is_empty() && !problem.hint().is_empty(), "problem has no message or hint");
    }
}
