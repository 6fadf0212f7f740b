//! What a decision can return: an [`action`], with [`safety`] evidence if it is destructive, or a [`reason`] to wait.
//!
//! Those types are released, and cannot grow. A [`step`] and a [`wait`] can.

pub mod action;
pub mod reason;
pub mod report;
pub mod safety;
pub mod step;
pub(crate) mod verdict;
pub mod wait;
