//! A single node in a container without a volume. Its replacement has the same address, and shares only the bucket.

use crate::log_gate;
use anyhow::{Result, ensure};
use e2d_testkit::{ProxyAction, run_command, wait_for};
use e2d_tests_etcd::{PlainCluster, Setup, Store, WAIT_TIMEOUT};
use std::time::Duration;

const OLD: u8 = 1;
const NEW: u8 = 2;
const FIRST_EPOCH: &str = "/archives/00000000000000000001/";
/// A snapshot has four objects, so it takes longer than a challenge waits for an answer.
const UPLOAD_DELAY: Duration = Duration::from_secs(8);

fn start_container(hosts: &mut PlainCluster, n: u8) -> Result<()> {
    let hide_machine_id = "{ test ! -e /etc/machine-id || mount --bind /dev/null /etc/machine-id; }";
    let mut e2d = hosts.e2d_command_with_mounts(n, hide_machine_id)?;
    e2d.args(["run", "--log-format=json", "--delta-interval=0", "--data-dir", hosts.agent_dir(n).as_str()]);
    hosts.spawn_agent(n, e2d.args(hosts.store_flags()))
}

fn etcdctl(hosts: &PlainCluster, n: u8, args: &[&str]) -> Result<String> {
    run_command(hosts.base.network().node(n).command(hosts.etcd_dir().join("etcdctl")).args(args))
}

/// S26
#[test]
fn a_replacement_waits_for_the_last_snapshot_of_a_stopping_node() -> Result<()> {
    let mut hosts = Setup::new("slow_shutdown", 2).store(Store::Bucket).plain()?;
    hosts.destroy_members()?;
    hosts.base.s3_proxy()?;
    start_container(&mut hosts, OLD)?;
    hosts.wait_for_status(OLD, "a snapshot", |status| status["store"]["verified"] == 1)?;
    etcdctl(&hosts, OLD, &["put", "key", "acknowledged"])?;

    hosts.base.s3_proxy()?.set_handler(|request| {
        let is_old_snapshot = request.method() == "PUT" && request.uri().path().contains(FIRST_EPOCH);
        if is_old_snapshot { ProxyAction::Delay(UPLOAD_DELAY) } else { ProxyAction::Pass }
    });
    hosts.agent(OLD)?.terminate()?;
    start_container(&mut hosts, NEW)?;
    ensure!(hosts.agent(OLD)?.wait(WAIT_TIMEOUT)?.success(), "the old container failed");
    hosts.kill_agent(OLD);

    let value = wait_for(WAIT_TIMEOUT, "the restore", || etcdctl(&hosts, NEW, &["get", "key", "--print-value-only"]))?;
    assert_eq!(value.trim(), "acknowledged");
    hosts.finish(&log_gate())
}
