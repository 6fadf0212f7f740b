//! `control-plane local snapshot` and `restore` on real components.

use crate::netns::cluster::{CONTROL_PLANE, TIMEOUT};
use anyhow::{Context as _, Result, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_testkit::{EtcdVersion, LogGate, Network, Parts, Scratch, run_command, wait_until};
use serde_json::Value;
use std::process::Command;

/// A shell in its own network namespace. Dropping it stops its control plane, which would otherwise outlive the test.
struct Shell {
    network: Network,
    home: Utf8PathBuf,
    path: String,
}

impl Shell {
    fn new(home: &Utf8Path) -> Result<Self> {
        let (parts, e2d) = (Parts::locate()?, Parts::e2d()?);
        let built = [Utf8Path::new(CONTROL_PLANE.as_str()), &e2d].map(|binary| binary.with_file_name(""));
        let directories = built.into_iter().chain([parts.kubernetes()?, parts.etcd(EtcdVersion::DEFAULT)?]);
        let path = directories.map(Utf8PathBuf::into_string).chain(std::env::var("PATH")).collect::<Vec<_>>().join(":");
        Ok(Self { network: Network::new(1)?, home: home.into(), path })
    }

    fn command(&self, script: &str) -> Command {
        let mut bash = self.network.node(1).command("bash");
        bash.args(["-euc", script]).env("PATH", &self.path).env("XDG_STATE_HOME", &self.home);
        bash.env("HOME", &self.home).env("KUBECONFIG", self.home.join("control-plane/kubeconfig"));
        bash
    }

    fn run(&self, script: &str) -> Result<String> {
        run_command(&mut self.command(script))
    }

    fn config_maps(&self) -> Result<String> {
        let names =
            self.run("kubectl get configmaps --field-selector metadata.name!=kube-root-ca.crt --output name")?;
        Ok(names.trim().replace("configmap/", ""))
    }

    fn lineage(&self) -> Result<Value> {
        Ok(serde_json::from_slice(&fs_err::read(self.home.join("control-plane/backups/lineage"))?)?)
    }
}

impl Drop for Shell {
    fn drop(&mut self) {
        let _ = self.run("control-plane local down");
    }
}

#[test]
fn a_restore_brings_back_a_deleted_object_and_can_be_undone_and_rerun() -> Result<()> {
    let scratch = Scratch::new("local-restore")?;
    let shell = Shell::new(scratch.path())?;
    shell.run("control-plane local up; kubectl create configmap deleted")?;
    let saved: Value = serde_json::from_str(&shell.run("control-plane snapshot --local --output json")?)?;
    let listed: Vec<Value> = serde_json::from_str(&shell.run("control-plane local snapshot list --output json")?)?;
    ensure!(saved["state"] == "verified" && listed.contains(&saved), "{saved} {listed:?}");
    shell.run("kubectl delete configmap deleted; kubectl create configmap later")?;

    let restore = format!("control-plane restore --local {}", saved["id"]);
    let preview = shell.run(&format!("{restore} --dry-run"))?;
    ensure!(preview.contains(&format!("all writes after revision {}", saved["revision"])), "{preview}");
    ensure!(shell.run("control-plane restore --local latest --dry-run")?.contains("restore --local --revision "));
    for (command, code) in [
        ("control-plane restore --local --at 10h --yes", "RestorePointUnavailable"),
        (restore.as_str(), "ConfirmationRequired"),
        ("control-plane local restore --at 2001-01-01T00:00:00Z --yes", "RestorePointUnavailable"),
        ("control-plane local restore --at yesterday --yes", "--at <TIME>"),
    ] {
        let error = shell.run(command).unwrap_err().to_string();
        ensure!(error.contains(code), "{error}");
    }
    assert_eq!((shell.config_maps()?.as_str(), &shell.lineage()?["epoch"]), ("later", &1.into()));

    let summary = shell.run(&format!("{restore} --yes"))?;
    assert_eq!(shell.config_maps()?, "deleted");
    let undo = summary.split('`').nth(1).with_context(|| format!("no undo command in {summary}"))?;
    shell.run(&format!("{undo} --yes"))?;
    assert_eq!(shell.config_maps()?, "later");

    a_killed_restore_is_finished_once(&scratch, &shell)?;
    drop(shell);
    scratch.passed(&LogGate::new())
}

/// `now` is another restore point in each run.
fn a_killed_restore_is_finished_once(scratch: &Scratch, shell: &Shell) -> Result<()> {
    let restore = "exec control-plane local restore --at now --yes";
    shell.run("control-plane local snapshot")?;
    let mut killed = scratch.spawn("restore", &mut shell.command(restore))?;
    wait_until(TIMEOUT, "the restore request", || Ok(shell.lineage()?["state"] != "live"))?;
    killed.kill()?;
    wait_until(TIMEOUT, "the restored epoch", || Ok(shell.lineage()?["state"] == "live"))?;
    shell.run(restore)?;
    assert_eq!((shell.config_maps()?.as_str(), &shell.lineage()?["epoch"]), ("later", &4.into()));
    let error = shell.run("control-plane local restore").unwrap_err().to_string();
    ensure!(error.contains("RestoreRefused"), "the record of the finished restore was kept: {error}");
    Ok(())
}
