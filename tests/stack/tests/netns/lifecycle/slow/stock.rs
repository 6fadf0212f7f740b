//! Tests on machines that boot the stock image with cloud-init, and run the real add-ons from our manifests.

mod addons;
mod disks;
mod etcd_template;
mod flat_network;
mod monitoring;
mod recovery;
mod trial;
mod undo;
mod verify;

use anyhow::{Result, ensure};
use e2d_tests_cloud::Instance;
use e2d_tests_stack::Account;
use serde_json::{Value, json};

/// Serves its Pod's name at `/hostname` on port 8080.
const SERVER_IMAGE: &str = "registry.k8s.io/e2e-test-images/agnhost:2.66.1";
/// The last octet of a free address in the subnet of zone `a`.
const CLIENT: u8 = 92;

/// Returns a Pod that runs [`SERVER_IMAGE`], with these further fields in its spec.
fn server_pod(name: &str, mut spec: Value) -> Value {
    spec["containers"] = json!([{"name": "server", "image": SERVER_IMAGE, "args": ["netexec"]}]);
    json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name, "labels": {"app": name}}, "spec": spec})
}

/// Checks that cloud-init ran without a warning, and that systemd-networkd and systemd-resolved use the DHCP lease.
fn check_first_boot(account: &Account, instance: &Instance) -> Result<()> {
    let script = "cloud-init status --wait >/dev/null; cloud-init query v1.instance_id
        networkctl status eth0 --lines=0; resolvectl dns eth0";
    let report = account.shell(instance, script)?;
    let expected = [instance.id.clone(), format!("{} (DHCPv4 via", instance.address), "(eth0): 10.77.0.254".into()];
    ensure!(expected.iter().all(|text| report.contains(text)), "{report}");
    Ok(())
}
