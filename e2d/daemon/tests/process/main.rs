//! End-to-end tests of the `e2d` binary with real etcd servers, each node on its own loopback address.

mod auth;
mod certificates;
mod checksums;
mod clocks;
mod compatibility;
mod crash_points;
mod damage;
mod data_dirs;
mod deltas;
mod disks;
mod drills;
mod etcd_binaries;
mod examples;
mod fixes;
mod fixture;
mod imports;
mod key_history;
mod key_restores;
mod keys;
mod listeners;
mod operator_commands;
mod restores;
mod signals;
mod watch;
