//! Serves a past state with a private etcd and kube-apiserver, without controllers.
//!
//! The API server listens on loopback, allows one new token to read, and cannot connect to Nodes, Pods or webhooks.

use super::source::Source;
use crate::code::Code;
use crate::deploy::backups::Selector;
use crate::deploy::poll::Poll;
use crate::support::{child_log, kube_client};
use anyhow::{Context as _, Result, bail};
use camino::{Utf8Path, Utf8PathBuf};
use control_plane_undo::{Error, api_services_prefix, system_namespace_key};
use e2d_etcd::client::{Client, MemberAddress};
use e2d_terminal::exit::Exit;
use etcd_client::DeleteOptions;
use serde_json::json;
use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt as _;
use std::process::Stdio;
use std::time::Duration;
use tempfile::TempDir;
use tokio::process::{Child, Command};

const START_TIMEOUT: Duration = Duration::from_mins(5);
/// etcd requires a port in a URL, and makes it part of the socket's file name.
const ETCD_SOCKET: &str = "etcd:0";
const ETCD_FLAGS: &str = "--data-dir=data --listen-client-urls=unix://etcd:0 --advertise-client-urls=unix://etcd:0 \
    --listen-peer-urls=unix://peer:0 --quota-backend-bytes=-1 --unsafe-no-fsync";
/// The API server requires a key for service account tokens, and gets the one that it generates for TLS.
const API_SERVER_FLAGS: &str = "--etcd-servers=unix://etcd:0 --bind-address=127.0.0.1 --advertise-address=127.0.0.1 \
    --cert-dir=. --anonymous-auth=false --token-auth-file=tokens.csv --authorization-mode=ABAC \
    --authorization-policy-file=policy.json --encryption-provider-config=encryption.yaml \
    --egress-selector-config-file=egress.json --endpoint-reconciler-type=none --watch-cache=false --profiling=false \
    --disable-admission-plugins=MutatingAdmissionWebhook,ValidatingAdmissionWebhook,ValidatingAdmissionPolicy \
    --service-account-issuer=https://127.0.0.1 --service-account-key-file=apiserver.key \
    --service-account-signing-key-file=apiserver.key";

/// The running servers. Dropping it kills them, and deletes their directory.
pub struct Browser {
    servers: Vec<(&'static str, Child)>,
    path: Utf8PathBuf,
    pub revision: i64,
    _directory: TempDir,
}

impl Browser {
    /// Restores the backups at `point` into a temporary directory, and serves them with a local etcd and a read-only
    /// kube-apiserver. Returns once that is ready. The live cluster is not changed.
    pub async fn start(source: &impl Source, point: &Selector, bin_dirs: &[Utf8PathBuf]) -> Result<Self> {
        let bin_dirs = [bin_dirs, &source.bin_dirs()?].concat();
        let etcd = find(&bin_dirs, "etcd")?;
        let api_server = find(&bin_dirs, "kube-apiserver")?;
        let e2d = source.e2d()?;
        let etcd_prefix = source.etcd_prefix();
        let revision = e2d.revision(point).await?;

        let directory = tempfile::Builder::new()
            .prefix("control-plane-browse-")
            .permissions(Permissions::from_mode(0o700))
            .tempdir()?;
        let path = Utf8PathBuf::try_from(std::path::absolute(directory.path())?)?;
        let mut browser = Self { servers: Vec::new(), path, revision, _directory: directory };
        e2d.restore_into(revision, &browser.path.join("data"), etcd.parent().unwrap_or(&etcd)).await?;

        browser.spawn("etcd", &etcd, ETCD_FLAGS)?;
        let client = Client::new(MemberAddress::Unix(browser.path.join(ETCD_SOCKET)), None, None).await?;
        // Aggregated APIs are unreachable, and would make kubectl's discovery fail. The built-in ones register again.
        let api_services = api_services_prefix(&etcd_prefix);
        let prefix = Some(DeleteOptions::new().with_prefix());
        // The deletion is retried until it succeeds, so it also waits for etcd to start.
        browser
            .wait("etcd", async || Ok(client.raw().kv_client().delete(api_services.as_str(), prefix.clone()).await?))
            .await?;

        let namespace = client.raw().kv_client().get(system_namespace_key(&etcd_prefix), None).await?;
        if source.is_standalone() && namespace.kvs().is_empty() {
            return Err(Error::wrong_prefix(&format!("the backups at revision {revision}"), &etcd_prefix).into());
        }

        // Let the kernel pick a free port.
        let port = std::net::TcpListener::bind("127.0.0.1:0")?.local_addr()?.port();
        let encryption_config = browser.path.join("encryption.yaml");
        fs_err::write(&encryption_config, source.keyring().await?.reading_configuration())?;
        browser.configure(port)?;
        let flags = format!("{API_SERVER_FLAGS} --secure-port={port} --etcd-prefix={etcd_prefix}");
        browser.spawn("kube-apiserver", &api_server, &flags)?;

        let kubeconfig = browser.kubeconfig();
        let is_ready = async || {
            // An informer never syncs if one object is unreadable, such as a Secret whose key was retired.
            let request = http::Request::get("/readyz?exclude=informer-sync").body(Vec::new())?;
            Ok(kube_client::connect(&kubeconfig).await?.request_text(request).await?)
        };
        browser.wait("kube-apiserver", is_ready).await?;

        // If this process is killed, the directory remains, and must not hold the key to the Secrets.
        fs_err::remove_file(encryption_config)?;
        Ok(browser)
    }

    pub fn kubeconfig(&self) -> Utf8PathBuf {
        self.path.join("kubeconfig")
    }

    /// Returns only if a server exits.
    pub async fn serve(&mut self) -> Result<()> {
        loop {
            self.check_running()?;
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
    }

    fn configure(&self, port: u16) -> Result<()> {
        let mut token = [0; 32];
        aws_lc_rs::rand::fill(&mut token).ok().context("the random number generator failed")?;
        let (token, name) = (hex::encode(token), format!("revision-{}", self.revision));
        let rule = json!({"user": "reader", "readonly": true, "apiGroup": "*", "namespace": "*", "resource": "*", "nonResourcePath": "*"});
        let policy = json!({"apiVersion": "abac.authorization.kubernetes.io/v1beta1", "kind": "Policy", "spec": rule});
        let nowhere = json!({"proxyProtocol": "HTTPConnect", "transport": {"uds": {"udsName": "/dev/null"}}});
        let routes = ["cluster", "controlplane"].map(|name| json!({"name": name, "connection": nowhere}));
        let egress = json!({"apiVersion": "apiserver.k8s.io/v1beta1", "kind": "EgressSelectorConfiguration", "egressSelections": routes});
        let server = json!({"server": format!("https://127.0.0.1:{port}"), "certificate-authority": self.path.join("apiserver.crt")});
        let kubeconfig = json!({
            "apiVersion": "v1",
            "kind": "Config",
            "clusters": [{"name": name, "cluster": server}],
            "users": [{"name": name, "user": {"token": token}}],
            "contexts": [{"name": name, "context": {"cluster": name, "user": name}}],
            "current-context": name,
        });
        fs_err::write(self.path.join("tokens.csv"), format!("{token},reader,reader\n"))?;
        for (file, content) in [("policy.json", policy), ("egress.json", egress), ("kubeconfig", kubeconfig)] {
            e2d_support::durable::create(&self.path.join(file), content.to_string().as_bytes(), 0o600, None)?;
        }
        Ok(())
    }

    fn spawn(&mut self, name: &'static str, binary: &Utf8Path, flags: &str) -> Result<()> {
        let log = fs_err::File::create(self.path.join(format!("{name}.log")))?.into_parts().0;
        let mut command = Command::new(binary);
        // In its own process group, the server does not get the terminal's Ctrl-C before this process has handled it.
        command.args(flags.split(' ')).current_dir(&self.path).env_clear().process_group(0);
        e2d_etcd::kill_on_parent_exit(command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(log));
        self.servers.push((name, command.spawn().context(Code::BrowseFailed.error(format!("cannot run {binary}")))?));
        Ok(())
    }

    async fn wait<T>(&mut self, name: &str, attempt: impl AsyncFn() -> Result<T>) -> Result<()> {
        let mut poll = Poll::new(Code::BrowseStarting, START_TIMEOUT);
        while let Err(cause) = Box::pin(attempt()).await {
            self.check_running()?;
            let waited = poll.wait(&format!("waiting for the private {name}")).await;
            waited.map_err(|error| cause.context(error.hint("check that it has the same version as the cluster's")))?;
        }
        Ok(())
    }

    fn check_running(&mut self) -> Result<()> {
        for (name, child) in &mut self.servers {
            if child.try_wait()?.is_some() {
                let cause = child_log::exit_cause(&fs_err::read_to_string(self.path.join(format!("{name}.log")))?);
                let error = Code::BrowseFailed.error(format!("the private {name} exited: {cause}"));
                bail!(error.hint("check that it has the same version as the cluster's"));
            }
        }
        Ok(())
    }
}

fn find(directories: &[Utf8PathBuf], name: &str) -> Result<Utf8PathBuf> {
    let found = crate::local::supervisor::find_binary(directories, name).ok().with_context(|| {
        let hint = "install the cluster's versions of kube-apiserver (https://kubernetes.io/releases/download/), and of \
                    etcd with etcdutl (https://github.com/etcd-io/etcd/releases)";
        Code::BrowseFailed.error(format!("{name} is neither in PATH nor in --bin-dir")).hint(hint).exit(Exit::BadConfiguration)
    })?;
    Ok(camino::absolute_utf8(found)?)
}
