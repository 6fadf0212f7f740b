//! Kubelet flags, configuration and Node labels, for controllers and workers.

use super::{CIPHER_SUITES, CONFIG_DIR, Controller, containerd, extras, yaml};
use crate::cluster::machine::{Instance, Machine};
use crate::cluster::{CgroupDriver, Cluster};
use crate::node::service::{Flags, Ready, Service};
use crate::node::tree::{File, Private};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_pki::cluster::{ClusterCa, Component};
use serde::Serialize;
use serde_json::json;
use std::collections::BTreeMap;
use zeroize::Zeroizing;

pub(crate) const KUBECONFIG: &str = "kubelet/kubeconfig.yaml";
const CONFIG: &str = "kubelet/config.yaml";
const HEALTH_PORT: u16 = 10248;
/// The image credential provider configuration.
const REGISTRIES: &str = "kubelet/registries.yaml";
const ECR_CREDENTIAL_PROVIDER: &str = "ecr-credential-provider";
/// Tells `filter-enis`, which runs before the kubelet on EC2, which address belongs to the primary ENI.
const PRIMARY_ADDRESS: &str = "PRIMARY_ENI_ADDRESS";

/// A taint that the kubelet sets when it registers its Node.
#[derive(Clone, Debug, Serialize)]
pub struct Taint {
    pub key: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub value: String,
    pub effect: String,
}

/// Has the digest of the secrets that a controller's components run with, by which a rotation checks each roll.
pub(crate) const SECRETS_LABEL: &str = "control-plane.e2d/secrets";

/// The kind of machine that a kubelet runs on.
pub(crate) enum Role {
    Controller,
    Worker {
        /// If set, the kubelet exchanges its credential for a client certificate and writes this kubeconfig.
        issued_kubeconfig: Option<Utf8PathBuf>,
        max_pods: Option<u16>,
    },
}

/// The inputs of one kubelet's configuration.
pub(crate) struct Kubelet<'a> {
    pub(crate) cluster: &'a Cluster,
    pub(crate) machine: &'a Machine,
    pub(crate) root: &'a Utf8Path,
    pub(crate) taints: &'a [Taint],
    pub(crate) role: Role,
}

impl Controller {
    pub(super) fn kubelet(&self) -> Service {
        let Self { cluster, machine, root, .. } = self;
        let taint = |role, value: &str| Taint {
            key: format!("node-role.kubernetes.io/{role}"),
            value: value.into(),
            effect: "NoSchedule".into(),
        };
        let mut taints = vec![taint("control-plane", "")];
        taints.extend(cluster.legacy_master_taint.then(|| taint("master", "true")));
        let kubelet = Kubelet { cluster, machine, root, taints: &taints, role: Role::Controller };
        kubelet.service(self.ca_files(&[ClusterCa::Kubernetes]), self.kubeconfig(&machine.node, "pki/kubelet"))
    }

    /// Returns the labels that boot sets once all components are ready.
    pub(crate) fn labels(&self) -> impl Iterator<Item = (String, String)> {
        let secrets = self.followed_store().map(|_| (SECRETS_LABEL.to_owned(), self.secrets.digest()));
        labels(&self.machine).chain(secrets)
    }
}

/// A Node's labels. The kubelet sets them all at registration, and updates only some of them later.
fn labels(machine: &Machine) -> impl Iterator<Item = (String, String)> {
    let Machine { zone, region, instance, labels, .. } = machine;
    // Existing Pods and volumes may still select the deprecated names.
    let topology = [
        ("topology.kubernetes.io/zone", zone),
        ("topology.kubernetes.io/region", region),
        ("failure-domain.beta.kubernetes.io/zone", zone),
        ("failure-domain.beta.kubernetes.io/region", region),
    ];
    let instance = instance.iter().flat_map(|Instance { id, kind }| {
        [
            ("node.kubernetes.io/instance-id", id),
            ("node.kubernetes.io/instance-type", kind),
            ("beta.kubernetes.io/instance-type", kind),
        ]
    });
    let known = topology.into_iter().chain(instance).map(|(name, value)| (name.to_owned(), value.clone()));
    known.chain(labels.clone())
}

impl Kubelet<'_> {
    pub(crate) fn service(&self, ca: Vec<File>, kubeconfig: Zeroizing<String>) -> Service {
        let mut configuration = ca;
        let mut environment = BTreeMap::new();
        if self.machine.instance.is_some() {
            configuration.push(File::public(format!("{CONFIG_DIR}/{REGISTRIES}"), registries()));
            environment.insert(PRIMARY_ADDRESS.to_owned(), self.machine.address.to_string());
        }
        configuration.extend([(CONFIG, self.config().into()), (KUBECONFIG, kubeconfig)].map(|(name, text)| File {
            path: format!("{CONFIG_DIR}/{name}").into(),
            text,
            private: Private::ToRoot,
        }));
        let extras = self.cluster.components.kubelet();
        configuration.extend(extras.to_files(Private::ToRoot));
        Service {
            name: "kubelet",
            binary: "kubelet",
            program: Component::Kubelet,
            arguments: extras.add_flags(self.flags(), self.root).into_arguments(),
            environment,
            configuration,
            ready: Ready::Http { port: HEALTH_PORT, path: "/healthz" },
        }
    }

    fn path(&self, relative: &str) -> Utf8PathBuf {
        self.root.join(CONFIG_DIR).join(relative)
    }

    fn flags(&self) -> Flags {
        let mut labels: Vec<String> = labels(self.machine).map(|(name, value)| format!("{name}={value}")).collect();
        labels.extend(matches!(self.role, Role::Controller).then(|| format!("{}=", addons::EARLY_CONTROLLER_LABEL)));
        let flags = match &self.role {
            Role::Worker { issued_kubeconfig: Some(issued), .. } => {
                Flags::default().set("bootstrap-kubeconfig", self.path(KUBECONFIG)).set("kubeconfig", issued)
            }
            _ => Flags::default().set("kubeconfig", self.path(KUBECONFIG)),
        };
        let flags = flags
            .set("config", self.path(CONFIG))
            .set("hostname-override", &self.machine.node)
            .set("node-ip", self.machine.address)
            .set("node-labels", labels.join(","))
            .set("root-dir", self.root.join("var/lib/kubelet"))
            .set("cert-dir", self.root.join("var/lib/kubelet/pki"));
        if self.machine.instance.is_none() {
            return flags;
        }
        flags
            .set("image-credential-provider-config", self.path(REGISTRIES))
            .set("image-credential-provider-bin-dir", "/usr/bin")
    }

    /// Renders the `KubeletConfiguration` YAML of a controller or a worker. The cluster file's settings are merged
    /// last, so they override these defaults.
    fn config(&self) -> String {
        let driver = match self.cluster.cgroup_driver {
            CgroupDriver::Systemd => "systemd",
            CgroupDriver::Cgroupfs => "cgroupfs",
        };
        let is_systemd = self.cluster.cgroup_driver == CgroupDriver::Systemd;

        let mut config = json!({
            "apiVersion": "kubelet.config.k8s.io/v1beta1",
            "kind": "KubeletConfiguration",
            "authentication": {
                "anonymous": {"enabled": false},
                "webhook": {"enabled": true, "cacheTTL": "2m0s"},
                "x509": {"clientCAFile": self.path("pki/ca.crt")},
            },
            "authorization": {"mode": "Webhook"},
            "cgroupDriver": driver,
            "clusterDNS": self.cluster.dns_address().into_iter().collect::<Vec<_>>(),
            "clusterDomain": "cluster.local",
            "containerRuntimeEndpoint": format!("unix://{}", containerd::socket(self.root)),
            "eventRecordQPS": 50,
            "failCgroupV1": self.cluster.fail_cgroup_v1,
            // Pods do not use swap.
            "failSwapOn": false,
            "evictionHard": {"memory.available": "100Mi", "nodefs.available": "10%", "nodefs.inodesFree": "5%", "imagefs.available": "15%"},
            // One Pod must not exhaust the machine's PIDs.
            "podPidsLimit": 4096,
            "readOnlyPort": 0,
            "registerWithTaints": self.taints,
            "serializeImagePulls": false,
            "serverTLSBootstrap": true,
            "staticPodPath": self.path("manifests"),
            "systemReserved": {"cpu": "200m", "memory": "1Gi"},
            "tlsCipherSuites": CIPHER_SUITES,
            "tlsMinVersion": "VersionTLS12",
        });

        if let Role::Worker { issued_kubeconfig, max_pods } = &self.role {
            if let Some(limit) = max_pods {
                config["maxPods"] = json!(limit);
            }
            config["rotateCertificates"] = issued_kubeconfig.is_some().into();
            config["systemReserved"] = json!({"cpu": "100m", "memory": "256Mi"});
        }

        if let Some(instance) = &self.machine.instance {
            config["providerID"] = format!("aws:///{}/{}", self.machine.zone, instance.id).into();
        }

        if is_systemd {
            // The upstream servers: systemd's stub resolver would make CoreDNS forward to itself.
            config["resolvConf"] = "/run/systemd/resolve/resolv.conf".into();
            // The kubelet asks logind to wait for it.
            config["shutdownGracePeriod"] = "30s".into();
            config["shutdownGracePeriodCriticalPods"] = "10s".into();
        }

        let custom = &self.cluster.components.kubelet;
        if !custom.feature_gates.is_empty() {
            config["featureGates"] = json!(custom.feature_gates);
        }
        let adjusted = custom.adjusted_defaults(&config);
        extras::merge(&mut config, &adjusted);
        extras::merge(&mut config, &custom.config);

        yaml(&config)
    }
}

/// Pulls from ECR with the instance's IAM role.
fn registries() -> String {
    yaml(&json!({
        "apiVersion": "kubelet.config.k8s.io/v1",
        "kind": "CredentialProviderConfig",
        "providers": [{
            "name": ECR_CREDENTIAL_PROVIDER,
            "apiVersion": "credentialprovider.kubelet.k8s.io/v1",
            "matchImages": ["*.dkr.ecr.*.amazonaws.com", "*.dkr.ecr.*.amazonaws.com.cn", "*.dkr.ecr-fips.*.amazonaws.com"],
            "defaultCacheDuration": "12h",
        }],
    }))
}
