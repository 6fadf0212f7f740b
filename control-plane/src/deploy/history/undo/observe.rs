//! Reads what the running cluster has in place of the past objects, and what they depend on.

use super::allocators::{self, NodePorts};
use super::plan::World;
use super::{Cluster, Request, api};
use crate::deploy::backups::Site;
use crate::deploy::history::Name;
use crate::deploy::history::name::{CLAIMS, VOLUMES};
use crate::deploy::history::object::{Details, EBS_DRIVER, Object};
use crate::support::e2d_api::StoredKey;
use anyhow::Result;
use std::collections::BTreeMap;

/// Reads a Namespace, and all claims and volumes.
pub(super) async fn storage(cluster: &Cluster, namespace: &Name) -> Result<BTreeMap<Name, Object>> {
    let all = |resource| (Name::global(resource, "").key(), Name::global(resource, "~").key());
    read(cluster, [(namespace.key(), namespace.key()), all(CLAIMS), all(VOLUMES)]).await
}

/// Reads [`World::live`].
pub(super) async fn live(cluster: &Cluster, world: &World) -> Result<BTreeMap<Name, Object>> {
    read(cluster, ranges(world).into_values()).await
}

async fn read(cluster: &Cluster, ranges: impl IntoIterator<Item = (String, String)>) -> Result<BTreeMap<Name, Object>> {
    let mut live = BTreeMap::new();
    for (first, last) in ranges {
        let collect = |stored: &StoredKey| {
            if let Some(name) = std::str::from_utf8(&stored.key).ok().and_then(Name::parse) {
                live.insert(name.clone(), Object::decode(&name, stored.mod_revision, &stored.value, &cluster.keyring));
            }
        };
        cluster.etcd.scan(&first, &last, collect).await?;
    }
    Ok(live)
}

pub(super) async fn refresh(site: &impl Site, cluster: &Cluster, request: &Request, world: &mut World) -> Result<()> {
    world.live = live(cluster, world).await?;
    if world.past.keys().any(|name| name.resource == "services") {
        world.node_ports = NodePorts::read(&cluster.etcd).await?;
        world.service_cidrs = api::service_cidrs(&cluster.api).await?;
    }
    for (name, object) in world.past.iter().filter(|(name, _)| !world.live.contains_key(name)) {
        let Details::Volume { disk, .. } = &object.details else { continue };
        let checked = match disk {
            Some((driver, id)) if driver == EBS_DRIVER => site.has_ebs_volume(id).await?,
            _ => None,
        };
        let exists = checked.or(request.existing_disks.contains(&name.name).then_some(true));
        world.disks.extend(exists.map(|exists| (name.clone(), exists)));
    }
    Ok(())
}

/// Returns the first and the last key to read, for each resource and namespace.
fn ranges(world: &World) -> BTreeMap<String, (String, String)> {
    let mut ranges = BTreeMap::new();
    for (name, object) in &world.past {
        let mut needed: Vec<Name> = name.containers().chain([name.clone()]).collect();
        needed.extend(object.owners.iter().filter_map(|uid| world.owners.get(uid)).cloned());
        match &object.details {
            Details::Service { addresses, .. } => needed.extend(addresses.iter().copied().map(allocators::ip_name)),
            Details::BoundClaim { volume } => needed.push(volume.clone()),
            Details::Volume { claim, .. } => {
                // Any other volume may use the same disk.
                needed.extend(["", "~"].map(|bound| Name::global(&name.resource, bound)));
                needed.extend(claim.iter().map(|(claim, _)| claim.clone()));
            }
            Details::None | Details::StatefulSet(_) | Details::UnfinishedJob | Details::Crd { .. } => {}
        }
        for name in needed {
            let (first, last) = ranges.entry(name.key_prefix()).or_insert_with(|| (name.key(), name.key()));
            (*first, *last) = (name.key().min(first.clone()), name.key().max(last.clone()));
        }
    }
    ranges
}
