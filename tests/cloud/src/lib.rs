//! An emulated AWS region whose instances are network namespaces running real processes.
//!
//! [`Cloud`] is the driver and knows nothing about e2d: moto stores groups, launch templates, hooks and tags, versitygw
//! stores objects, and a gateway in front of both adds the AWS rules that they lack. [`Cluster`] runs e2d on it, under a
//! client that records every acknowledged write. See `docs/design/test-cloud.md`.

mod access;
mod api;
mod autoscaler;
mod autoscaling;
mod call;
mod cloud;
mod cloudformation;
mod cloudfront;
mod cluster;
mod dns;
mod ec2;
mod elb;
mod eni;
mod events;
mod fleet;
mod gateway;
mod host;
mod iam;
mod imds;
mod instance;
mod ip_targets;
mod lag;
mod launch;
mod moto;
mod network;
mod query;
mod quotas;
mod rate_limit;
mod refresh;
mod resource;
mod root_volume;
mod s3;
mod state;
mod vpc;
mod xml;

pub use autoscaler::Autoscaler;
pub use call::{Call, Hold};
pub use cloud::{Cloud, LAUNCH_HOOK, TERMINATION_HOOK};
pub use cluster::{Cluster, FLAGS, GROUP, e2d_command, e2d_image, idle_image};
pub use host::{Host, Image};
pub use instance::{HookResult, Instance, InstanceState, Lifecycle};
pub use resource::Resource;
pub use state::{Conditions, OperatorFaults, Requests};
pub use vpc::sts::decode_jwt;
pub use xml::Element;

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// Timeout of every wait. It is shorter than e2d's `--health-check-timeout` and the hook timeouts, so that no test
/// passes merely because one of those expired.
pub const TIMEOUT: Duration = Duration::from_mins(3);

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
