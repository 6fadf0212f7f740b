//! Explains a cluster to its operator: `e2d doctor`, the status page and all nodes' decisions.

pub mod doctor;
pub mod page;
pub mod timeline;
