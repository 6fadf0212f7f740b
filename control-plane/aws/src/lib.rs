//! AWS access for `control-plane`: the [`Aws`] client, instance identity and the Parameter Store secret store.
//!
//! This is a separate crate because the AWS SDK is slow to compile. Credentials, region and endpoints come from the
//! SDK's default provider chain.

mod account_plan;
mod attachments;
mod audit;
mod change_sets;
mod client;
mod conditional;
mod error;
mod group_references;
mod groups;
mod identity;
mod images;
mod instance_types;
mod key_pairs;
mod keys;
mod leftovers;
mod load_balancers;
mod network;
mod objects;
mod parameter_tags;
mod parameters;
mod quotas;
mod recent_writes;
mod routes;
mod service_balancers;
mod settings;
mod stacks;
mod volumes;
mod web_identity;

pub use attachments::{Interface, Launch, Partial};
pub use change_sets::{ChangeAction, ChangeSet, ResourceChange, TemplateSource};
pub use client::{Aws, Caller};
pub use error::{AwsError, ErrorKind};
pub use group_references::GroupReference;
pub use groups::{Group, GroupInstance, Size};
pub use identity::{Identity, IdentityError, Metadata};
pub use images::Image;
pub use instance_types::InstanceType;
pub use leftovers::GroupMember;
pub use network::{HostedZone, Subnet, SubnetRouting, Vpc};
pub use parameters::Parameters;
pub use quotas::{Quota, RunningInstance};
pub use routes::Route;
pub use service_balancers::{ServiceResource, ServiceResourceKind};
pub use stacks::{Stack, StackEvent, StackResource};
pub use volumes::EbsVolume;

use e2d_aws_http as http;

mod compat;
