//! What the operator asks an undo for, and the command lines that ask for it again.

pub(super) mod arguments;

use super::{Pin, refused};
use crate::Point;
use crate::name::{CLAIMS, VOLUMES};
use crate::{Backups, Commands, Filter, Name, Pattern, Window};
use anyhow::Result;
use std::collections::BTreeSet;
use std::fmt;

#[derive(Clone, Default)]
pub struct Request {
    pub(crate) filter: Filter,
    pub(crate) when: When,
    pub(crate) options: Options,
    /// The volumes whose disks the operator has confirmed to exist.
    pub(crate) existing_disks: Vec<String>,
    /// The field managers whose edits stay.
    pub(crate) ignored_managers: Vec<String>,
    /// The revisions that this undo has written. If they are given, their changes are undone instead.
    pub(crate) take_back: Option<Window>,
    /// While an undo is taken back, those of its objects that it has removed.
    pub(crate) removed: BTreeSet<Name>,
    pub(crate) pin: Option<Pin>,
    /// Whether the operator has allowed changes.
    pub(crate) is_confirmed: bool,
    pub(crate) commands: Commands,
}

#[derive(Clone, Copy, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent flags")]
pub(crate) struct Options {
    pub(crate) revert: bool,
    pub(crate) removed_only: bool,
    pub(crate) delete_created: bool,
    pub(crate) orphan: bool,
    pub(crate) replace: bool,
    pub(crate) skip_refused: bool,
    pub(crate) empty_volumes: bool,
}

#[derive(Clone, Default)]
pub(crate) enum When {
    /// Whenever the named objects or the Helm release were deleted.
    #[default]
    Unspecified,
    At(Point),
    Times {
        since: String,
        until: Option<String>,
    },
    Revisions(Window),
}

/// A [`When`] with fixed revisions.
#[derive(Clone, Copy, Debug)]
pub(super) enum Range {
    /// The named objects return to this revision.
    At(i64),
    /// The changes in this window are undone.
    Window(Window),
}

impl Range {
    pub(super) fn start(self) -> i64 {
        match self {
            Self::At(revision) => revision,
            Self::Window(window) => window.after,
        }
    }
}

impl fmt::Display for Range {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Window(Window { after, until }) if after < until => write!(f, "revisions {} to {until}", after + 1),
            _ => write!(f, "revision {}", self.start()),
        }
    }
}

impl Request {
    /// Returns a confirmed request to undo the deletions of the objects that the filter names.
    pub fn confirmed(filter: Filter) -> Self {
        Self { filter, is_confirmed: true, ..Self::default() }
    }

    pub(super) fn in_epoch(&self, backups: &Backups) -> Self {
        Self { commands: self.commands.in_epoch(backups.epoch.clone()), ..self.clone() }
    }

    /// Returns the request that undoes what this one has written to its objects.
    pub(super) fn inverse(&self, restored: &BTreeSet<Name>, removed: BTreeSet<Name>, written: Window) -> Self {
        Self {
            filter: Filter { undone: Some(restored | &removed), ..Filter::default() },
            removed,
            when: When::Revisions(written),
            options: Options { revert: true, removed_only: false, delete_created: true, orphan: false, ..self.options },
            take_back: None,
            commands: self.commands.in_epoch(None),
            ..self.clone()
        }
    }

    /// Returns the command that previews this request for all objects.
    pub(super) fn without_filter(&self, window: Window) -> String {
        let options = Options { orphan: false, ..self.options };
        Self { filter: Filter::default(), options, ..self.clone() }.preview(Range::Window(window), &[])
    }

    /// Returns the command that previews this request with more names, if one command can have them all.
    pub(super) fn with_names(&self, names: &BTreeSet<Name>, range: Option<Range>) -> Option<String> {
        let is_in_scope = |name: &Name| name.namespace.is_none() || name.namespace == self.filter.namespace;
        let needs_range = self.options.revert || self.options.delete_created || self.take_back.is_some();
        if !self.filter.has_names() || !names.iter().all(is_in_scope) || (needs_range && range.is_none()) {
            return None;
        }

        let mut request = self.clone();
        request.filter.patterns.extend(names.iter().filter_map(|name| name.argument().parse().ok()));
        Some(request.command(range, &[]))
    }

    /// Returns this request as a command without `--yes` that selects the same objects whatever happens meanwhile.
    pub(super) fn preview(&self, range: Range, extra_flags: &[&str]) -> String {
        self.command(Some(range), extra_flags)
    }

    fn command(&self, range: Option<Range>, extra_flags: &[&str]) -> String {
        let mut arguments = self.filter.arguments();
        match range {
            Some(Range::At(revision)) => arguments.extend(["--revision".into(), revision.to_string()]),
            Some(Range::Window(window)) => arguments.extend(window.arguments()),
            None => {}
        }
        for volume in &self.existing_disks {
            arguments.extend(["--disk-exists".into(), volume.clone()]);
        }

        let switches = [
            ("--revert", self.options.revert),
            ("--removed-only", self.options.removed_only),
            ("--delete-created", self.options.delete_created),
            ("--orphan", self.options.orphan),
            ("--replace", self.options.replace),
            ("--skip-refused", self.options.skip_refused),
            ("--empty-volumes", self.options.empty_volumes),
        ];
        for (flag, is_set) in switches {
            if is_set {
                arguments.push(flag.into());
            }
        }
        for manager in &self.ignored_managers {
            arguments.extend(["--ignore-manager".into(), manager.clone()]);
        }
        if let Some(written) = self.take_back {
            arguments.extend(["--take-back".into(), written.to_string()]);
        }
        self.commands.control_plane("undo", &arguments, extra_flags)
    }

    /// Like [`Self::preview`], but keeps `--yes`.
    pub(super) fn rerun(&self, range: Range, extra_flags: &[&str]) -> String {
        let mut flags = extra_flags.to_vec();
        if self.is_confirmed {
            flags.push("--yes");
        }
        self.preview(range, &flags)
    }

    /// Returns the named objects. Only kinds whose claims can be found by name have their resource set.
    pub(super) fn storage_targets(&self) -> Vec<Name> {
        if !self.filter.has_names() {
            let is_whole_namespace =
                self.filter.patterns.is_empty() && self.filter.labels.is_none() && self.filter.helm_release.is_none();
            return match &self.filter.namespace {
                Some(namespace) if is_whole_namespace => vec![Name::global("namespaces", namespace)],
                _ => Vec::new(),
            };
        }

        let resolve = |pattern: &Pattern| {
            let global = |resource| Name::global(resource, pattern.name.as_deref().unwrap_or_default());
            let namespaced = |resource| Name { namespace: self.filter.namespace.clone(), ..global(resource) };

            let candidates = [global("namespaces"), global(VOLUMES), namespaced(CLAIMS), namespaced("statefulsets")];
            candidates.into_iter().find(|candidate| pattern.matches(candidate)).unwrap_or_else(|| namespaced(""))
        };
        self.filter.patterns.iter().map(resolve).collect()
    }

    /// Returns the named objects among `names`. `missing` completes the error for one that is not.
    pub(super) fn find<'a>(&self, names: impl Iterator<Item = &'a Name>, missing: &str) -> Result<BTreeSet<Name>> {
        let candidates: Vec<&Name> = names.filter(|name| self.mentions(name)).collect();
        self.filter.patterns.iter().map(|pattern| self.find_one(pattern, &candidates, missing)).collect()
    }

    /// Returns whether one of the request's names is not among these, in any namespace.
    pub(super) fn has_unknown_name(&self, names: &BTreeSet<Name>) -> bool {
        self.filter.patterns.iter().any(|pattern| !names.iter().any(|name| pattern.matches(name)))
    }

    /// Returns whether the request names the object, in any namespace.
    pub(super) fn mentions(&self, name: &Name) -> bool {
        self.filter.patterns.iter().any(|pattern| pattern.name.as_ref() == Some(&name.name) && pattern.matches(name))
    }

    /// As in kubectl, a built-in resource takes precedence over a custom one.
    fn find_one(&self, pattern: &Pattern, names: &[&Name], missing: &str) -> Result<Name> {
        let matching = names.iter().copied().filter(|name| pattern.matches(name));
        let (mut found, elsewhere): (Vec<&Name>, Vec<&Name>) =
            matching.partition(|name| name.namespace.is_none() || name.namespace == self.filter.namespace);
        if found.iter().any(|name| name.crd().is_none()) {
            found.retain(|name| name.crd().is_none());
        }

        let undo = |name| self.commands.undo(name, &[]);
        let (problem, hint) = match (&found[..], elsewhere.first()) {
            ([only], _) => return Ok((*only).clone()),
            ([one, other, ..], _) => {
                ("is ambiguous".into(), format!("name its API group: {} or {}", undo(one), undo(other)))
            }
            ([], Some(other)) => {
                let namespace = self.filter.namespace.as_deref().unwrap_or_default();
                (
                    format!("in namespace {namespace} {missing}"),
                    format!("for the one in another namespace, run {}", undo(other)),
                )
            }
            ([], None) => (missing.into(), self.search_hint()),
        };
        Err(refused(format!("{pattern} {problem}"), &hint))
    }

    pub(super) fn search_hint(&self) -> String {
        let history = self.commands.control_plane("history", &[], &["--deleted"]);
        format!("pass a time at which it existed with --at, or look for it with {history}")
    }
}
