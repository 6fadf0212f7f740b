//! Points `addons` at a control plane from `control-plane local up`, which has no cluster file, AWS account or kubelet.

use crate::site::default_directory;
use addons::Connection;
use camino::Utf8PathBuf;
use control_plane_runtime::cluster::Cluster;
use control_plane_runtime::local::state_dir::{Options, StateDir};

/// A local control plane and the options that it was started with.
pub(super) struct Local {
    pub(super) state_dir: StateDir,
    pub(super) setting: Options,
}

impl Local {
    /// Finds the local control plane whose kubeconfig is selected.
    ///
    /// If `may_default` is set and no kubeconfig or context is selected, uses the one in the default state directory.
    pub(super) fn find(connection: &Connection, may_default: bool) -> Option<Self> {
        let variable = || std::env::var("KUBECONFIG").ok().filter(|paths| !paths.is_empty()).map(Utf8PathBuf::from);
        let kubeconfig = match connection.kubeconfig.clone().or_else(variable) {
            Some(path) => path,
            None if may_default && connection.context.is_none() => StateDir(default_directory()).kubeconfig(),
            None => return None,
        };
        let kubeconfig = kubeconfig.canonicalize_utf8().ok()?;
        let state_dir = StateDir(kubeconfig.parent()?.into());
        let setting = state_dir.options().ok().filter(|_| state_dir.kubeconfig() == kubeconfig)?;
        Some(Self { state_dir, setting })
    }

    /// Leaves out the add-ons that cannot work locally, unless the file was written for a cluster outside AWS.
    pub(super) fn adapt(&self, cluster: &mut Cluster) {
        let settings = &mut cluster.addons;
        if std::mem::take(&mut settings.aws) {
            // Without a Pod behind it, its APIService would break API discovery and namespace deletion.
            settings.enabled.entry("metrics-server".into()).or_insert(false);
            // `init` enables it, but no driver would provision the claims of this default class.
            settings.enabled.remove("ebs-retain");
            // `init` enables this too. It changes the immutable selector of a CoreDNS that was applied without a file.
            settings.enabled.remove("kube-dns");
        }
        if settings.api_host.is_none() {
            settings.api_host = Some("127.0.0.1".into());
            cluster.api_port = self.setting.port;
        }
    }
}
