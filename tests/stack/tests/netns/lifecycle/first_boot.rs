//! Checks what the user data sets up on the controllers.

use anyhow::{Context as _, Result, ensure};
use e2d_testkit::{run_command, wait_for, wait_until};
use e2d_tests_cloud::Instance;
use e2d_tests_stack::Account;
use serde_json::json;
use std::process::Command;
use std::time::Duration;

const KEY: &str = r#"from="10.0.0.0/8" ssh-ed25519 AAAA Zoë's $(echo a) `echo b` ${HOME} {{resolve:ssm:/a}} \n"#;
const TIMEOUT: Duration = Duration::from_mins(5);

pub(super) fn configure(account: &Account) -> Result<()> {
    account.edit_file(|file| {
        file["prompt_color"] = "red".into();
        file["ssh_users"] = json!([{"name": "ada", "groups": ["adm", "ops"], "ssh_authorized_keys": [KEY]}]);
    })
}

pub(super) fn settings_take_effect(account: &Account) -> Result<()> {
    for controller in account.controllers()? {
        let shell = |script| account.shell(&controller, script);
        let user = shell("runuser -u ada -- sh -c 'id -nG; cat ~/.ssh/authorized_keys'")?;
        ensure!(user.trim() == format!("ada adm ops\n{KEY}"), "{user}");
        let prompt = shell(r#"bash -lc 'eval "$PROMPT_COMMAND"; echo "$PS1"'"#)?;
        ensure!(prompt.trim() == r"\[\e[1;31m\]\u@\h\[\e[0m\]:\w\$", "{prompt}");
    }
    wait_until(TIMEOUT, "a backup to be encrypted with KMS", || {
        Ok(account.cloud.calls().iter().any(|call| call.instance.is_some() && call.action == "kms:Encrypt"))
    })
}

/// With `s3:GetObject` denied, waits for the replacement of `killed` to fail, then allows it and waits for the boot.
pub(super) fn replacement_retries(account: &Account, killed: &Instance) -> Result<()> {
    let replacement = wait_for(TIMEOUT, "a replacement", || {
        account.controllers()?.into_iter().find(|new| new.address == killed.address).context("none is running")
    })?;
    let wait = |what, script| wait_for(TIMEOUT, what, || account.shell(&replacement, script));
    wait("the download to fail", "journalctl -t control-plane-install | grep 'DownloadFailed: .* s3://'")?;
    account.cloud.configure(|conditions| conditions.denied_action = None);
    wait("the replacement to boot", "systemctl is-active control-plane-boot").map(drop)
}

/// Checks in the journals of the controllers that a roll has replaced that each API server stopped before its etcd.
pub(super) fn api_servers_stopped_before_etcd(account: &Account) -> Result<()> {
    let running = account.controllers()?;
    let mut checked = 0;
    for instance in account.cloud.instances()? {
        let mut journal = Command::new("journalctl");
        journal.arg("--directory").arg(account.path().join(format!("{}.journal", instance.id)));
        if instance.interface().is_none() || running.iter().any(|running| running.id == instance.id) {
            continue;
        }
        let log = run_command(journal.args(["--output=cat", "--unit=kube-drain", "--unit=e2d"]))?;
        if let Some(drain) = log.find("Auto Scaling termination") {
            ensure!(log[..drain].contains("API server stopped"), "{}: {log}", instance.id);
            checked += 1;
        }
    }
    ensure!(checked >= running.len(), "only {checked} controllers were drained");
    Ok(())
}
