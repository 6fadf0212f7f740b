//! `status --watch` and `members --watch`.

use crate::fixture::{Cluster, WAIT_TIMEOUT, base_log_gate, e2d};
use anyhow::{Result, ensure};
use camino::Utf8Path;
use e2d_testkit::{EtcdVersion, wait_for, wait_until};
use std::io::Read as _;
use std::process::{Child, Stdio};

/// A running `--watch` command, which is killed on drop.
struct Watcher(Child);

impl Watcher {
    fn new(args: &[&str], data_dir: &Utf8Path, stdout: impl Into<Stdio>) -> Result<Self> {
        let mut command = e2d();
        command.args(args).args(["--data-dir", data_dir.as_str()]).stdout(stdout).stderr(Stdio::null());
        Ok(Self(command.spawn()?))
    }
}

impl Drop for Watcher {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// S21: `--watch` prints each change, including across a restart of the daemon, and writes no escape sequences to a
/// file. It exits when its reader closes the pipe.
#[test]
fn watch_prints_each_change_and_exits_on_a_closed_pipe() -> Result<()> {
    let mut cluster = Cluster::bootstrap("watch", EtcdVersion::V3_6, 1)?;
    cluster.assert_fails(0, 2, &["members", "--watch", "remove", "1"], &["'--watch' cannot be used with 'remove'"])?;
    cluster.run_err(0, 2, &["status", "--watch", "--check"])?;
    let data_dir = cluster.data_dir(0);
    let watched = [&["members", "--watch"][..], &["members", "list", "--watch"], &["status", "--watch"]];
    let mut watchers = Vec::new();
    for (n, args) in watched.into_iter().enumerate() {
        let file = data_dir.with_extension(format!("watch{n}"));
        watchers.push((Watcher::new(args, &data_dir, fs_err::File::create(&file)?.into_parts().0)?, file));
    }
    let mut piped = Watcher::new(&["members", "--watch"], &data_dir, Stdio::piped())?;
    let mut read = piped.0.stdout.take().ok_or_else(|| anyhow::anyhow!("no pipe"))?;
    read.read_exact(&mut [0; 6])?;
    drop(read);

    let wait_for_output = |file: &Utf8Path, parts: &[&str]| {
        wait_for(WAIT_TIMEOUT, parts[parts.len() - 1], || -> Result<()> {
            let text = fs_err::read_to_string(file)?;
            let mut rest = text.as_str();
            for part in parts {
                ensure!(rest.contains(part), "{part} is not in {rest}");
                rest = rest.split_once(part).map_or("", |(_, rest)| rest);
            }
            ensure!(!text.contains('\x1b'), "{text:?}");
            Ok(())
        })
    };
    let url = format!("http://{}:2380", cluster.address(0));
    watchers.iter().try_for_each(|(_, file)| wait_for_output(file, &[&url]))?;
    ensure!(cluster.stop(0)?.success());
    watchers.iter().try_for_each(|(_, file)| wait_for_output(file, &[&url, "daemon    not running", &url]))?;
    wait_until(WAIT_TIMEOUT, "the watch with a closed pipe to exit", || Ok(piped.0.try_wait()?.is_some()))?;
    cluster.start_all()?;
    watchers.iter().try_for_each(|(_, file)| wait_for_output(file, &["daemon    not running", "leader  up"]))?;
    cluster.finish(&base_log_gate())
}
