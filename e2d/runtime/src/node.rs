//! What a daemon has on its machine: the data directory, the decision log, credentials, DNS and EC2.

pub mod auth;
pub mod disk;
pub(crate) mod dns;
#[cfg(feature = "ec2")]
pub(crate) mod ec2;
pub mod journal;
pub(crate) mod key_files;
