//! The machine image: a minimal Debian 13 with systemd that runs an instance's user data.
//!
//! Like a baked AMI, it has the large binaries installed. The user data downloads and verifies the package, etcd and
//! the ECR credential provider.

pub(crate) mod pods;
pub(crate) mod stock;
pub(crate) mod vm;

use anyhow::{Context as _, Result};
use camino::Utf8Path;
use e2d_testkit::{EtcdVersion, Parts, run_command, write_executable};
use e2d_tests_cloud::{Cloud, Host, Image};
use e2d_tests_kube::{CNI_CONFIG, Cgroups, Machine};
use serde_json::{Value, json};
use std::process::Command;
use std::sync::{Mutex, PoisonError};
use tempfile::TempPath;

/// While this file exists in the account's directory, new instances do not run their user data.
pub(crate) const SKIP_USER_DATA: &str = "skip-user-data";
const KUBERNETES: [&str; 5] = ["kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubelet", "kubectl"];
const AUTHENTICATOR: &str = "aws-iam-authenticator";
/// The checksum under which the preinstalled components are recorded.
const PREINSTALLED: &str = "0000000000000000000000000000000000000000000000000000000000000000";
/// The part with the version that `init` deploys.
pub(crate) const CURRENT_KUBERNETES: &str = "kubernetes";
/// The part with the minor version before that.
pub(crate) const PREVIOUS_KUBERNETES: &str = "kubernetes-1.36";
/// The authenticator accepts only tokens for AWS's own host names.
const STS_ENDPOINT: &str = "AWS_ENDPOINT_URL_STS=https://sts.us-east-1.amazonaws.com";
/// If a machine's directory has this file system image, containerd's and the kubelet's data survive a reboot in it.
const VAR_DISK: &str = "var.img";

fn preinstalled() -> impl Iterator<Item = &'static str> {
    KUBERNETES.into_iter().chain([AUTHENTICATOR, "containerd", "runc", "cni-plugins"])
}

pub(crate) fn baked(directory: &Utf8Path) -> Result<Image> {
    let parts = Parts::locate()?;
    let kubernetes = parts.kubernetes()?;
    let authenticator = format!("{}:/usr/bin/{AUTHENTICATOR}", parts.binary(AUTHENTICATOR)?);
    machines(directory, "trixie", prepare_disk, move |host| {
        let user_data = String::from_utf8_lossy(&host.user_data);
        let mut selectable = [CURRENT_KUBERNETES, PREVIOUS_KUBERNETES].into_iter();
        let kubernetes = match selectable.find(|part| user_data.contains(&preinstalled_url(part))) {
            Some(part) => parts.kubernetes_part(part)?,
            None => kubernetes.clone(),
        };

        let mut mounts = KUBERNETES.map(|name| format!("{kubernetes}/{name}:/usr/bin/{name}")).to_vec();
        mounts.push(authenticator.clone());
        if is_vpc_enforced(host) {
            mounts.extend(pods::mounts(host)?);
        }
        Ok(mounts)
    })
}

/// Boots the root file system `root`. `prepare_disk` runs before an instance's first boot. `power_on` runs before every
/// boot, and returns the machine's bind mounts.
fn machines(
    directory: &Utf8Path,
    root: &'static str,
    prepare_disk: fn(&Host) -> Result<()>,
    power_on: impl Fn(&Host) -> Result<Vec<String>> + Send + Sync + 'static,
) -> Result<Image> {
    write_executable(directory.join("ssh"), include_str!("image/ssh.sh"))?;
    let leftovers = Mutex::new(Vec::new());
    Ok(Box::new(move |host| {
        // Keep the journal outside the disk, so that it survives termination.
        let journal = host.disk.with_extension("journal");
        if !journal.exists() {
            fs_err::create_dir(&journal)?;
            prepare_disk(host)?;
            // A failed test keeps its directory, but this file is too large to keep.
            let var_disk = TempPath::try_from_path(host.disk.join(VAR_DISK))?;
            leftovers.lock().unwrap_or_else(PoisonError::into_inner).push((Cgroups::of(&host.disk)?, var_disk));
        }
        let mut command = host.command("sh");
        command.args(["-c", include_str!("image/power.sh"), "power.sh", "pid"]);
        command.args(Machine::command_line(root, &host.disk, &power_on(host)?)?);
        command.args(["--link-journal=no", &format!("--bind={journal}:/var/log/journal")]);
        // The default signal halts the machine without logind, and so without the kubelet's shutdown delay.
        command.arg("--kill-signal=SIGPWR");
        Ok(command)
    }))
}

fn is_vpc_enforced(host: &Host) -> bool {
    host.disk.with_file_name(Cloud::CA_FILE).exists()
}

/// Writes a file on a machine's disk.
fn write(host: &Host, path: &str, text: &str) -> Result<()> {
    let path = host.disk.join("upper").join(path);
    fs_err::create_dir_all(path.parent().context("the path has no parent directory")?)?;
    Ok(fs_err::write(path, text)?)
}

/// Writes what every machine needs: the emulator's endpoints, further `NAME=VALUE` variables, and the power button.
fn write_base(host: &Host, variables: &[&str]) -> Result<()> {
    let write = |path: &str, text: &str| write(host, path, text);
    let mut environment = Host::environment().map(|(name, value)| format!("{name}={value}")).to_vec();
    environment.extend(variables.iter().copied().map(String::from));
    write("etc/environment", &(environment.join("\n") + "\n"))?;
    write(
        "etc/systemd/system.conf.d/cloud.conf",
        &format!("[Manager]\nDefaultEnvironment={}\n", environment.join(" ")),
    )?;
    write("etc/systemd/journald.conf", "[Journal]\nReadKMsg=no\n")?;
    write("etc/systemd/system/power-button.service", include_str!("image/power-button.service"))?;
    write("etc/systemd/system/sigpwr.target.d/cloud.conf", "[Unit]\nWants=power-button.service\n")
}

fn prepare_disk(host: &Host) -> Result<()> {
    let write = |path: &str, text: &str| write(host, path, text);
    write_base(host, is_vpc_enforced(host).then_some(STS_ENDPOINT).as_slice())?;
    write("etc/systemd/resolved.conf", &format!("[Resolve]\nDNS={}\nLLMNR=no\n", Cloud::RESOLVER))?;
    write("etc/systemd/system/containers.service", include_str!("image/containers.service"))?;
    write("etc/systemd/system/user-data.service", include_str!("image/user-data.service"))?;
    write("etc/systemd/system/proxy-health.service", include_str!("image/proxy-health.service"))?;
    write(
        "etc/systemd/system/multi-user.target.d/cloud.conf",
        "[Unit]\nWants=user-data.service proxy-health.service\n",
    )?;
    write("usr/local/lib/import-busybox.sh", include_str!("image/import-busybox.sh"))?;
    write("etc/cni/net.d/10-pods.conflist", CNI_CONFIG)?;
    if is_vpc_enforced(host) {
        pods::files(host)?.iter().try_for_each(|(path, text)| write(path, text))?;
    }
    for name in preinstalled() {
        write(&format!("var/lib/control-plane/installed/{name}"), PREINSTALLED)?;
    }
    if !host.user_data.is_empty() && !host.disk.with_file_name(SKIP_USER_DATA).exists() {
        write_executable(host.disk.join("upper/var/lib/user-data"), &host.user_data)?;
    }
    Ok(())
}

/// Publishes the checksums that `up` reads for a Kubernetes release without a pin.
pub(crate) fn publish_checksums(cloud: &Cloud, directory: &Utf8Path) -> Result<()> {
    for name in KUBERNETES {
        let file = directory.join(format!("{name}.sha256"));
        fs_err::write(&file, PREINSTALLED)?;
        cloud.publish(&file)?;
    }
    Ok(())
}

/// Fills the download mirror, and sets the cluster's `downloads` and `kubernetes_version` to match this image.
pub(crate) fn configure(cloud: &Cloud, directory: &Utf8Path, cluster: &mut Value) -> Result<()> {
    cluster["kubernetes_version"] = version(&Parts::locate()?.kubernetes()?)?.into();
    cluster["downloads"] = publish_downloads(cloud, directory)?;
    for name in preinstalled() {
        cluster["downloads"][name] = json!({"url": "file:///preinstalled", "sha256": PREINSTALLED});
    }
    Ok(())
}

/// Publishes the components that no image has preinstalled, and returns their `downloads`.
fn publish_downloads(cloud: &Cloud, directory: &Utf8Path) -> Result<Value> {
    let (etcd, provider) = (directory.join("etcd.tar"), directory.join("ecr-credential-provider"));
    let mut tar = Command::new("tar");
    tar.args(["--create", "--dereference", "--transform=s,^,etcd/,", "--file", etcd.as_str()]);
    tar.args(["etcd", "etcdctl", "etcdutl"]);
    run_command(tar.current_dir(Parts::locate()?.etcd(EtcdVersion::DEFAULT)?))?;
    fs_err::write(&provider, "#!/bin/sh\necho 'the test cloud has no ECR' >&2\nexit 1\n")?;
    let download = |file: &Utf8Path| anyhow::Ok(json!({"url": cloud.publish(file)?, "sha256": sha256(file)?}));
    Ok(json!({"etcd": download(&etcd)?, "ecr-credential-provider": download(&provider)?}))
}

/// Returns a file's SHA-256 checksum in hexadecimal.
pub fn sha256(file: &Utf8Path) -> Result<String> {
    let output = run_command(Command::new("sha256sum").arg(file))?;
    Ok(output.split_once(' ').context("sha256sum printed no checksum")?.0.into())
}

/// Returns the version of the Kubernetes binaries in a directory.
pub(crate) fn version(directory: &Utf8Path) -> Result<String> {
    let version = run_command(Command::new(directory.join("kubelet")).arg("--version"))?;
    Ok(version.trim().trim_start_matches("Kubernetes v").into())
}

/// Makes a cluster that [`configure`] has adapted use a Kubernetes part, which has this version.
pub(crate) fn select_kubernetes(cluster: &mut Value, part: &str, version: &str) {
    cluster["kubernetes_version"] = version.into();
    for name in KUBERNETES {
        cluster["downloads"][name]["url"] = preinstalled_url(part).into();
    }
}

/// A machine whose user data has this URL gets the part's binaries.
fn preinstalled_url(part: &str) -> String {
    format!("file:///preinstalled/{part}/binary")
}
