//! Released names and paths of items that have since been renamed or moved. Nothing in this workspace uses them.

pub use crate::AwsOptions as Login;
