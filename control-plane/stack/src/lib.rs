//! CloudFormation templates for a control plane, as pure functions of [`Config`] and [`Facts`].
//!
//! A cluster has three stacks: [`backups_template`] and [`key_template`], which outlive it, and [`cluster_template`].
//! They refer to each other only through [`Names`], so all three render before anything exists. With web identity there
//! is a fourth, [`issuer_template`], which also outlives the cluster. Its DNS name is one of the cluster's [`Features`].

mod architectures;
mod check;
pub mod components;
mod config;
mod customization;
mod error;
mod facts;
mod features;
mod issuer;
mod max_surge;
mod names;
mod outputs;
mod placement;
mod policy;
mod ports;
mod resources;
mod retained;
mod sysctls;
mod tags;
mod template;
pub mod user_data;

pub use architectures::{InstanceArchitectures, OTHER_IMAGE_OUTPUT};
pub use config::Config;
pub use error::Error;
pub use facts::{Facts, Image, Subnet};
pub use features::{ApiLoadBalancer, BackupReplica, Features, Issuer, IssuerPhase, LoadBalancer, NodeGroup, Scheme};
pub use issuer::{DISCOVERY_KEY, JWKS_KEY, issuer_template};
pub use max_surge::MaxSurge;
pub use names::{Names, OPERATIONS_PREFIX, TERMINATION_HOOK, WORKER_TERMINATION_HOOK, partition};
pub use outputs::{ApiLoadBalancerOutputs, Controller, FeatureOutputs, LoadBalancerOutputs, NodeGroupOutputs, Outputs};
pub use placement::{controller_subnets, worker_subnets};
pub use resources::node_groups::{is_node_group, release_node_groups, restore_node_group_limits};
pub use resources::{cluster_template, cluster_template_with};
pub use retained::{backups_template, key_template};
pub use template::Template;
