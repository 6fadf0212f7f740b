//! Takes a test server's time for listing a large directory out of a benchmark. S3 answers each page equally fast.

use e2d_testkit::{Proxy, ProxyAction};
use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

/// Delays every request, and asks the server only once for each page of a listing. The store must not change afterwards.
pub(crate) fn cache(proxy: &Proxy, latency: Duration) {
    let pages = Mutex::new(HashMap::new());
    let is_listing = |query: &&str| query.split('&').any(|field| field.starts_with("list-type") || field == "versions");

    proxy.set_handler(move |request| match request.uri().query().filter(is_listing) {
        Some(query) => {
            let mut pages = pages.lock().unwrap_or_else(PoisonError::into_inner);
            ProxyAction::DelayAndCache(latency, Arc::clone(pages.entry(query.to_owned()).or_default()))
        }
        None => ProxyAction::Delay(latency),
    });
}
