//! The checks of stored data: an EBS volume, and the undo of a deletion.

use super::failure;
use super::sandbox::Sandbox;
use crate::deploy::backups::AwsSite;
use crate::deploy::doctor::Skipped;
use crate::deploy::history::prepare_undo;
use crate::deploy::history::source::AnySource;
use anyhow::{Result, ensure};
use control_plane_undo::Filter;
use control_plane_undo::undo::Request;
use serde_json::{Value, json};

/// Also the name of the Pod, so that the Pod's diagnosis includes the claim's events.
pub(super) const CLAIM: &str = "volume";
/// Unlike `ebs-retain`, this class also deletes the disk if someone else removes the namespace.
const STORAGE_CLASS: &str = "ebs-sc";
const SECRET: &str = "undo";

pub(super) async fn volume(sandbox: &Sandbox<'_>) -> Result<()> {
    let class = sandbox.kube.get(&format!("/apis/storage.k8s.io/v1/storageclasses/{STORAGE_CLASS}")).await?;
    ensure!(!class.is_null(), Skipped("the `ebs-csi` add-on is not installed"));

    // The claim would take over such a volume, and delete its data afterwards.
    let volumes = sandbox.kube.list("/api/v1/persistentvolumes").await?;
    let is_unclaimed = |spec: &Value| spec["storageClassName"] == STORAGE_CLASS && spec["claimRef"].is_null();
    let has_unclaimed = volumes.iter().any(|volume| is_unclaimed(&volume["spec"]));
    ensure!(!has_unclaimed, Skipped("its claim could bind an Available PersistentVolume of the class `ebs-sc`"));

    let resources = json!({"requests": {"storage": "1Gi"}});
    let spec = json!({"storageClassName": STORAGE_CLASS, "accessModes": ["ReadWriteOnce"], "resources": resources});
    let claim = json!({"metadata": {"name": CLAIM}, "spec": spec});
    sandbox.kube.create(&sandbox.core("persistentvolumeclaims"), &claim).await?;

    let mut probe = sandbox.probe(CLAIM, 0, &["store", "/data/file"])?;
    probe["spec"]["volumes"] = json!([{"name": "data", "persistentVolumeClaim": {"claimName": CLAIM}}]);
    probe["spec"]["containers"][0]["volumeMounts"] = json!([{"name": "data", "mountPath": "/data"}]);

    let role = sandbox.deployed.outputs.addon_role_arns.get("ebs-csi").map_or("of the EBS driver", String::as_str);
    let hint = format!(
        "check the permissions of role {role}, including its boundary and service control policies, and run `kubectl \
         logs -n kube-system deployment/ebs-csi-controller --all-containers`"
    );
    sandbox.run(&probe, &hint).await
}

/// Restores a Secret, because that needs the API server's encryption key as well as the backups and their KMS key.
pub(super) async fn undo(sandbox: &Sandbox<'_>) -> Result<()> {
    let secrets = sandbox.core("secrets");
    let path = format!("{secrets}/{SECRET}");
    let secret = json!({"metadata": {"name": SECRET}, "stringData": {"run": sandbox.namespace}});
    let original = sandbox.kube.create(&secrets, &secret).await?;

    let mut current = original.clone();
    while !current.is_null() {
        sandbox.kube.delete(&secrets, &current).await?;
        sandbox.wait(failure("the Secret was not deleted in time", "raise --timeout")).await?;
        current = sandbox.kube.get(&path).await?;
    }

    let filter = Filter::parse(&[format!("secret/{SECRET}")], Some(sandbox.namespace.into()));
    let request = Request::confirmed(filter.map_err(anyhow::Error::msg)?);
    let site = Box::pin(AwsSite::load(&sandbox.deployed.target)).await?;
    let source = AnySource::Aws(&site);
    let mut undo = Box::pin(prepare_undo(&source, request)).await?;
    Box::pin(undo.run()).await?;

    let restored = sandbox.kube.get(&path).await?;
    let is_same = restored["metadata"]["uid"] == original["metadata"]["uid"] && restored["data"] == original["data"];
    if !is_same {
        let hint = format!("run `control-plane history secret/{SECRET} -n {}`", sandbox.namespace);
        return Err(failure("the deleted Secret did not return with its UID and data", &hint));
    }
    Ok(())
}
