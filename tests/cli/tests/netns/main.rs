//! CLI tests against a real daemon and etcd, in a network namespace.
#![cfg(test)]

mod compatibility;
mod machine;
mod occupied;
mod reaching;
mod readme;
mod restoring;
mod scratch;
