//! Checks `doctor`'s settings for typos, and compares their backup stores with those of the running daemon.
//!
//! The daemon reports only their URLs. Master keys and credentials always come from the command's own settings.

use camino::Utf8Path;
use e2d_backup::store::RuleMode;
use e2d_runtime::config::store::Location;
use e2d_runtime::config::{AgentConfig, RawConfig, Replica, RunConfig, Warning};
use e2d_runtime::diagnostics::doctor::{Check, Status};
use e2d_runtime::proto::StatusReply;

const NO_STORE: &str = "none";
const FIX: &str = "run `e2d doctor` with the daemon's --config, flags and environment; if you have changed them, \
    restart the daemon";

/// Fails for each misspelled variable, because the other checks would pass without the setting that it was meant for.
pub(super) fn misspelled(given: &RawConfig) -> Vec<Check> {
    let check = |Warning { message, hint }| Check {
        name: "settings".to_owned(),
        status: Status::Fail,
        detail: message,
        fix: Some(hint),
    };
    given.misspelled_variables().into_iter().map(check).collect()
}

/// Points `config` at the daemon's backup store unless it names one, and returns a warning for each difference.
pub(super) fn align(config: &mut RunConfig, is_store_named: bool, daemon: Option<&StatusReply>) -> Vec<Check> {
    let Some(daemon) = daemon else {
        let has_run = config.site.data_dir.join("member").exists();
        if has_run && !is_store_named {
            let detail = "no backup store is set and the daemon cannot be asked for its own, so the default is checked";
            return vec![warning("store settings", detail.to_owned())];
        }
        return Vec::new();
    };

    let primary = daemon.store.as_ref();
    let replica = primary.and_then(|primary| primary.replica.as_ref());

    let mut checks = Vec::new();
    checks.extend(align_primary(config, is_store_named, primary.map_or(NO_STORE, |primary| &primary.url)));
    checks.extend(compare_replica(config.replica(), replica.map_or(NO_STORE, |replica| &replica.url)));
    checks
}

/// Returns a warning for each store that differs from the running agent's.
pub(super) fn compare_agent(config: &AgentConfig, agent: &StatusReply) -> Vec<Check> {
    let Some(primary) = &agent.store else { return Vec::new() };
    let replica_url = primary.replica.as_ref().map_or(NO_STORE, |replica| &replica.url);

    let mut checks = Vec::new();
    if !Location::parse(&primary.url).is_ok_and(|url| is_same(&url, &config.site.store)) {
        checks.push(warning("store settings", difference("backup store", &primary.url, &config.site.store)));
    }
    checks.extend(compare_replica(config.replica.as_ref(), replica_url));
    checks
}

fn align_primary(config: &mut RunConfig, is_store_named: bool, daemon_url: &str) -> Option<Check> {
    let detail = match Location::parse(daemon_url) {
        Ok(url) if is_same(&url, &config.site.store) => return None,
        Ok(url) if !is_store_named => {
            config.site.store = url;
            // The daemon may not be meant to manage this bucket's rules, so do not try to write them.
            config.snapshots.lifecycle = config.snapshots.lifecycle.map(|_| RuleMode::Check);
            format!(
                "no backup store is set, so the daemon's is checked: {daemon_url}; the daemon's master keys, \
                 credentials and other settings may differ too"
            )
        }
        _ => difference("backup store", daemon_url, &config.site.store),
    };

    Some(warning("store settings", detail))
}

fn compare_replica(replica: Option<&Replica>, daemon_url: &str) -> Option<Check> {
    let configured = replica.map_or(&Location::None, |replica| &replica.access.url);
    if Location::parse(daemon_url).is_ok_and(|url| is_same(&url, configured)) {
        return None;
    }

    Some(warning("replica settings", difference("replica", daemon_url, configured)))
}

fn difference(role: &str, daemon_url: &str, configured: &Location) -> String {
    if daemon_url == NO_STORE {
        format!("the daemon has no {role}, but these settings have {configured}")
    } else {
        format!("the daemon's {role} {daemon_url} is not checked, because these settings have {configured}")
    }
}

pub(crate) fn is_same(one: &Location, other: &Location) -> bool {
    let resolve = |path: &Utf8Path| {
        let resolved = path.canonicalize_utf8().or_else(|_| camino::absolute_utf8(path));
        resolved.unwrap_or_else(|_| path.to_owned())
    };

    match (one, other) {
        (Location::Directory(one), Location::Directory(other)) => resolve(one) == resolve(other),
        _ => one == other,
    }
}

fn warning(name: &str, detail: String) -> Check {
    Check { name: name.to_owned(), status: Status::Warn, detail, fix: Some(FIX.to_owned()) }
}
