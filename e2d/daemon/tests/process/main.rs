//! End-to-end tests of the `e2d` binary with real etcd servers, each node on its own loopback address.

mod auth;
mod certificates;
mod changes;
mod checksums;
mod clocks;
mod conventions;
mod damage;
mod deaths;
mod disks;
mod doors;
mod drills;
mod examples;
mod fixes;
mod folders;
mod imports;
mod keys;
mod orders;
mod programs;
mod restores;
mod rig;
mod signals;
mod watching;
