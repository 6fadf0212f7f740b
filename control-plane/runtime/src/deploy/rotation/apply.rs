//! Performs one step of a rotation.

use super::credential::{self, Credential, Write};
use super::plan::{Action, Phase, Step};
use super::record::Rotation;
use super::{Options, dependents, objects, read_secrets, staged, verify};
use crate::code::Code;
use crate::deploy::deployed::{Deployed, Target};
use crate::deploy::maintenance::{Clients, Controller, RollOptions, Scope, Task};
use crate::deploy::operation::Lock;
use crate::deploy::{replica, up};
use crate::support::progress;
use anyhow::{Context as _, Result};
use e2d_pki::secret_store::SecretStore as _;
use e2d_terminal::output;

pub(super) enum Outcome<T> {
    Done(T),
    /// The step has to be repeated, for this reason.
    Waiting(String),
}

pub(super) struct Executor<'a> {
    pub(super) deployed: &'a Deployed,
    pub(super) lock: &'a Lock,
    pub(super) rotation: &'a Rotation,
    pub(super) options: &'a Options,
}

impl Executor<'_> {
    /// Returns the instances that the step has listed, if it is one that does.
    pub(super) async fn apply(&self, Step { phase, action }: Step) -> Result<Outcome<Vec<String>>> {
        let Self { deployed, rotation, options, .. } = self;
        // The certificates of earlier clients may be from a CA that is no longer trusted.
        let clients = &Clients::new(deployed).await?;

        let mut stale = Vec::new();
        let mut pending = None;
        match action {
            Action::CheckDependents => Box::pin(self.check_dependents(clients, phase)).await?,
            Action::Store => Box::pin(self.store(phase)).await?,
            Action::WriteKubeconfigs => Box::pin(write_kubeconfigs(clients, options)).await?,

            Action::ListControllers => {
                let world = Box::pin(clients.observe()).await?;
                stale = world.controllers.iter().filter_map(Controller::instance).map(String::from).collect();
            }
            Action::ListWorkers => {
                let world = Box::pin(clients.observe()).await?;
                stale = world.workers().map(|worker| worker.instance.id.clone()).collect();
            }
            Action::RollControllers => Box::pin(self.roll(clients, Scope::Controllers)).await?,
            Action::RollWorkers => {
                let node_groups: Vec<String> = deployed.features.node_groups.keys().cloned().collect();
                Box::pin(self.roll(clients, Scope::NodeGroups(&node_groups))).await?;
            }

            Action::Verify => pending = Box::pin(verify::phase(clients, rotation, phase)).await?,
            Action::AwaitPodBundle => pending = Box::pin(verify::pod_bundle(clients, rotation)).await?,
            Action::RewriteSecrets => Box::pin(self.rewrite_secrets(clients)).await?,
            Action::RemoveRemnants => Box::pin(objects::remove_remnants(clients)).await?,
            Action::DeleteStaged => staged::delete_all(&deployed.target).await?,
        }

        Ok(pending.map_or(Outcome::Done(stale), Outcome::Waiting))
    }

    async fn check_dependents(&self, clients: &Clients, phase: Phase) -> Result<()> {
        let found = dependents::find(clients, self.rotation, phase).await?;
        if !self.options.force {
            return Ok(dependents::refuse(&found, phase)?);
        }

        for dependent in found {
            progress::line(&format!("warning: {}: {dependent}", Code::CredentialInUse));
        }
        Ok(())
    }

    async fn store(&self, phase: Phase) -> Result<()> {
        let target = &self.deployed.target;
        let secrets = read_secrets(target).await?;

        let new = staged::read_new(target, self.rotation).await?;
        for credential in credential::write_order(new.keys().copied(), phase) {
            write_all(target, self.lock, credential::writes(credential, phase, &new[&credential], &secrets)).await?;
        }

        // STS verifies the tokens of Pods with these keys.
        if let Some(issuer) = self.deployed.features.issuer()
            && self.rotation.has(Credential::ServiceAccountKey)
        {
            Box::pin(up::publish_issuer_keys(target, &issuer.host)).await?;
        }

        // Without the new encryption key, a cluster that is rebuilt from the replica could not read its Secrets.
        match Box::pin(sync_replica(target)).await {
            Err(error) if self.options.force => output::note(&replica::sync_warning(&error)),
            result => result?,
        }
        Ok(())
    }

    /// Replaces the listed instances. They are recorded as a forced roll, so `control-plane roll` continues it too.
    async fn roll(&self, clients: &Clients, scope: Scope<'_>) -> Result<()> {
        // A pause discards the record of a roll, and may be cancelled before it has stopped any machine.
        let add_stale = |forced: &mut Vec<String>| {
            forced.retain(|instance| !self.rotation.stale.contains(instance));
            forced.extend(self.rotation.stale.iter().cloned());
        };
        self.lock.update(|record| add_stale(&mut record.roll.get_or_insert_default().forced)).await?;

        let Options { timeout, soak, disable_eviction, .. } = *self.options;
        let options = RollOptions { disable_eviction, scope, ..RollOptions::default() };
        Task::Roll { options, soak }.run(clients, self.lock, timeout).await
    }

    async fn rewrite_secrets(&self, clients: &Clients) -> Result<()> {
        let client = clients.admin.client().await?;

        if self.rotation.has(Credential::ServiceAccountKey) {
            objects::renew_addon_tokens(&client, &clients.secrets).await?;
        }
        if !self.rotation.has(Credential::EncryptionKey) {
            return Ok(());
        }

        let objects::Reencrypted { count, refused } = objects::reencrypt(&client).await?;
        progress::line(&format!("{count} Secrets are encrypted with the new key"));
        if refused.is_empty() {
            return Ok(());
        }

        let message = format!("the API server refuses to rewrite these Secrets: {}", refused.join("; "));
        if self.options.force {
            progress::line(&format!("warning: {}: {message}", Code::CredentialInUse));
            return Ok(());
        }
        let hint = "fix the webhook or policy that refuses the update, or pass --force to leave them under the old key";
        Err(Code::CredentialInUse.error(message).hint(hint).into())
    }
}

pub(super) async fn write_all(target: &Target, lock: &Lock, writes: Vec<Write>) -> Result<()> {
    for Write { name, value, is_private } in writes {
        lock.renew().await?;
        target.secret_store().replace(&name, value.as_bytes(), is_private).await?;
    }
    Ok(())
}

pub(super) async fn sync_replica(target: &Target) -> Result<()> {
    let synced = replica::sync_secrets(&target.aws, &target.names.secrets_path(), &target.secret_store()).await;
    synced.map(drop).with_context(|| {
        let error = Code::ReplicaUnusable.error("the `backup_replica` still has the earlier secrets");
        error.hint("fix the cause, then run the command again")
    })
}

pub(super) async fn write_kubeconfigs(clients: &Clients, options: &Options) -> Result<()> {
    let Clients { deployed, admin, secrets, .. } = clients;
    let reached = admin.ready_socket().await;
    up::write_kubeconfigs(deployed, admin, secrets, reached, &options.admin_kubeconfig, &options.iam_kubeconfig).await
}
