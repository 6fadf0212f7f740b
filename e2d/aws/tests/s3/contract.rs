//! Runs the backup store conformance suite against S3.

use crate::store;
use anyhow::{Context as _, Result};
use e2d_backup::contract::{Handles, PROPERTIES};
use e2d_backup::store::{Condition, Key};
use e2d_testkit::{LogGate, S3Server, Scratch};

/// These send over 2,000 requests, which takes moto more than a minute.
const LONG_RACES: [&str; 4] = [
    "of_many_creators_one_wins",
    "of_many_replacers_one_wins",
    "no_increment_is_lost",
    "a_stream_and_a_put_race_fairly",
];
/// versitygw looks at the object before it puts another in its place, and a deletion may come between the two. Nothing that
/// e2d replaces is ever deleted by it.
const DELETION: &str = "a_deleted_object_is_not_replaced";

/// Lets each handle try the server's conditions, as it does before its first write. versitygw takes a folder away with the last
/// object in it, and turns down who puts something there at that moment.
async fn try_conditions(handles: &Handles) -> Result<()> {
    let key = Key::new("first")?;
    for handle in handles {
        handle.put(&key, b"", Condition::Absent).await?;
        handle.delete(&key).await?;
    }
    Ok(())
}

/// Holds a server against the contract, but for some properties. Each gets a folder of its own, and two handles, as two
/// machines would have them.
async fn keeps_the_contract(server: &S3Server, but: &[&str]) -> Result<()> {
    for property in PROPERTIES.iter().filter(|property| !but.contains(&property.name)) {
        let handles: Result<Handles> = (0..2).map(|_| store(server.endpoint(), property.name)).collect();
        let handles = handles?;
        try_conditions(&handles).await?;
        (property.check)(handles).await.context(property.name)?;
    }
    Ok(())
}

/// S1 S2: everything that a store promises, the races of writers among them.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn versitygw_keeps_the_contract() -> Result<()> {
    let scratch = Scratch::new("versitygw")?;
    let server = S3Server::versitygw(&scratch, &scratch.path().join("s3"), None)?;
    keeps_the_contract(&server, &[DELETION]).await?;
    drop(server);
    scratch.passed(&LogGate::new())
}

/// A second implementation, which also covers the race that versitygw loses.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn moto_keeps_the_contract() -> Result<()> {
    let scratch = Scratch::new("moto")?;
    let server = S3Server::moto(&scratch)?;
    keeps_the_contract(&server, &LONG_RACES).await?;
    drop(server);
    scratch.passed(&LogGate::new())
}
