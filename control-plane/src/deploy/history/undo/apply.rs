//! Writes an undo's objects. Each transaction requires that their names, cluster IPs and node ports are still free, and
//! that their namespaces, CRDs and volumes are still as planned. An interrupted undo therefore leaves nothing to clean up.

use super::allocators::{self, NODE_PORTS_KEY, NodePorts};
use super::past::Values;
use super::plan::{Plan, Verdict, World};
use super::{Cluster, api};
use crate::code::Code;
use crate::deploy::history::Name;
use crate::deploy::history::name::CRDS;
use crate::deploy::history::object::{Details, unbind_claim};
use crate::support::e2d_api::KeyWrite;
use crate::support::e2d_api::key_write::Operation;
use crate::support::progress::Progress;
use anyhow::Result;
use std::collections::BTreeMap;
use std::time::Duration;

/// An object takes up to four of the 128 operations that etcd allows in a transaction.
const BATCH_OBJECTS: usize = 30;
const BATCH_BYTES: usize = 1 << 20;
const MAX_ATTEMPTS: usize = 10;
/// How long all API servers get to notice a CRD. They allow themselves the same time before they establish a new one.
const CRD_DELAY: Duration = Duration::from_secs(5);

struct Writer<'a> {
    cluster: &'a Cluster,
    values: &'a Values,
    world: &'a World,
    plan: &'a Plan,
    /// The name of the API server's encryption key, if any Secret is restored.
    encryption_key: Option<String>,
    /// The revisions at which namespaces, CRDs and volumes were last found to be as planned.
    confirmed: BTreeMap<String, i64>,
}

pub(super) async fn apply(cluster: &Cluster, values: &Values, world: &World, plan: &Plan) -> Result<()> {
    let secret = plan.groups.iter().flatten().find(|name| name.resource == "secrets");
    let encryption_key = match secret {
        Some(secret) => Some(api::active_encryption_key(cluster, values.get(secret)?).await?),
        None => None,
    };

    let mut writer = Writer { cluster, values, world, plan, encryption_key, confirmed: BTreeMap::new() };
    let (progress, total, mut done) = (Progress::start(), plan.groups.iter().flatten().count(), 0);
    for batch in batches(&plan.groups, |name| values.size(name)) {
        progress.show(&format!("restoring objects ({done} of {total})"), &[]);
        writer.write(&batch).await?;
        done += batch.len();
        // Until then, the garbage collector's lookup of a custom resource that owns other objects would find nothing.
        if batch.iter().any(|name| name.resource == CRDS) {
            tokio::time::sleep(CRD_DELAY).await;
        }
    }
    Ok(())
}

/// Packs the groups into transactions. Only a group that exceeds the limits on its own is split.
fn batches(groups: &[Vec<Name>], size: impl Fn(&Name) -> usize) -> Vec<Vec<&Name>> {
    let fits = |batch: &[&Name], more: &[Name]| {
        batch.len() + more.len() <= BATCH_OBJECTS
            && batch.iter().copied().chain(more).map(&size).sum::<usize>() <= BATCH_BYTES
            && more.iter().filter_map(Name::crd).all(|crd| !batch.contains(&&crd))
    };
    let mut batches: Vec<Vec<&Name>> = Vec::new();
    for group in groups {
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
    async fn write(&mut self, batch: &[&Name]) -> Result<()> {
        for _ in 0..MAX_ATTEMPTS {
            let conflicts = self.cluster.etcd.write(self.transaction(batch).await?).await?;
            if conflicts.is_empty() {
                return Ok(());
            }
            // The next attempt reads these again. A conflict on any other key means that it was created meanwhile.
            for key in conflicts {
                if key != NODE_PORTS_KEY && self.confirmed.remove(&key).is_none() {
                    return Err(changed(&format!("{} was created", Name::parse(&key).unwrap_or_default())));
                }
            }
        }
        Err(changed("the namespaces, CRDs, volumes or node ports kept changing"))
    }

    /// Builds the etcd transaction that recreates a batch of deleted objects, without sending it.
    ///
    /// The writes bypass the API server, so they also allocate each Service's cluster IPs and node ports. Fails if a
    /// node port was taken, or if a namespace, CRD or volume that the batch needs is no longer as planned.
    async fn transaction(&mut self, batch: &[&Name]) -> Result<Vec<KeyWrite>> {
        // The operation, expected revision and value, by key. Revision 0 requires that the key does not exist.
        let mut writes = BTreeMap::new();
        let mut ports = Vec::new();
        for name in batch {
            writes.insert(name.key(), (Operation::Put, 0, self.value(name)?));

            // The object's namespace and CRD, and below, a claim's volume.
            let mut dependencies: Vec<Name> = name.containers().collect();
            match &self.world.past[*name].details {
                Details::Service { addresses, node_ports, .. } => {
                    ports.extend(node_ports);
                    for address in addresses.iter().copied() {
                        let key = allocators::ip_name(address).key();
                        let value = allocators::ip_address(address, name)?;
                        writes.insert(key, (Operation::Put, 0, value));
                    }
                }
                Details::BoundClaim { volume } if self.plan.verdicts[*name] == Verdict::Restore => {
                    dependencies.push(volume.clone());
                }
                _ => {}
            }

            // The transaction must fail if a dependency outside the batch changes first.
            for dependency in dependencies.iter().filter(|dependency| !batch.contains(dependency)) {
                let revision = self.revision_if_unchanged(dependency).await?;
                writes.insert(dependency.key(), (Operation::Check, revision, Vec::new()));
            }
        }

        // All node port allocations share one key, which is updated by compare-and-swap.
        if !ports.is_empty() {
            let mut allocated = NodePorts::read(&self.cluster.etcd).await?;
            for port in ports {
                if !allocated.is_free(port) {
                    return Err(changed(&format!("node port {port} was taken")));
                }
                allocated.allocate(port);
            }
            writes.insert(NODE_PORTS_KEY.into(), (Operation::Put, allocated.revision, allocated.encode()));
        }

        let to_key_write = |(key, (operation, expected_revision, value)): (String, (Operation, _, _))| KeyWrite {
            operation: operation.into(),
            key: key.into(),
            expected_revision,
            value,
            lease: 0,
        };
        Ok(writes.into_iter().map(to_key_write).collect())
    }

    fn value(&self, name: &Name) -> Result<Vec<u8>> {
        let (stored, keyring) = (self.values.get(name)?, &self.cluster.keyring);
        match &self.encryption_key {
            Some(key) if name.resource == "secrets" => keyring.encrypt(key, keyring.decrypt(&stored)?),
            _ if self.plan.verdicts[name] == Verdict::RestoreUnbound => unbind_claim(&stored),
            _ => Ok(stored),
        }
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

fn changed(what: &str) -> anyhow::Error {
    let error = Code::UndoIncomplete.error(format!("the undo stopped, because {what} while it ran"));
    error.hint("nothing was overwritten; run the command again to see and restore what is left").into()
}
