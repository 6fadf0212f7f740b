//! AWS clients for `control-plane`: instance identity and Parameter Store.
//!
//! This is a separate crate because the AWS SDK is slow to compile. Credentials, region and endpoints come from the
//! SDK's default provider chain.

mod identity;
mod parameters;

pub use identity::{Identity, IdentityError};
pub use parameters::Parameters;

use e2d_aws_http as http;
