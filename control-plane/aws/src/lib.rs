//! What a controller asks of AWS.
//!
//! AWS's own crates are slow to compile, so they live here and nowhere below. Credentials, region and addresses are found as AWS's own tools find them.

#[path = "../../../e2d/aws/src/http.rs"]
mod http;
mod identity;
mod parameters;

pub use identity::{Identity, IdentityError};
pub use parameters::Parameters;

use aws_sdk_ssm::config::SharedHttpClient;
