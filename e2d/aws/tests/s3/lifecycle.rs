//! Tests bucket lifecycle rules.

use crate::fixture::Fixture;
use crate::{store, test_options};
use anyhow::{Context as _, Result, ensure};
use aws_sdk_s3::types::{
    BucketLifecycleConfiguration, ExpirationStatus, LifecycleExpiration, LifecycleRule, LifecycleRuleFilter,
    NoncurrentVersionExpiration, Tag, Transition,
};
use e2d_aws::{Bucket, S3Store};
use e2d_backup::store::{RuleMode, RuleReport, StoreError};
use e2d_testkit::{Proxy, ProxyAction, S3Server};
use std::sync::atomic::{AtomicBool, Ordering};

/// What a store's cleanup rules cover.
const SCOPES: [&str; 6] = ["archives/", "keys/", "segments/", "writer", ".probe", "liveness/"];

fn expiring(id: &str, prefix: &str) -> Result<LifecycleRule> {
    let rule = LifecycleRule::builder().id(id).status(ExpirationStatus::Enabled);
    let rule = rule.filter(LifecycleRuleFilter::builder().prefix(prefix).build());
    Ok(rule.expiration(LifecycleExpiration::builder().days(3).build()).build()?)
}

/// S14: two clusters in one bucket each add their rules and keep all others. The first check removes Go e2d's rule,
/// which would delete the lineage object. Any other rule that would do so is reported.
#[tokio::test]
async fn lifecycle_update_preserves_unrelated_rules() -> Result<()> {
    let bucket = Fixture::moto("lifecycle")?;
    let names =
        async || -> Result<Vec<String>> { Ok(bucket.rules().await?.into_iter().filter_map(|rule| rule.id).collect()) };
    let (one, other) = (store(bucket.server.endpoint(), "one")?, store(bucket.server.endpoint(), "other")?);
    ensure!(one.tidy().await?.is_empty());
    let found = bucket.rules().await?;
    let expires_delete_markers = |rule: &LifecycleRule| {
        rule.expiration
            .as_ref()
            .is_some_and(|what| what.expired_object_delete_marker == Some(true) && what.days.is_none())
    };
    ensure!(found.iter().all(expires_delete_markers), "{found:?}");
    let aborts_incomplete_uploads = |rule: &LifecycleRule| {
        rule.abort_incomplete_multipart_upload.as_ref().is_some_and(|what| what.days_after_initiation > Some(0))
    };
    ensure!(found.iter().all(aborts_incomplete_uploads), "{found:?}");
    ensure!(names().await? == SCOPES.map(|scope| format!("e2d one/{scope}")));
    let days = found.iter().filter_map(|rule| rule.noncurrent_version_expiration()?.noncurrent_days);
    ensure!(days.eq([30, 30, 30, 1, 1, 1]), "{found:?}");
    bucket.set(vec![expiring("logs", "logs/")?, expiring("E2DLifecycle-one/", "one/")?]).await?;
    ensure!(one.tidy().await?.is_empty() && other.tidy().await?.is_empty());
    let all = ["one", "other"].map(|of| SCOPES.map(|scope| format!("e2d {of}/{scope}")));
    ensure!(names().await? == [&["logs".to_owned()], all.as_flattened()].concat(), "{:?}", names().await?);
    bucket.set(vec![expiring("everything", "")?]).await?;
    let dangers = one.tidy().await?;
    ensure!(
        dangers.first().context("no dangerous rule was reported")?.contains("\"everything\" deletes objects"),
        "{dangers:?}"
    );
    ensure!(names().await?.len() == 1 + SCOPES.len());
    bucket.passed()
}

impl Fixture {
    async fn set(&self, rules: Vec<LifecycleRule>) -> Result<()> {
        let rules = BucketLifecycleConfiguration::builder().set_rules(Some(rules)).build()?;
        let put = self.client().put_bucket_lifecycle_configuration().bucket(S3Server::BUCKET);
        Ok(put.lifecycle_configuration(rules).send().await.map(drop)?)
    }

    async fn rules(&self) -> Result<Vec<LifecycleRule>> {
        let get = self.client().get_bucket_lifecycle_configuration().bucket(S3Server::BUCKET);
        Ok(get.send().await?.rules.unwrap_or_default())
    }

    async fn report(&self, prefix: &str, mode: RuleMode) -> Result<RuleReport> {
        Ok(self.store(prefix)?.lifecycle_rules(mode).await)
    }

    async fn manage(&self, prefix: &str) -> Result<()> {
        let report = self.report(prefix, RuleMode::Manage).await?;
        ensure!(report == RuleReport::default(), "{report:?}");
        Ok(())
    }

    fn deny_writes(&self) {
        self.proxy.set_handler(
            |request| if request.method() == "GET" { ProxyAction::Pass } else { ProxyAction::Reject(403) },
        );
    }
}

#[tokio::test]
async fn go_e2d_rule_is_reported_until_it_is_removed() -> Result<()> {
    let bucket = Fixture::moto("go-rule")?;
    bucket.set(vec![expiring("E2DLifecycle-one/", "one/")?]).await?;
    let names_rule = |report: &RuleReport| matches!(&report.dangers[..], [only] if only.contains("E2DLifecycle-one/"));
    let before = bucket.rules().await?;
    ensure!(names_rule(&bucket.report("one", RuleMode::Check).await?) && bucket.rules().await? == before);

    bucket.deny_writes();
    let report = bucket.report("one", RuleMode::Manage).await?;
    ensure!(names_rule(&report), "{report:?}");
    ensure!(report.unwritable.is_some_and(|why| why.contains("s3:PutLifecycleConfiguration")));

    let expiry = &[("x-amz-expiration", r#"expiry-date="Fri, 21 Dec 2029 00:00:00 GMT", rule-id="E2DLifecycle-one/""#)];
    bucket.proxy.set_handler(move |request| {
        if request.method() == "HEAD" { ProxyAction::Respond(200, expiry, "") } else { ProxyAction::Reject(403) }
    });
    let report = bucket.report("one", RuleMode::Manage).await?;
    ensure!(names_rule(&report), "{report:?}");
    ensure!(report.unreadable.is_some_and(|why| why.contains("s3:GetLifecycleConfiguration")));

    // The server rejects the cleanup rules.
    bucket
        .proxy
        .set_handler(|request| if request.method() == "PUT" { ProxyAction::Reject(400) } else { ProxyAction::Pass });
    let report = bucket.report("one", RuleMode::Manage).await?;
    ensure!(report.dangers.is_empty() && report.unwritable.is_some(), "{report:?}");
    ensure!(bucket.report("one", RuleMode::Check).await? == RuleReport::default());

    let failed = AtomicBool::new(false);
    bucket.proxy.set_handler(move |request| {
        if request.method() == "PUT" && !failed.swap(true, Ordering::Relaxed) {
            ProxyAction::Reject(409)
        } else {
            ProxyAction::Pass
        }
    });
    bucket.manage("one").await?;
    ensure!(bucket.rules().await?.len() == SCOPES.len());
    bucket.passed()
}

#[tokio::test]
async fn only_rules_that_break_a_restore_are_reported() -> Result<()> {
    let bucket = Fixture::moto("dangers")?;
    let mut cases = vec![(expiring("logs", "one/logs/")?, false), (expiring("lineage", "one/lineage")?, true)];
    for (class, is_danger) in [("GLACIER", true), ("DEEP_ARCHIVE", true), ("GLACIER_IR", false)] {
        let mut rule = expiring(class, "")?;
        rule.expiration = None;
        rule.transitions = Some(vec![Transition::builder().days(30).storage_class(class.into()).build()]);
        cases.push((rule, is_danger));
    }
    let (mut disabled, mut tagged) = (expiring("disabled", "")?, expiring("tagged", "")?);
    disabled.status = ExpirationStatus::Disabled;
    tagged.filter = Some(LifecycleRuleFilter::builder().tag(Tag::builder().key("k").value("v").build()?).build());
    cases.extend([(disabled, false), (tagged, false)]);
    for (rule, is_danger) in cases {
        bucket.set(vec![rule.clone()]).await?;
        let report = bucket.report("one", RuleMode::Check).await?;
        ensure!(report.unreadable.is_none() && report.dangers.len() == usize::from(is_danger), "{rule:?}: {report:?}");
    }
    bucket.passed()
}

#[tokio::test]
async fn merging_keeps_the_bucket_owners_rules_and_converges() -> Result<()> {
    let bucket = Fixture::moto("merge")?;
    let mut legacy = expiring("logs", "")?;
    #[expect(deprecated, reason = "the legacy format is under test")]
    let prefix = &mut legacy.prefix;
    (*prefix, legacy.filter) = (Some("logs/".to_owned()), None);
    bucket.set(vec![legacy]).await?;
    let before = bucket.rules().await?;
    bucket.manage("one").await?;
    let rules = bucket.rules().await?;
    ensure!(
        rules.len() == 1 + SCOPES.len() && rules[0] == before[0] && rules.iter().all(|rule| rule.filter.is_none()),
        "{rules:?}"
    );

    // The owner adds a longer retention after one cluster has written its rules, and before the other does.
    bucket.set(vec![expiring("logs", "logs/")?]).await?;
    bucket.manage("one").await?;
    let mut year = expiring("year", "")?;
    year.expiration = None;
    year.noncurrent_version_expiration = Some(NoncurrentVersionExpiration::builder().noncurrent_days(365).build());
    bucket.set([bucket.rules().await?, vec![year]].concat()).await?;
    bucket.manage("one").await?;
    bucket.manage("other").await?;
    let rules = bucket.rules().await?;
    let days = rules.iter().filter_map(|rule| rule.noncurrent_version_expiration()?.noncurrent_days);
    ensure!(rules.len() == 2 + 2 * SCOPES.len() && days.eq([365]), "{rules:?}");

    bucket.deny_writes();
    bucket.manage("one").await?;
    bucket.manage("other").await?;
    bucket.passed()
}

#[tokio::test]
async fn a_server_without_lifecycle_rules_gives_an_empty_report() -> Result<()> {
    let bucket = Fixture::versitygw("no-lifecycle")?;
    let report = store(bucket.server.endpoint(), "one")?.lifecycle_rules(RuleMode::Manage).await;
    ensure!(report == RuleReport::default(), "{report:?}");
    bucket.passed()
}

#[tokio::test]
async fn not_found_means_no_rules_unless_it_has_another_cause() -> Result<()> {
    let server = Proxy::mock()?;
    let check = async || anyhow::Ok(store(server.endpoint(), "one")?.lifecycle_rules(RuleMode::Check).await);
    ensure!(check().await? == RuleReport::default());

    for (code, body) in [
        ("NoSuchBucket", "<Error><Code>NoSuchBucket</Code></Error>"),
        ("XAdminUserNotFound", "<Error><Code>XAdminUserNotFound</Code></Error>"),
    ] {
        server.set_handler(move |_| ProxyAction::Respond(404, &[], body));
        ensure!(check().await?.unreadable.is_some_and(|why| why.contains(code)), "{code}");
    }
    Ok(())
}

#[tokio::test]
async fn checking_the_write_permission_changes_no_rule() -> Result<()> {
    let bucket = Fixture::moto("check-write")?;
    let store = S3Store::new(Bucket::new(S3Server::BUCKET)?, test_options(bucket.proxy.endpoint()));
    bucket.set(vec![expiring("logs", "logs/")?]).await?;
    let before = bucket.rules().await?;
    store.check_lifecycle_write().await?;
    ensure!(bucket.rules().await? == before);
    bucket.deny_writes();
    ensure!(matches!(store.check_lifecycle_write().await, Err(StoreError::Denied { .. })));
    bucket.passed()
}
