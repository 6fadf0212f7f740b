//! What a decision can return: an [`action`], with [`safety`] evidence if it is destructive, or a [`reason`] to wait.

pub mod action;
pub mod reason;
pub mod report;
pub mod safety;
pub mod step;
pub(crate) mod verdict;
