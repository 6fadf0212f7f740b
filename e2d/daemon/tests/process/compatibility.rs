//! Behavior that users expect from plain etcd, etcdctl and Go e2d.

use crate::fixture::{Cluster, base_log_gate, e2d};
use anyhow::{Result, ensure};
use e2d_testkit::{EtcdVersion, Parts, run_command, set_mode};
use std::os::unix::fs::MetadataExt as _;
use std::process::Command;

#[test]
fn unrelated_files_and_the_node_name_survive_a_restart() -> Result<()> {
    let mut cluster = Cluster::new("unrelated-files", EtcdVersion::V3_6, 1)?;
    let dir = cluster.data_dir(0);
    fs_err::create_dir_all(dir.join("old"))?;
    set_mode(&dir, 0o755)?;
    let unrelated = [".DS_Store", "README", "snapshot.db", "old/notes.txt"];
    unrelated.iter().try_for_each(|name| fs_err::write(dir.join(name), name))?;
    cluster.serve_with(&["--name", "first"])?;
    cluster.stop(0)?;
    cluster.start_all()?;
    ensure!(cluster.etcdctl(0, &["member", "list"])?.contains(" first-"));
    for name in unrelated {
        assert_eq!(fs_err::read_to_string(dir.join(name))?, name);
    }
    for (name, mode) in [("", 0o755), ("member", 0o700), ("e2d", 0o700)] {
        assert_eq!(fs_err::metadata(dir.join(name))?.mode() & 0o777, mode, "{name}");
    }
    cluster.finish(&base_log_gate())
}

#[test]
fn snapshot_save_writes_a_file_that_etcdutl_restores() -> Result<()> {
    let mut cluster = Cluster::new("save-file", EtcdVersion::V3_6, 1)?;
    let [file, into] = ["snapshot.db", "into"].map(|name| cluster.path(name).into_string());
    fs_err::write(&file, "yesterday")?;
    cluster.run_err(0, 75, &["snapshot", "save", &file])?;
    assert_eq!(fs_err::read_to_string(&file)?, "yesterday");
    cluster.start_all()?;
    cluster.etcdctl(0, &["put", "a", "1"])?;
    ensure!(cluster.run_ok(0, &["snapshot", "save", &file])?.contains("at revision 2"));
    let streamed = cluster.run(0, &["snapshot", "save", "-"])?;
    ensure!(streamed.status.success(), "{}", String::from_utf8_lossy(&streamed.stderr));
    ensure!(streamed.stdout.len() as u64 == fs_err::metadata(&file)?.len(), "stdout has more or less than the file");
    assert_eq!(fs_err::metadata(&file)?.mode() & 0o777, 0o600);
    let restore = ["snapshot", "restore", &file, "--data-dir", &into];
    run_command(Command::new(cluster.bin_dir().join("etcdutl")).args(restore))?;
    cluster.finish(&base_log_gate())
}

#[test]
fn unusable_path_is_reported_with_its_flag() -> Result<()> {
    let bin_dir = Parts::locate()?.etcd(EtcdVersion::V3_6)?;
    for flag in ["--data-dir", "--etcd-password-file", "--etcd-bin-dir"] {
        let mut run = e2d();
        run.env("E2D_ETCD_BIN_DIR", &bin_dir).env("E2D_DATA_DIR", "/dev/null/data");
        let output = run.args(["run", flag, "/dev/null/path"]).output()?;
        let text = String::from_utf8(output.stderr)?;
        ensure!(output.status.code() == Some(78) && text.contains(flag) && !text.contains("owner"), "{text}");
    }
    Ok(())
}
