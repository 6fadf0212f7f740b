//! Reports this instance's identity, and the state of unreachable members' instances.

use super::{Shared, backoff};
use crate::supervisor::event::Event;
use e2d_core::protocol::cloud::{InstanceState, Listing};
use e2d_ec2::{Error, Lookup};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::Instant;

const MAX_INTERVAL: Duration = Duration::from_secs(10);

/// Reports this instance's zone, ID and launch details, and then polls EC2 until the reconciler exits.
///
/// `suspects` has the instance IDs of unreachable members. Their states tell the planner whether they were terminated.
/// Polling slows down while that set is unchanged, and pauses while there is nothing to look up.
pub(super) async fn run(shared: Arc<Shared>, mut suspects: watch::Receiver<BTreeSet<String>>) {
    let mut changed_at = Instant::now();
    let has_cloud_program = shared.context.config.health.cloud_program.is_some();

    let identity = loop {
        match shared.session.identity().await {
            Ok(identity) => break identity,
            Err(_) if has_cloud_program => {}
            Err(error) => shared.report(Event::Instances(Err(error.to_string()))).await,
        }
        tokio::time::sleep(backoff(changed_at, MAX_INTERVAL)).await;
    };
    let own_id = &identity.instance_id;
    shared.report(Event::Zone(identity.availability_zone.clone())).await;

    // `--cloud-program` uses its own machine names and reports terminations itself.
    if has_cloud_program {
        return;
    }
    shared.report(Event::Machine(own_id.clone())).await;

    let mut has_reported_launch = false;
    loop {
        let suspect_ids = suspects.borrow_and_update().clone();
        if !suspect_ids.is_empty() || !has_reported_launch {
            let described = Box::pin(describe(&shared, own_id, &suspect_ids)).await;
            if let Ok(lookup) = &described
                && let Some(own_instance) = lookup.found.iter().find(|instance| instance.id == *own_id)
                && let Some(launch) = own_instance.launch.clone()
            {
                has_reported_launch = true;
                shared.report(Event::Launch(launch)).await;
            }

            let listing =
                described.and_then(|lookup| listing(own_id, suspect_ids, lookup)).map_err(|error| error.to_string());
            shared.report(Event::Instances(listing)).await;
        }

        match tokio::time::timeout(backoff(changed_at, MAX_INTERVAL), suspects.changed()).await {
            Ok(Ok(())) => changed_at = Instant::now(),
            Ok(Err(_reconciler_exited)) => return,
            Err(_elapsed) => {}
        }
    }
}

async fn describe(shared: &Shared, own: &str, others: &BTreeSet<String>) -> Result<Lookup, Error> {
    let ids: Vec<String> = others.iter().cloned().chain([own.to_owned()]).collect();
    shared.session.client().await?.lookup(&ids).await
}

/// Converts a lookup into a listing. An instance that EC2 could not describe is never omitted, because an absent one
/// could count as terminated.
fn listing(own: &str, asked: BTreeSet<String>, lookup: Lookup) -> Result<Listing, Error> {
    let Lookup { found, unresolved } = lookup;
    // If the causes differ, each instance reports its own.
    if let Some(error) = asked.first().and_then(|id| unresolved.get(id))
        && asked.iter().all(|id| unresolved.get(id) == Some(error))
    {
        return Err(error.clone());
    }
    let mut states: BTreeMap<_, _> = found.into_iter().map(|found| (found.id, found.state)).collect();
    for (id, error) in unresolved {
        // The core trusts an absence only if this node's own instance is listed. A partial lookup has no absences, so
        // it is safe to list that instance as running. A node in the impaired zone can then still use the states of the
        // other zones.
        let state = if id == own { InstanceState::Running } else { InstanceState::unknown(&error.to_string()) };
        states.insert(id, state);
    }
    Ok(Listing { asked, states })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_instance_keeps_its_own_lookup_error() {
        let error = |cause: &str| Error::Failed { action: "ec2:DescribeInstances", cause: cause.to_owned() };
        let list = |second: &str| {
            let unresolved = [("i-1".to_owned(), error("NotFound")), ("i-2".to_owned(), error(second))].into();
            listing("i-own", ["i-1".to_owned(), "i-2".to_owned()].into(), Lookup { found: Vec::new(), unresolved })
        };
        assert_eq!(list("NotFound").err(), Some(error("NotFound")));
        let states = list("Unavailable").unwrap().states;
        assert_eq!(states["i-2"], InstanceState::unknown(&error("Unavailable").to_string()));
    }
}
