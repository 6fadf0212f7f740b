//! Read-your-writes consistency for Parameter Store, whose reads can lag behind a successful write.

use crate::error::{AwsError, ErrorKind};
use aws_sdk_ssm::types::Parameter;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::time::Instant;

/// How long after a write a read is repeated until it reflects that write.
const PROPAGATION_TIMEOUT: Duration = Duration::from_mins(1);
const FIRST_DELAY: Duration = Duration::from_millis(100);
const MAX_DELAY: Duration = Duration::from_secs(2);

#[derive(Clone, Copy, Debug)]
struct Write {
    version: i64,
    at: Instant,
}

/// The recent writes of a client and its clones, by full parameter name.
#[derive(Clone, Debug, Default)]
pub(crate) struct RecentWrites(Arc<Mutex<BTreeMap<String, Write>>>);

impl RecentWrites {
    /// Records that a parameter exists with at least this version.
    pub(crate) fn record(&self, name: &str, version: i64) {
        let mut writes = self.writes();
        let version = writes.get(name).map_or(version, |earlier| earlier.version.max(version));
        writes.insert(name.into(), Write { version, at: Instant::now() });
    }

    pub(crate) fn forget(&self, name: &str) {
        self.writes().remove(name);
    }

    /// Repeats `read` until it returns every recently written parameter whose name is `in_scope`.
    ///
    /// Parameter Store is eventually consistent, so a read can miss a write or return an older version. Fails as
    /// `Unreachable` if a write is still not visible `PROPAGATION_TIMEOUT` after it was made. An error of `read` is not
    /// retried.
    pub(crate) async fn read<F: Future<Output = Result<Vec<Parameter>, AwsError>>>(
        &self,
        action: &'static str,
        in_scope: impl Fn(&str) -> bool,
        read: impl Fn() -> F,
    ) -> Result<Vec<Parameter>, AwsError> {
        let mut expected = self.writes().clone();
        expected.retain(|name, _| in_scope(name));

        let mut delay = FIRST_DELAY;
        loop {
            let parameters = Box::pin(read()).await?;
            let is_visible = |name: &str, write: &Write| {
                parameters.iter().any(|parameter| parameter.name() == Some(name) && parameter.version >= write.version)
            };

            let missing = expected.iter().find(|(name, write)| !is_visible(name, write));
            match missing {
                None => return Ok(parameters),
                Some((name, write)) if write.at.elapsed() >= PROPAGATION_TIMEOUT => {
                    let message =
                        format!("{name} was written {}s ago, but is not visible", PROPAGATION_TIMEOUT.as_secs());
                    return Err(AwsError { kind: ErrorKind::Unreachable, ..AwsError::other(action, message) });
                }
                Some(_) => {}
            }

            tokio::time::sleep(delay).await;
            delay = MAX_DELAY.min(delay * 2);
        }
    }

    fn writes(&self) -> MutexGuard<'_, BTreeMap<String, Write>> {
        let mut writes = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        writes.retain(|_, write| write.at.elapsed() < PROPAGATION_TIMEOUT);
        writes
    }
}
