//! Replaces the IDs in decisions with names, including those of members that have been removed. Pure.

use super::Event;
use crate::node::journal::Note;
use crate::proto::StatusReply;
use crate::status::names::{NEEDS_ID, SUFFIX_DIGITS, is_id, is_named, split};
use e2d_core::base::id::Digest;
use std::collections::BTreeMap;

/// As in `e2d snapshot list`.
const SNAPSHOT_DIGITS: usize = 12;

/// Short names by member ID, node ID and etcd member name.
#[derive(Debug, Default)]
pub(crate) struct DisplayNames(BTreeMap<String, String>);

impl DisplayNames {
    /// Maps the node IDs, member IDs and full member names in the status and the events to short display names.
    ///
    /// A full name is a label, a dash and the node ID. It is shortened to the label, plus the start of the node ID if
    /// that is ambiguous. A name of any other form is kept.
    pub(super) fn of(status: &StatusReply, events: &[Event]) -> Self {
        let mut ids_and_names = vec![(status.node.clone(), status.name.clone())];
        ids_and_names.extend(status.peers.iter().map(|peer| (peer.node.clone(), peer.name.clone())));
        ids_and_names.extend(status.members.iter().map(|member| (member.id.clone(), member.name.clone())));
        // The events also name members that have since been removed.
        for event in events {
            if let Some(Note::Member { id, name }) = event.entry.note() {
                ids_and_names.push((id, name));
            }
        }
        ids_and_names.retain(|(id, name)| !id.is_empty() && !name.is_empty());

        let is_live =
            |node: &str| node == status.node || status.peers.iter().any(|peer| peer.alive && peer.node == node);
        let mut names = BTreeMap::new();
        for (id, name) in &ids_and_names {
            let Some((label, node)) = split(name) else {
                names.insert(id.clone(), name.clone());
                continue;
            };

            // A replacement often reuses the label. Among nodes that share one, only a sole live node gets no suffix.
            let all = ids_and_names.iter().filter_map(|(_, name)| split(name));
            let mut namesakes = all.filter(|(other_label, other)| *other_label == label && *other != node);
            let needs_suffix = namesakes.any(|(_, other)| is_live(other) || !is_live(node));
            let short = if needs_suffix { format!("{label}-{}", &node[..SUFFIX_DIGITS]) } else { label.to_owned() };
            names.extend([id.as_str(), node, name.as_str()].map(|key| (key.to_owned(), short.clone())));
        }
        Self(names)
    }

    pub(crate) fn get(&self, id: &str) -> Option<&str> {
        self.0.get(id).map(String::as_str)
    }

    /// Returns the display names of all the members, past and present, that `text` names.
    pub(crate) fn matching(&self, text: &str) -> Vec<&str> {
        let entries = self.0.iter().filter(|(key, shown)| *shown == text || is_named(key, text));
        entries.map(|(_, shown)| shown.as_str()).collect()
    }

    /// Replaces the known IDs in `text`, and abbreviates snapshot IDs.
    pub(crate) fn apply(&self, text: &str) -> String {
        let needs_ids = NEEDS_ID.iter().any(|command| text.contains(command));

        let mut named = String::new();
        for piece in text.split_inclusive(is_separator) {
            let word = piece.trim_end_matches(is_separator);
            let is_in_command = named.matches('`').count() % 2 == 1;
            match self.get(word) {
                _ if is_in_command || named.ends_with(" ID ") => named += word,
                Some(name) if needs_ids && is_id(word) => named.extend([name, " (", word, ")"]),
                Some(name) => named += name,
                None if word.parse::<Digest>().is_ok() => named += &word[..SNAPSHOT_DIGITS],
                None => named += word,
            }
            named += &piece[word.len()..];
        }

        // A member and its node have the same name.
        for name in self.0.values() {
            named = named.replace(&format!("as {name}, member {name}"), &format!("as member {name}"));
            named = named.replace(&format!("learner {name} on node {name} "), &format!("learner {name} "));
        }
        named
    }
}

/// Returns whether a character ends a name or an ID in a message.
pub(super) fn is_separator(character: char) -> bool {
    " ,;:()".contains(character)
}
