//! Reports this instance's identity, and the state of unreachable members' instances.

use super::{Shared, backoff};
use crate::run::event::Event;
use e2d_core::cloud::Listing;
use e2d_ec2::{Error, Instance};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::Instant;

const MAX_INTERVAL: Duration = Duration::from_secs(10);

pub(super) async fn run(shared: Arc<Shared>, mut suspects: watch::Receiver<BTreeSet<String>>) {
    let mut changed_at = Instant::now();
    let has_program = shared.context.config.health.cloud_program.is_some();
    let identity = loop {
        match shared.session.identity().await {
            Ok(identity) => break identity,
            Err(_) if has_program => {}
            Err(error) => shared.report(Event::Instances(Err(error.to_string()))).await,
        }
        tokio::time::sleep(backoff(changed_at, MAX_INTERVAL)).await;
    };
    let own = &identity.instance_id;
    shared.report(Event::Zone(identity.availability_zone.clone())).await;
    // `--cloud-program` has its own names for machines, and its own proof.
    if has_program {
        return;
    }
    shared.report(Event::Machine(own.clone())).await;
    let mut knows_launch = false;
    loop {
        let asked = suspects.borrow_and_update().clone();
        if !asked.is_empty() || !knows_launch {
            let found = Box::pin(describe(&shared, own, &asked)).await;
            if let Some(launch) =
                found.iter().flatten().find(|found| found.id == *own).and_then(|own| own.launch.clone())
            {
                knows_launch = true;
                shared.report(Event::Launch(launch)).await;
            }
            let states = found.map(|found| found.into_iter().map(|found| (found.id, found.state)).collect());
            let listing = states.map(|states| Listing { asked, states }).map_err(|error| error.to_string());
            shared.report(Event::Instances(listing)).await;
        }
        match tokio::time::timeout(backoff(changed_at, MAX_INTERVAL), suspects.changed()).await {
            Ok(Ok(())) => changed_at = Instant::now(),
            Ok(Err(_)) => return,
            Err(_) => {}
        }
    }
}

async fn describe(shared: &Shared, own: &str, others: &BTreeSet<String>) -> Result<Vec<Instance>, Error> {
    let ids: Vec<String> = others.iter().cloned().chain([own.to_owned()]).collect();
    shared.session.client().await?.instances(&ids).await
}
