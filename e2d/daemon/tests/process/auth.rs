//! Clusters with etcd authentication enabled.

mod slow;

use crate::fixture::{Cluster, WAIT_TIMEOUT, base_log_gate};
use anyhow::{Context as _, Result, ensure};
use e2d_testkit::{EtcdVersion, LogGate, is_waiting, wait_for, write_private};
use serde_json::Value;

const PASSWORD: &str = "made-up password";
/// etcdctl's own timeouts are too short for a login on a busy machine.
const LONG_TIMEOUTS: [&str; 2] = ["--command-timeout=1m", "--dial-timeout=1m"];

fn log_gate() -> LogGate {
    base_log_gate()
        .allow("EtcdAuthEnabled", "e2d is locked out on purpose")
        .allow("AuthChangesLost", "an older snapshot is restored on purpose")
        .allow("quarantined etcd data", "a restore quarantines the data")
}

/// Writes the password file, and configures it for later starts.
pub(crate) fn set_password(cluster: &mut Cluster, password: &str) -> Result<String> {
    let path = cluster.path("password");
    write_private(&path, format!("{password}\n"))?;
    cluster.set_env("E2D_ETCD_PASSWORD_FILE", path.as_str());
    Ok(format!("--etcd-password-file={path}"))
}

pub(crate) fn as_root(cluster: &Cluster, n: usize, args: &[&str]) -> Result<String> {
    cluster.etcdctl(n, &[&LONG_TIMEOUTS[..], &["--user", "root", "--password", PASSWORD], args].concat())
}

pub(crate) fn enable_auth(cluster: &Cluster) -> Result<()> {
    let root = format!("root:{PASSWORD}");
    for args in [&["user", "add", &root][..], &["user", "grant-role", "root", "root"], &["auth", "enable"]] {
        cluster.etcdctl(0, &[&LONG_TIMEOUTS[..], args].concat())?;
    }
    Ok(())
}

/// Waits until the store has this many verified snapshots, and reaches `revision`.
fn wait_backed_up(cluster: &Cluster, snapshots: u64, revision: i64) -> Result<()> {
    let is_complete = |status: &Value| {
        let store = &status["store"];
        store["verified"].as_u64() >= Some(snapshots) && store["reaches_revision"].as_i64() >= Some(revision)
    };
    cluster.wait_status(cluster.leader()?, "the backup", is_complete).map(drop)
}

pub(crate) fn wait_auth_record(cluster: &Cluster, enabled: bool) -> Result<()> {
    wait_for(WAIT_TIMEOUT, "the auth record", || -> Result<()> {
        let file = cluster.path("store/auth").read_dir_utf8()?.next().context("no record")??;
        let record: Value = serde_json::from_slice(&fs_err::read(file.path())?)?;
        ensure!(record["state"]["enabled"] == enabled, "{record}");
        Ok(())
    })
}

/// Checks that root can read the key `late`, and that an anonymous client cannot.
fn assert_auth_enforced(cluster: &Cluster, n: usize) -> Result<()> {
    assert_eq!(as_root(cluster, n, &["get", "late", "--print-value-only"])?, "1\n");
    let anonymous = cluster.etcdctl(n, &[&LONG_TIMEOUTS[..], &["get", "late"]].concat());
    ensure!(anonymous.as_ref().is_err_and(|error| error.to_string().contains("user name is empty")), "{anonymous:?}");
    Ok(())
}

/// Starts a cluster, enables authentication and writes `late`. Both of its snapshots have revision 1.
fn start_with_auth(cluster: &mut Cluster) -> Result<String> {
    let flag = set_password(cluster, PASSWORD)?;
    cluster.start_all()?;
    wait_backed_up(cluster, 1, 1)?;
    enable_auth(cluster)?;
    wait_backed_up(cluster, 2, 1)?;
    wait_auth_record(cluster, true)?;
    as_root(cluster, 0, &["put", "late", "1"])?;
    wait_backed_up(cluster, 2, 2)?;
    Ok(flag)
}

/// Waits for the refusal, then runs the override that `status` prints.
fn override_refusal(cluster: &Cluster) -> Result<()> {
    let status = cluster.wait_status(0, "the refusal", |status| is_waiting(status, "AuthRollback"))?;
    ensure!(status["serves"] == false, "{status}");
    ensure!(cluster.run_err(0, 1, &["restore", "--cluster", "--yes"])?.contains("AuthRollback"));
    let advice = status["advice"].to_string();
    let command = advice.split('`').find_map(|text| text.strip_prefix("e2d ")).context("no command")?;
    cluster.run_ok(0, &command.split(' ').collect::<Vec<_>>())?;
    cluster.wait_serving(0)?;
    wait_auth_record(cluster, false)
}

#[test]
fn pre_auth_snapshot_needs_the_override_without_credentials() -> Result<()> {
    let mut cluster = Cluster::bootstrap("auth-refused", EtcdVersion::V3_6, 1)?;
    cluster.etcdctl(0, &["put", "early", "1"])?;
    wait_backed_up(&cluster, 1, 2)?;
    enable_auth(&cluster)?;
    wait_auth_record(&cluster, true)?;
    let into = cluster.path("into");
    ensure!(
        cluster.run_err(0, 1, &["restore", "--revision=2", "--into", into.as_str(), "--yes"])?.contains("AuthRollback")
    );
    ensure!(!into.exists());
    cluster.destroy(0)?;
    cluster.start(0)?;
    override_refusal(&cluster)?;
    assert_eq!(cluster.etcdctl(0, &["get", "early", "--print-value-only"])?, "1\n");
    cluster.finish(&log_gate())
}

/// S8 S18: a key restore has the permissions of the caller's etcd user, and never those of the daemon.
#[test]
fn key_restore_respects_etcd_permissions() -> Result<()> {
    let mut cluster = Cluster::new("auth-keys", EtcdVersion::V3_6, 1)?;
    let password = set_password(&mut cluster, PASSWORD)?;
    cluster.start_all()?;
    cluster.wait_first_snapshot(0)?;
    let setup = "put /app/a 1;put /other/a 2;del / --prefix;role add app;user grant-role app app;\
                 role grant-permission app --prefix readwrite /app/;role grant-permission app --prefix read /other/";
    cluster.etcdctl(0, &[&LONG_TIMEOUTS[..], &["user", "add", &format!("app:{PASSWORD}")]].concat())?;
    for command in setup.split(';') {
        cluster.etcdctl(0, &command.split(' ').collect::<Vec<_>>())?;
    }
    enable_auth(&cluster)?;
    wait_backed_up(&cluster, 2, 4)?;
    let restore = |key| ["keys", "restore", key, "--revision=3", "--yes", "--etcd-user=app", &password];
    cluster.assert_fails(0, 1, &restore("/app/a")[..5], &["KeyRequestFailed", "--etcd-password-file"])?;
    cluster.assert_fails(0, 1, &restore("/other/a"), &["KeyRequestFailed", "permission denied"])?;
    cluster.run_ok(0, &restore("/app/a"))?;
    ensure!(as_root(&cluster, 0, &["get", "/", "--prefix"])? == "/app/a\n1\n");
    ensure!(!cluster.log(0)?.contains(PASSWORD));
    cluster.finish(&log_gate())
}
