//! Takes the steps of a plan. Each transaction that restores objects requires that their names, cluster IPs and node ports are still free, and
//! that their namespaces, CRDs and volumes are still as planned. An interrupted undo therefore leaves nothing to clean up.

pub(super) mod collector;
pub(super) mod remove;
pub(super) mod replace;
pub(super) mod rescue;
pub(super) mod revert;
pub(super) mod sealing;
pub(super) mod slices;
pub(super) mod webhooks;

use super::observe::allocators::{self, NODE_PORTS_KEY, NodePorts};
use super::past::values::Values;
use super::plan::{Plan, Step, Verdict, World};
use super::{Cluster, changed};
use crate::Name;
use crate::e2d_api::KeyWrite;
use crate::e2d_api::key_write::Operation;
use crate::edit::{raise_generation, unbind_claim};
use crate::etcd::conditional;
use crate::name::CRDS;
use crate::object::Details;
use anyhow::Result;
use replace::Dependents;
use sealing::Sealer;
use std::collections::{BTreeMap, BTreeSet};
use std::mem::discriminant;
use std::time::Duration;

/// The most that etcd allows in a transaction.
const MAX_OPERATIONS: usize = 128;
/// An object takes up to four operations, or six if it replaces a newer one.
const BATCH_OBJECTS: usize = 30;
const BATCH_OBJECTS_REPLACING: usize = 20;
const BATCH_BYTES: usize = 1 << 20;
const MAX_ATTEMPTS: usize = 10;
/// How long all API servers get to notice a CRD. They allow themselves the same time before they establish a new one.
const CRD_DELAY: Duration = Duration::from_secs(5);

struct Writer<'a> {
    cluster: &'a Cluster,
    values: &'a Values,
    world: &'a World,
    plan: &'a Plan,
    sealer: Sealer,
    dependents: Dependents,
    /// The revisions at which namespaces, CRDs and volumes were last found to be as planned.
    confirmed: BTreeMap<String, i64>,
}

/// Returns the webhook configurations that were not written, each with the Service that did not become ready.
pub(super) async fn apply(
    cluster: &Cluster,
    values: &Values,
    world: &World,
    plan: &Plan,
    steps: &[Step],
) -> Result<BTreeMap<Name, Name>> {
    let groups: Vec<&[Name]> = steps.iter().filter_map(Step::written).collect();
    let mut writer = prepare(cluster, values, world, plan, &groups.concat()).await?;

    let wait = cluster.backups.start_wait();
    let total: usize = steps.iter().map(|step| step.names().len()).sum();
    let mut done = 0;
    let mut unready = BTreeMap::new();

    for run in steps.chunk_by(|one, next| discriminant(one) == discriminant(next)) {
        let names = run.iter().flat_map(Step::names);
        match run[0] {
            Step::Write(_) => {
                let groups: Vec<&[Name]> = run.iter().map(Step::names).collect();
                for batch in batches(&groups, writer.max_objects(), |name| values.size(name)) {
                    wait.show(&format!("restoring objects ({done} of {total})"));
                    writer.write_and_settle(&batch).await?;
                    done += batch.len();
                }
                writer.orphan_remaining(names).await?;
            }
            Step::Revert(_) => {
                for name in names {
                    wait.show(&format!("reverting objects ({done} of {total})"));
                    revert::apply(cluster, values, world, name).await?;
                    wait_for_schema(plan, name).await;
                    done += 1;
                }
            }
            Step::Remove(_) => remove::apply(cluster, world, plan, &names.collect::<Vec<_>>()).await?,
            Step::RemoveSlicesOf(_) => {
                let services: Vec<&Name> = run.iter().filter_map(Step::service).collect();
                slices::remove(cluster, &services).await?;
            }
            Step::WriteWhenReady { .. } => {
                unready = webhooks::wait(cluster, run).await?;
                for name in names.filter(|name| !unready.contains_key(name)) {
                    writer.write(&[name]).await?;
                }
            }
        }
    }
    Ok(unready)
}

/// An API server that has not yet seen a CRD's revert would prune the objects that follow.
async fn wait_for_schema(plan: &Plan, reverted: &Name) {
    if reverted.resource == CRDS && plan.actions().any(|(name, _)| name.is_in(reverted)) {
        tokio::time::sleep(CRD_DELAY).await;
    }
}

/// Does what can fail before the first write.
async fn prepare<'a>(
    cluster: &'a Cluster,
    values: &'a Values,
    world: &'a World,
    plan: &'a Plan,
    names: &[Name],
) -> Result<Writer<'a>> {
    let one_per_resource: BTreeMap<&String, &Name> = names.iter().map(|name| (&name.resource, name)).collect();
    let samples = one_per_resource.into_values().map(|name| Ok((name.clone(), values.get(name)?)));
    let sealer = Sealer::prepare(cluster, &samples.collect::<Result<Vec<_>>>()?).await?;

    let replaced: Vec<&Name> = names.iter().filter(|name| plan.verdicts[*name] == Verdict::Replace).collect();
    let dependents = replace::prepare(cluster, world, &replaced).await?;
    Ok(Writer { cluster, values, world, plan, sealer, dependents, confirmed: BTreeMap::new() })
}

/// Packs the groups into transactions. Only a group that exceeds the limits on its own is split.
fn batches<'a>(groups: &[&'a [Name]], max_objects: usize, size: impl Fn(&Name) -> usize) -> Vec<Vec<&'a Name>> {
    let fits = |batch: &[&Name], more: &[Name]| {
        batch.len() + more.len() <= max_objects
            && batch.iter().copied().chain(more).map(&size).sum::<usize>() <= BATCH_BYTES
            && more.iter().filter_map(Name::crd).all(|crd| !batch.contains(&&crd))
    };
    let mut batches: Vec<Vec<&Name>> = Vec::new();
    for group in groups.iter().copied() {
        // A claim is never separated from its volume, which follows it.
        for (index, unit) in
            group.chunk_by(|_, next| next.resource == "persistentvolumes").flat_map(|unit| unit.chunks(2)).enumerate()
        {
            match batches.last_mut().filter(|batch| fits(batch, if index == 0 { group } else { unit })) {
                Some(batch) => batch.extend(unit),
                None => batches.push(unit.iter().collect()),
            }
        }
    }
    batches
}

impl Writer<'_> {
    fn max_objects(&self) -> usize {
        if self.plan.names(&Verdict::Replace).next().is_none() { BATCH_OBJECTS } else { BATCH_OBJECTS_REPLACING }
    }

    async fn write_and_settle(&mut self, batch: &[&Name]) -> Result<()> {
        self.write(batch).await?;

        // Until then, the garbage collector's lookup of a custom resource that owns other objects would find nothing.
        if batch.iter().any(|name| name.resource == CRDS) {
            tokio::time::sleep(CRD_DELAY).await;
        }
        Ok(())
    }

    async fn write(&mut self, batch: &[&Name]) -> Result<()> {
        for _ in 0..MAX_ATTEMPTS {
            let mut writes = self.transaction(batch).await?;
            if !self.add_orphaning(&self.dependents, batch, &mut writes).await? {
                continue;
            }

            let new_keys: Vec<_> =
                writes.iter().filter(|write| write.expected_revision == 0).map(|write| write.key.clone()).collect();
            let conflicts = self.cluster.etcd.write(writes).await?;
            if conflicts.is_empty() {
                return Ok(());
            }

            // The next attempt reads the existing keys again.
            for key in conflicts {
                if new_keys.iter().any(|new| new == key.as_bytes()) {
                    return Err(changed(&format!("{} was created", Name::parse(&key).unwrap_or_default())));
                }
                self.confirmed.remove(&key);
            }
        }
        Err(changed("the objects that it depends on kept changing"))
    }

    /// Orphans the newer objects' dependents in the same transaction, before their controllers can adopt them again.
    /// Those that do not fit are written at once. Returns `false` if one of those had changed.
    async fn add_orphaning(
        &self,
        dependents: &Dependents,
        batch: &[&Name],
        writes: &mut Vec<KeyWrite>,
    ) -> Result<bool> {
        for orphan in dependents.orphan(self.cluster, self.world, batch).await? {
            let bytes: usize = writes.iter().chain([&orphan]).map(|write| write.value.len()).sum();
            if writes.len() < MAX_OPERATIONS && bytes <= BATCH_BYTES {
                writes.push(orphan);
            } else if !self.cluster.etcd.write(vec![orphan]).await?.is_empty() {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Orphans what the newer objects created or adopted until they were replaced.
    async fn orphan_remaining(&self, written: impl Iterator<Item = &Name>) -> Result<()> {
        let replaced: Vec<&Name> = written.filter(|name| self.plan.verdicts[*name] == Verdict::Replace).collect();
        if replaced.is_empty() {
            return Ok(());
        }
        let dependents = replace::find_dependents(self.cluster, self.world, &replaced).await?;

        for _ in 0..MAX_ATTEMPTS {
            let mut writes = Vec::new();
            if !self.add_orphaning(&dependents, &replaced, &mut writes).await? {
                continue;
            }
            if writes.is_empty() || self.cluster.etcd.write(writes).await?.is_empty() {
                return Ok(());
            }
        }
        Err(changed("the dependents of the replaced objects kept changing"))
    }

    /// Builds the etcd transaction that recreates a batch of deleted objects, without sending it.
    ///
    /// Fails if a namespace, CRD or volume that the batch needs, or an object that it replaces, is no longer as planned.
    async fn transaction(&mut self, batch: &[&Name]) -> Result<Vec<KeyWrite>> {
        let mut writes = self.cluster_ips(batch).await?;
        writes.extend(self.node_ports(batch).await?);

        let mut dependencies = BTreeSet::new();
        for name in batch {
            let verdict = &self.plan.verdicts[*name];
            let revision = match verdict {
                Verdict::Replace => replace::revision_if_unchanged(self.cluster, self.world, name).await?,
                _ => 0,
            };
            writes.push(conditional(Operation::Put, name.key(), revision, self.value(name)?));

            dependencies.extend(name.containers());
            if let Details::BoundClaim { volume } = &self.world.past[*name].details
                && *verdict != Verdict::RestoreUnbound
            {
                dependencies.insert(volume.clone());
            }
        }

        // The transaction must fail if a dependency outside the batch changes first.
        for dependency in dependencies.iter().filter(|dependency| !batch.contains(dependency)) {
            let revision = self.revision_if_unchanged(dependency).await?;
            writes.push(conditional(Operation::Check, dependency.key(), revision, Vec::new()));
        }
        Ok(writes)
    }

    /// Allocates the cluster IPs of the batch's Services, and releases those of the Services that they replace.
    async fn cluster_ips(&self, batch: &[&Name]) -> Result<Vec<KeyWrite>> {
        let mut writes = Vec::new();
        for name in batch {
            let Details::Service { addresses, .. } = &self.world.past[*name].details else { continue };
            let (held, _) = self.world.held_by_newer(name);

            for address in addresses - &held {
                let record = allocators::ip_name(address);
                writes.push(conditional(
                    Operation::Put,
                    record.key(),
                    0,
                    self.seal(&record, allocators::ip_address(address, name)?)?,
                ));
            }
            for address in &held - addresses {
                let key = allocators::ip_name(address).key();
                if let Some(stored) = self.cluster.etcd.get(&key).await? {
                    writes.push(conditional(Operation::Delete, key, stored.mod_revision, Vec::new()));
                }
            }
        }
        Ok(writes)
    }

    /// Does the same for node ports. They share one key, which is updated by compare-and-swap.
    async fn node_ports(&self, batch: &[&Name]) -> Result<Option<KeyWrite>> {
        let mut released = Vec::new();
        let mut wanted = Vec::<u64>::new();
        for name in batch {
            if let Details::Service { node_ports, .. } = &self.world.past[*name].details {
                let (_, held) = self.world.held_by_newer(name);
                released.extend(held);
                wanted.extend(node_ports);
            }
        }
        if released.is_empty() && wanted.is_empty() {
            return Ok(None);
        }

        let mut ports = NodePorts::read(&self.cluster.etcd).await?;
        for port in released {
            ports.release(port);
        }
        for port in wanted {
            if !ports.is_free(port) {
                return Err(changed(&format!("node port {port} was taken")));
            }
            ports.allocate(port);
        }
        Ok(Some(conditional(Operation::Put, NODE_PORTS_KEY.into(), ports.revision, ports.encode())))
    }

    fn value(&self, name: &Name) -> Result<Vec<u8>> {
        let plain = self.values.plain(name)?;
        match self.plan.verdicts[name] {
            Verdict::RestoreUnbound => self.seal(name, unbind_claim(&plain)?),
            Verdict::Replace if name.crd().is_some() => {
                let newer = self.cluster.document(name, &self.world.overwritten[name])?;
                self.seal(name, raise_generation(&plain, &newer)?)
            }
            _ => self.seal(name, plain),
        }
    }

    fn seal(&self, name: &Name, plain: Vec<u8>) -> Result<Vec<u8>> {
        self.sealer.seal(&self.cluster.keyring, name, plain)
    }

    /// Returns a revision at which an object is as the plan assumed.
    async fn revision_if_unchanged(&mut self, name: &Name) -> Result<i64> {
        if let Some(revision) = self.confirmed.get(&name.key()) {
            return Ok(*revision);
        }
        match (self.cluster.get(name).await?, self.world.object_after_undo(name, &self.plan.verdicts)) {
            (Some(now), Some(planned))
                if !now.is_terminating && now.uid == planned.uid && now.details == planned.details =>
            {
                self.confirmed.insert(name.key(), now.revision);
                Ok(now.revision)
            }
            _ => Err(changed(&format!("{name} was changed or deleted"))),
        }
    }
}
