//! Fuzz target for flags, environment variables and the configuration file.
//!
//! In the input, `--KEY VALUE` lines are flags, `$NAME VALUE` lines are variables, and the rest is the file.

use crate::ensure;
use e2d::config::{self, ConfigFile, Given};
use std::net::{IpAddr, Ipv4Addr};

pub(crate) fn said(bytes: &[u8]) {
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
    let given = Given::new(flags, variables).with_file(ConfigFile::new("e2d.toml", file));
    if let Err(refused) = config::site(&given).map(drop).and_then(|()| config::reach(&given).map(drop)) {
        explained(&refused);
    }
    let settled = config::parse(&given).and_then(|draft| draft.settle(|| Ok(IpAddr::V4(Ipv4Addr::new(10, 0, 0, 1)))));
    if let Err(refused) = settled {
        explained(&refused);
    }
}

/// S22: a rejected configuration has at least one problem, and each problem has a message and a hint.
fn explained(refused: &config::Refused) {
    ensure(!refused.problems.is_empty(), "configuration was rejected without a reason");
    for problem in &refused.problems {
        ensure(!problem.to_string().is_empty() && !problem.hint().is_empty(), "problem has no message or hint");
    }
}
