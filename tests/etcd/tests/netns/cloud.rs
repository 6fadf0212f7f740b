//! Replacing machines that `--cloud-program` reports as terminated.

use crate::log_gate;
use anyhow::{Result, ensure};
use e2d_testkit::{wait_for, write_executable};
use e2d_tests_etcd::{Cluster, Setup, WAIT_TIMEOUT};
use std::ops::RangeInclusive;
use std::time::Duration;

/// Gives each of these machines a fake `--cloud-program`, and starts the cluster. The script calls machine N `i-N`, and
/// reports it as terminated if a file of that name exists.
fn start_with_cloud_program(cluster: &mut Cluster, machines: RangeInclusive<u8>, more: &[&str]) -> Result<()> {
    let dir = cluster.dir().to_owned();
    for n in machines {
        let cloud = dir.join(format!("cloud{n}"));
        let script = format!(
            "#!/bin/sh\n[ $# -gt 0 ] || echo i-{n}\n\
             for name; do if [ -e {dir}/$name ]; then echo $name gone; else echo $name running; fi; done\n"
        );
        write_executable(&cloud, script)?;
        cluster.set_flags(n, &[&["--cloud-program", cloud.as_str()], more].concat());
    }
    cluster.start_all()?;
    cluster.wait_healthy("after bootstrap")?;
    wait_for(WAIT_TIMEOUT, "the stored member list to have the instance IDs", || -> Result<()> {
        let members = cluster.lineage()?["members"].to_string();
        ensure!(cluster.all().all(|n| members.contains(&format!("i-{n}"))), "{members}");
        Ok(())
    })
}

/// Terminates a machine: powers it off, wipes its disk, and makes the fake `--cloud-program` report it as gone.
fn terminate(cluster: &mut Cluster, n: u8) -> Result<()> {
    cluster.destroy(n)?;
    Ok(fs_err::write(cluster.dir().join(format!("i-{n}")), "")?)
}

fn wait_for_voters(cluster: &Cluster, number: usize) -> Result<()> {
    wait_for(WAIT_TIMEOUT, &format!("{number} voters"), || -> Result<()> {
        let voters = cluster.voters()?;
        ensure!(voters.len() == number, "{voters:x?}");
        Ok(())
    })
}

/// S3 S12: two of three machines are terminated under writes, and replaced at other addresses. The cloud's report is
/// sufficient evidence, so quorum is recovered without an operator, and no write that the survivor has is lost.
#[test]
fn quorum_is_recovered_after_a_majority_is_terminated() -> Result<()> {
    let mut cluster =
        Setup::new("two_terminated", 3).spares(2).health_check_timeout("1h").snapshot_interval("1h").build()?;
    let store = cluster.dir().join("store");
    cluster.set_store_dir(&store);
    start_with_cloud_program(&mut cluster, 1..=5, &["--quorum-loss-policy", "auto", "--delta-interval", "0"])?;
    cluster.start_writing()?;
    cluster.sleep(Duration::from_secs(3));
    for (gone, new) in [(2, 4), (3, 5)] {
        terminate(&mut cluster, gone)?;
        cluster.start(new)?;
    }
    wait_for_voters(&cluster, 3)?;
    cluster.wait_serving("with new machines")?;
    cluster.assert_no_loss("although the surviving disk had them")?;
    cluster.finish(&log_gate())
}

mod smoke {
    use super::*;

    /// S12: a machine that the cloud reports as terminated is removed long before `--health-check-timeout` expires.
    #[test]
    fn terminated_machine_is_removed_before_the_timeout() -> Result<()> {
        let mut cluster = Setup::new("terminated", 3).health_check_timeout("1h").build()?;
        start_with_cloud_program(&mut cluster, 1..=3, &[])?;
        terminate(&mut cluster, 3)?;
        wait_for_voters(&cluster, 2)?;
        cluster.finish(&log_gate())
    }
}
