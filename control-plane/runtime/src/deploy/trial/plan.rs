//! The steps of a trial, and its decisions. Pure.

use super::assumptions::Assumption;
use super::report::{Entry, Verdict};
use crate::cluster::{Cluster, ClusterFile};
use crate::code::Code;
use anyhow::Result;
use camino::Utf8Path;
use control_plane_aws::Group;
use std::fmt;

/// Its value is the trial's ID.
const TAG: &str = "control-plane-trial";
const NOTHING_LEFT: &str = "the account has nothing of its cluster";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Step {
    Up,
    Doctor,
    Verify,
    Connect,
    Terminate,
    Grow,
    /// An `up` that gives the controllers a new launch template version.
    Change,
    Roll,
    Pause,
    Resume,
    /// The cleanup, which follows whatever step came last.
    Down,
}

pub(super) const STEPS: [Step; 13] = {
    use Step::{Change, Connect, Doctor, Grow, Pause, Resume, Roll, Terminate, Up, Verify};
    [Up, Doctor, Verify, Connect, Terminate, Grow, Change, Roll, Doctor, Pause, Resume, Doctor, Verify]
};

impl Step {
    /// An experiment has none.
    pub(super) fn command(self) -> &'static [&'static str] {
        match self {
            Self::Connect | Self::Terminate | Self::Grow => &[],
            Self::Up | Self::Change => &["up", "--yes"],
            Self::Doctor => &["doctor"],
            Self::Verify => &["verify"],
            Self::Roll => &["roll", "--force", "--yes"],
            Self::Pause => &["pause", "--yes"],
            Self::Resume => &["resume"],
            Self::Down => &["down", "--delete-backups", "--yes"],
        }
    }
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let words: Vec<&str> = self.command().iter().copied().filter(|word| *word != "--yes").collect();
        let remark = match self {
            Self::Connect => "connect by Elastic IP, and with IAM",
            Self::Terminate => "terminate a worker and a controller",
            Self::Grow => "create a Pod that needs a new worker",
            Self::Change => ", with 1 GiB more in `rootfs_size_gb`",
            _ => "",
        };
        write!(f, "{}{remark}", words.join(" "))
    }
}

/// The cleanup deletes backups and secrets, so a trial must be the one that creates them.
pub(super) fn check_unused(existing: &[String], cluster: &Cluster) -> Result<()> {
    let lasting =
        [("backup_replica", cluster.backup_replica.is_some()), ("backup_lock", cluster.backup_lock.is_some())];
    if let Some((field, _)) = lasting.into_iter().find(|(_, is_set)| *is_set) {
        let error = Code::TrialRefused.error(format!("with `{field}`, a trial could not delete all of its backups"));
        return Err(error.hint(format!("remove `{field}` from the cluster file")).into());
    }
    if existing.is_empty() {
        return Ok(());
    }

    let message = format!("a trial ends by deleting its cluster, but the account already has {}", existing.join(", "));
    let other = format!("{}-2", cluster.name.as_deref().unwrap_or("trial"));
    let hint = format!(
        "if a killed trial has left that, its report has the command that deletes it; otherwise write a file for a new \
         environment: `control-plane init --cluster {other} --allow ADDRESS --file {other}.yaml`"
    );
    Err(Code::TrialRefused.error(message).hint(hint).into())
}

pub(super) fn cost(cluster: &Cluster) -> String {
    let workers: u32 = cluster.node_groups.iter().map(|group| u32::from(group.min_size)).sum();
    format!(
        "AWS charges until the cleanup ends. Controllers: {} of type {}. Workers: at least {workers}.\n\
         For the file from `init --allow`, that is about $0.40 an hour at the list prices of us-east-1. Allow two hours.",
        cluster.controller_count, cluster.instance_type
    )
}

/// Returns a file with only this cluster, so that no other cluster's settings reach the bucket.
pub(super) fn own_file(file: &ClusterFile, cluster: &Cluster, id: &str) -> ClusterFile {
    let (mut file, mut cluster) = (file.clone(), cluster.clone());
    cluster.tags.insert(TAG.into(), id.into());
    file.clusters = vec![cluster];
    file
}

pub(super) fn with_new_launch_template(mut file: ClusterFile) -> ClusterFile {
    for cluster in &mut file.clusters {
        cluster.rootfs_size_gb += 1;
    }
    file
}

pub(super) fn check_updated_in_place(before: &[Group], after: &[Group]) -> Result<()> {
    let instance = |group: &Group| group.active().map(|instance| instance.id.clone());

    for old in before {
        let new = after.iter().find(|new| new.name == old.name);
        let is_in_place = new.is_some_and(|new| instance(new) == instance(old) && new.is_outdated());
        if !is_in_place {
            let message = format!("group {} did not keep its instance as an outdated one", old.name);
            return Err(Code::ClusterCheckFailed.error(message).into());
        }
    }
    Ok(())
}

/// Returns the command's own result. A failed cleanup comes first, because AWS charges for what is left.
pub(super) fn conclude(entries: &[Entry], refuted: &[Assumption], cleanup: &str, report: &Utf8Path) -> Result<()> {
    let read_report = format!("read {report}, and attach it if you report a bug");

    let Some(Entry { step, verdict, .. }) = entries.iter().rfind(|entry| entry.verdict != Verdict::Passed) else {
        if refuted.is_empty() {
            return Ok(());
        }
        let refuted: Vec<String> = refuted.iter().map(ToString::to_string).collect();
        let message = format!("the cluster has been deleted, but the trial has refuted this: {}", refuted.join(" "));
        return Err(Code::ClusterCheckFailed.error(message).hint(read_report).into());
    };

    let error = match (step, verdict) {
        (_, Verdict::Refused) => Code::TrialRefused
            .error("another command has created this cluster since the trial started, so the trial has deleted nothing")
            .hint("find out who uses the cluster, and give the trial a file for another environment"),
        (Step::Down, _) => Code::TeardownPending
            .error(format!("the cleanup failed, and AWS charges for what is left; {report} has the cause"))
            .hint(format!("fix the cause, and run `{cleanup}`")),
        (_, Verdict::Interrupted) => Code::OperationInterrupted
            .error(format!("the trial was interrupted during `{step}`; {NOTHING_LEFT}"))
            .hint("repeat the command to start a new trial"),
        _ => Code::ClusterCheckFailed.error(format!("the trial failed at `{step}`; {NOTHING_LEFT}")).hint(read_report),
    };
    Err(error.into())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster;
    use control_plane_aws::GroupInstance;
    use serde_json::json;
    use std::time::Duration;

    fn file(fields: &str) -> ClusterFile {
        let text = format!("clusters: [{{name: a, service_cidr: 10.96.0.0/16, {fields}}}]");
        cluster::from_text(&text, "file".into()).unwrap().0
    }

    #[test]
    fn a_trial_needs_a_cluster_of_which_nothing_exists() {
        let plain = file("").clusters.remove(0);
        let mut replicated = plain.clone();
        replicated.backup_replica = serde_json::from_value(json!({"region": "us-west-2"})).unwrap();
        let locked = file("backup_lock: {days: 1}").clusters.remove(0);

        assert!(check_unused(&[], &plain).is_ok());
        assert_eq!(Code::of(&check_unused(&[], &locked).unwrap_err()), Code::TrialRefused);
        assert_eq!(Code::of(&check_unused(&["bucket b".into()], &plain).unwrap_err()), Code::TrialRefused);
        assert_eq!(Code::of(&check_unused(&[], &replicated).unwrap_err()), Code::TrialRefused);
    }

    #[test]
    fn the_changed_file_has_one_cluster_with_the_tag_and_a_larger_volume() {
        let mut original = file("rootfs_size_gb: 40");
        original.clusters.extend(file("backup_lock: {days: 1}").clusters);

        let changed = with_new_launch_template(own_file(&original, &original.clusters[0], "f00d"));

        let (read, _) = cluster::from_text(&serde_saphyr::to_string(&changed).unwrap(), "changed".into()).unwrap();
        assert_eq!(json!(read), json!(file("rootfs_size_gb: 41, tags: {control-plane-trial: f00d}")));
    }

    #[test]
    fn an_update_is_in_place_if_the_same_instance_has_become_outdated() {
        let group = |version: &str, id: &str| {
            let instance =
                GroupInstance { id: id.into(), template_version: Some("1".into()), ..GroupInstance::default() };
            Group { template_version: Some(version.into()), instances: vec![instance], ..Group::default() }
        };

        for (after, expected) in [
            (vec![group("2", "i-1")], true),
            (vec![group("1", "i-1")], false),
            (vec![group("2", "i-2")], false),
            (vec![], false),
        ] {
            assert_eq!(check_updated_in_place(&[group("1", "i-1")], &after).is_ok(), expected, "{after:?}");
        }
    }

    #[test]
    fn a_refuted_assumption_fails_a_trial_whose_steps_have_passed() {
        let error = conclude(&[], &[Assumption::TerminationQueue], "", "report".into()).unwrap_err();

        assert_eq!(Code::of(&error), Code::ClusterCheckFailed);
        assert!(error.to_string().contains("termination queue"), "{error}");
    }

    #[test]
    fn a_failed_cleanup_is_reported_before_a_failed_step() {
        use Verdict::{Failed, Interrupted, Passed, Refused};

        for (up, down, expected) in [
            (Passed, Passed, None),
            (Failed, Passed, Some(Code::ClusterCheckFailed)),
            (Interrupted, Passed, Some(Code::OperationInterrupted)),
            (Interrupted, Failed, Some(Code::TeardownPending)),
            (Passed, Failed, Some(Code::TeardownPending)),
            (Failed, Refused, Some(Code::TrialRefused)),
        ] {
            let entry = |step, verdict| Entry { step, verdict, duration: Duration::ZERO, output: Vec::new() };
            let result = conclude(&[entry(Step::Up, up), entry(Step::Down, down)], &[], "", "report".into());
            assert_eq!(result.err().map(|error| Code::of(&error)), expected, "{up:?} {down:?}");
        }
    }
}
