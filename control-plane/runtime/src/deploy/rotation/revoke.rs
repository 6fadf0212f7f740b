//! Revokes every admin certificate, by replacing the admin CA without a period in which both are accepted.
//!
//! It keeps no record: a run that follows an interrupted one replaces the CA once more.

use super::apply::{self, Outcome};
use super::credential::{self, Credential};
use super::plan::{self, Command, Phase};
use super::{Options, objects, retry, staged, verify};
use crate::code::Code;
use crate::deploy::deployed::{Deployed, Target};
use crate::deploy::maintenance::Clients;
use crate::deploy::operation::{Lock, Record};
use crate::node::controller::SharedSecrets;
use crate::support::progress;
use anyhow::{Context as _, Result};
use e2d_pki::Ca;
use e2d_terminal::exit::Exit;

const COMMAND: &str = "control-plane revoke-admins";
const NOT_REVOKED: &str = "
Not revoked:
  * watches and exec sessions that are already open
  * the tokens, certificates and role bindings that an admin has created
  * kubeconfigs that control-plane 0.4.0 or older has written, because the Kubernetes CA signs those

If the leaked certificate was used, it could read every key.";

/// Fails if the cluster has no admin CA to replace.
pub async fn check_revocable(target: &Target) -> Result<()> {
    Deployed::load(target).await?;
    replaced_ca(&target.secrets().await?).map(drop)
}

/// Returns `None` for a damaged CA, which is replaced too, but cannot sign a certificate to test with.
fn replaced_ca(secrets: &SharedSecrets) -> Result<Option<Ca>> {
    if secrets.admin_ca_damage().is_some() {
        return Ok(None);
    }
    Ok(Some(secrets.admin_ca().ok_or_else(plan::no_admin_ca)??))
}

/// Returns the report to print, once every running controller refuses the old certificates.
pub async fn revoke_admins(target: &Target, lock: &Lock, options: &Options) -> Result<String> {
    let deployed = Deployed::load(target).await?;
    let secrets = target.secrets().await?;
    let old = replaced_ca(&secrets)?;

    progress::line("==> replace the admin CA");
    lock.update(supersede_rotation).await?;
    let new = staged::generate(target, Credential::AdminCa, &secrets)?;
    apply::write_all(target, lock, credential::writes(Credential::AdminCa, Phase::Drop, &new, &secrets)).await?;

    let clients = Clients::new(&deployed).await?;
    // The revocation has begun, so it is completed even if a file cannot be written.
    let written = Box::pin(apply::write_kubeconfigs(&clients, options)).await;

    progress::line("==> wait until every controller refuses the old certificates");
    let new = new.ca()?;
    let running = retry(options.timeout, COMMAND, async || {
        let world = Box::pin(clients.observe()).await?;
        let running = world.controllers.iter().filter(|controller| controller.instance().is_some()).count();
        let pending = verify::client_cas(&clients, &world, &new, old.as_ref()).await;
        Ok(pending.map_or(Outcome::Done(running), Outcome::Waiting))
    })
    .await
    .with_context(|| {
        let hint = format!("{}; then run `{COMMAND}` again", verify::UPDATE_ADMIN_CA);
        Code::RotationPending.error("the old admin certificates may still work").hint(hint).exit(Exit::TryAgain)
    })?;

    if running > 0 {
        let prune = async || Box::pin(objects::prune_extension_trust(&clients)).await.map(Outcome::Done);
        retry(options.timeout, COMMAND, prune).await?;
    }
    Box::pin(apply::sync_replica(target)).await?;

    written.with_context(|| {
        let error = Code::InvalidKubeconfig.error("the admin CA is replaced, but the kubeconfigs are not written");
        error.hint("get a new admin kubeconfig with `control-plane kubeconfig --kubeconfig FILE`")
    })?;

    let is_rotating = lock.record().rotation.is_some_and(|rotation| rotation.has(Credential::KubernetesCa));
    Ok(report(&target.name, running, is_rotating || Credential::KubernetesCa.overlaps(&secrets)))
}

/// Keeps a rotation in progress from storing its own admin CA again, whose certificates are revoked too.
pub(super) fn supersede_rotation(record: &mut Record) {
    if let Some(rotation) = &mut record.rotation {
        rotation.staged.remove(&Credential::AdminCa);
    }
}

fn report(cluster: &str, running: usize, has_old_kubernetes_ca: bool) -> String {
    let mut lines = vec![if running > 0 {
        format!(
            "The admin certificates of cluster {cluster} are revoked: each running controller answers them with 401."
        )
    } else {
        format!(
            "The admin CA of cluster {cluster} is replaced, and no controller runs. After `control-plane resume`, run \
             `{COMMAND}` again: until then, extension API servers accept the old certificates."
        )
    }];

    if has_old_kubernetes_ca {
        let finish = Command::Finish.line();
        lines.push(format!("Certificates from the old Kubernetes CA work until `{finish}` has run."));
    }

    let next = if running > 0 { Command::Start.line() } else { "control-plane resume" };
    lines.push(format!("{NOT_REVOKED} Next: {next}"));
    lines.join("\n") + "\n"
}
