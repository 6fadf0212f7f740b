//! Reads and writes the writer's lease, as [`e2d_agent::lease`] decides.
//!
//! Limitation: in a directory, a compare-and-swap needs the store's file lock. An agent that is frozen while it holds
//! that lock blocks a takeover until it continues or is killed. The others report that as their error.

use crate::store::agent_store::{LEASE_KEY, key, read_lease};
use e2d_agent::lease::{Lease, REQUEST_TIMEOUT, RESEND_DELAY, Request, Response};
use e2d_backup::store::{self, Condition, Store, StoreError};
use e2d_core::observe::Version;
use e2d_support::error::chain;
use std::pin::pin;
use tokio::time::timeout;

pub(crate) async fn send(store: &dyn Store, request: Request) -> Response {
    let response = async {
        match request {
            Request::Read => read(store).await,
            Request::Write { lease, expected } => write(store, &lease, expected).await,
        }
    };

    match timeout(REQUEST_TIMEOUT, response).await {
        Ok(Ok(response)) => response,
        Ok(Err(StoreError::Conflict { .. })) => Response::Conflict,
        Ok(Err(error)) => Response::Failed(format!("cannot access the writer's lease: {}", chain(&error))),
        Err(_) => {
            Response::Failed(format!("accessing the writer's lease timed out after {} s", REQUEST_TIMEOUT.as_secs()))
        }
    }
}

async fn read(store: &dyn Store) -> Result<Response, StoreError> {
    Ok(match read_lease(store).await? {
        Some(object) => Response::Found(Version(object.version.0), serde_json::from_slice(&object.bytes).ok()),
        None => Response::Missing,
    })
}

/// One slow request must not cost the lease, so it is sent again. At most one of the two is applied.
async fn write(store: &dyn Store, lease: &Lease, expected: Option<Version>) -> Result<Response, StoreError> {
    let key = key(LEASE_KEY)?;
    let bytes = serde_json::to_vec(lease).unwrap_or_default();
    let condition = expected.map_or(Condition::Absent, |version| Condition::Matches(store::Version(version.0)));

    let mut first = pin!(store.put(&key, &bytes, condition.clone()));
    if let Ok(written) = timeout(RESEND_DELAY, &mut first).await {
        return Ok(Response::Written(Version(written?.0)));
    }

    let mut second = pin!(store.put(&key, &bytes, condition));
    let written = tokio::select! {
        written = &mut first => if written.is_ok() { written } else { second.await.or(written) },
        written = &mut second => match written {
            // After a conflict, a read shows sooner than the first reply whose write was applied.
            Ok(_) | Err(StoreError::Conflict { .. }) => written,
            Err(_) => first.await,
        },
    };
    Ok(Response::Written(Version(written?.0)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use e2d_backup::store::{Fault, MemoryStore};
    use e2d_core::base::id::{NodeId, Nonce};
    use tokio::time::Instant;

    #[tokio::test(start_paused = true)]
    async fn a_write_that_hangs_is_sent_again() {
        let store = MemoryStore::new();
        let lease = Box::new(Lease {
            node: NodeId(1),
            name: "a".into(),
            nonce: Nonce(1),
            renewal: None,
            released: false,
            report: None,
            seeks_successor: false,
            successor: None,
        });
        store.fail(Fault::Silent, 1);
        let started = Instant::now();

        let response = send(&store, Request::Write { lease: lease.clone(), expected: None }).await;

        assert!(matches!(response, Response::Written(_)), "{response:?}");
        assert_eq!(started.elapsed(), RESEND_DELAY);
        assert!(matches!(send(&store, Request::Read).await, Response::Found(_, Some(found)) if found == lease));
    }
}
