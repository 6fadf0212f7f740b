//! Replaces member and node IDs in messages with names. Pure.
//!
//! An etcd member name is the node's `--name` followed by its node ID. The first part is shown alone if it is unique.

use crate::proto::StatusReply;
use e2d_core::state::lineage::Lineage;
use std::collections::BTreeMap;

/// The number of hexadecimal digits in an ID.
const ID_DIGITS: usize = 16;
/// The digits of the node ID that distinguish nodes with the same `--name`.
pub(crate) const SUFFIX_DIGITS: usize = 4;
/// The prefixes after which an ID is replaced: nouns, and the start and separator of a list. Anywhere else, an ID may
/// be the argument of a command.
const PREFIXES: [&str; 6] = ["member ", "learner ", "node ", "from ", ": ", ", "];
/// Commands that take a member ID. A message that suggests one keeps its IDs.
pub(crate) const NEEDS_ID: [&str; 2] = ["--lost", "members remove"];

/// Member names by member ID and by node ID.
pub(super) struct Names(BTreeMap<String, String>);

impl Names {
    /// Collects the names that etcd and gossip report.
    pub(super) fn of(reply: &StatusReply) -> Self {
        let mut names = Self(BTreeMap::new());
        names.add(&reply.node, &reply.name);
        for peer in &reply.peers {
            names.add(&peer.node, &peer.name);
        }
        for member in &reply.members {
            names.add(&member.id, &member.name);
            names.add(split(&member.name).map_or("", |(_, node)| node), &member.name);
        }
        names
    }

    /// Adds the names from the lineage object, which is a node's only source of names after it restarts alone.
    pub(super) fn with(mut self, lineage: Option<&Lineage>) -> Self {
        let Some(lineage) = lineage else { return self };
        for initial_member in &lineage.claim.founders {
            self.add(&initial_member.node.to_string(), &initial_member.name);
        }
        for member in &lineage.members {
            if let Some(name) = member.node.and_then(|node| self.0.get(&node.to_string()).cloned()) {
                self.add(&member.member.to_string(), &name);
            }
        }
        self
    }

    fn add(&mut self, id: &str, name: &str) {
        if !id.is_empty() && !name.is_empty() {
            self.0.entry(id.to_owned()).or_insert_with(|| name.to_owned());
        }
    }

    fn shortest<'a>(&self, name: &'a str) -> &'a str {
        let Some((label, _)) = split(name) else { return name };
        let has_same_label =
            |other: &String| other != name && split(other).map_or(other.as_str(), |(of, _)| of) == label;
        if self.0.values().any(has_same_label) { name } else { label }
    }

    /// Replaces the known IDs in a message.
    pub(super) fn apply(&self, message: &str) -> String {
        let mut message = message.to_owned();
        if NEEDS_ID.iter().any(|command| message.contains(command)) {
            return message;
        }
        for (id, name) in &self.0 {
            if message.contains(id) {
                let name = self.shortest(name);
                for prefix in PREFIXES {
                    message = message.replace(&format!("{prefix}{id}"), &format!("{prefix}{name}"));
                }
                // A member and its node have the same name.
                message = message.replace(&format!("member {name} (node {name}, "), &format!("member {name} ("));
            }
        }
        message
    }
}

/// Splits a member name into the node's name and its ID.
pub(crate) fn split(name: &str) -> Option<(&str, &str)> {
    name.rsplit_once('-').filter(|(_, id)| is_id(id))
}

/// Returns whether `text` names this etcd member: by its node's name, optionally followed by the start of its node ID,
/// as `e2d why` and the status page show nodes that share a name.
pub fn is_named(member_name: &str, text: &str) -> bool {
    let Some((label, _)) = split(member_name) else { return member_name == text };
    let has_suffix = text.len() > label.len() + SUFFIX_DIGITS;
    text == label || (has_suffix && member_name.starts_with(text))
}

/// Returns whether `word` has the form of a member or node ID.
pub fn is_id(word: &str) -> bool {
    word.len() == ID_DIGITS && word.bytes().all(|byte| byte.is_ascii_hexdigit())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::status::health::tests::leader;

    #[test]
    fn known_ids_become_the_shortest_unique_name() {
        let mut reply = leader();
        (reply.members[1].id, reply.members[1].name) = ("a".repeat(16), "db-b-0000000000000002".into());
        for (message, expected) in [
            ("member aaaaaaaaaaaaaaaa (node 0000000000000002, URL) is down", "member db-b (URL) is down"),
            ("node 0000000000000003 is next", "node etcd-0000000000000003 is next"),
            ("member bbbbbbbbbbbbbbbb is unknown", "member bbbbbbbbbbbbbbbb is unknown"),
            ("no answer from: 0000000000000002, 0000000000000003", "no answer from: db-b, etcd-0000000000000003"),
            ("member aaaaaaaaaaaaaaaa needs --lost", "member aaaaaaaaaaaaaaaa needs --lost"),
            ("run `e2d defrag aaaaaaaaaaaaaaaa`", "run `e2d defrag aaaaaaaaaaaaaaaa`"),
        ] {
            assert_eq!(Names::of(&reply).apply(message), expected);
        }
    }
}
