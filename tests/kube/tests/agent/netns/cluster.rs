//! A kubeadm control plane on test machines, with the packaged images and an S3 server.

use anyhow::{Context, Result};
use camino::Utf8PathBuf;
use e2d_testkit::{EtcdVersion, LogGate, Network, Parts, S3Server, Scratch, repository_path, run_command};
use e2d_tests_kube::Machine;
use std::process::Command;
use std::sync::Arc;

pub(super) struct Cluster {
    pub(super) nodes: Vec<Machine>,
    pub(super) s3: S3Server,
    scratch: Scratch,
}

impl Cluster {
    pub(super) fn start(size: u8) -> Result<Self> {
        let scratch = Scratch::new("kubeadm-s3")?;
        let network = Arc::new(Network::new(size + 1)?);
        let s3 = S3Server::versitygw(&scratch, &scratch.path().join("s3"), Some(network.node(size + 1)))?;

        let mut nodes = Vec::new();
        for number in 1..=size {
            let node = Machine::start_node("kubeadm", &network, number, &binaries()?)?;
            for product in ["e2d", "control-plane"] {
                fs_err::copy(image(product)?, node.file(&format!("/root/{product}.oci.tar")))?;
            }
            run_command(Command::new("cp").arg("--recursive").arg(repository_path("deploy")).arg(node.file("/root")))?;
            node.write("/root/image.sh", include_str!("../../netns/workloads/image.sh"))?;
            node.write("/root/kubeadm.sh", include_str!("kubeadm.sh"))?;

            shell(&node, &format!("sh kubeadm.sh {number}"))?;
            nodes.push(node);
        }
        Ok(Self { nodes, s3, scratch })
    }

    pub(super) fn endpoints(&self) -> String {
        let urls: Vec<_> = self.nodes.iter().map(|node| format!("https://{}:2379", node.address())).collect();
        urls.join(",")
    }

    /// Runs a script on all nodes at once, and returns their outputs.
    pub(super) fn on_all(&self, script: &str) -> Result<Vec<String>> {
        std::thread::scope(|scope| {
            let mut threads = Vec::new();
            for node in &self.nodes {
                let mut command = shell_command(node, script);
                threads.push(scope.spawn(move || run_command(&mut command)));
            }
            threads.into_iter().map(|thread| thread.join().ok().context("the thread panicked")?).collect()
        })
    }

    /// Copies a file from the first node to the others.
    pub(super) fn distribute(&self, path: &str) -> Result<()> {
        for node in &self.nodes[1..] {
            fs_err::copy(self.nodes[0].file(path), node.file(path))?;
        }
        Ok(())
    }

    pub(super) fn finish(self) -> Result<()> {
        drop(self.s3);
        self.nodes.into_iter().try_for_each(Machine::passed)?;
        self.scratch.passed(&LogGate::new())
    }
}

/// Runs a script in `/root`, with the admin kubeconfig and none of the test's environment.
pub(super) fn shell(node: &Machine, script: &str) -> Result<String> {
    let output = run_command(&mut shell_command(node, script))?;
    Ok(output.trim().to_owned())
}

fn shell_command(node: &Machine, script: &str) -> Command {
    let mut shell = node.command("timeout");
    shell.env_clear().envs([
        ("PATH", "/usr/sbin:/usr/bin"),
        ("HOME", "/root"),
        ("KUBECONFIG", "/etc/kubernetes/admin.conf"),
        ("AWS_EC2_METADATA_DISABLED", "true"),
    ]);
    shell.args(["240", "sh", "-euc", &format!("cd /root\n{script}")]);
    shell
}

fn binaries() -> Result<Vec<Utf8PathBuf>> {
    let parts = Parts::locate()?;
    let kubernetes = parts.kubernetes_part("kubernetes")?;
    let etcd = parts.etcd(EtcdVersion::DEFAULT)?;
    let e2d = Parts::e2d()?;
    let components = ["kubelet", "kubectl", "kube-apiserver", "kube-controller-manager", "kube-scheduler"];

    let mut binaries = vec![parts.binary("kubeadm")?, parts.binary("helm")?, e2d.with_file_name("control-plane"), e2d];
    binaries.extend(["etcd", "etcdctl", "etcdutl"].map(|name| etcd.join(name)));
    binaries.extend(components.map(|name| kubernetes.join(name)));
    Ok(binaries)
}

fn image(product: &str) -> Result<Utf8PathBuf> {
    let packages = Parts::e2d()?.with_file_name("packages");
    let sums = fs_err::read_to_string(packages.join("SHA256SUMS"))
        .context("build the packages: cargo xtask package --binaries target/debug")?;

    let is_image = |name: &&str| name.starts_with(product) && name.ends_with("x86_64.oci.tar");
    let archive = sums.split_whitespace().find(is_image).context("SHA256SUMS does not list the image")?;
    Ok(packages.join(archive))
}
