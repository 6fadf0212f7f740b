//! Reads the objects that a deletion took from the backups.

use super::plan::World;
use super::{Cluster, Request, refused, storage};
use crate::deploy::history::name::{CLAIMS, PREFIX, VOLUMES};
use crate::deploy::history::object::{Details, Object};
use crate::deploy::history::{Name, Row};
use anyhow::{Context as _, Result};
use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::os::unix::fs::FileExt as _;

/// The stored values of past objects, in a temporary file that has no name.
pub(super) struct Values {
    file: File,
    end: u64,
    /// Each value's offset and length.
    spans: BTreeMap<Name, (u64, usize)>,
}

impl Values {
    pub(super) fn insert(&mut self, name: &Name, value: &[u8]) -> Result<()> {
        self.file.write_all_at(value, self.end).context("cannot write a temporary file; check TMPDIR")?;
        self.spans.insert(name.clone(), (self.end, value.len()));
        self.end += value.len() as u64;
        Ok(())
    }

    pub(super) fn size(&self, name: &Name) -> usize {
        self.spans[name].1
    }

    pub(super) fn get(&self, name: &Name) -> Result<Vec<u8>> {
        let mut value = vec![0; self.size(name)];
        self.file.read_exact_at(&mut value, self.spans[name].0)?;
        Ok(value)
    }
}

impl Request {
    /// Returns the target among `names`. As in kubectl, a built-in resource takes precedence over a custom one.
    pub(super) fn find<'a>(&self, names: impl Iterator<Item = &'a Name>, missing: &str) -> Result<Name> {
        let (mut found, elsewhere): (Vec<&Name>, Vec<&Name>) = names
            .filter(|name| self.target.matches(name))
            .partition(|name| name.namespace.as_ref().is_none_or(|namespace| *namespace == self.namespace));
        if found.iter().any(|name| name.crd().is_none()) {
            found.retain(|name| name.crd().is_none());
        }
        let (problem, hint) = match (&found[..], elsewhere.first()) {
            ([only], _) => return Ok((*only).clone()),
            ([one, other, ..], _) => ("is ambiguous".into(), format!("name its API group, as in `{one}` or `{other}`")),
            ([], Some(other)) => {
                (format!("in namespace {} {missing}", self.namespace), format!("did you mean `{other}`?"))
            }
            ([], None) => {
                let history = self.commands.list_deletions();
                (missing.into(), format!("see {history}, and pass a time at which it existed with --at"))
            }
        };
        Err(refused(format!("{} {problem}", self.target), &hint))
    }
}

/// Reads the object to undelete from the backups at `revision`, with everything that its deletion removes, and the
/// claims and volumes of those. Returns them decoded in `World::past`, and their stored bytes in `Values`.
///
/// Owner references point only from a dependent to its owner, so all objects are read to find the dependents.
pub(super) async fn read(cluster: &Cluster, request: &Request, revision: i64) -> Result<(World, Values)> {
    let file = tempfile::tempfile().context("cannot create a temporary file; check TMPDIR")?;
    let mut values = Values { file, end: 0, spans: BTreeMap::new() };
    let mut objects = BTreeMap::new();

    let add_row = |row: Row| {
        // Events expire with their etcd lease, and are never restored.
        if let Some(name) = row.name().filter(|name| name.resource != "events") {
            let value = row.value()?;
            values.insert(&name, &value)?;
            objects.insert(name.clone(), Object::decode(&name, row.mod_revision, &value, &cluster.keyring));
        }
        Ok(())
    };
    cluster.e2d.keys(&["list", PREFIX, "--values", &format!("--revision={revision}")], add_row).await?;

    let target = request.find(objects.keys(), &format!("did not exist at revision {revision}"))?;
    let is_unreadable =
        |(name, object): &(&Name, &Object)| name.namespace == target.namespace && object.problem.is_some();
    for (name, _) in objects.iter().filter(is_unreadable).filter(|(name, _)| **name != target) {
        e2d_terminal::output::note(&format!(
            "cannot read the past {name}, so it is left out even if {target} owned it"
        ));
    }

    // `select` keeps only the target and its dependents. `storage::complete` then adds claims whose deletion began
    // earlier, and may need any of the volumes for them.
    let volumes = objects.iter().filter(|(name, _)| name.resource == VOLUMES);
    let volumes = volumes.map(|(name, object)| (name.clone(), object.clone())).collect();
    let mut world = World { commands: request.commands.clone(), ..select(objects, target) };
    Box::pin(storage::complete(cluster, revision, &volumes, &mut world, &mut values)).await?;
    Ok((world, values))
}

/// Narrows all objects of a past revision down to `target` and what belongs to it, transitively: an owner's dependents,
/// the contents of a namespace or CRD, a claim's volume, and a `StatefulSet`'s claims.
///
/// The result has those in `past`, and the names of owners by UID in `owners`. Its live state is still empty.
pub(super) fn select(mut objects: BTreeMap<Name, Object>, target: Name) -> World {
    let by_uid: BTreeMap<&String, &Name> = objects.iter().map(|(name, object)| (&object.uid, name)).collect();
    let mut owners = BTreeMap::new();
    let mut children = BTreeMap::<Name, Vec<&Name>>::new();
    let claims: Vec<&Name> = objects.keys().filter(|name| name.resource == CLAIMS).collect();

    for (name, object) in &objects {
        // An object's parents are its namespace, its CRD, and those of its owners that existed at this revision.
        let existing_owners = object.owners.iter().filter_map(|uid| Some((uid.clone(), (*by_uid.get(uid)?).clone())));
        owners.extend(existing_owners.clone());
        for parent in existing_owners.map(|(_, owner)| owner).chain(name.containers()) {
            children.entry(parent).or_default().push(name);
        }
        if let Details::BoundClaim { volume } = &object.details {
            children.entry(name.clone()).or_default().push(volume);
        }
        if let Details::StatefulSet(templates) = &object.details {
            let claims_of_set = claims.iter().filter(|claim| templates.ordinal(name, claim).is_some());
            children.entry(name.clone()).or_default().extend(claims_of_set);
        }
    }

    // Walk down from the target. Each list of children is removed when it is visited, so cycles end.
    let mut selected = BTreeSet::new();
    let mut pending = vec![&target];
    while let Some(name) = pending.pop() {
        selected.insert(name.clone());
        pending.extend(children.remove(name).unwrap_or_default());
    }
    objects.retain(|name, _| selected.contains(name));

    // So far `owners` has only objects with a dependent. `storage::complete` later adds PVCs whose deletion began
    // earlier, and any selected object may own one.
    owners.extend(objects.iter().map(|(name, object)| (object.uid.clone(), name.clone())));
    World { target, past: objects, owners, ..World::default() }
}
