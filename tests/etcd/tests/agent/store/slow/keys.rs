//! Agents and readers that lack the backups' master key.

use super::{assert_refused, back_up, log_gate, words};
use anyhow::{Result, ensure};
use e2d_tests_etcd::{Setup, key_file};

#[test]
fn a_point_that_may_be_in_an_unreadable_epoch_is_refused() -> Result<()> {
    let mut cluster = Setup::new("agent_unreadable", 1).plain()?;
    let key = key_file(&cluster.base.dir().join("key"), 1)?;
    back_up(&mut cluster, &[], "plain")?;
    back_up(&mut cluster, &["--snapshot-key-file", &key], "encrypted")?;

    let now = jiff::Timestamp::now();
    let export = |flags: &str| cluster.via_store(&words(&format!("snapshot export --at {now} {flags}")));
    assert_refused(export("--to never.db"), "epoch 2, whose snapshot cannot be read: encrypted with master key")?;
    ensure!(export("--to old.db --epoch 1")?["epoch"] == 1);
    ensure!(export(&format!("--to new.db --snapshot-key-file {key}"))?["epoch"] == 2);

    let export = |flags: &str| cluster.via_store(&words(&format!("snapshot export --revision 2 {flags}")));
    assert_refused(export("--to never.db"), "revision 2 may also be in epoch 2")?;
    let with_key = export(&format!("--to never.db --epoch 1 --snapshot-key-file {key}"));
    assert_refused(with_key, "read it with `--epoch 1` and without the master key")?;
    ensure!(export("--to revision.db --epoch 1")?["epoch"] == 1);
    cluster.finish(&log_gate().allow("SnapshotUnreadable", "the test turns on encryption"))
}

#[test]
fn an_overwritten_key_file_degrades_the_agent_until_it_is_put_back() -> Result<()> {
    let mut cluster = Setup::new("agent_key_file", 1).plain()?;
    let dir = cluster.base.dir().to_owned();
    let key = key_file(&dir.join("key"), 1)?;
    let replica_key = key_file(&dir.join("replica-key"), 2)?;
    fs_err::create_dir(dir.join("replica"))?;
    let flags = format!(
        "--snapshot-key-file {key} --snapshot-replica-url file://{dir}/replica/ --snapshot-replica-key-file {replica_key}"
    );
    cluster.start_agent(1, &words(&flags))?;
    cluster.wait_healthy(1)?;

    for path in [key, replica_key] {
        let original = fs_err::read(&path)?;
        fs_err::rename(key_file(&dir.join("new"), 3)?, &path)?;
        cluster.wait_for_status(1, "the changed key", |status| status["health"]["reason"] == "BackupKeyChanged")?;

        fs_err::write(&path, original)?;
        cluster.wait_healthy(1)?;
    }
    cluster.finish(&log_gate())
}
