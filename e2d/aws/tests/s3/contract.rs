//! Runs the backup store conformance suite against S3.

use crate::fixture::Fixture;
use crate::store;
use anyhow::{Context as _, Result};
use e2d_backup::contract::{Handles, PROPERTIES};
use e2d_backup::store::{Condition, Key};
use e2d_testkit::S3Server;

/// Conformance properties that send over 2,000 requests, which takes moto more than a minute.
const LONG_RACES: [&str; 4] = [
    "concurrent_creates_have_one_winner",
    "concurrent_replacements_have_one_winner",
    "no_increment_is_lost",
    "racing_put_and_put_stream_have_one_winner",
];
/// versitygw checks the condition before it replaces an object, so a delete can race between the two. e2d never deletes
/// an object that it replaces.
const DELETE_RACE: &str = "a_deleted_object_is_not_replaced";

/// Makes each handle run its conditional write probe now instead of on its first write. versitygw removes a directory
/// together with its last object, and rejects a concurrent write into that directory.
async fn run_probes(handles: &Handles) -> Result<()> {
    let key = Key::new("first")?;
    for handle in handles {
        handle.put(&key, b"", Condition::Absent).await?;
        handle.delete(&key).await?;
    }
    Ok(())
}

/// Checks the conformance properties against a server, except the skipped ones. Each property gets its own prefix and
/// two handles, as if from two machines.
async fn check_conformance(server: &S3Server, skipped: &[&str]) -> Result<()> {
    for property in PROPERTIES.iter().filter(|property| !skipped.contains(&property.name)) {
        let handles: Result<Handles> = (0..2).map(|_| store(server.endpoint(), property.name)).collect();
        let handles = handles?;
        run_probes(&handles).await?;
        (property.check)(handles).await.context(property.name)?;
    }
    Ok(())
}

/// S1, S2: the backup store's guarantees, including those for concurrent writers.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn versitygw_passes_the_conformance_suite() -> Result<()> {
    let bucket = Fixture::versitygw("versitygw")?;
    check_conformance(&bucket.server, &[DELETE_RACE]).await?;
    bucket.passed()
}

mod slow {
    use super::*;

    /// moto is a second S3 implementation, and also covers the delete race that versitygw fails.
    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn moto_passes_the_conformance_suite() -> Result<()> {
        let bucket = Fixture::moto("moto")?;
        check_conformance(&bucket.server, &LONG_RACES).await?;
        bucket.passed()
    }
}
