//! Reads what the running cluster has in place of the past objects, and what they depend on.

pub(super) mod allocators;
pub(super) mod blockers;
pub(super) mod claim_users;
pub(super) mod created;
mod edits;
pub(super) mod operators;

use super::cluster::api;
use super::past::values::Values;
use super::plan::World;
use super::{Cluster, Request};
use crate::Name;
use crate::e2d_api::StoredKey;
use crate::host::Disks;
use crate::name::{CLAIMS, VOLUMES};
use crate::object::{Details, Object};
use allocators::NodePorts;
use anyhow::Result;
use jiff::Timestamp;
use std::collections::{BTreeMap, BTreeSet};

type Objects = BTreeMap<Name, Object>;

/// Reads all Namespaces, claims and volumes.
pub(super) async fn storage(cluster: &Cluster) -> Result<Objects> {
    read(cluster, &["namespaces", CLAIMS, VOLUMES], &BTreeSet::new()).await
}

/// Reads [`World::live`]. It has all claims and volumes, because any of them may use a past object's disk.
pub(super) async fn live(cluster: &Cluster, world: &World) -> Result<Objects> {
    let mut names: BTreeSet<Name> = world.created.keys().cloned().collect();
    let helm_revisions = world.helm_changes.values().filter_map(|change| change.revision.as_ref());
    names.extend(helm_revisions.map(|revision| revision.next_record.clone()));

    for (name, object) in &world.past {
        names.insert(name.clone());
        names.extend(name.containers());
        names.extend(name.next_helm_record());
        for owner in object.owners.iter().filter_map(|uid| world.owners.get(uid)) {
            names.insert(owner.clone());
            names.extend(owner.containers());
        }
        if let Details::Service { addresses, .. } = &object.details {
            names.extend(addresses.iter().copied().map(allocators::ip_name));
        }
    }
    read(cluster, &[CLAIMS, VOLUMES], &names).await
}

async fn read(cluster: &Cluster, resources: &[&str], names: &BTreeSet<Name>) -> Result<Objects> {
    let mut live = Objects::new();
    let mut collect = |name: Name, stored: &StoredKey| {
        let object = Object::decode(&name, stored.mod_revision, &stored.value, &cluster.keyring);
        live.insert(name, object);
    };

    cluster.etcd.get_many(names, &mut collect).await?;
    for resource in resources {
        cluster.etcd.objects(&Name::global(resource, "").key(), &mut collect).await?;
    }
    Ok(live)
}

pub(super) async fn refresh(
    cluster: &Cluster,
    disks: &dyn Disks,
    request: &Request,
    values: &Values,
    world: &mut World,
) -> Result<()> {
    world.now = Timestamp::now();
    world.live = live(cluster, world).await?;
    world.dependents = created::dependents(cluster, world).await?;
    world.edited_since = created::edited_since(cluster, values, world).await?;
    world.marked = operators::marked(cluster, world).await?;
    world.claim_users = claim_users::read(cluster, world).await?;
    edits::observe(cluster, values, world).await?;

    if world.past.keys().any(|name| name.resource == "services") {
        world.node_ports = NodePorts::read(&cluster.etcd).await?;
        world.service_cidrs = api::service_cidrs(&cluster.api).await?;
    }

    for (name, object) in world.past.iter().filter(|(name, _)| !world.live.contains_key(name)) {
        let Details::Volume { disk, .. } = &object.details else { continue };
        let checked = match disk {
            Some((driver, handle)) => disks.exists(driver, handle).await?,
            None => None,
        };
        let exists = checked.or(request.existing_disks.contains(&name.name).then_some(true));
        world.disks.extend(exists.map(|exists| (name.clone(), exists)));
    }
    Ok(())
}
