//! etcd and kube-apiserver with boot's RBAC, and the requests of a kubelet.

use crate::ec2::instance_id;
use anyhow::Result;
use e2d_testkit::{EtcdVersion, Parts, Process, Scratch, binary_under_test, run_command, wait_for};
use k8s_openapi::ByteString;
use rcgen::{CertificateParams, DistinguishedName, DnType, KeyPair};
use serde_json::{Value, json};
use std::ffi::OsStr;
use std::process::Command;
use std::sync::LazyLock;
use std::time::Duration;

pub(super) const TIMEOUT: Duration = Duration::from_mins(2);
pub(super) static CONTROL_PLANE: LazyLock<String> = LazyLock::new(|| binary_under_test("control-plane").into());
const TOKENS: &str =
    "admin,admin,1,system:masters\ncontroller,controller,2,cloud-lifecycle-controller\ndns,dns,3,control-plane:dns\n";
const API_SERVER: &str = "--etcd-servers=http://127.0.0.1:2379 --advertise-address=10.0.0.1 --bind-address=127.0.0.1 \
    --cert-dir=pki --token-auth-file=tokens --enable-bootstrap-token-auth --authorization-mode=Node,RBAC \
    --enable-admission-plugins=NodeRestriction --service-cluster-ip-range=10.96.0.0/16 --service-account-issuer=test \
    --service-account-key-file=pki/apiserver.key --service-account-signing-key-file=pki/apiserver.key";

pub(super) struct Cluster<'a> {
    scratch: &'a Scratch,
    ec2_url: &'a str,
    processes: Vec<Process>,
}

/// The kubectl flags that impersonate a kubelet.
pub(super) fn as_node(name: &str) -> String {
    format!("--as system:node:{name} --as-group system:nodes")
}

impl<'a> Cluster<'a> {
    pub(super) fn start(scratch: &'a Scratch, ec2_url: &'a str) -> Result<Self> {
        let (mut cluster, parts) = (Self { scratch, ec2_url, processes: Vec::new() }, Parts::locate()?);
        fs_err::write(scratch.path().join("tokens"), TOKENS)?;
        fs_err::write(scratch.path().join("rbac.yaml"), control_plane::node::registration::RBAC_MANIFESTS)?;
        cluster.write_kubeconfig("admin", "admin")?;
        cluster.write_kubeconfig("controller", "controller")?;
        for (directory, name, flags) in [
            (parts.etcd(EtcdVersion::DEFAULT)?, "etcd", "--unsafe-no-fsync --log-level=fatal"),
            (parts.kubernetes()?, "kube-apiserver", API_SERVER),
        ] {
            let process = scratch.spawn(name, &mut cluster.command(directory.join(name), flags))?;
            cluster.processes.push(process);
        }
        wait_for(TIMEOUT, "the API server", || cluster.kubectl("get --raw /readyz"))?;
        cluster.kubectl("create --filename rbac.yaml")?;
        Ok(cluster)
    }

    pub(super) fn write_kubeconfig(&self, file: &str, token: &str) -> Result<()> {
        let server = json!({"server": "https://127.0.0.1:6443", "certificate-authority": "pki/apiserver.crt"});
        let config = json!({
            "current-context": "test",
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
            "clusters": [{"name": "test", "cluster": server}],
            "users": [{"name": "test", "user": {"token": token}}],
        });
        Ok(fs_err::write(self.scratch.path().join(file), config.to_string())?)
    }

    pub(super) fn command(&self, binary: impl AsRef<OsStr>, arguments: &str) -> Command {
        let mut command = Command::new(binary);
        command.args(arguments.split_whitespace()).current_dir(self.scratch.path()).env_clear();
        command.env("HOME", self.scratch.path()).env("KUBECONFIG", self.scratch.path().join("admin"));
        command.env("AWS_ENDPOINT_URL", self.ec2_url).env("AWS_EC2_METADATA_DISABLED", "true");
        command.env("AWS_ACCESS_KEY_ID", "test").env("AWS_SECRET_ACCESS_KEY", "test");
        command
    }

    pub(super) fn run(&self, binary: impl AsRef<OsStr>, arguments: &str) -> Result<String> {
        Ok(run_command(&mut self.command(binary, arguments))?.trim().into())
    }

    pub(super) fn kubectl(&self, arguments: &str) -> Result<String> {
        self.run(Parts::locate()?.kubernetes()?.join("kubectl"), arguments)
    }

    /// Reads one field, given as a JSON path without spaces.
    pub(super) fn field(&self, object: &str, path: &str) -> Result<String> {
        self.kubectl(&format!("get {object} --output jsonpath={{{path}}}"))
    }

    pub(super) fn patch(&self, object: &str, patch: &Value) -> Result<()> {
        self.kubectl(&format!("patch {object} --type merge --patch {patch}")).map(drop)
    }

    pub(super) fn set_status(&self, object: &str, status: &Value) -> Result<()> {
        self.patch(&format!("{object} --subresource status"), &json!({"status": status}))
    }

    /// Starts some of kube-controller-manager's controllers, and waits until Pods can be created.
    pub(super) fn start_controller_manager(&mut self, controllers: &str) -> Result<()> {
        let name = "kube-controller-manager";
        let flags = format!(
            "--kubeconfig=admin --secure-port=0 --leader-elect=false --flex-volume-plugin-dir=plugins \
             --controllers=serviceaccount,{controllers}"
        );
        let mut command = self.command(Parts::locate()?.kubernetes()?.join(name), &flags);
        self.processes.push(self.scratch.spawn(name, &mut command)?);

        wait_for(TIMEOUT, name, || self.kubectl("get serviceaccount default")).map(drop)
    }

    /// Starts the node controller of controller `cN`.
    pub(super) fn start_replica(&self, number: u8) -> Result<Process> {
        self.start_named_replica(&format!("c{number}"), number)
    }

    pub(super) fn start_named_replica(&self, node: &str, number: u8) -> Result<Process> {
        let arguments = format!(
            "node-controller --kubeconfig controller --node {node} --controllers 10.0.0.1,10.0.0.2,10.0.0.3 \
             --service-cidr 10.96.0.0/16 --region us-west-2 --instance-id {}",
            instance_id(number)
        );
        self.scratch.spawn(node, &mut self.command(CONTROL_PLANE.as_str(), &arguments))
    }

    /// Creates a bootstrap token, and returns the kubectl flags that use it.
    pub(super) fn create_token(&self) -> Result<&'static str> {
        self.write_kubeconfig("bootstrap", &self.run(CONTROL_PLANE.as_str(), "token create")?)?;
        wait_for(TIMEOUT, "the token", || self.kubectl("--kubeconfig bootstrap get csr"))?;
        Ok("--kubeconfig bootstrap")
    }

    pub(super) fn create(&self, user: &str, object: &Value) -> Result<()> {
        fs_err::write(self.scratch.path().join("object.json"), object.to_string())?;
        self.kubectl(&format!("{user} create --validate=false --filename object.json")).map(drop)
    }

    /// Registers a Node that is not ready, as its own kubelet.
    pub(super) fn register(&self, name: &str, instance: u8, addresses: &[&str]) -> Result<()> {
        let addresses: Value = addresses.iter().map(|ip| json!({"type": "InternalIP", "address": ip})).collect();
        let node = json!({
            "apiVersion": "v1", "kind": "Node", "metadata": {"name": name},
            "spec": {"providerID": format!("aws:///us-west-2a/{}", instance_id(instance))},
            "status": {"addresses": addresses},
        });
        self.create(&as_node(name), &node)
    }

    /// Submits a serving CSR, or a client CSR if there are no SANs.
    pub(super) fn submit(&self, name: &str, user: &str, node: &str, sans: &str) -> Result<()> {
        let mut params = CertificateParams::new(sans.split_whitespace().map(String::from).collect::<Vec<_>>())?;
        params.distinguished_name = DistinguishedName::new();
        params.distinguished_name.push(DnType::OrganizationName, "system:nodes");
        params.distinguished_name.push(DnType::CommonName, format!("system:node:{node}"));
        let request = ByteString(params.serialize_request(&KeyPair::generate()?)?.pem()?.into_bytes());
        let (signer, usage) = match sans {
            "" => ("kubernetes.io/kube-apiserver-client-kubelet", "client auth"),
            _ => ("kubernetes.io/kubelet-serving", "server auth"),
        };
        let csr = json!({
            "apiVersion": "certificates.k8s.io/v1", "kind": "CertificateSigningRequest", "metadata": {"name": name},
            "spec": {"request": request, "signerName": signer, "usages": ["digital signature", usage]},
        });
        self.create(user, &csr)
    }
}
