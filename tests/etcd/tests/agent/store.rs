//! The agent's backup store: its epochs, its owner and its writer.

mod slow;

use anyhow::{Result, ensure};
use e2d_testkit::LogGate;
use e2d_tests_etcd::{PlainCluster, Setup, WAIT_TIMEOUT, key_file};

const NO_DRILLS: &str = "--drill-interval=0";

/// Runs agent 1 until it has a snapshot, and then a delta that sets `key` to `value`. Returns that revision.
fn back_up(cluster: &mut PlainCluster, flags: &[&str], value: &str) -> Result<i64> {
    cluster.start_agent(1, &[&[NO_DRILLS], flags].concat())?;
    cluster.wait_healthy(1)?;

    let revision = cluster.put("key", value)?;
    cluster.stop_agent(1)?;
    Ok(revision)
}

fn log_gate() -> LogGate {
    LogGate::new().allow("ContinuityLost", "the test replaces etcd's data")
}

/// Returns the name and checksum of every file in a directory.
fn checksums(directory: &camino::Utf8Path) -> Result<String> {
    let mut shell = std::process::Command::new("sh");
    e2d_testkit::run_command(shell.current_dir(directory).args(["-c", "find . -type f -exec cksum {} + | sort"]))
}

#[test]
fn an_agent_without_the_master_key_writes_nothing() -> Result<()> {
    for flag in ["--snapshot-key-file", "--snapshot-passphrase-file"] {
        let mut cluster = Setup::new("agent_keyless", 1).plain()?;
        let dir = cluster.base.dir().to_owned();
        let right = key_file(&dir.join("right"), 1)?;
        let other = key_file(&dir.join("other"), 2)?;
        back_up(&mut cluster, &[flag, &right], "secret")?;
        let before = checksums(&dir.join("store"))?;

        for flags in [vec![], vec![flag, other.as_str()]] {
            cluster.start_agent(2, &flags)?;
            let exit = cluster.agent(2)?.wait(WAIT_TIMEOUT)?;
            cluster.kill_agent(2);

            let log = cluster.agent_log(2)?;
            ensure!(exit.code() == Some(78) && log.contains("with master key"), "{exit}: {log}");
            fs_err::remove_file(dir.join("agent2.log"))?;
        }
        ensure!(checksums(&dir.join("store"))? == before);

        back_up(&mut cluster, &[flag, &format!("{other},{right}")], "rotated")?;
        cluster.finish(&log_gate())?;
    }
    Ok(())
}
