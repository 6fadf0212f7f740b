//! Go e2d's expiry rule, which would delete every backup of a paused cluster.

use crate::text;
use anyhow::{Result, ensure};
use e2d_testkit::wait_for;
use e2d_tests_cloud::{Cluster, FLAGS, TIMEOUT};

const RULE: &str = "E2DLifecycle-etcd/";

fn with_expiry_rule(name: &str) -> Result<Cluster> {
    let rules = [(RULE, "etcd/"), ("unrelated", "logs/")].map(|(id, prefix)| {
        format!(
            "<Rule><ID>{id}</ID><Filter><Prefix>{prefix}</Prefix></Filter><Status>Enabled</Status>\
             <Expiration><Days>3</Days></Expiration></Rule>"
        )
    });
    let cluster = Cluster::new(name)?;
    cluster
        .cloud
        .bucket_lifecycle("PUT", &format!("<LifecycleConfiguration>{}</LifecycleConfiguration>", rules.concat()))?;
    Ok(cluster)
}

#[test]
fn expiry_rule_is_removed_at_start() -> Result<()> {
    let mut cluster = with_expiry_rule("expiry")?;
    cluster.bootstrap()?;
    wait_for(TIMEOUT, "the rule to be removed", || {
        let rules = cluster.cloud.bucket_lifecycle("GET", "")?;
        ensure!(!rules.contains(RULE) && rules.contains("unrelated"), "{rules}");
        Ok(())
    })?;
    cluster.finish()
}

#[test]
fn expiry_rule_that_cannot_be_removed_is_reported_and_blocks_pause() -> Result<()> {
    let mut cluster = with_expiry_rule("expiry-denied")?;
    cluster.cloud.configure(|conditions| conditions.denied_action = Some("s3:PutLifecycleConfiguration".into()));
    for voter in cluster.bootstrap()? {
        cluster.wait_status(&voter, &["LifecycleRuleDangerous", RULE])?;
        for command in [vec!["pause", "--yes"], [&["doctor"], &FLAGS[..]].concat()] {
            let output = cluster.e2d(&voter, &command)?;
            ensure!(!output.status.success() && text(&output).contains(RULE), "{command:?}: {}", text(&output));
        }
    }
    cluster.check_nothing_lost()?;
    cluster.allow("LifecycleRuleDangerous", "the rule cannot be removed").finish()
}
