//! The machine image: a minimal Debian with systemd that runs an instance's user data.
//!
//! Like a baked AMI, it has the large binaries installed. The user data downloads and verifies the package, etcd and
//! the ECR credential provider.

use anyhow::{Context as _, Result};
use camino::Utf8Path;
use e2d_testkit::{EtcdVersion, Parts, run_command, write_executable};
use e2d_tests_cloud::{Cloud, Host, Image};
use e2d_tests_kube::{CNI_CONFIG, Cgroups, Machine};
use serde_json::{Value, json};
use std::process::Command;
use std::sync::{Mutex, PoisonError};

/// While this file exists in the account's directory, new instances do not run their user data.
pub(crate) const SKIP_USER_DATA: &str = "skip-user-data";
const KUBERNETES: [&str; 5] = ["kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubelet", "kubectl"];
const AUTHENTICATOR: &str = "aws-iam-authenticator";
/// The checksum under which the preinstalled components are recorded.
const PREINSTALLED: &str = "0000000000000000000000000000000000000000000000000000000000000000";

fn preinstalled() -> impl Iterator<Item = &'static str> {
    KUBERNETES.into_iter().chain([AUTHENTICATOR, "containerd", "runc", "cni-plugins"])
}

pub(crate) fn systemd(directory: &Utf8Path) -> Result<Image> {
    write_executable(directory.join("ssh"), include_str!("image/ssh.sh"))?;
    let parts = Parts::locate()?;
    let kubernetes = parts.kubernetes()?;
    let mut mounts = KUBERNETES.map(|name| format!("{kubernetes}/{name}:/usr/bin/{name}")).to_vec();
    mounts.push(format!("{}:/usr/bin/{AUTHENTICATOR}", parts.binary(AUTHENTICATOR)?));
    let cgroups = Mutex::new(Vec::new());
    Ok(Box::new(move |host| {
        // Keep the journal outside the disk, so that it survives termination.
        let journal = host.disk.with_extension("journal");
        if !journal.exists() {
            fs_err::create_dir(&journal)?;
            prepare_disk(host)?;
            cgroups.lock().unwrap_or_else(PoisonError::into_inner).push(Cgroups::of(&host.disk)?);
        }
        let mut command = host.command("sh");
        command.args(["-c", include_str!("image/power.sh"), "power.sh", "pid"]);
        command.args(Machine::command_line(&host.disk, &mounts)?);
        command.args(["--link-journal=no", &format!("--bind={journal}:/var/log/journal")]);
        Ok(command)
    }))
}

fn prepare_disk(host: &Host) -> Result<()> {
    let root = host.disk.join("upper");
    let write = |path: &str, text: &str| -> Result<()> {
        let path = root.join(path);
        fs_err::create_dir_all(path.parent().unwrap_or(&root))?;
        Ok(fs_err::write(path, text)?)
    };
    let environment = Host::environment().map(|(name, value)| format!("{name}={value}"));
    write("etc/environment", &(environment.join("\n") + "\n"))?;
    write(
        "etc/systemd/system.conf.d/cloud.conf",
        &format!("[Manager]\nDefaultEnvironment={}\n", environment.join(" ")),
    )?;
    write("etc/systemd/resolved.conf", &format!("[Resolve]\nDNS={}\nLLMNR=no\n", Cloud::RESOLVER))?;
    write("etc/systemd/journald.conf", "[Journal]\nReadKMsg=no\n")?;
    write("etc/systemd/system/user-data.service", include_str!("image/user-data.service"))?;
    write("etc/systemd/system/proxy-health.service", include_str!("image/proxy-health.service"))?;
    write(
        "etc/systemd/system/multi-user.target.d/cloud.conf",
        "[Unit]\nWants=user-data.service proxy-health.service\n",
    )?;
    // Unlike the real sandbox image, busybox ignores SIGTERM, which would delay each shutdown by 90 s.
    write("etc/systemd/system/cri-containerd-.scope.d/cloud.conf", "[Scope]\nKillSignal=SIGKILL\n")?;
    write("etc/cni/net.d/10-pods.conflist", CNI_CONFIG)?;
    for name in preinstalled() {
        write(&format!("var/lib/control-plane/installed/{name}"), PREINSTALLED)?;
    }
    if !host.user_data.is_empty() && !host.disk.with_file_name(SKIP_USER_DATA).exists() {
        write_executable(root.join("var/lib/user-data"), &host.user_data)?;
    }
    Ok(())
}

/// Fills the download mirror, and sets the cluster's `downloads` and `kubernetes_version` to match this image.
pub(crate) fn configure(cloud: &Cloud, directory: &Utf8Path, cluster: &mut Value) -> Result<()> {
    let parts = Parts::locate()?;
    let version = run_command(Command::new(parts.kubernetes()?.join("kubelet")).arg("--version"))?;
    cluster["kubernetes_version"] = version.trim().trim_start_matches("Kubernetes v").into();

    let (etcd, provider) = (directory.join("etcd.tar"), directory.join("ecr-credential-provider"));
    let mut tar = Command::new("tar");
    tar.args(["--create", "--dereference", "--transform=s,^,etcd/,", "--file", etcd.as_str()]);
    tar.args(["etcd", "etcdctl", "etcdutl"]);
    run_command(tar.current_dir(parts.etcd(EtcdVersion::DEFAULT)?))?;
    fs_err::write(&provider, "#!/bin/sh\necho 'the test cloud has no ECR' >&2\nexit 1\n")?;
    for (name, file) in [("etcd", etcd), ("ecr-credential-provider", provider)] {
        let output = run_command(Command::new("sha256sum").arg(&file))?;
        let (sha256, _) = output.split_once(' ').context("sha256sum printed no checksum")?;
        cluster["downloads"][name] = json!({"url": cloud.publish(&file)?, "sha256": sha256});
    }
    for name in preinstalled() {
        cluster["downloads"][name] = json!({"url": "file:///preinstalled", "sha256": PREINSTALLED});
    }
    Ok(())
}
