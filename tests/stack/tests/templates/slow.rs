//! Checks of the templates with cfn-lint and an IAM simulator.

mod lint;
mod permissions;
