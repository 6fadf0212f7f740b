//! What a controller asks of AWS.
//!
//! AWS's own crates are slow to compile, so they live here and nowhere below. Credentials, region and addresses are found as AWS's own tools find them.

mod identity;
mod parameters;

pub use identity::{Identity, IdentityError};
pub use parameters::Parameters;

use e2d_aws_http as http;
