//! Refuses to start controllers whose backups were deleted. They would only wait for an operator (S2).

use super::deployed::Target;
use crate::code::Code;
use anyhow::Result;
use control_plane_aws::ErrorKind;
use e2d_terminal::exit::Exit;

/// The setting in `components.e2d` with which the controllers read the bucket's old versions.
pub(crate) const AS_OF_SETTING: &str = "restore-as-of";

/// Fails if the cluster's backup store has no objects, but an old version of its lineage object.
pub async fn check(target: &Target) -> Result<()> {
    let Target { aws, names, account, cluster, .. } = target;
    let (bucket, prefix) = (target.bucket(), names.backup_prefix());
    if cluster.has_e2d_setting(AS_OF_SETTING) || aws.has_objects(&bucket, &prefix).await? {
        return Ok(());
    }

    match aws.has_version(&bucket, &format!("{prefix}lineage")).await {
        Ok(true) => {}
        // The controllers make the same check.
        Err(error) if error.kind == ErrorKind::Denied => return Ok(()),
        other => return Ok(other.map(drop)?),
    }

    let (url, key) = (names.backup_url(account), names.key_alias_arn(account));
    let hint = format!(
        "to recover them, run `e2d snapshot versions --snapshot-url {url} --snapshot-kms-key {key}`, put its time into \
         `components.e2d.{AS_OF_SETTING}`, and run `control-plane up`; to start without the data, run `e2d snapshot \
         start-afresh --snapshot-url {url}`"
    );
    let error =
        Code::BackupsDeleted.error(format!("the backups in {url} were deleted, and exist only as old versions"));
    Err(error.hint(hint).exit(Exit::BadConfiguration).into())
}
