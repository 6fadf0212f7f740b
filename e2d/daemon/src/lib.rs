//! The etcd supervisor as a library: the modules behind the `e2d` binary.
//!
//! Start at [`run`], whose reconcile loop feeds observations to `e2d_core`'s planner and applies the result. Each module
//! imports only those before it in this table.
//!
//! | layer | role |
//! |---|---|
//! | `code`, [`proto`], `journal` | reason codes, the admin API's messages, the decision log |
//! | [`config`], `dns` | settings; members' names |
//! | `disk`, `store`, `agent_store`, `auth`, `ec2`, `legacy_backup`, `key_files` | the data directory, the backup store, certificates, etcd credentials, EC2, Go e2d's backups |
//! | `restore`, `drill` | restores a backup into a directory; tests that a backup restores |
//! | `degraded`, [`metrics`], `status` | what a node reports about itself |
//! | `restore_from` | importing another cluster's backups |
//! | `source` | the agent's connection to etcd |
//! | [`http`], [`admin`] | the health and metrics endpoints; the gRPC API |
//! | `timeline`, `page`, `doctor` | all nodes' decisions; the status page; diagnostics |
//! | `engine` | writes, checks and prunes the backups |
//! | [`run`], `agent` | the supervisor; the backup agent for an etcd that e2d does not run |
//! | [`cli`] | the commands |
//! | `init` | PID 1 in a container; only in the binary |

#![cfg_attr(not(feature = "ec2"), allow(dead_code, reason = "only the EC2 tasks produce some events"))]

pub mod admin;
mod agent;
mod agent_store;
mod auth;
pub mod cli;
mod code;
pub mod config;
mod degraded;
mod disk;
mod dns;
mod doctor;
mod drill;
#[cfg(feature = "ec2")]
mod ec2;
mod engine;
pub mod http;
mod journal;
mod key_files;
mod legacy_backup;
pub mod metrics;
mod page;
pub mod proto;
mod restore;
mod restore_from;
pub mod run;
mod source;
mod status;
mod store;
mod timeline;

mod compat;
