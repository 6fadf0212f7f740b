//! Holds the stored values of an undo's past objects, and derives what is written from them. Does no I/O but its spool's.

use crate::change::is_person;
use crate::document::{self, Inverse};
use crate::edit::remove_owner;
use crate::object::Object;
use crate::spool::{Span, Spool};
use crate::timeline::Edit;
use crate::undo::plan::World;
use crate::{Keyring, Name};
use anyhow::{Context as _, Result};
use serde_json::Value;
use std::collections::BTreeMap;

pub(in crate::undo) struct Values {
    pub(in crate::undo) keyring: Keyring,
    pub(in crate::undo) spool: Spool,
    pub(in crate::undo) spans: BTreeMap<Name, Span>,
    /// The selected edits of each object, oldest first.
    pub(in crate::undo) edits: BTreeMap<Name, Vec<Edit>>,
}

impl Values {
    pub(in crate::undo) fn insert(&mut self, name: &Name, value: &[u8]) -> Result<()> {
        self.spans.insert(name.clone(), self.spool.push(value)?);
        Ok(())
    }

    pub(in crate::undo) fn size(&self, name: &Name) -> usize {
        self.spans[name].length
    }

    pub(in crate::undo) fn get(&self, name: &Name) -> Result<Vec<u8>> {
        self.spool.get(self.spans[name])
    }

    pub(in crate::undo) fn plain(&self, name: &Name) -> Result<Vec<u8>> {
        self.plain_at(name, self.spans[name])
    }

    fn plain_at(&self, name: &Name, span: Span) -> Result<Vec<u8>> {
        Ok(self.keyring.decrypt(name, &self.spool.get(span)?)?.into_owned())
    }

    pub(in crate::undo) fn document(&self, name: &Name) -> Result<Value> {
        self.document_at(name, self.spans[name])
    }

    fn document_at(&self, name: &Name, span: Span) -> Result<Value> {
        document::parse(&self.plain_at(name, span)?)
    }

    /// Edits a past object's value, and keeps its encryption.
    pub(in crate::undo) fn edit(&mut self, name: &Name, change: impl FnOnce(&[u8]) -> Result<Vec<u8>>) -> Result<()> {
        let edited = self.keyring.edit(name, &self.get(name)?, change)?;
        self.insert(name, &edited)
    }

    /// Returns what reverts an object, as far as the request asks for that.
    pub(in crate::undo) fn inverse(&self, world: &World, name: &Name) -> Result<Inverse> {
        let inverse = self.whole_inverse(world, name)?;
        Ok(if world.options.removed_only { inverse.of_removals() } else { inverse })
    }

    /// Returns the inverse of an object's selected edits, or else the way back to its past state.
    fn whole_inverse(&self, world: &World, name: &Name) -> Result<Inverse> {
        let edits = self.edits.get(name).filter(|_| !world.has_successor(name));
        if let Some((last, earlier)) = edits.and_then(|edits| edits.split_last()) {
            let mut inverse =
                Inverse::of_edit(self.document_at(name, last.before)?, self.document_at(name, last.after)?);
            for edit in earlier.iter().rev() {
                inverse.add_earlier(self.document_at(name, edit.before)?, self.document_at(name, edit.after)?);
            }
            return Ok(inverse);
        }

        let observed = world.overwritten.get(name).with_context(|| format!("{name} has no edit to revert"))?;
        let live = document::parse(&self.keyring.decrypt(name, observed)?)?;
        let past = self.document(name)?;
        Ok(if world.inherits(name) {
            Inverse::to_successor(&past, &live, &is_person)
        } else {
            Inverse::to_state(past, &live)
        })
    }

    /// Takes the selected edits out of the past objects.
    pub(in crate::undo) fn take_out_edits(&mut self, world: &mut World) -> Result<()> {
        let first_edits: Vec<(Name, Edit)> =
            self.edits.iter().filter_map(|(name, edits)| Some((name.clone(), *edits.first()?))).collect();

        for (name, first) in first_edits {
            let last = self.document(&name).map(document::content);

            // The API server merges the revert of an object that exists.
            let merged = if world.only_edited.contains(&name) { None } else { self.merged(world, &name, &first) };
            match merged {
                Some(value) => self.insert(&name, &value)?,
                None => drop(self.spans.insert(name.clone(), first.before)),
            }

            if !world.only_edited.contains(&name)
                && let (Ok(last), Ok(restored)) = (last, self.document(&name).map(document::content))
            {
                world
                    .restored_fields
                    .insert(name.clone(), document::diff(&last, &restored, name.resource == "secrets"));
            }

            let object = Object::decode(&name, first.previous_revision, &self.get(&name)?, &self.keyring);
            world.past.insert(name, object);
        }
        Ok(())
    }

    /// Returns a deleted object's last state without the edits, as JSON. Returns `None` if the state before the first
    /// edit is the same, or if that has to do because the last one cannot be converted.
    fn merged(&self, world: &World, name: &Name, first: &Edit) -> Option<Vec<u8>> {
        let mut unedited = self.document_at(name, first.before).ok()?;
        let last = document::parse_strictly(&self.plain(name).ok()?).ok()?;

        let content = self.inverse(world, name).ok()?.apply(&last).content;
        if content == document::content(unedited.clone()) {
            return None;
        }

        let mut merged = document::with_content(last, content);
        let managers = document::remove(&mut unedited["metadata"], "managedFields");
        document::set(&mut merged["metadata"], "managedFields", managers);
        self.keyring.encrypt_like(name, &self.get(name).ok()?, merged.to_string().into_bytes()).ok()
    }

    /// Removes the owner references that would make the garbage collector delete a restored object again.
    pub(in crate::undo) fn drop_fatal_owners(&mut self, world: &mut World) -> Result<()> {
        let fatal: Vec<_> =
            world.past.keys().filter_map(|name| Some((name.clone(), world.fatal_owners(name)?))).collect();

        for (name, (uids, remark)) in fatal {
            for uid in &uids {
                self.edit(&name, |plain| remove_owner(plain, uid))?;
            }

            let object = Object::decode(&name, world.past[&name].revision, &self.get(&name)?, &self.keyring);
            world.past.insert(name.clone(), object);
            world.remarks.insert(name, remark);
        }
        Ok(())
    }
}
