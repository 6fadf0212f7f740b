//! Merges e2d's cleanup rules into a bucket's lifecycle configuration.
//!
//! The cleanup rules remove only what no listing shows: incomplete uploads, noncurrent versions and delete markers.

use super::{is_go_rule, overlaps};
use crate::s3::conditions::PROBE_PREFIX;
use aws_sdk_s3::types::{
    AbortIncompleteMultipartUpload, ExpirationStatus, LifecycleExpiration, LifecycleRule, LifecycleRuleFilter,
    NoncurrentVersionExpiration,
};
use e2d_backup::liveness;

const INCOMPLETE_UPLOAD_DAYS: i32 = 7;
/// The key prefixes that get a rule, with the days that their noncurrent versions are kept. An agent rewrites its lease
/// every few seconds, and no restore needs an old lease, probe or challenge.
const SCOPES: [(&str, i32); 6] =
    [("archives/", 30), ("keys/", 30), ("segments/", 30), ("writer", 1), (PROBE_PREFIX, 1), (liveness::PREFIX, 1)];

/// Returns the rules without Go e2d's expiry rule for this prefix.
pub(super) fn without_go_rule(rules: &[LifecycleRule], prefix: &str) -> Vec<LifecycleRule> {
    rules.iter().filter(|rule| !is_go_rule(rule, prefix)).cloned().collect()
}

/// Adds e2d's cleanup rule for each of the [`SCOPES`] under `prefix` to a bucket's lifecycle rules. These remove
/// noncurrent versions, delete markers and incomplete multipart uploads. A cleanup rule that already exists keeps its
/// position and any edits, so a second merge changes nothing.
///
/// Of two overlapping rules S3 applies the shorter period, so e2d's rules omit each action that another rule
/// configures. A rule with no action left is dropped.
pub(super) fn with_cleanup_rules(mut rules: Vec<LifecycleRule>, prefix: &str) -> Vec<LifecycleRule> {
    // S3 rejects a configuration that mixes `Filter` with the legacy top-level `Prefix`.
    let is_legacy = rules.iter().any(|rule| rule.filter.is_none());

    for (name, noncurrent_days) in SCOPES {
        let scope = format!("{prefix}{name}");
        let Some(mut cleanup) = cleanup_rule(&scope, noncurrent_days, is_legacy) else { continue };
        let position = rules.iter().position(|rule| rule.id == cleanup.id);
        if let Some(position) = position {
            cleanup = rules.remove(position);
        }

        for other in rules.iter().filter(|rule| overlaps(rule, &scope)) {
            let handles_old_versions =
                other.noncurrent_version_expiration.is_some() || !other.noncurrent_version_transitions().is_empty();
            if handles_old_versions {
                cleanup.noncurrent_version_expiration = None;
            }
            if other.abort_incomplete_multipart_upload.is_some() {
                cleanup.abort_incomplete_multipart_upload = None;
            }
            // The legacy format also forbids the same action on overlapping prefixes.
            if is_legacy && other.expiration.is_some() {
                cleanup.expiration = None;
            }
        }

        if has_action(&cleanup) {
            rules.insert(position.unwrap_or(rules.len()), cleanup);
        }
    }

    rules
}

fn cleanup_rule(scope: &str, noncurrent_days: i32, is_legacy: bool) -> Option<LifecycleRule> {
    let uploads = AbortIncompleteMultipartUpload::builder().days_after_initiation(INCOMPLETE_UPLOAD_DAYS).build();
    let rule = LifecycleRule::builder()
        .id(format!("e2d {scope}"))
        .status(ExpirationStatus::Enabled)
        .abort_incomplete_multipart_upload(uploads)
        .noncurrent_version_expiration(NoncurrentVersionExpiration::builder().noncurrent_days(noncurrent_days).build())
        .expiration(LifecycleExpiration::builder().expired_object_delete_marker(true).build());
    #[expect(deprecated, reason = "the bucket's other rules use the legacy format")]
    let rule =
        if is_legacy { rule.prefix(scope) } else { rule.filter(LifecycleRuleFilter::builder().prefix(scope).build()) };
    rule.build().ok()
}

fn has_action(rule: &LifecycleRule) -> bool {
    rule.expiration.is_some()
        || rule.noncurrent_version_expiration.is_some()
        || rule.abort_incomplete_multipart_upload.is_some()
        || !rule.transitions().is_empty()
        || !rule.noncurrent_version_transitions().is_empty()
}
