//! Puts deleted objects back into etcd, with their UIDs, while the cluster runs.
//!
//! `point` chooses a revision, `past` selects its objects from the backups, `observe` reads what the cluster has today,
//! `plan` decides which objects are safe to restore and in which order, and `apply` writes them. `disks` acts first,
//! because a deletion that is still under way can destroy data that no backup holds.

mod allocators;
mod api;
mod apply;
mod collector;
mod commands;
mod deletions;
mod disks;
mod observe;
mod past;
mod plan;
mod point;
mod storage;

pub(crate) use commands::Commands;
pub(crate) use plan::Verdict;
pub(crate) use point::Lifetime;

use super::etcd::Etcd;
use super::name::{CLAIMS, VOLUMES};
use super::object::Object;
use super::secretbox::Keyring;
use super::{Name, Pattern};
use crate::code::Code;
use crate::deploy::backups::{E2dCli, Selector, Site};
use anyhow::Result;
use disks::Disks;
use past::Values;
use plan::{Plan, World, risks};
use std::collections::BTreeMap;

pub(crate) struct Request {
    pub(crate) target: Pattern,
    /// Ignored for a cluster-scoped object.
    pub(crate) namespace: String,
    /// `None` selects the revision before the target's deletion began.
    pub(crate) point: Option<Selector>,
    pub(crate) skip_refused: bool,
    pub(crate) empty_volumes: bool,
    /// The volumes whose disks the operator has confirmed to exist.
    pub(crate) existing_disks: Vec<String>,
    /// Whether the operator has allowed changes.
    pub(crate) is_confirmed: bool,
    pub(crate) commands: Commands,
}

impl Request {
    /// Returns the target, if it is of a kind whose claims can be found by name.
    fn storage_target(&self) -> Option<Name> {
        let name = self.target.name.as_deref()?;
        let global = |resource| Name::global(resource, name);
        let namespaced = |resource| Name { namespace: Some(self.namespace.clone()), ..global(resource) };

        let candidates = [global("namespaces"), global(VOLUMES), namespaced(CLAIMS), namespaced("statefulsets")];
        candidates.into_iter().find(|candidate| self.target.matches(candidate))
    }
}

/// The connections to the running cluster.
struct Cluster {
    /// Also keeps the forwarded socket of `etcd` open.
    e2d: E2dCli,
    etcd: Etcd,
    api: kube::Client,
    keyring: Keyring,
}

impl Cluster {
    async fn connect(site: &impl Site) -> Result<Self> {
        let e2d = site.connect().await?;
        let etcd = Etcd::connect(e2d.socket()?).await?;
        Ok(Self { e2d, etcd, api: site.api().await?, keyring: Keyring::new(&site.secrets().await?) })
    }

    async fn get(&self, name: &Name) -> Result<Option<Object>> {
        let stored = self.etcd.get(&name.key()).await?;
        Ok(stored.map(|stored| Object::decode(name, stored.mod_revision, &stored.value, &self.keyring)))
    }
}

pub(crate) struct Undo {
    /// The revision that the objects come from.
    pub(crate) revision: i64,
    pub(crate) lifetime: Lifetime,
    request: Request,
    cluster: Cluster,
    disks: Disks,
    values: Values,
    world: World,
    plan: Plan,
}

impl Undo {
    /// Plans the undo. Changes nothing, except that a confirmed request retains the disks at risk.
    pub(crate) async fn prepare(site: &impl Site, request: Request) -> Result<Self> {
        // During a roll, the API servers may differ in what they can decrypt and decode. The disks cannot wait for it.
        let running = site.check_running().await;
        let protected = Box::pin(connect_and_protect(site, &request)).await;
        running?;
        let (cluster, mut disks) = protected?;

        let (revision, mut deletion) = Box::pin(point::choose(&cluster, &request)).await?;
        let (mut world, values) = Box::pin(past::read(&cluster, &request, revision)).await?;
        world.live = observe::live(&cluster, &world).await?;
        Box::pin(disks.protect(&cluster, &request, risks::of_selection(&world))).await?;

        let target = &world.past[&world.target];
        if deletion.is_none() {
            deletion = Box::pin(point::deletion_after(&cluster, &world.target, &target.uid, revision)).await;
        }
        let lifetime = Lifetime::new(Some(target), deletion.as_ref());
        world.is_just_before_deletion = deletion.is_some_and(|deletion| deletion.before == revision);

        api::check_decoding(&cluster, &values, &mut world.past).await?;
        Box::pin(observe::refresh(site, &cluster, &request, &mut world)).await?;
        let plan = plan::plan(&world, request.empty_volumes);
        Ok(Self { revision, lifetime, request, cluster, disks, values, world, plan })
    }

    pub(crate) fn target(&self) -> &Name {
        &self.world.target
    }

    /// Returns the plan for each object.
    pub(crate) fn verdicts(&self) -> &BTreeMap<Name, Verdict> {
        &self.plan.verdicts
    }

    /// Fails if an object is refused, unless the operator has accepted that.
    pub(crate) fn check(&self) -> Result<()> {
        refuse_terminating(self.target(), &self.world.live, &self.disks)?;

        let count = self.verdicts().values().filter(|verdict| matches!(verdict, Verdict::Refuse(_))).count();
        if count == 0 || self.request.skip_refused {
            return Ok(());
        }

        let message = format!("{count} of the objects cannot be restored safely, so nothing was restored");
        let command = self.request.at_revision(self.target(), self.revision);
        let hint = format!("resolve the listed causes and run {command}, or add --skip-refused to restore the rest");
        Err(refused(message, self.disks.next_step(&hint)))
    }

    pub(crate) async fn run(&mut self, site: &impl Site) -> Result<()> {
        self.check()?;

        // A cascading deletion caches its owners again, so repeat the eviction while one makes progress.
        while self.plan.resets_garbage_collector {
            let uncollected = self.plan.uncollected_dependents;
            collector::evict_absent_owners(&self.cluster).await?;

            Box::pin(observe::refresh(site, &self.cluster, &self.request, &mut self.world)).await?;
            self.plan = plan::plan(&self.world, self.request.empty_volumes);
            self.check()?;
            if self.plan.uncollected_dependents >= uncollected {
                break;
            }
        }

        Box::pin(apply::apply(&self.cluster, &self.values, &self.world, &self.plan)).await?;

        // The collector retries a dependent that it cannot delete, and may have cached its owner just before the write.
        if self.plan.uncollected_dependents > 0 {
            collector::evict_absent_owners(&self.cluster).await?;
            e2d_terminal::output::note(
                "the garbage collector had failed to delete some dependents, and may still take their owner for \
                 deleted; to rule that out, run `systemctl restart kube-controller-manager` on each controller",
            );
        }
        Ok(())
    }
}

/// Protects the disks that can be found without the backups, which take a while to read.
async fn connect_and_protect(site: &impl Site, request: &Request) -> Result<(Cluster, Disks)> {
    let cluster = Cluster::connect(site).await?;
    let target = request.storage_target();
    let namespace = match &target {
        Some(target) if target.resource == "namespaces" => target.clone(),
        _ => Name::global("namespaces", &request.namespace),
    };

    let live = observe::storage(&cluster, &namespace).await?;
    let mut disks = Disks::default();
    disks.protect(&cluster, request, risks::by_name(&live, target.as_ref(), &namespace)).await?;

    if let Some(target) = &target {
        refuse_terminating(target, &live, &disks)?;
    }
    Ok((cluster, disks))
}

fn refuse_terminating(target: &Name, live: &BTreeMap<Name, Object>, disks: &Disks) -> Result<()> {
    let is_terminating = live.get(target).is_some_and(|object| object.is_terminating);
    if !is_terminating {
        return Ok(());
    }

    let hint = format!("{}; then run the command again", plan::how_to_finish(target));
    Err(refused(format!("{target} is still terminating"), disks.next_step(&hint)))
}

fn refused(message: String, hint: &str) -> anyhow::Error {
    Code::UndoRefused.error(message).hint(hint).into()
}
