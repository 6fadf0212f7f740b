//! Verbs beside real nodes and real etcd servers, on a machine of their own.
#![cfg(test)]

mod compatibility;
mod machine;
mod occupied;
mod reaching;
mod readme;
mod restoring;
mod scratch;
