//! Checks `components.e2d` with e2d's own parser, so that the rules exist only once.

use control_plane_runtime::cluster::Cluster;
use control_plane_runtime::deploy::package;
use control_plane_runtime::support::child_log;
use e2d_terminal::output;
use std::collections::BTreeMap;
use std::process::Command;

const PLACEHOLDER_KEY: &str = "arn:aws:kms:us-east-1:123456789012:alias/placeholder";

/// Returns the reasons for which e2d would not start. If e2d cannot be run, prints that nothing was checked.
pub(super) fn problems(cluster: &Cluster) -> Vec<String> {
    if cluster.components.e2d.is_empty() {
        return Vec::new();
    }

    ask_e2d(cluster).unwrap_or_else(|cause| {
        output::note(&format!("note: the values in `components.e2d` were not checked: {cause}"));
        Vec::new()
    })
}

fn ask_e2d(cluster: &Cluster) -> Result<Vec<String>, String> {
    let e2d = package::locate("e2d", None).ok_or("install e2d beside control-plane, or in PATH")?;

    // This command validates the settings as `e2d run` does, without any I/O.
    let mut command = Command::new(&e2d);
    command.args(["generate", "iam-policy"]);
    command.env_clear().envs(placeholders(cluster)).envs(cluster.components.e2d_environment());
    let output = command.output().map_err(|error| format!("cannot run {e2d}: {error}"))?;

    let log = String::from_utf8_lossy(&output.stderr);
    let errors = log.lines().filter_map(|line| line.strip_prefix("error: ConfigInvalid: "));
    let problems: Vec<String> = errors.map(|error| format!("e2d would refuse `components.e2d`: {error}")).collect();
    if problems.is_empty() && !output.status.success() {
        return Err(child_log::failure(&output));
    }
    Ok(problems)
}

/// Stands in for the stores and keys that `up` and `boot` add, and that the custom settings depend on.
fn placeholders(cluster: &Cluster) -> BTreeMap<&'static str, &'static str> {
    let mut variables = BTreeMap::from([("E2D_SNAPSHOT_URL", "s3://placeholder/primary/")]);

    if cluster.backup_replica.is_some() {
        variables.insert("E2D_SNAPSHOT_REPLICA_URL", "s3://placeholder/replica/");
    }
    if cluster.has_e2d_setting("snapshot-replica-kms-key") {
        variables.insert("E2D_SNAPSHOT_KMS_KEY", PLACEHOLDER_KEY);
    }
    if cluster.has_e2d_setting("restore-") {
        variables.insert("E2D_RESTORE_FROM", "s3://placeholder/source/");
    }

    variables
}
