//! EC2 instance state as proof of death (S1, S12).
//!
//! The state `terminated` is proof. Absence from a listing is ambiguous: EC2 forgets a terminated instance within about
//! an hour, may not list a new one for minutes, and omits other accounts and regions. So absence counts only in the
//! recorded account and region, and only once eventual consistency is ruled out.

pub use crate::observe::{Cloud, InstanceState};

use crate::base::code::Code;
use crate::decision::safety;
use crate::observe::{Unproved, World};
use crate::state::lineage::StoredMember;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// If EC2 lists this node's instance, it also lists any live instance that was launched this many seconds earlier.
const LAUNCH_MARGIN_SECONDS: i64 = 15 * 60;
/// How long an instance must stay unlisted to count as terminated, when launch times cannot rule out eventual
/// consistency.
pub const ABSENT_FOR: Duration = Duration::from_mins(10);
/// A longer gap between two listings restarts the `ABSENT_FOR` timer, as a failed query does.
const MAX_QUERY_GAP: Duration = Duration::from_mins(2);

/// The complete result of one EC2 query by instance ID.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Listing {
    /// The instance IDs that were queried.
    pub asked: BTreeSet<String>,
    /// The instances that EC2 listed, including this node's.
    pub states: BTreeMap<String, InstanceState>,
}

impl World {
    /// Records EC2's reply about the instances of unreachable members ([`safety::suspect_instances`]).
    ///
    /// Each queried instance either counts as terminated, or is entered in `cloud.unproved` with the reason why it does
    /// not. A failed or untrusted query records its error and leaves `cloud.unproved` empty.
    pub fn observe_instances(&mut self, result: Result<Listing, String>) {
        // An instance that EC2 omits for long enough may count as terminated. `previous` has the start of each absence.
        // A failed query, or a long gap between queries, restarts those timers.
        let mut previous = std::mem::take(&mut self.cloud.unproved);
        if self.now.since(self.cloud.listed_at) > MAX_QUERY_GAP {
            previous.clear();
        }

        // Trust a listing only if it shows this node's own instance.
        let result = result.and_then(|listing| {
            let own_state = self.me.instance.as_ref().and_then(|id| listing.states.get(id));
            if own_state == Some(&InstanceState::Running) {
                return Ok(listing);
            }
            Err("this node's own instance is not listed as running: it is too new, or the credentials are for another \
                 account or region"
                .to_owned())
        });
        self.cloud.error = result.as_ref().err().cloned();
        let Ok(listing) = result else { return };

        // An instance in an unknown state still counts as running if it did before.
        let is_running = |id: &&String| {
            let still_counts = |state: &InstanceState| state.is_unknown() && self.cloud.running.contains(*id);
            listing.states.get(*id).is_some_and(|state| *state == InstanceState::Running || still_counts(state))
        };
        self.cloud.running = listing.asked.iter().filter(is_running).cloned().collect();

        let mut terminated = Vec::new();
        for id in listing.asked {
            let doubt = match listing.states.get(&id) {
                Some(InstanceState::Terminated) => None,
                Some(state) => Some(Unproved::Listed(state.clone())),
                // EC2 omits long-terminated instances, but also new ones and those of other accounts or regions.
                None => self.check_absence(&id, previous.get(&id)),
            };
            if let Some(why) = doubt {
                self.cloud.unproved.insert(id, why);
            } else {
                terminated.push(id);
            }
        }

        self.cloud.listed_at = self.now;
        self.observe_terminated(terminated);
    }

    /// Returns why the absence of instance `id` from a listing does not prove that it was terminated; `None` if it
    /// does.
    fn check_absence(&self, id: &str, previous: Option<&Unproved>) -> Option<Unproved> {
        let recorded = member_on(self, id).and_then(|member| member.launch.as_ref());
        let (Some(recorded), Some(own)) = (recorded, &self.me.launch) else { return Some(Unproved::NoLaunchInfo) };
        if !recorded.shares_region(own) {
            return Some(Unproved::Elsewhere { recorded: recorded.clone(), own: own.clone() });
        }
        let since = if let Some(Unproved::Unlisted { since }) = previous { *since } else { self.now };
        let is_older = own.time.saturating_sub(recorded.time) >= LAUNCH_MARGIN_SECONDS;
        (!is_older && self.now.since(since) < ABSENT_FOR).then_some(Unproved::Unlisted { since })
    }
}

fn member_on<'a>(world: &'a World, id: &str) -> Option<&'a StoredMember> {
    world.lineage()?.members.iter().find(|member| member.instance.as_deref() == Some(id))
}

/// Explains, one line per unreachable member, why EC2 does not prove it gone.
#[must_use]
pub fn explain(world: &World) -> Vec<String> {
    waits(world).into_iter().map(|(_, message)| message).collect()
}

/// Returns the lines of [`explain`] with their reason codes.
#[must_use]
pub fn waits(world: &World) -> Vec<(Code, String)> {
    let suspects = safety::suspect_instances(world);
    let line = |member: &StoredMember| {
        let id = member.instance.as_ref()?;
        let (code, why) = if suspects.contains(id) {
            describe(world, id, member)?
        } else if member.mounted && world.ended.contains_key(id) && safety::gone_since(world, member).is_none() {
            let why = "is terminated, but its data volume may have survived; waiting 5 minutes for it to be reattached";
            (Code::VolumeReattachPending, why.to_owned())
        } else {
            return None;
        };
        Some((code, format!("member {}: instance {id} {why}", member.member)))
    };
    world.lineage().into_iter().flat_map(|lineage| &lineage.members).filter_map(line).collect()
}

/// Explains why a member's instance `id` is not proved terminated, and what the operator can do.
///
/// Returns a reason code and the rest of a sentence that begins with the instance, or `None` if there is no lookup
/// result for it yet.
fn describe(world: &World, id: &str, member: &StoredMember) -> Option<(Code, String)> {
    if let Some(error) = &world.cloud.error {
        return Some((Code::InstanceLookupFailed, format!("cannot be checked: {error}")));
    }

    let has_quorum = world.serves() || world.peer_states().any(|(_, peer_state)| peer_state.serves());
    let command = if has_quorum { "members remove" } else { "recover --lost" };
    let next = format!("If it is permanently gone: `e2d {command} {}`", member.member);

    Some(match world.cloud.unproved.get(id)? {
        Unproved::Listed(InstanceState::Running) => (
            Code::InstanceUnreachable,
            "is running, but its e2d is unreachable. Check the service and the security group, or terminate it"
                .to_owned(),
        ),
        Unproved::Listed(InstanceState::Other(state)) if state.starts_with("stop") => {
            (Code::InstanceStopped, format!("is {state} and can return with its data. Start it or terminate it"))
        }
        Unproved::Listed(state) => {
            (Code::InstanceStatePending, format!("is {state}; waiting for it to be running or terminated"))
        }
        Unproved::Unlisted { since } => (
            Code::InstanceStatePending,
            format!(
                "is not listed by EC2, which can lag behind a launch; it counts as terminated in {} s",
                ABSENT_FOR.saturating_sub(world.now.since(*since)).as_secs()
            ),
        ),
        Unproved::NoLaunchInfo => (
            Code::InstanceUnverifiable,
            format!("is not listed by EC2, and its account and region were not recorded. {next}"),
        ),
        Unproved::Elsewhere { recorded, own } => (
            Code::InstanceUnverifiable,
            format!(
                "ran in account {}, region {}, but this node is in account {}, region {}. {next}",
                recorded.account, recorded.region, own.account, own.region
            ),
        ),
    })
}
