//! Removes this run's namespace, and the volumes and disks of every run that has ended.

use super::api::{Kube, items, name_of, one_line, text};
use super::data::CLAIM;
use super::failure;
use super::runs::{NAMESPACES, is_run, is_run_name, is_terminating};
use crate::deploy::deployed::{Admin, Target};
use crate::deploy::disks::cluster_disks;
use anyhow::Result;
use control_plane_aws::{AwsError, EbsVolume, ErrorKind};
use e2d_terminal::output::note;
use serde_json::{Value, json};
use std::time::{Duration, Instant};

const VOLUMES: &str = "/api/v1/persistentvolumes";
/// The EBS driver tags a disk with its claim.
const NAMESPACE_TAG: &str = "kubernetes.io/created-for/pvc/namespace";
const CLAIM_TAG: &str = "kubernetes.io/created-for/pvc/name";

const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// A short `--timeout` must not leave a disk behind.
const MIN_TIMEOUT: Duration = Duration::from_mins(2);

struct World {
    disks: Vec<EbsVolume>,
    volumes: Vec<Value>,
    namespaces: Vec<Value>,
}

#[derive(Debug, PartialEq)]
enum Action<'a> {
    DeleteNamespace(&'a Value),
    /// Has the driver delete the disk of a volume that would be retained.
    ReclaimVolume(&'a Value),
    DeleteDisk(&'a str),
}

#[derive(Debug, Default, PartialEq)]
struct Plan<'a> {
    actions: Vec<Action<'a>>,
    /// Describes each object that must still go.
    remaining: Vec<String>,
}

/// Returns once nothing remains. A failed request does not end it before the timeout.
pub(super) async fn run(target: &Target, admin: &Admin, own: &str, timeout: Duration) -> Result<()> {
    let deadline = Instant::now() + timeout.max(MIN_TIMEOUT);
    loop {
        let result = Box::pin(reconcile(target, admin, own)).await;
        if result.is_ok() || Instant::now() >= deadline {
            return result;
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

async fn reconcile(target: &Target, admin: &Admin, own: &str) -> Result<()> {
    let kube = Kube::connect(admin).await?;

    // The namespaces come last, so that they include that of any concurrent run whose disk or volume is listed.
    let disks = Box::pin(cluster_disks(target)).await;
    let world = World {
        disks: disks.as_ref().cloned().unwrap_or_default(),
        volumes: kube.list(VOLUMES).await?,
        namespaces: kube.list(NAMESPACES).await?,
    };

    let plan = plan(&world, own);
    for action in plan.actions {
        apply(target, &kube, action).await?;
    }
    if !plan.remaining.is_empty() {
        let hint = "Kubernetes continues the removal; run `control-plane doctor`, then `control-plane verify` again";
        return Err(failure(format!("not removed yet: {}", plan.remaining.join(", ")), hint));
    }

    // An error of EC2 counts only now, so that it does not hold up the rest.
    match disks {
        Err(error) if error.downcast_ref::<AwsError>().is_some_and(|error| error.kind == ErrorKind::Denied) => {
            note(&format!("cannot look for disks without a PersistentVolume: {error}"));
            Ok(())
        }
        other => other.map(drop),
    }
}

fn plan<'a>(world: &'a World, own: &str) -> Plan<'a> {
    let has_ended = |namespace: &Value| name_of(namespace) == own || (is_run(namespace) && is_terminating(namespace));
    let find_namespace = |name: &str| world.namespaces.iter().find(|namespace| name_of(namespace) == name);
    let is_leftover = |namespace: &str, claim: &str| {
        claim == CLAIM && is_run_name(namespace) && find_namespace(namespace).is_none_or(has_ended)
    };
    let mut plan = Plan::default();

    for namespace in world.namespaces.iter().filter(|namespace| has_ended(namespace)) {
        plan.remaining.push(describe(namespace));
        if !is_terminating(namespace) {
            plan.actions.push(Action::DeleteNamespace(namespace));
        }
    }

    for volume in &world.volumes {
        let spec = &volume["spec"];
        if !is_leftover(text(&spec["claimRef"]["namespace"]), text(&spec["claimRef"]["name"])) {
            continue;
        }
        // A volume that was provisioned for a claim is named after it.
        if name_of(volume).strip_prefix("pvc-") != Some(text(&spec["claimRef"]["uid"])) {
            continue;
        }

        plan.remaining.push(format!("PersistentVolume {} ({})", name_of(volume), disk_of(volume)));
        if spec["persistentVolumeReclaimPolicy"] != "Delete" {
            plan.actions.push(Action::ReclaimVolume(volume));
        }
    }

    // A disk has no volume if the driver restarted while it created it, or if the cluster was restored.
    for disk in &world.disks {
        let tag = |key: &str| disk.tags.get(key).map_or("", String::as_str);
        let has_volume = world.volumes.iter().any(|volume| disk_of(volume).contains(&disk.id));
        if has_volume || !is_leftover(tag(NAMESPACE_TAG), tag(CLAIM_TAG)) {
            continue;
        }

        plan.remaining.push(format!("disk {}", disk.id));
        if disk.is_available && find_namespace(tag(NAMESPACE_TAG)).is_none() {
            plan.actions.push(Action::DeleteDisk(&disk.id));
        }
    }
    plan
}

fn disk_of(volume: &Value) -> &str {
    let spec = &volume["spec"];
    spec["csi"]["volumeHandle"].as_str().unwrap_or_else(|| text(&spec["awsElasticBlockStore"]["volumeID"]))
}

/// Names a namespace, with what holds up its deletion.
fn describe(namespace: &Value) -> String {
    let name = name_of(namespace);
    match items(&namespace["status"]["conditions"]).iter().find(|condition| condition["status"] == "True") {
        Some(condition) => format!("namespace {name} ({})", one_line(text(&condition["message"]))),
        None => format!("namespace {name}"),
    }
}

async fn apply(target: &Target, kube: &Kube, action: Action<'_>) -> Result<()> {
    match action {
        Action::DeleteNamespace(namespace) => kube.delete(NAMESPACES, namespace).await,
        Action::ReclaimVolume(volume) => {
            let patch = json!({
                "metadata": {"resourceVersion": volume["metadata"]["resourceVersion"]},
                "spec": {"persistentVolumeReclaimPolicy": "Delete"},
            });
            kube.patch(&format!("{VOLUMES}/{}", name_of(volume)), &patch).await
        }
        Action::DeleteDisk(id) => Ok(Box::pin(target.aws.delete_volume(id)).await?),
    }
}

#[cfg(test)]
mod tests {
    use super::super::runs::manifest;
    use super::*;

    const OWN: &str = "control-plane-verify-000000000001";
    const OTHER: &str = "control-plane-verify-000000000002";

    /// A namespace with a retained volume and its disk.
    fn world_of(namespace: &str) -> World {
        let mut disk = EbsVolume::default();
        disk.id = "vol-1".into();
        disk.is_available = true;
        disk.tags = [(NAMESPACE_TAG.into(), namespace.into()), (CLAIM_TAG.into(), CLAIM.into())].into();

        let spec = json!({
            "claimRef": {"namespace": namespace, "name": CLAIM, "uid": "1"},
            "csi": {"volumeHandle": "vol-1"},
            "persistentVolumeReclaimPolicy": "Retain",
        });
        let volume = json!({"metadata": {"name": "pvc-1"}, "spec": spec});
        World { disks: vec![disk], volumes: vec![volume], namespaces: vec![manifest(namespace)] }
    }

    #[test]
    fn the_own_namespace_and_its_retained_volume_are_removed() {
        let world = world_of(OWN);
        let expected = [Action::DeleteNamespace(&world.namespaces[0]), Action::ReclaimVolume(&world.volumes[0])];
        assert_eq!(plan(&world, OWN).actions, expected);
    }

    #[test]
    fn another_run_keeps_its_disk_until_its_namespace_is_gone() {
        let mut world = world_of(OTHER);
        assert_eq!(plan(&world, OWN), Plan::default());

        world.volumes.clear();
        assert_eq!(plan(&world, OWN), Plan::default());

        world.namespaces.clear();
        assert_eq!(plan(&world, OWN).actions, [Action::DeleteDisk("vol-1")]);
    }

    #[test]
    fn an_applications_disk_is_kept() {
        let mut world = world_of("shop");
        world.namespaces.clear();
        assert_eq!(plan(&world, OWN), Plan::default());

        world.volumes.clear();
        assert_eq!(plan(&world, OWN), Plan::default());
    }

    #[test]
    fn a_volume_that_was_not_provisioned_for_the_claim_is_kept() {
        let mut world = world_of(OWN);
        world.namespaces.clear();
        world.volumes[0]["metadata"]["name"] = json!("imported");
        assert_eq!(plan(&world, OWN), Plan::default());
    }
}
