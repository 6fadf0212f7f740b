//! Kubelet flags, configuration and Node labels.

use super::{CIPHER_SUITES, Controller, FOLDER, yaml};
use crate::cluster::CgroupDriver;
use crate::machine::{Instance, Machine};
use crate::service::{Flags, Ready, Service};
use crate::tree::{File, Private};
use e2d_pki::cluster::{Program, Trust};
use serde_json::json;

const KUBECONFIG: &str = "kubelet/kubeconfig.yaml";
const CONFIG: &str = "kubelet/config.yaml";
const HEALTH_PORT: u16 = 10248;
/// From whom the kubelet gets passwords for registries of AWS.
const REGISTRIES: &str = "kubelet/registries.yaml";
const REGISTRY_LOGIN: &str = "ecr-credential-provider";
/// Pods that do not tolerate it stay away from controllers.
const TAINT: &str = "node-role.kubernetes.io/control-plane";

impl Controller {
    pub(super) fn kubelet(&self) -> Service {
        let flags = Flags::default()
            .set("kubeconfig", self.path(KUBECONFIG))
            .set("config", self.path(CONFIG))
            .set("hostname-override", &self.machine.node)
            .set("node-ip", self.machine.address)
            .set(
                "node-labels",
                self.labels().map(|(name, value)| format!("{name}={value}")).collect::<Vec<_>>().join(","),
            )
            .set("root-dir", self.root.join("var/lib/kubelet"))
            .set("cert-dir", self.root.join("var/lib/kubelet/pki"));
        let mut configuration = self.trusted(&[Trust::Kubernetes]);
        let flags = if self.machine.instance.is_some() {
            configuration.push(File::public(format!("{FOLDER}/{REGISTRIES}"), registries()));
            flags
                .set("image-credential-provider-config", self.path(REGISTRIES))
                .set("image-credential-provider-bin-dir", "/usr/bin")
        } else {
            flags
        };
        let own =
            [(CONFIG, self.kubelet_config().into()), (KUBECONFIG, self.kubeconfig(&self.machine.node, "pki/kubelet"))];
        configuration.extend(own.map(|(name, text)| File {
            path: format!("{FOLDER}/{name}").into(),
            text,
            private: Private::ToRoot,
        }));
        Service {
            name: "kubelet",
            binary: "kubelet",
            program: Program::Kubelet,
            arguments: flags.into_arguments(),
            environment: [].into(),
            configuration,
            ready: Ready::Http { port: HEALTH_PORT, path: "/healthz" },
        }
    }

    /// Labels of its Node. A kubelet may give them all when it registers it, and changes only some of them later.
    pub(crate) fn labels(&self) -> impl Iterator<Item = (String, String)> {
        let Machine { zone, region, instance, labels, .. } = &self.machine;
        // The older names are those of before, which Pods and volumes may still ask for.
        let place = [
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
        let known = place.into_iter().chain(instance).map(|(name, value)| (name.to_owned(), value.clone()));
        known.chain(labels.clone())
    }

    fn kubelet_config(&self) -> String {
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
                "x509": {"clientCAFile": self.authority(Trust::Kubernetes)},
            },
            "authorization": {"mode": "Webhook"},
            "cgroupDriver": driver,
            "clusterDNS": self.cluster.dns_address().into_iter().collect::<Vec<_>>(),
            "clusterDomain": "cluster.local",
            "containerRuntimeEndpoint": format!("unix://{}", self.containerd_socket()),
            "eventRecordQPS": 50,
            "failCgroupV1": self.cluster.fail_cgroup_v1,
            // Pods get none of it.
            "failSwapOn": false,
            "evictionHard": {"memory.available": "100Mi", "nodefs.available": "10%", "nodefs.inodesFree": "5%", "imagefs.available": "15%"},
            // No container keeps others from starting processes.
            "podPidsLimit": 4096,
            "readOnlyPort": 0,
            "registerWithTaints": [{"key": TAINT, "effect": "NoSchedule"}],
            "serializeImagePulls": false,
            "serverTLSBootstrap": true,
            "staticPodPath": self.path("manifests"),
            "systemReserved": {"cpu": "200m", "memory": "1Gi"},
            "tlsCipherSuites": CIPHER_SUITES,
            "tlsMinVersion": "VersionTLS12",
        });
        if let Some(instance) = &self.machine.instance {
            config["providerID"] = format!("aws:///{}/{}", self.machine.zone, instance.id).into();
        }
        if is_systemd {
            // The servers behind systemd's own, which would ask the cluster's DNS server to ask itself.
            config["resolvConf"] = "/run/systemd/resolve/resolv.conf".into();
            // The kubelet asks logind to wait for it.
            config["shutdownGracePeriod"] = "30s".into();
            config["shutdownGracePeriodCriticalPods"] = "10s".into();
        }
        yaml(&config)
    }
}

/// The instance's role is what the password stands for.
fn registries() -> String {
    yaml(&json!({
        "apiVersion": "kubelet.config.k8s.io/v1",
        "kind": "CredentialProviderConfig",
        "providers": [{
            "name": REGISTRY_LOGIN,
            "apiVersion": "credentialprovider.kubelet.k8s.io/v1",
            "matchImages": ["*.dkr.ecr.*.amazonaws.com", "*.dkr.ecr.*.amazonaws.com.cn", "*.dkr.ecr-fips.*.amazonaws.com"],
            "defaultCacheDuration": "12h",
        }],
    }))
}
