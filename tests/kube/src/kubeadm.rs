//! A kubeadm cluster on test machines, with the packaged images and an S3 server.

use crate::{IMPORT_IMAGE, Machine};
use anyhow::{Context, Result};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_testkit::{
    EtcdVersion, LogGate, Namespace, Network, Parts, S3Server, Scratch, copy, repository_path, run_command,
};
use std::process::Command;
use std::sync::Arc;

#[derive(Debug)]
pub struct Cluster {
    pub nodes: Vec<Machine>,
    pub s3: S3Server,
    scratch: Scratch,
    network: Arc<Network>,
}

impl Cluster {
    /// The last release's image of e2d, once [`Self::add_last_release`] has imported it.
    pub const RELEASED_IMAGE: &str = "localhost/e2d:released";

    /// Starts control plane nodes, whose Pods have neither DNS nor Services.
    pub fn start(size: u8) -> Result<Self> {
        let mut cluster = Self::without_nodes(size)?;

        for number in 1..=size {
            let node = cluster.boot(number, &["e2d", "control-plane"])?;
            shell(&node, &format!("sh kubeadm.sh {number} controllers"))?;
            cluster.nodes.push(node);
        }
        Ok(cluster)
    }

    /// Starts the control plane node `n1` and the workers `n2` and `n3`, with kubeadm's `CoreDNS` and kube-proxy. The
    /// S3 server is the fourth machine.
    pub fn start_with_workers() -> Result<Self> {
        let mut cluster = Self::without_nodes(3)?;

        for number in 1..=3 {
            let node = cluster.boot(number, &["e2d"])?;
            for name in ["coredns", "kube-proxy"] {
                let binary = std::fs::File::open(Parts::locate()?.binary(name)?)?;
                run_command(shell_command(&node, &format!("sh image.sh {name}")).stdin(binary))?;
            }

            shell(&node, &format!("sh kubeadm.sh {number} workers"))?;
            let route_to_pods = ["route", "add", &format!("10.88.{number}.0/24"), "via", &node.address()];
            run_command(cluster.network.node(4).command("ip").args(route_to_pods))?;
            cluster.nodes.push(node);
        }

        shell(&cluster.nodes[0], "kubectl --namespace kube-system rollout status deployment/coredns")?;
        Ok(cluster)
    }

    fn without_nodes(size: u8) -> Result<Self> {
        let scratch = Scratch::new("kubeadm-s3")?;
        let network = Arc::new(Network::new(size + 1)?);
        let s3 = S3Server::versitygw(&scratch, &scratch.path().join("s3"), Some(network.node(size + 1)))?;
        Ok(Self { nodes: Vec::new(), s3, scratch, network })
    }

    /// Starts a machine that has the images of these products, `deploy` and the scripts in `/root`.
    fn boot(&self, number: u8, products: &[&str]) -> Result<Machine> {
        let node = Machine::start_node("kubeadm", &self.network, number, &binaries()?)?;

        for product in products {
            fs_err::copy(
                image(&Parts::e2d()?.with_file_name("packages"), product)?,
                node.file(&format!("/root/{product}.oci.tar")),
            )?;
        }
        run_command(Command::new("cp").arg("--recursive").arg(repository_path("deploy")).arg(node.file("/root")))?;
        node.write("/root/image.sh", IMPORT_IMAGE)?;
        node.write("/root/kubeadm.sh", include_str!("kubeadm.sh"))?;
        Ok(node)
    }

    /// Gives every node the last release's image, and its charts in `/root/released/deploy/helm`.
    pub fn add_last_release(&self) -> Result<()> {
        let release = Parts::locate()?.last_release()?;
        for node in &self.nodes {
            fs_err::create_dir_all(node.file("/root/released/deploy"))?;
            copy(&release.join("helm"), &node.file("/root/released/deploy/helm"))?;
            fs_err::copy(image(&release.join("packages"), "e2d")?, node.file("/root/released/e2d.oci.tar"))?;
        }

        // Both images have the same name until the version changes, so the present one is imported again.
        let script = format!(
            "ctr --namespace k8s.io images import released/e2d.oci.tar
            name=$(sed -n 's/^image: //p' released/deploy/helm/e2d/values.yaml)
            ctr --namespace k8s.io images tag $name {}
            ctr --namespace k8s.io images import e2d.oci.tar",
            Self::RELEASED_IMAGE
        );
        self.on_all(&script).map(drop)
    }

    /// Returns the name of the image under test, which is also both charts' default.
    pub fn present_image(&self) -> Result<String> {
        shell(&self.nodes[0], "sed -n 's/^image: //p' deploy/helm/e2d/values.yaml")
    }

    /// Returns the network namespace of the first node, from which Pods and Services are reachable.
    #[must_use]
    pub fn client_namespace(&self) -> &Namespace {
        self.network.node(1)
    }

    #[must_use]
    pub fn endpoints(&self) -> String {
        let urls: Vec<_> = self.nodes.iter().map(|node| format!("https://{}:2379", node.address())).collect();
        urls.join(",")
    }

    /// Runs a script on all nodes at once, and returns their outputs.
    pub fn on_all(&self, script: &str) -> Result<Vec<String>> {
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
    pub fn distribute(&self, path: &str) -> Result<()> {
        for node in &self.nodes[1..] {
            fs_err::copy(self.nodes[0].file(path), node.file(path))?;
        }
        Ok(())
    }

    pub fn finish(self) -> Result<()> {
        drop(self.s3);
        self.nodes.into_iter().try_for_each(Machine::passed)?;
        self.scratch.passed(&LogGate::new())
    }
}

/// Runs a script in `/root`, with the admin kubeconfig and none of the test's environment.
pub fn shell(node: &Machine, script: &str) -> Result<String> {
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

fn image(packages: &Utf8Path, product: &str) -> Result<Utf8PathBuf> {
    let sums = fs_err::read_to_string(packages.join("SHA256SUMS"))
        .context("build the packages: cargo xtask package --binaries target/debug")?;

    let is_image = |name: &&str| name.starts_with(product) && name.ends_with("x86_64.oci.tar");
    let archive = sums.split_whitespace().find(is_image).context("SHA256SUMS does not list the image")?;
    Ok(packages.join(archive))
}
