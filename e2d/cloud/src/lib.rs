//! Backup stores on Azure Blob Storage and Google Cloud Storage (GCS).
//!
//! `object_store` finds the credentials and signs the requests. The requests are built here, because the contract of
//! [`e2d_backup::store`] needs what it lacks: a create-only upload in parts, and a missing bucket that differs from a
//! missing object.
//!
//! This crate is internal to the `e2d` binary, and not part of the released API.

#![doc(hidden)]

mod azure;
mod connection;
mod failure;
mod gcs;
mod http;
mod probe;
mod service;
mod store;
mod url;
mod variables;
mod versions;

pub use failure::remedy;
pub use store::CloudStore;
pub use url::{CloudUrl, InvalidUrl, Provider};
pub use variables::Variables;
