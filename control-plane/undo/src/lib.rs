//! Shows a Kubernetes cluster's past objects, and undoes mistakes while the cluster runs.
//!
//! This crate is internal to `control-plane`: any release may change its items. See
//! `docs/design/adr/0027-kubernetes-undo.md`.
//!
//! | modules | role |
//! |---|---|
//! | `host`, `backups`, `catalog`, `etcd` | read the backups and the running etcd |
//! | `name`, `encryption`, `object`, `document` | interpret the API server's keys and values |
//! | `timeline`, `change` | index the objects of a time window, and say who changed them |
//! | [`changes`], [`summary`], [`undo`] | the commands |

#![allow(clippy::must_use_candidate, reason = "not a public API")]

mod backups;
mod catalog;
mod change;
pub mod changes;
mod code;
mod commands;
mod document;
mod e2d_api;
mod edit;
mod encryption;
mod etcd;
mod filter;
mod host;
mod name;
mod object;
mod protobuf;
mod record;
#[cfg(test)]
mod samples;
mod spool;
pub mod summary;
mod timeline;
pub mod undo;

pub use backups::{Backups, Point};
pub use code::{Code, Error};
pub use commands::{Commands, shell_command};
pub use encryption::Keyring;
pub use filter::Filter;
pub use host::{Disks, Host, Process, Progress, Reader};
pub use name::{PREFIX, api_services_prefix, system_namespace_key};

use commands::Window;
use filter::LabelSelector;
use name::{Name, Pattern};

/// Formats a number of objects.
fn objects(count: usize) -> String {
    if count == 1 { "1 object".into() } else { format!("{count} objects") }
}
