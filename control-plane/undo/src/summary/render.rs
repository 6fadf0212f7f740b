//! Formats the bursts as text.

use super::Item;
use crate::name::{CLAIMS, VOLUMES};
use crate::{Name, objects};

const MAX_SHOWN: usize = 3;

/// Formats each burst as a paragraph.
pub fn describe(items: &[Item]) -> String {
    let paragraphs = items.chunk_by(|one, next| one.command == next.command).map(|burst| {
        let lines: String = burst.iter().map(Item::describe).collect();
        let origin = if burst[0].has_undo { "  These include the changes of an earlier undo.\n" } else { "" };
        format!("{lines}{origin}  undo: `{}`\n", burst[0].command)
    });
    paragraphs.collect::<Vec<_>>().join("\n")
}

impl Item {
    fn describe(&self) -> String {
        let place = if self.namespaces.is_empty() {
            "cluster-wide".into()
        } else {
            format!("in {}", first_few(self.namespaces.iter()))
        };

        let mut names: Vec<&Name> = self.objects.iter().collect();
        names.sort_by_key(|name| prominence(name));

        let Self { time, event, .. } = self;
        format!("{time:.0}  {} {event} {place}\n  {}\n", objects(names.len()), first_few(names.iter()))
    }
}

/// Lower values are shown first: what explains the rest, and then what does the most harm.
fn prominence(name: &Name) -> u8 {
    let is_cluster_rbac = matches!(name.resource.as_str(), "clusterroles" | "clusterrolebindings");
    match name.resource.as_str() {
        _ if name.is_container() => 0,
        _ if is_cluster_rbac && name.name.contains("cluster-admin") => 1,
        CLAIMS | VOLUMES => 2,
        _ if is_cluster_rbac && name.name.starts_with("system:") => 3,
        _ => 4,
    }
}

pub(super) fn first_few(mut items: impl ExactSizeIterator<Item: ToString>) -> String {
    let shown: Vec<String> = items.by_ref().take(MAX_SHOWN).map(|item| item.to_string()).collect();
    match items.len() {
        0 => shown.join(", "),
        rest => format!("{} and {rest} more", shown.join(", ")),
    }
}
