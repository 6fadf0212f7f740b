//! Runs etcd, kube-apiserver and the role aggregation controller in the current network namespace.

use crate::project::Project;
use e2d_testkit::{EtcdVersion, Parts, Process, Scratch, run_command, wait_for};
use kube::config::{KubeConfigOptions, Kubeconfig};
use kube::{Client, Config};
use serde_json::{Value, json};
use std::net::Ipv4Addr;
use std::time::Duration;
use tokio::runtime::Runtime;

const KUBECONFIG: &str = "
current-context: test
contexts: [{name: test, context: {cluster: test, user: admin}}]
clusters: [{name: test, cluster: {server: 'https://127.0.0.1:6443', certificate-authority: pki/apiserver.crt}}]
users: [{name: admin, user: {token: test-token}}]
";

pub(super) struct Server {
    project: Project,
    client: Client,
    pub(super) runtime: Runtime,
    _processes: [Process; 3],
}

impl Server {
    pub(super) fn start(scratch: &Scratch, project: &Project, address: Ipv4Addr) -> Self {
        let parts = Parts::locate().unwrap();
        let kubernetes = parts.kubernetes().unwrap();
        project.write("kubeconfig", KUBECONFIG);
        project.write("tokens", "test-token,admin,1,system:masters\n");
        fs_err::create_dir(project.path("bin")).unwrap();
        for binary in [
            parts.etcd(EtcdVersion::DEFAULT).unwrap().join("etcd"),
            parts.binary("helm").unwrap(),
            kubernetes.join("kube-apiserver"),
            kubernetes.join("kube-controller-manager"),
            kubernetes.join("kubectl"),
        ] {
            std::os::unix::fs::symlink(&binary, project.path("bin").join(binary.file_name().unwrap())).unwrap();
        }
        let spawn = |name, arguments: &str| scratch.spawn(name, &mut project.tool(name, arguments)).unwrap();
        let etcd = spawn("etcd", "--unsafe-no-fsync --log-level=fatal");
        // It generates pki/apiserver.key before it loads the service account key.
        let flags = format!(
            "--etcd-servers=http://127.0.0.1:2379 --advertise-address={address} --bind-address=127.0.0.1 --cert-dir=pki \
             --token-auth-file=tokens --authorization-mode=RBAC --allow-privileged --service-cluster-ip-range=10.96.0.0/16 \
             --service-account-issuer=test --service-account-key-file=pki/apiserver.key \
             --service-account-signing-key-file=pki/apiserver.key"
        );
        let api_server = spawn("kube-apiserver", &flags);
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        let connect = || async {
            let file = Kubeconfig::read_from(project.path("kubeconfig"))?;
            let mut config = Config::from_custom_kubeconfig(file, &KubeConfigOptions::default()).await?;
            config.proxy_url = None;
            let client = Client::try_from(config)?;
            for path in ["/readyz", "/api/v1/namespaces/default"] {
                client.request_text(http::Request::get(path).body(Vec::new())?).await?;
            }
            anyhow::Ok(client)
        };
        let client = wait_for(Duration::from_mins(1), "the API server", || runtime.block_on(connect())).unwrap();
        let flags =
            "--kubeconfig=kubeconfig --controllers=clusterrole-aggregation --leader-elect=false --secure-port=0";
        let manager = spawn("kube-controller-manager", flags);
        Self { project: project.clone(), client, runtime, _processes: [manager, api_server, etcd] }
    }

    /// Returns null for a GET of a missing object.
    #[track_caller]
    pub(super) fn request(&self, method: &str, path: &str, body: &Value) -> Value {
        let format = if method == "PATCH" { "application/merge-patch+json" } else { "application/json" };
        let request = http::Request::builder().method(method).uri(path).header("content-type", format);
        let bytes = if body.is_null() { Vec::new() } else { body.to_string().into_bytes() };
        match self.runtime.block_on(self.client.request(request.body(bytes).unwrap())) {
            Err(kube::Error::Api(status)) if status.code == 404 && method == "GET" => Value::Null,
            result => result.unwrap(),
        }
    }

    pub(super) fn get(&self, path: &str) -> Value {
        self.request("GET", path, &json!(null))
    }

    /// Whether the object exists and is not being deleted.
    pub(super) fn has(&self, path: &str) -> bool {
        let object = self.get(path);
        object.is_object() && object["metadata"]["deletionTimestamp"].is_null()
    }

    /// Runs kubectl or helm and returns its standard output.
    #[track_caller]
    pub(super) fn run(&self, binary: &str, arguments: &str) -> String {
        run_command(&mut self.project.tool(binary, arguments)).unwrap()
    }
}
