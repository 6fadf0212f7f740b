//! The stock image: Debian 13 as its AMI boots. systemd-networkd gets an address by DHCP, cloud-init fetches and runs
//! the user data, and the user data downloads every component.

use super::{AUTHENTICATOR, KUBERNETES, STS_ENDPOINT, vm};
use anyhow::Result;
use camino::{Utf8Path, Utf8PathBuf};
use e2d_testkit::{Parts, run_command};
use e2d_tests_cloud::{Cloud, Host, Image};
use serde_json::{Value, json};
use std::process::Command;

/// cloud-init uses metadata session tokens only if the UUID starts with `ec2`, and a container has none.
const FAKE_HYPERVISOR: &str = "[Service]
TemporaryFileSystem=/sys:ro
BindReadOnlyPaths=/sys/class /sys/devices /sys/fs /etc/cloud/hypervisor:/sys/hypervisor
";
/// With a writable `/sys`, networkd waits for udev, which must not run in a container. The `Protect` settings would mount it again.
const WITHOUT_UDEV: &str = "[Service]\nProtectProc=default\nProtectControlGroups=no\nReadOnlyPaths=/sys\n";
/// By default, containerd samples every container each second, which is costly when all machines share two cores.
const FEWER_SAMPLES: &str = "version = 2\n[plugins.'io.containerd.cri.v1.runtime']\nstats_collect_period = '10s'\n";
/// Fixed files, by path.
const FILES: [(&str, &str); 8] = [
    ("etc/containerd/conf.d/cloud.toml", FEWER_SAMPLES),
    ("etc/cloud/hypervisor/uuid", "ec2e1916-9099-7caf-fd21-012345abcdef\n"),
    ("etc/systemd/system/cloud-init-main.service.d/cloud.conf", FAKE_HYPERVISOR),
    ("etc/systemd/system/systemd-networkd.service.d/cloud.conf", WITHOUT_UDEV),
    // netplan matches the permanent MAC address, which a veth does not have.
    ("etc/systemd/network/10-netplan-eth0.network.d/cloud.conf", "[Match]\nPermanentMACAddress=\n"),
    ("etc/systemd/system/devices.service", include_str!("stock/devices.service")),
    ("etc/systemd/system/multi-user.target.d/cloud.conf", "[Unit]\nWants=devices.service\n"),
    ("etc/systemd/resolved.conf", "[Resolve]\nLLMNR=no\nMulticastDNS=no\n"),
];
/// The add-ons whose source is not available as a Go module.
const UNAVAILABLE: [&str; 3] = ["cluster-autoscaler", "dashboard", "kube2iam"];

pub(crate) fn image(directory: &Utf8Path) -> Result<Image> {
    let container = super::machines(directory, "stock", prepare_disk, |host| {
        run_command(host.namespace.command("sh").args(["-c", include_str!("stock/reset-network.sh")]))?;
        Ok(vec![format!("{}:/dev/disk/by-id", host.disk.join(Host::VOLUMES))])
    })?;

    Ok(Box::new(move |host| if vm::is_requested(host) { vm::boot(host) } else { container(host) }))
}

/// Points cloud-init and the AWS clients at the test cloud, and trusts its CA.
pub(super) fn write_cloud_settings(host: &Host) -> Result<()> {
    let [_, (imds_variable, imds)] = Host::environment();
    // The AWS CLI needs the trailing slash.
    super::write_base(host, &[STS_ENDPOINT, &format!("{imds_variable}={imds}/")])?;

    let settings = format!("datasource_list: [ Ec2 ]\ndatasource: {{Ec2: {{metadata_urls: ['{imds}']}}}}\n");
    super::write(host, "etc/cloud/cloud.cfg.d/90-test-cloud.cfg", &settings)?;
    super::write(
        host,
        "etc/ssl/certs/test-cloud.pem",
        &fs_err::read_to_string(host.disk.with_file_name(Cloud::CA_FILE))?,
    )
}

fn prepare_disk(host: &Host) -> Result<()> {
    write_cloud_settings(host)?;
    FILES.iter().try_for_each(|(path, text)| super::write(host, path, text))?;
    // The real udevadm fails without udev, and would trigger events for the host's devices.
    fs_err::create_dir_all(host.disk.join("upper/usr/bin"))?;
    fs_err::os::unix::fs::symlink("true", host.disk.join("upper/usr/bin/udevadm"))?;

    fs_err::create_dir(host.disk.join(Host::VOLUMES))?;
    run_command(
        Command::new("mkfs.ext4").args(["-q", "-O", "^has_journal"]).arg(host.disk.join(super::VAR_DISK)).arg("20G"),
    )?;
    Ok(())
}

/// Serves the container images and the release files of every component. Returns the settings of a cluster that uses them.
pub(crate) fn publish(cloud: &Cloud, directory: &Utf8Path) -> Result<Value> {
    let parts = Parts::locate()?;
    let kubernetes = parts.kubernetes_part(super::CURRENT_KUBERNETES)?;
    cloud.publish(&parts.images()?)?;
    for name in KUBERNETES {
        cloud.publish(&kubernetes.join(name))?;
        fs_err::write(directory.join(format!("{name}.sha256")), super::sha256(&kubernetes.join(name))?)?;
    }
    let archive = |name: &str, prefix: &str| -> Result<Utf8PathBuf> {
        let (file, mut tar) = (directory.join(format!("{name}.tar")), Command::new("tar"));
        tar.args(["--create", "--exclude=./.*", &format!("--transform=s,^./,{prefix},"), "--file", file.as_str(), "."]);
        run_command(tar.current_dir(kubernetes.with_file_name(name))).map(|_| file)
    };
    let mut downloads = super::publish_downloads(cloud, directory)?;
    for (name, file) in [
        ("containerd", archive("containerd", "bin/")?),
        ("cni-plugins", archive("cni-plugins", "./")?),
        ("runc", parts.binary("runc")?),
        (AUTHENTICATOR, parts.binary(AUTHENTICATOR)?),
    ] {
        downloads[name] = json!({"url": cloud.publish(&file)?, "sha256": super::sha256(&file)?});
    }
    // The conntrack table size is global to the host, so kube-proxy must leave it alone.
    let proxy = json!({"name": "kube-proxy", "command": ["/usr/local/bin/kube-proxy", "--conntrack-max-per-core=0"]});
    Ok(json!({
        "kubernetes_version": super::version(&kubernetes)?,
        "downloads": downloads,
        "key_type": "ecdsa",
        "fail_cgroup_v1": false,
        "addons": {
            "enabled": UNAVAILABLE.into_iter().map(|name| (name, false)).collect::<Value>(),
            "dns_upstreams": [Cloud::RESOLVER],
            "patches": [
                {"object": "Deployment kube-system/coredns-autoscaler", "merge": {"spec": {"replicas": 0}}},
                {"object": "DaemonSet kube-system/kube-proxy", "merge": {"spec": {"template": {"spec": {"containers": [proxy]}}}}},
            ],
        },
    }))
}
