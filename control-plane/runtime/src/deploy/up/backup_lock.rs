//! Compares `backup_lock` with the deployed bucket, whose Object Lock can never be turned off. Pure.

use crate::cluster::BackupLock;
use crate::code::Code;
use crate::error::Coded;
use e2d_terminal::exit::Exit;
use serde_json::Value;

fn configuration(template: Option<&str>) -> Option<Value> {
    let mut template: Value = serde_json::from_str(template?).ok()?;
    template.pointer_mut("/Resources/Bucket/Properties/ObjectLockConfiguration").map(Value::take)
}

/// Returns a warning if the lock is new or changed. The templates are those of the backups stack.
pub(super) fn review(
    lock: Option<BackupLock>,
    bucket: &str,
    deployed: Option<&str>,
    desired: &str,
) -> Result<Option<String>, Coded> {
    let deployed = configuration(deployed);
    match lock {
        Some(lock) => Ok((deployed != configuration(Some(desired))).then(|| lock.warning(bucket))),
        None if deployed.is_none() => Ok(None),
        None => Err(Code::BackupsLocked
            .error(format!("bucket {bucket} has Object Lock, which cannot be turned off"))
            .hint("put `backup_lock` back; with `days: 0`, new objects are no longer locked")
            .exit(Exit::BadConfiguration)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::LockMode;
    use serde_json::json;

    fn template(days: u32) -> String {
        json!({"Resources": {"Bucket": {"Properties": {"ObjectLockConfiguration": {"Days": days}}}}}).to_string()
    }

    #[test]
    fn a_new_or_changed_lock_warns_and_its_removal_is_refused() {
        let (lock, desired) = (Some(BackupLock { mode: LockMode::Compliance, days: 7 }), template(7));

        for deployed in [None, Some("{}"), Some(&template(1))] {
            let warning = review(lock, "bucket", deployed, &desired).unwrap().unwrap();
            assert!(warning.contains("for 7 days after an object is written, nobody"), "{warning}");
        }
        assert_eq!(review(lock, "bucket", Some(&desired), &desired).unwrap(), None);
        assert_eq!(review(None, "bucket", Some("{}"), "{}").unwrap(), None);
        review(None, "bucket", Some(&desired), "{}").unwrap_err();
    }
}
