//! CloudFormation templates for a control plane, as pure functions of [`Config`] and [`Facts`].
//!
//! A cluster has three stacks: [`backups_template`] and [`key_template`], which outlive it, and [`cluster_template`].
//! They refer to each other only through [`Names`], so all three render before anything exists.

mod check;
pub mod components;
mod config;
mod error;
mod facts;
mod names;
mod outputs;
mod placement;
mod policy;
mod ports;
mod resources;
mod retained;
mod template;
pub mod user_data;

pub use config::Config;
pub use error::Error;
pub use facts::{Facts, Image, Subnet};
pub use names::{Names, OPERATIONS_PREFIX, TERMINATION_HOOK, partition};
pub use outputs::{Controller, Outputs};
pub use placement::controller_subnets;
pub use resources::cluster_template;
pub use retained::{backups_template, key_template};
pub use template::Template;
