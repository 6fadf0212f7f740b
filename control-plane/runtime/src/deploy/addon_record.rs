//! Keeps a copy of the deployed add-ons outside etcd, so that `restore` can apply them again.
//!
//! The cluster file cannot serve for that: it may have edits that nobody has deployed. The copy includes Secrets, so S3
//! encrypts it with the cluster's KMS key. No machine's role can read or write it.

use crate::deploy::deployed::{Admin, Deployed, Target};
use crate::deploy::kubeconfig::SERVER_NAME;
use crate::deploy::operation;
use crate::support::progress;
use addons::{Api, Applied, Change, Connection, Helm, Observed, Plan};
use anyhow::{Context as _, Result, anyhow, ensure};
use rustix::fs::{MemfdFlags, memfd_create};
use std::fs::File;
use std::io::Write as _;
use std::os::fd::AsRawFd as _;
use std::time::Duration;

const HELM_TIMEOUT: Duration = Duration::from_mins(5);

/// Records the add-ons that were just applied. A failure is only a warning.
pub async fn save(target: &Target, observed: &Observed) {
    warn_on_failure(Box::pin(write(target, &Applied::new(observed))).await);
}

/// Removes from the record what `plan` has just pruned. A failure is only a warning.
pub async fn remove_pruned(target: &Target, plan: &Plan) {
    let update = async {
        let Some(mut applied) = read(target).await? else { return Ok(()) };
        applied.remove_pruned(plan);
        write(target, &applied).await
    };
    warn_on_failure(Box::pin(update).await);
}

/// Returns `None` if only releases before the record have applied the add-ons.
pub(crate) async fn read(target: &Target) -> Result<Option<Applied>> {
    let bucket = target.bucket();
    let key = key(target);
    let Some((content, _)) = Box::pin(target.aws.get_with_etag(&bucket, &key)).await? else { return Ok(None) };

    // The parser's message can quote a secret.
    serde_json::from_slice(&content).map_err(|_| anyhow!("cannot parse s3://{bucket}/{key}"))
}

/// Applies recorded add-ons, and prints each change. Conflicts fail it only after everything else is applied.
pub(crate) async fn reapply(deployed: &Deployed, admin: &Admin, applied: &Applied) -> Result<()> {
    let kubeconfig = Box::pin(kubeconfig_in_memory(deployed, admin)).await?;
    let path = format!("/proc/{}/fd/{}", std::process::id(), kubeconfig.as_raw_fd());
    let api = Api::new(Connection { kubeconfig: Some(path.into()), context: None }).await?;
    let helm = Helm::new("helm".into(), &api, HELM_TIMEOUT);

    let mut applied = applied.clone();
    let conflicts = Box::pin(applied.remove_conflicts(&api)).await?;

    let observed = Box::pin(applied.observe(&api, &helm, &deployed.target.name)).await?;
    let plan = addons::plan(&observed)?;
    let report = |change: &Change| progress::line(&change.to_string());
    Box::pin(addons::apply(&api, &helm, &plan, &report)).await?;

    let conflicts: Vec<String> = conflicts.iter().map(ToString::to_string).collect();
    ensure!(
        conflicts.is_empty(),
        "nothing was pruned, and these stay as restored until `control-plane addons apply --force-conflicts`: {}",
        conflicts.join("; ")
    );
    Ok(())
}

/// helm needs a kubeconfig file, and an admin key must not be left on a disk.
async fn kubeconfig_in_memory(deployed: &Deployed, admin: &Admin) -> Result<File> {
    let socket = admin.ready_socket().await.context("no API server is ready")?;
    let mut endpoint = deployed.endpoint();
    endpoint.server = format!("https://{socket}");
    endpoint.tls_server_name = Some(SERVER_NAME);
    let text = endpoint.admin(&deployed.target.secrets().await?, None)?;

    let mut file = File::from(memfd_create("kubeconfig", MemfdFlags::CLOEXEC)?);
    file.write_all(text.as_bytes())?;
    Ok(file)
}

async fn write(target: &Target, applied: &Applied) -> Result<()> {
    let kms_key = target.names.key_alias_arn(&target.account);
    Ok(target.aws.upload_encrypted(&target.bucket(), &key(target), serde_json::to_vec(applied)?, &kms_key).await?)
}

fn key(target: &Target) -> String {
    format!("{}addons.json", operation::prefix(&target.name))
}

fn warn_on_failure(result: Result<()>) {
    if let Err(error) = result {
        progress::line(&format!(
            "warning: cannot record the add-ons, so `control-plane restore` would not reapply this version of them: \
             {error:#}. Fix the cause, then run `control-plane up`"
        ));
    }
}
