//! What the agent and `doctor` say when the store denies a request.

use super::NO_DRILLS;
use anyhow::{Result, ensure};
use e2d_testkit::{LogGate, ProxyAction, run_command, wait_for};
use e2d_tests_etcd::{Setup, Store, WAIT_TIMEOUT};
use std::time::Duration;

#[test]
fn doctor_fails_if_only_the_agent_is_denied() -> Result<()> {
    let mut cluster = Setup::new("agent_denied", 1).store(Store::Bucket).plain()?;
    let mut doctor = cluster.e2d_command(1)?;
    doctor.args(["doctor", "--data-dir", cluster.agent_dir(1).as_str()]).args(cluster.store_flags());

    // Only later commands use the proxy.
    cluster.base.s3_proxy()?;
    cluster.start_agent(1, &[NO_DRILLS])?;
    cluster.wait_healthy(1)?;
    run_command(&mut doctor)?;

    cluster.base.s3_proxy()?.set_handler(|_| ProxyAction::Reject(403));
    let report = wait_for(WAIT_TIMEOUT, "doctor to fail", || {
        let output = doctor.output()?;
        ensure!(!output.status.success(), "doctor passes");
        Ok(String::from_utf8(output.stdout)?)
    })?;

    ensure!(report.contains("ok    s3:PutObject"), "{report}");
    ensure!(report.contains("the daemon's own credentials"), "{report}");

    cluster.kill_agent(1);
    let gate = LogGate::new()
        .allow("WriterLeaseFailed", "the store denies every request")
        .allow("action failed", "the store denies every request");
    cluster.finish(&gate)
}

#[test]
fn an_agent_that_cannot_read_the_lifecycle_rules_is_healthy_with_the_check_off() -> Result<()> {
    let mut cluster = Setup::new("agent_no_rules", 1).store(Store::Bucket).plain()?;
    cluster.base.s3_proxy()?.set_handler(|request| {
        let is_about_rules = request.uri().query().is_some_and(|query| query.contains("lifecycle"));
        if is_about_rules { ProxyAction::Reject(403) } else { ProxyAction::Pass }
    });

    cluster.start_agent(1, &[NO_DRILLS])?;
    cluster.wait_for_status(1, "the warning", |status| status.to_string().contains("LifecycleRulesUnreadable"))?;
    cluster.stop_agent(1)?;

    cluster.start_agent(1, &[NO_DRILLS, "--snapshot-lifecycle=off"])?;
    cluster.wait_healthy(1)?;

    let flags = cluster.store_flags();
    let mut doctor = vec!["doctor", "--snapshot-lifecycle=off"];
    doctor.extend(flags.iter().map(String::as_str));
    let report = cluster.via_agent(1, &doctor)?.to_string();

    ensure!(report.contains("not checked, because of --snapshot-lifecycle off"), "{report}");
    ensure!(!report.contains("LifecycleRulesUnreadable"), "{report}");
    cluster.finish(&LogGate::new().allow("LifecycleRulesUnreadable", "the first agent reads the rules"))
}

#[test]
fn a_snapshot_that_is_requested_during_the_start_waits_for_the_lease() -> Result<()> {
    let mut cluster = Setup::new("agent_early_save", 1).store(Store::Bucket).plain()?;
    cluster.base.s3_proxy()?.set_handler(|_| ProxyAction::Delay(Duration::from_millis(500)));
    let revision = cluster.put("key", "1")?;

    cluster.start_agent(1, &[NO_DRILLS])?;
    let status = cluster.wait_for_status(1, "the admin socket", |_| true)?;
    ensure!(status["role"] == "standby", "the agent has the lease too soon: {status}");

    let receipt = cluster.via_agent(1, &["snapshot", "save"])?;
    ensure!(receipt["revision"] == revision, "{receipt}");
    cluster.finish(&LogGate::new())
}
