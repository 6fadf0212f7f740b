//! Checks and updates the bucket's lifecycle rules.
//!
//! A cluster can stay paused for longer than any expiry period (S14), so only e2d may delete backups. Go e2d's
//! expiry rule for this prefix is removed. Any other rule that endangers backups is reported and left alone.

mod merge;

use super::S3Store;
use super::error::{read_error, write_error};
use crate::retry::{retry_transient, status};
use aws_sdk_s3::Client;
use aws_sdk_s3::error::ProvideErrorMetadata as _;
use aws_sdk_s3::operation::get_bucket_lifecycle_configuration::GetBucketLifecycleConfigurationOutput as Configuration;
use aws_sdk_s3::types::{BucketLifecycleConfiguration, ExpirationStatus, LifecycleRule, TransitionStorageClass};
use e2d_backup::store::{Disposition, RuleMode, RuleReport, StoreError};
use e2d_backup::{delta, lineage, snapshot};
use std::error::Error as _;

const READ: &str = "s3:GetLifecycleConfiguration";
const WRITE: &str = "s3:PutLifecycleConfiguration";
/// Key prefixes, within the store, of the objects that a restore needs.
const REQUIRED_PREFIXES: [&str; 6] = [lineage::KEY, snapshot::PREFIX, delta::PREFIX, "auth/", "keys/", "secrets/"];

/// Reports the bucket's lifecycle rules that would delete backups or move them to cold storage.
///
/// With [`RuleMode::Manage`], it first removes the expiry rule that the earlier Go implementation of e2d created, and
/// adds e2d's cleanup rules. A failure to read or write the rules is part of the report.
pub(super) async fn check(store: &S3Store, mode: RuleMode) -> RuleReport {
    let prefix = store.bucket.prefix();
    let mut report = RuleReport::default();

    let mut rules = match read(store).await {
        Ok(Some(configuration)) => configuration.rules.unwrap_or_default(),
        // The server does not implement lifecycle rules.
        Ok(None) => return report,
        Err(error) => {
            report.unreadable = Some(failure_message("read", &error, "they may expire backups. Next: `e2d doctor`"));
            // An object's `x-amz-expiration` header can still reveal an expiry rule.
            report.dangers.extend(expiry_from_header(store).await);
            return report;
        }
    };

    let remove_go_rule = |rules: &[LifecycleRule]| merge::without_go_rule(rules, prefix);
    let desired_rules = |rules: &[LifecycleRule]| merge::with_cleanup_rules(remove_go_rule(rules), prefix);
    let needs_update = mode == RuleMode::Manage && desired_rules(&rules) != rules;
    if needs_update {
        let mut updated = update(store, &desired_rules).await;
        if let Err(error) = &updated {
            let fix = "if they are managed elsewhere, set `--snapshot-lifecycle check`";
            report.unwritable = Some(failure_message("update", error, fix));
            // A server that rejects the cleanup rules may still accept the removal, which matters more.
            updated = update(store, &remove_go_rule).await;
        }
        rules = updated.unwrap_or(rules);
    }

    report.dangers = rules.iter().filter_map(|rule| danger(rule, prefix)).collect();
    report
}

fn failure_message(operation: &str, error: &StoreError, advice: &str) -> String {
    let causes = error.source().map_or_default(e2d_support::error::chain);
    format!("cannot {operation} the lifecycle rules of {} ({causes}); {advice}", error.object())
}

/// Returns `None` if the server does not implement lifecycle rules.
async fn read(store: &S3Store) -> Result<Option<Configuration>, StoreError> {
    match store.send(|s3| s3.get_bucket_lifecycle_configuration().bucket(&store.bucket.name).send()).await {
        Ok(found) => Ok(Some(found)),
        Err(error) if means_no_rules(status(&error), error.code()) => Ok(Some(Configuration::builder().build())),
        Err(error) if status(&error) == Some(501) => Ok(None),
        Err(error) => Err(read_error(READ, store.url(""), error)),
    }
}

/// Garage sends no body, for which the SDK reports `NotFound`. Other codes with this status mean a missing bucket or, on
/// versitygw, an unknown access key.
fn means_no_rules(status: Option<u16>, code: Option<&str>) -> bool {
    status == Some(404) && matches!(code, None | Some("NotFound" | "NoSuchLifecycleConfiguration"))
}

/// Returns the shortest time for which a rule keeps the old versions of backups, if the rules can be read.
pub(super) async fn noncurrent_days(store: &S3Store) -> Option<u32> {
    let (configuration, prefix) = (read(store).await.ok()??, store.bucket.prefix());

    let rules = configuration.rules().iter().filter(|rule| covers_backups(rule, prefix));
    let days = rules.filter_map(|rule| rule.noncurrent_version_expiration()?.noncurrent_days);
    days.min().map(i32::unsigned_abs)
}

type Change<'a> = &'a (dyn Fn(&[LifecycleRule]) -> Vec<LifecycleRule> + Sync);

/// Applies a change and returns the rules in effect. The write cannot be conditional, so each attempt reads first.
async fn update(store: &S3Store, change: Change<'_>) -> Result<Vec<LifecycleRule>, StoreError> {
    retry_transient(|error: &StoreError| error.disposition() == Disposition::LookAgain, || update_once(store, change))
        .await
}

async fn update_once(store: &S3Store, change: Change<'_>) -> Result<Vec<LifecycleRule>, StoreError> {
    let Some(found) = read(store).await? else { return Ok(Vec::new()) };
    let (bucket, rules) = (&store.bucket.name, change(found.rules()));
    if rules == found.rules() {
        return Ok(rules);
    }
    if rules.is_empty() {
        let deleted = store.send_once(|s3| s3.delete_bucket_lifecycle().bucket(bucket).send()).await;
        return deleted.map(|_| rules).map_err(|error| write_error(WRITE, store.url(""), error));
    }
    let all = BucketLifecycleConfiguration::builder().set_rules(Some(rules.clone())).build();
    let all = all.map_err(|error| StoreError::Malformed { object: store.url(""), source: error.into() })?;
    let put = |s3: Client| {
        let put = s3.put_bucket_lifecycle_configuration().bucket(bucket).lifecycle_configuration(all.clone());
        put.set_transition_default_minimum_object_size(found.transition_default_minimum_object_size.clone()).send()
    };
    match store.send_once(put).await {
        Ok(_) => Ok(rules),
        Err(error) if status(&error) == Some(501) => Ok(found.rules().to_vec()),
        Err(error) => Err(write_error(WRITE, store.url(""), error)),
    }
}

/// Tests the write permission by sending the current rules with a wrong digest.
///
/// A server that rejects the digest changes nothing, and one that ignores it stores the same rules again.
pub(super) async fn check_write(store: &S3Store) -> Result<(), StoreError> {
    let Some(found) = read(store).await? else { return Ok(()) };
    let all = BucketLifecycleConfiguration::builder().set_rules(Some(found.rules().to_vec())).build();
    let all = all.map_err(|error| StoreError::Malformed { object: store.url(""), source: error.into() })?;
    let put = |s3: Client| {
        s3.put_bucket_lifecycle_configuration()
            .bucket(&store.bucket.name)
            .lifecycle_configuration(all.clone())
            .set_transition_default_minimum_object_size(found.transition_default_minimum_object_size.clone())
            .customize()
            .mutate_request(|request| {
                request.headers_mut().insert("content-md5", "AAAAAAAAAAAAAAAAAAAAAA==");
            })
            .send()
    };
    match store.send_once(put).await {
        Err(error) if matches!(status(&error), None | Some(401 | 403)) => Err(read_error(WRITE, store.url(""), error)),
        _ => Ok(()),
    }
}

/// Detects an expiry rule without permission to read the rules, from the `x-amz-expiration` header that S3 returns for
/// each object that a rule covers.
async fn expiry_from_header(store: &S3Store) -> Option<String> {
    let head = |s3: Client| s3.head_object().bucket(&store.bucket.name).key(store.full_key(lineage::KEY)).send();
    let expiry = store.send(head).await.ok()?.expiration.filter(|expiry| expiry.contains("expiry-date"))?;
    Some(format!(
        "a bucket lifecycle rule deletes {} ({expiry}), which a restore needs. Remove the rule; e2d removes Go e2d's \
         rule itself if it has {READ} and {WRITE}",
        store.url(lineage::KEY)
    ))
}

fn is_go_rule(rule: &LifecycleRule, prefix: &str) -> bool {
    rule.id().and_then(|id| id.strip_prefix("E2DLifecycle-")) == Some(prefix)
}

/// The key prefix that a rule applies to.
fn scope(rule: &LifecycleRule) -> &str {
    #[expect(deprecated, reason = "legacy rules use the top-level `Prefix`")]
    let legacy = rule.prefix();
    rule.filter().and_then(|filter| filter.prefix().or_else(|| filter.and()?.prefix())).or(legacy).unwrap_or_default()
}

/// Whether a rule is enabled for some keys with this prefix.
fn overlaps(rule: &LifecycleRule, prefix: &str) -> bool {
    rule.status == ExpirationStatus::Enabled && (prefix.starts_with(scope(rule)) || scope(rule).starts_with(prefix))
}

fn covers_backups(rule: &LifecycleRule, prefix: &str) -> bool {
    // e2d never tags objects, so a rule that filters by tag matches no backup.
    let needs_tag = rule
        .filter()
        .is_some_and(|filter| filter.tag().is_some() || filter.and().is_some_and(|and| !and.tags().is_empty()));
    !needs_tag && REQUIRED_PREFIXES.iter().any(|needed| overlaps(rule, &format!("{prefix}{needed}")))
}

/// Returns a warning for the operator if an S3 lifecycle rule deletes the backups under `prefix`, or moves them to a
/// storage class that cannot be read directly. Returns `None` for a harmless rule.
fn danger(rule: &LifecycleRule, prefix: &str) -> Option<String> {
    if !covers_backups(rule, prefix) {
        return None;
    }

    let expires = rule.expiration().and_then(|expiration| match (expiration.days, &expiration.date) {
        (Some(days @ 1..), _) => Some(format!("deletes objects after {days} days")),
        (_, Some(date)) => Some(format!("deletes objects from {date}")),
        _ => None,
    });
    let mut classes = rule.transitions().iter().filter_map(|transition| transition.storage_class.as_ref());
    let cold_class =
        classes.find(|class| matches!(class, TransitionStorageClass::Glacier | TransitionStorageClass::DeepArchive));
    let effect = expires.or_else(|| cold_class.map(|class| format!("moves objects to {class}")))?;

    let fix = if is_go_rule(rule, prefix) {
        &format!("Go e2d created it: remove it, or allow {WRITE} and use `--snapshot-lifecycle manage`")
    } else {
        "Remove the rule or narrow its prefix"
    };

    let id = rule.id().unwrap_or_default();
    let scope = scope(rule);
    Some(format!(
        "bucket lifecycle rule {id:?} {effect} (prefix {scope:?}), including backups that a restore needs. {fix}"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;
    use aws_sdk_s3::types::{LifecycleExpiration, LifecycleRuleFilter};

    fn expiring(id: &str, prefix: &str) -> LifecycleRule {
        LifecycleRule::builder()
            .id(id)
            .filter(LifecycleRuleFilter::builder().prefix(prefix).build())
            .status(ExpirationStatus::Enabled)
            .expiration(LifecycleExpiration::builder().days(3).build())
            .build()
            .unwrap()
    }

    /// S14: an expiry rule is reported if and only if it covers this cluster's backups.
    #[test]
    fn expiry_rules_covering_backups_are_reported() {
        for (prefix, is_danger) in
            [("", true), ("prod/", true), ("prod/archives/", true), ("pro", true), ("other/", false)]
        {
            assert_eq!(danger(&expiring("x", prefix), "prod/").is_some(), is_danger, "{prefix:?}");
        }
        assert!(merge::with_cleanup_rules(Vec::new(), "prod/").iter().all(|rule| danger(rule, "prod/").is_none()));
    }

    /// Without the record in `auth/`, a snapshot from before authentication was enabled would be restored.
    #[test]
    fn expiry_rule_for_any_required_prefix_is_dangerous() {
        for scope in ["lineage", "archives/", "segments/", "auth/", "keys/", "secrets/"] {
            assert!(danger(&expiring("x", &format!("prod/{scope}")), "prod/").is_some(), "{scope}");
        }
    }

    /// S14: other rules are kept in order. Go e2d's rule is removed only for this prefix.
    #[test]
    fn merging_preserves_unrelated_rules() {
        let (logs, other) = (expiring("logs", "logs/"), expiring("E2DLifecycle-other/", "other/"));
        let ours = merge::with_cleanup_rules(Vec::new(), "prod/");
        let all = [&[logs.clone(), expiring("E2DLifecycle-prod/", "prod/")], &ours[..], std::slice::from_ref(&other)]
            .concat();
        let merged = merge::with_cleanup_rules(merge::without_go_rule(&all, "prod/"), "prod/");
        assert_eq!(merged, [&[logs], &ours[..], &[other]].concat());
    }
}
