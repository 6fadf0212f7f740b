//! Signal handling: re-exec, graceful stop, and a suspended daemon.

use crate::fixture::{Cluster, WAIT_TIMEOUT, base_log_gate};
use anyhow::{Result, ensure};
use e2d_testkit::{EtcdVersion, Signal, wait_until};
use std::time::Duration;

/// Returns how many times node 0 has re-executed its binary.
fn reexec_count(cluster: &Cluster) -> Result<usize> {
    Ok(cluster.log(0)?.matches("re-executing e2d").count())
}

/// S4: SIGUSR2 re-executes the installed e2d binary in the same process, and etcd keeps running.
#[test]
fn reexec_keeps_etcd_running() -> Result<()> {
    let mut cluster = Cluster::bootstrap("reload", EtcdVersion::V3_6, 1)?;
    let pid = cluster.etcd_pid(0);
    for times in 1..=2 {
        cluster.signal(0, Signal::USR2)?;
        wait_until(WAIT_TIMEOUT, "e2d to re-execute its binary", || Ok(reexec_count(&cluster)? == times))?;
        cluster.wait_serving(0)?;
        ensure!(pid.is_some() && cluster.etcd_pid(0) == pid, "etcd was restarted");
    }
    // The process is still the same, so SIGTERM stops it and its etcd.
    ensure!(cluster.stop(0)?.success() && cluster.etcd_pid(0).is_none());
    cluster.finish(&base_log_gate())
}

/// S21: if the daemon hangs, `e2d status` falls back to the disk and the backup store.
#[test]
fn status_falls_back_to_the_disk_if_the_daemon_hangs() -> Result<()> {
    let mut cluster = Cluster::bootstrap("hangs", EtcdVersion::V3_6, 1)?;
    cluster.signal(0, Signal::STOP)?;
    let shown = cluster.run(0, &["status"])?;
    let (text, errors) = (String::from_utf8_lossy(&shown.stdout), String::from_utf8_lossy(&shown.stderr));
    ensure!(shown.status.code() == Some(75), "{}: {errors}", shown.status);
    ensure!(text.contains("member ") && text.contains("epoch 1 live"), "{text}");
    ensure!(errors.contains("error: DaemonStalled: "), "{errors}");
    ensure!(text.starts_with("unavailable: DaemonStalled: "), "{text}");
    cluster.signal(0, Signal::CONT)?;
    cluster.wait_serving(0)?;
    cluster.finish(&base_log_gate())
}

/// S13: a SIGTERM that arrives together with SIGUSR2 stops e2d and its etcd, and is not lost in a re-exec.
#[test]
fn stop_takes_precedence_over_a_simultaneous_reexec() -> Result<()> {
    let mut cluster = Cluster::bootstrap("stop", EtcdVersion::V3_6, 1)?;
    // Freeze the process, so that both signals are delivered at the same time.
    for signal in [Signal::STOP, Signal::USR2, Signal::TERM, Signal::CONT] {
        cluster.signal(0, signal)?;
    }
    let code = cluster.wait_exit(0)?;
    ensure!(code == Some(0) && reexec_count(&cluster)? == 0 && cluster.etcd_pid(0).is_none(), "{code:?}");
    cluster.finish(&base_log_gate())
}

mod slow {
    use super::*;

    /// S13: a SIGTERM that arrives at any point during a re-exec is not lost.
    #[test]
    fn stop_during_a_reexec_is_not_lost() -> Result<()> {
        let mut cluster = Cluster::new("within", EtcdVersion::V3_6, 1)?;
        for milliseconds in [0, 1, 2, 3, 4, 6, 8, 12] {
            cluster.start_all()?;
            cluster.signal(0, Signal::USR2)?;
            std::thread::sleep(Duration::from_millis(milliseconds));
            cluster.signal(0, Signal::TERM)?;
            let code = cluster.wait_exit(0)?;
            ensure!(code == Some(0) && cluster.etcd_pid(0).is_none(), "after {milliseconds} ms: {code:?}");
        }
        cluster.finish(&base_log_gate())
    }
}
