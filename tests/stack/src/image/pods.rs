//! What a machine in an enforced VPC needs to run the add-ons: images built from binaries, a routed Pod network, and
//! the emulator's STS under its real name.

use crate::Account;
use anyhow::{Context as _, Result};
use camino::Utf8PathBuf;
use e2d_testkit::Parts;
use e2d_tests_cloud::{Cloud, Host};
use serde_json::{Value, json};

const CONTROLLER_IMAGES: [&str; 3] = ["kube-proxy", "coredns", "pod-identity-webhook"];
const WORKER_IMAGES: [&str; 4] = ["kube-proxy", "coredns", "traefik", "aws-iam-authenticator"];
const LOCAL: [&str; 4] = ["kube-proxy", "coredns", "traefik", "pod-identity-webhook"];
/// The add-ons that have no local image.
const DISABLED: [&str; 9] = [
    "aws-vpc-cni",
    "cluster-autoscaler",
    "dashboard",
    "ebs-csi",
    "kube-state-metrics",
    "kube2iam",
    "metrics-server",
    "node-feature-discovery",
    "node-termination-handler",
];

/// Controllers get this image if the account's directory has a file of this name.
const LOAD_BALANCER_IMAGE: &str = "aws-load-balancer-controller";

impl Account {
    /// Disables every add-on that runs Pods.
    pub fn disable_addon_pods(&self) -> Result<()> {
        let enabled: Value = LOCAL.into_iter().chain(DISABLED).map(|name| (name, false)).collect();
        self.set_cluster_fields(&json!({"addons": {"enabled": enabled}}))
    }

    /// After [`Account::use_local_parts`], turns on `load_balancer_services` with the local image.
    pub fn use_load_balancer_controller(&self) -> Result<()> {
        fs_err::write(self.path().join(LOAD_BALANCER_IMAGE), "")?;

        // The SDK's web identity provider reads only the variable for STS.
        let [aws, metadata] = Host::environment();
        let sts = ("AWS_ENDPOINT_URL_STS", aws.1.clone());
        let variables = [aws, metadata, sts].map(|(name, value)| json!({"name": name, "value": value}));
        let pod = json!({"containers": [{"name": "controller", "env": variables}]});
        let object = format!("Deployment kube-system/{LOAD_BALANCER_IMAGE}");
        let patch = json!({"object": object, "merge": {"spec": {"template": {"spec": pod}}}});

        let mut addons = addons();
        addons["images"][LOAD_BALANCER_IMAGE] = format!("localhost/{LOAD_BALANCER_IMAGE}:test").into();
        addons["patches"].as_array_mut().context("no patches")?.push(patch);
        self.set_cluster_fields(&json!({"load_balancer_services": true, "addons": addons}))
    }
}

fn images(host: &Host) -> Vec<&'static str> {
    if String::from_utf8_lossy(&host.user_data).contains("control-plane-join") {
        return WORKER_IMAGES.into();
    }

    let optional = Some(LOAD_BALANCER_IMAGE).filter(|name| host.disk.with_file_name(name).exists());
    CONTROLLER_IMAGES.into_iter().chain(optional).collect()
}

/// Returns the bind mounts of the binaries that become images.
pub(super) fn mounts(host: &Host) -> Result<Vec<String>> {
    let parts = Parts::locate()?;
    images(host).iter().map(|name| Ok(format!("{}:/opt/images/{name}", parts.binary(name)?))).collect()
}

/// Returns files for the machine's disk, by path.
pub(super) fn files(host: &Host) -> Result<Vec<(&'static str, String)>> {
    let ca: Utf8PathBuf = host.disk.with_file_name(Cloud::CA_FILE);
    let subnet = Cloud::pod_cidr(host.namespace.address());
    let ipam = json!({"type": "host-local", "subnet": subnet, "routes": [{"dst": "0.0.0.0/0"}]});
    let network = json!({"cniVersion": "0.4.0", "name": "pods", "plugins": [{"type": "ptp", "ipam": ipam}]});
    let import = |name| format!("ExecStartPre=sh -c 'sh /usr/local/lib/image.sh {name} </opt/images/{name}'\n");
    let imports: Vec<_> = images(host).into_iter().map(import).collect();
    Ok(vec![
        ("etc/ssl/certs/test-cloud.pem", fs_err::read_to_string(ca)?),
        ("etc/cni/net.d/10-pods.conflist", network.to_string()),
        ("usr/local/lib/image.sh", include_str!("../../../kube/src/image.sh").into()),
        ("etc/systemd/system/containers.service.d/images.conf", format!("[Service]\n{}", imports.concat())),
        // The real kube-proxy answers its own health check.
        ("etc/systemd/system/multi-user.target.d/cloud.conf", "[Unit]\nWants=user-data.service\n".into()),
    ])
}

/// Returns a cluster's `addons` section that uses the local images, and disables the add-ons without one.
pub(crate) fn addons() -> Value {
    let command = |object: &str, container: &str, command: &[&str]| {
        let spec = json!({"containers": [{"name": container, "command": command}]});
        json!({"object": object, "merge": {"spec": {"template": {"spec": spec}}}})
    };
    json!({
        "enabled": DISABLED.into_iter().map(|name| (name, false)).collect::<Value>(),
        "images": LOCAL.into_iter().map(|name| (name, format!("localhost/{name}:test"))).collect::<Value>(),
        "dns_upstreams": [Cloud::RESOLVER],
        "patches": [
            {"object": "Deployment kube-system/coredns-autoscaler", "merge": {"spec": {"replicas": 0}}},
            // The conntrack table size is global to the host, so kube-proxy must leave it alone.
            command("DaemonSet kube-system/kube-proxy", "kube-proxy", &["/usr/local/bin/kube-proxy", "--conntrack-max-per-core=0"]),
            command("Deployment kube-system/pod-identity-webhook", "webhook", &["/usr/local/bin/pod-identity-webhook"]),
        ],
    })
}
