//! Compares a running etcd's flags with the desired flags.

use super::process;
use e2d_core::base::id::Digest;
use std::collections::BTreeMap;

/// Flags that etcd reads only when its data directory is empty.
const BOOTSTRAP_FLAGS: &[&str] = &["initial-cluster", "initial-cluster-state", "initial-cluster-token"];

/// Reads a process's arguments from `/proc`. Returns `None` unless they match `digest`.
pub(super) fn read(pid: i32, digest: Digest) -> Option<Vec<String>> {
    let line = std::fs::read(format!("/proc/{pid}/cmdline")).ok()?;
    let line = String::from_utf8(line).ok()?;
    let args: Vec<String> = line.strip_suffix('\0')?.split('\0').skip(1).map(str::to_owned).collect();
    (process::digest(&args) == digest).then_some(args)
}

/// Returns the sorted names of the flags that differ between the two lists, ignoring bootstrap-only flags.
pub(super) fn differences(running: &[String], wanted: &[String]) -> Vec<String> {
    let (running, wanted) = (by_name(running), by_name(wanted));
    let mut names: Vec<&str> = running.keys().chain(wanted.keys()).copied().collect();
    names.sort_unstable();
    names.dedup();
    let differs = |name: &&str| !BOOTSTRAP_FLAGS.contains(name) && running.get(name) != wanted.get(name);
    // A port gate adds its flag for one start.
    names.retain(|name| *name != super::port_gate::FLAG || wanted.contains_key(name));
    names.into_iter().filter(differs).map(str::to_owned).collect()
}

fn by_name(args: &[String]) -> BTreeMap<&str, &str> {
    let flags = args.iter().filter_map(|arg| arg.strip_prefix("--")?.split_once('='));
    flags.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn args(text: &str) -> Vec<String> {
        text.split(' ').map(str::to_owned).collect()
    }

    #[test]
    fn differences_ignore_bootstrap_flags() {
        let running = args("--name=a --initial-cluster=a=http://1 --quota-backend-bytes=1 --max-txn-ops=9");
        let wanted = args("--name=a --initial-cluster=a=http://2 --quota-backend-bytes=2 --pre-vote=true");
        assert_eq!(differences(&running, &wanted), ["max-txn-ops", "pre-vote", "quota-backend-bytes"]);
        assert!(differences(&running, &running).is_empty());
    }

    #[test]
    fn arguments_are_returned_only_if_their_digest_matches() {
        let own: Vec<String> = std::env::args().skip(1).collect();
        let pid = std::process::id().cast_signed();
        assert_eq!(read(pid, process::digest(&own)), Some(own));
        assert_eq!(read(pid, process::digest(&args("--else"))), None);
    }
}
