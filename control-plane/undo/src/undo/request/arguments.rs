//! The arguments of `undo`, apart from those that select the cluster.

use crate::undo::check::pin::Pin;
use crate::undo::request::{Options, Request, When};
use crate::{Commands, Filter, LabelSelector, Point, Window};
use clap::Args;
use e2d_terminal::conventions::Flags as _;
use e2d_terminal::time;

#[derive(Debug, Args)]
#[group(id = "point", multiple = false)]
pub struct PointArguments {
    /// Point in time, such as '10m ago' or 2026-11-22T03:00:00Z (RFC 3339)
    #[arg(long, value_name = "TIME", value_parser = time::checked, allow_hyphen_values = true)]
    at: Option<String>,
    /// etcd revision; the state includes the change that `history` shows with this number
    #[arg(long, value_name = "NUMBER", value_parser = clap::value_parser!(i64).range(1..))]
    revision: Option<i64>,
}

impl PointArguments {
    pub fn point(&self) -> Option<Point> {
        self.at.clone().map(Point::Time).or(self.revision.map(Point::Revision))
    }
}

#[derive(Debug, Args)]
#[expect(clippy::struct_excessive_bools, reason = "independent flags")]
pub struct Arguments {
    /// Objects, such as namespace/shop or `secret a b`; with --since, also kinds, such as secrets,configmaps
    #[arg(value_name = "KIND[/NAME]")]
    objects: Vec<String>,
    /// Namespace of the objects or the Helm release [default: default for names, otherwise all]
    #[arg(long, short)]
    namespace: Option<String>,
    /// With --since, select the objects that had these labels, such as app=web
    #[arg(long, short = 'l', value_name = "LABELS")]
    selector: Option<LabelSelector>,
    /// Undo the uninstall of this Helm release; with --since, select its objects
    #[arg(long, value_name = "NAME", conflicts_with_all = ["objects", "point"])]
    helm_release: Option<String>,
    /// Undo the deletions after this time, such as 10m or 2026-11-22T03:00:00Z
    #[arg(long, value_name = "TIME", value_parser = time::checked, allow_hyphen_values = true, conflicts_with = "point")]
    since: Option<String>,
    /// End of that window [default: now]
    #[arg(long, value_name = "TIME", value_parser = time::checked, allow_hyphen_values = true, requires = "since")]
    until: Option<String>,
    /// Give the window as etcd revisions, including both
    #[arg(long, value_name = "FIRST..LAST", conflicts_with_all = ["since", "until", "point"])]
    revisions: Option<Window>,
    #[command(flatten)]
    point: PointArguments,
    /// Also revert the edited fields, through the API; without a time, the object's last edit
    #[arg(long)]
    revert: bool,
    /// With --revert, only put back the fields that the edits removed
    #[arg(long, requires = "revert")]
    removed_only: bool,
    /// Also remove the objects that were created in the window, except namespaces, CRDs, claims and volumes
    #[arg(long)]
    delete_created: bool,
    /// Keep the edits of this field manager; repeatable
    #[arg(long, value_name = "NAME", requires = "revert")]
    ignore_manager: Vec<String>,
    /// Restore the named objects without their owners
    #[arg(long)]
    orphan: bool,
    /// Overwrite objects that were recreated after their deletion
    #[arg(long)]
    replace: bool,
    /// Restore the other objects even if some are refused
    #[arg(long)]
    skip_refused: bool,
    /// Give a claim whose disk is gone or unconfirmed a new, empty volume, and keep a newer claim of the same name
    #[arg(long)]
    empty_volumes: bool,
    /// Confirm that the disk of this deleted volume exists, if it is not on EBS; repeatable
    #[arg(long, value_name = "VOLUME")]
    disk_exists: Vec<String>,
    /// Take back this undo, which wrote these revisions; each undo prints that command
    #[arg(long, value_name = "FIRST..LAST", conflicts_with = "since")]
    take_back: Option<Window>,
    /// Refuse if the plan is no longer that of the preview that printed this ID
    #[arg(long, value_name = "ID")]
    plan_id: Option<Pin>,
    /// Preview without changing anything (the default)
    #[arg(dry_run_flag())]
    dry_run: bool,
    /// Write the objects
    #[arg(yes_flag())]
    yes: bool,
}

impl Arguments {
    /// Fails with the message of a usage error.
    pub fn request(&self, commands: Commands) -> Result<Request, String> {
        let mut filter = Filter::parse(&self.objects, self.namespace.clone())?;
        filter.labels.clone_from(&self.selector);
        filter.helm_release.clone_from(&self.helm_release);

        let when = self.when();
        let is_named = filter.has_names() || self.helm_release.is_some();
        if is_named {
            filter.namespace.get_or_insert_with(|| "default".into());
        } else if self.since.is_none() && self.revisions.is_none() {
            let has_file = commands.source_flags.iter().any(|flag| flag == "--file");
            let file_remark = if has_file { " (-f is the cluster file, not a manifest)" } else { "" };
            return Err(format!(
                "expected an object as KIND/NAME or KIND NAME, --since TIME, or --helm-release NAME{file_remark}; to \
                 find the mistake, run {}",
                commands.summary()
            ));
        }
        if filter.has_names() && self.selector.is_some() {
            return Err("pass either names or a selector, not both".into());
        }
        if self.revert && filter.patterns.len() > 1 && matches!(when, When::Unspecified) {
            return Err("to revert several objects, pass --since or --at".into());
        }
        if self.delete_created && self.since.is_none() && self.revisions.is_none() {
            return Err(format!("--delete-created needs --since or --revisions; see {}", commands.summary()));
        }
        if !self.ignore_manager.is_empty() && self.since.is_none() && self.revisions.is_none() {
            return Err("--ignore-manager needs --since or --revisions".into());
        }
        if self.orphan && !filter.has_names() {
            return Err("--orphan needs objects as KIND/NAME".into());
        }
        if self.take_back.is_some() && matches!(when, When::Unspecified) {
            return Err(
                "--take-back needs the --revision or --revisions of the undo; use the command that it printed".into()
            );
        }

        let options = Options {
            revert: self.revert,
            removed_only: self.removed_only,
            delete_created: self.delete_created,
            orphan: self.orphan,
            replace: self.replace,
            skip_refused: self.skip_refused,
            empty_volumes: self.empty_volumes,
        };
        Ok(Request {
            filter,
            when,
            options,
            existing_disks: self.disk_exists.clone(),
            ignored_managers: self.ignore_manager.clone(),
            take_back: self.take_back,
            removed: std::collections::BTreeSet::new(),
            pin: self.plan_id.clone(),
            is_confirmed: self.yes && !self.dry_run,
            commands,
        })
    }

    fn when(&self) -> When {
        match (self.point.point(), &self.since, self.revisions) {
            (Some(point), ..) => When::At(point),
            (_, Some(since), _) => When::Times { since: since.clone(), until: self.until.clone() },
            (.., Some(window)) => When::Revisions(window),
            _ => When::Unspecified,
        }
    }
}
