//! The program as people and programs meet it while it runs: orders, what it shows, what it refuses. Real
//! processes on loopback addresses of their own, with real etcd servers.

mod changes;
mod damage;
mod deaths;
mod disks;
mod doors;
mod drills;
mod folders;
mod imports;
mod keys;
mod orders;
mod programs;
mod restores;
mod rig;
mod signals;
mod watching;
