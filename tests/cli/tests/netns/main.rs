//! CLI tests against a real daemon and etcd, in a network namespace.
#![cfg(test)]

mod compatibility;
mod daemon_discovery;
mod findings;
mod first_hour;
mod full_disk;
mod guides;
mod host_errors;
mod large_drill;
mod machine;
mod readme;
mod restoring;
