//! Refuses to start controllers whose backups were deleted. They would only wait for an operator (S2).

use super::deployed::Target;
use crate::code::Code;
use crate::error::Coded;
use anyhow::Result;
use control_plane_aws::{AwsError, ErrorKind};
use e2d_terminal::exit::Exit;

/// The setting in `components.e2d` with which the controllers read the bucket's old versions.
pub(crate) const AS_OF_SETTING: &str = "restore-as-of";

/// What the bucket has of the cluster's backups.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Backups {
    Present,
    NeverWritten,
    /// No objects, but an old version of the lineage object.
    Deleted,
    /// The credentials may not list the backups, as those of a scheduled `resume`. The controllers make the same check.
    Unknown,
}

/// Fails if the cluster's backups exist only as old versions, unless the cluster file recovers them.
pub async fn check(target: &Target) -> Result<()> {
    let Target { names, account, cluster, .. } = target;
    let backups = observe(target).await?;

    let (url, key) = (names.backup_url(account), names.key_alias_arn(account));
    Ok(review(backups, cluster.has_e2d_setting(AS_OF_SETTING), &url, &key)?)
}

async fn observe(target: &Target) -> Result<Backups> {
    match list(target).await {
        Err(error) if error.kind == ErrorKind::Denied => Ok(Backups::Unknown),
        result => Ok(result?),
    }
}

async fn list(target: &Target) -> Result<Backups, AwsError> {
    let (aws, bucket, prefix) = (&target.aws, target.bucket(), target.names.backup_prefix());
    if aws.has_objects(&bucket, &prefix).await? {
        return Ok(Backups::Present);
    }

    let had_lineage = aws.has_version(&bucket, &format!("{prefix}lineage")).await?;
    Ok(if had_lineage { Backups::Deleted } else { Backups::NeverWritten })
}

fn review(backups: Backups, is_recovery: bool, url: &str, key: &str) -> Result<(), Coded> {
    if backups != Backups::Deleted || is_recovery {
        return Ok(());
    }

    let hint = format!(
        "to recover them, run `e2d snapshot versions --snapshot-url {url} --snapshot-kms-key {key}`, put its time into \
         `components.e2d.{AS_OF_SETTING}`, and run `control-plane up`; to start without the data, run `e2d snapshot \
         start-afresh --snapshot-url {url}`"
    );
    let error =
        Code::BackupsDeleted.error(format!("the backups in {url} were deleted, and exist only as old versions"));
    Err(error.hint(hint).exit(Exit::BadConfiguration))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_deleted_backups_that_the_cluster_file_does_not_recover_are_refused() {
        for (backups, is_recovery, is_refused) in [
            (Backups::Deleted, false, true),
            (Backups::Deleted, true, false),
            (Backups::Present, false, false),
            (Backups::NeverWritten, false, false),
            (Backups::Unknown, false, false),
        ] {
            let result = review(backups, is_recovery, "s3://backups/prod/", "alias/prod");

            assert_eq!(result.is_err(), is_refused, "{backups:?}, recovery: {is_recovery}");
        }
    }
}
