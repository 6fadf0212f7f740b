//! Sends one request for each of many Nodes or Pods, several at a time.

use futures_util::stream::{self, StreamExt as _, TryStreamExt as _};

/// Hides the round trip from an operator's machine, and is a small share of an API server's 600 concurrent requests.
const MAX_IN_FLIGHT: usize = 16;

/// Returns the results in the order of the requests, or the first error.
pub(crate) async fn try_all<T, E>(
    requests: impl IntoIterator<Item = impl Future<Output = Result<T, E>>>,
) -> Result<Vec<T>, E> {
    stream::iter(requests).buffered(MAX_IN_FLIGHT).try_collect().await
}
