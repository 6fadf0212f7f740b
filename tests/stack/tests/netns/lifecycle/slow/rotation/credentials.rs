//! Tries a cluster's credentials from before a rotation on each controller.

use anyhow::{Context as _, Result, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_testkit::run_command;
use e2d_tests_cloud::Instance;
use e2d_tests_stack::Account;
use serde_json::Value;

/// Takes the client certificate and key as `$1` and `$2`.
const ETCDCTL: &str = "etcdctl() { cert=$1 key=$2; shift 2; command etcdctl --endpoints=https://127.0.0.1:2379 \
    --command-timeout=3s --cacert=/etc/kubernetes/etcd/pki/ca.crt --cert=$cert --key=$key \"$@\"; }";
const ETCD_CLIENT: &str = "/etc/kubernetes/pki/etcd-apiserver";

pub(crate) struct OldCredentials {
    kubeconfig: Utf8PathBuf,
    /// A kubeconfig with a component's certificate from the Kubernetes CA.
    component_kubeconfig: Utf8PathBuf,
    token: String,
    /// A client certificate and its key.
    etcd_client: String,
    /// The Kubernetes CA and the front-proxy CA.
    cas: [String; 2],
}

impl OldCredentials {
    pub(crate) fn collect(account: &Account) -> Result<Self> {
        let controller = &account.controllers()?[0];
        let read = |paths: &str| account.shell(controller, &format!("cd /etc/kubernetes; cat {paths}"));

        let kubeconfig = account.path().join("old-admin.kubeconfig");
        fs_err::copy(account.kubeconfig(), &kubeconfig)?;
        let component_kubeconfig = account.path().join("old-component.kubeconfig");
        let view = "kubectl --kubeconfig /etc/kubernetes/controller-monitoring.yaml config view --flatten --raw";
        fs_err::write(&component_kubeconfig, account.shell(controller, view)?)?;

        account.kubectl(&["create", "serviceaccount", "robot"])?;
        Ok(Self {
            kubeconfig,
            component_kubeconfig,
            token: account.kubectl(&["create", "token", "robot", "--duration=12h"])?.trim().into(),
            etcd_client: read(&format!("{ETCD_CLIENT}.crt {ETCD_CLIENT}.key"))?,
            cas: [read("pki/ca.crt")?, read("pki/proxy-ca.crt")?],
        })
    }

    /// Takes the admin kubeconfig that a revocation has written.
    pub(crate) fn replace_kubeconfig(&self, account: &Account) -> Result<()> {
        Ok(fs_err::copy(account.kubeconfig(), &self.kubeconfig).map(drop)?)
    }

    pub(crate) fn ensure_accepted(&self, account: &Account) -> Result<()> {
        self.ensure_all(account, true)
    }

    pub(crate) fn ensure_refused(&self, account: &Account) -> Result<()> {
        self.ensure_all(account, false)
    }

    fn ensure_all(&self, account: &Account, expected: bool) -> Result<()> {
        for controller in account.controllers()? {
            let outcomes = [
                ("admin kubeconfig", accepts_kubeconfig(account, &controller, &self.kubeconfig)?),
                ("component certificate", accepts_kubeconfig(account, &controller, &self.component_kubeconfig)?),
                ("token", accepts(account, &controller, &["--kubeconfig=/dev/null", "--token", &self.token])?),
                ("etcd certificate", self.etcd_accepts(account, &controller)?),
            ];
            for (credential, is_accepted) in outcomes {
                ensure!(is_accepted == expected, "{} accepts the old {credential}: {is_accepted}", controller.id);
            }
        }

        let arguments =
            ["get", "configmap/extension-apiserver-authentication", "-n=kube-system", "--template={{.data}}"];
        let extension_trust = account.kubectl(&arguments)?;
        for ca in &self.cas {
            let is_trusted = extension_trust.contains(ca.trim());
            ensure!(is_trusted == expected, "extension API servers trust an old CA: {is_trusted}");
        }
        Ok(())
    }

    fn etcd_accepts(&self, account: &Account, controller: &Instance) -> Result<bool> {
        // The first request shows that a failure of the second is due to its certificate.
        let script = format!(
            "{ETCDCTL}\netcdctl {ETCD_CLIENT}.crt {ETCD_CLIENT}.key get any\necho '{}' >/root/old.pem\n\
             if etcdctl /root/old.pem /root/old.pem get any; then echo accepted; fi",
            self.etcd_client
        );
        Ok(account.shell(controller, &script)?.contains("accepted"))
    }
}

pub(crate) fn accepts_kubeconfig(account: &Account, controller: &Instance, kubeconfig: &Utf8Path) -> Result<bool> {
    accepts(account, controller, &["--kubeconfig", kubeconfig.as_str()])
}

/// Returns `false` for a 401, and fails on any other error. The client trusts any server, so only the server decides.
fn accepts(account: &Account, controller: &Instance, credential: &[&str]) -> Result<bool> {
    let public = controller.public_address().filter(|_| account.cloud.is_vpc_enforced());
    let current = account.kubectl(&["config", "view", "--output=jsonpath={.clusters[0].cluster.server}"])?;
    let (_, port) = current.rsplit_once(':').context("the server has no port")?;
    let server = format!("--server=https://{}:{port}", public.unwrap_or(controller.address));

    let mut kubectl = account.command("kubectl");
    kubectl.args(credential).args([&server, "--insecure-skip-tls-verify", "get", "--raw=/version"]);
    match run_command(&mut kubectl) {
        Ok(_) => Ok(true),
        Err(error) if format!("{error:#}").contains("(Unauthorized)") => Ok(false),
        Err(error) => Err(error),
    }
}

/// Reads the ciphertexts in etcd, which start with the name of their key.
pub(crate) fn ensure_encrypted_with(account: &Account, key: &str) -> Result<()> {
    let script = format!(
        "{ETCDCTL}\netcdctl {ETCD_CLIENT}.crt {ETCD_CLIENT}.key get --prefix /registry/secrets/ --print-value-only |
         grep --text --only-matching 'k8s:enc:secretbox:v1:key[0-9]*' | sort --unique"
    );
    let keys = account.shell(&account.controllers()?[0], &script)?;

    ensure!(keys.trim() == format!("k8s:enc:secretbox:v1:{key}"), "the Secrets are encrypted with {keys}");
    Ok(())
}

pub(crate) fn rotation_status(account: &Account) -> Result<Value> {
    let mut status: Value = serde_json::from_str(&account.succeed(&["status", "--output=json"])?.stdout)?;
    Ok(status["rotation"].take())
}
