//! Moves a large object over several connections, for the stores that are reached over a network.
//!
//! A store supplies the requests for one range or one part. This module decides how many run at once, and when.

mod concurrency;
mod download;
mod link;
mod range;
mod upload;

pub use download::{Body, RANGE_BYTES, Ranges, download};
pub use link::Link;
pub use range::{RangeResponse, RemoteObject, first_range, range_header};
pub use upload::{Parts, upload};
