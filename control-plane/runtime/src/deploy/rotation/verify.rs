//! Checks that the running cluster has taken up a phase. Each check returns what is still pending, if anything.

use super::credential::{Credential, Material};
use super::plan::{self, Phase};
use super::record::Rotation;
use super::{read_secrets, staged};
use crate::code::Code;
use crate::deploy::backups::LINEAGE_OBJECT;
use crate::deploy::deployed::Target;
use crate::deploy::maintenance::{Clients, Problem, World, health, summarize};
use crate::support::{admin_ca, bundle, kube_client};
use anyhow::{Context as _, Result};
use e2d_core::base::id::Digest;
use e2d_core::state::lineage::Lineage;
use e2d_gossip::{Keyring, MasterSecret};
use e2d_pki::{Ca, GossipSecret};
use k8s_openapi::api::core::v1::ConfigMap;
use kube::ResourceExt as _;
use kube::api::{Api, ListParams};
use zeroize::Zeroizing;

pub(super) const UPDATE_ADMIN_CA: &str = "read `journalctl --unit kube-admin-ca` on that controller, or replace it with \
                                          `control-plane roll --controllers --force`";

pub(super) async fn phase(clients: &Clients, rotation: &Rotation, phase: Phase) -> Result<Option<String>> {
    let target = &clients.deployed.target;
    let world = Box::pin(clients.observe()).await?;
    if let Err(problem) = health::cluster(&world, None) {
        return Ok(Some(problem.message));
    }
    let secrets = read_secrets(target).await?;
    plan::check_secrets_in_use(&world, &secrets)?;

    let new = staged::read_new(target, rotation).await?;
    for credential in staged::CLIENT_CAS.into_iter().filter(|credential| rotation.has(*credential)) {
        // After a revocation, the admin CA in the store has taken the place of the rotation's.
        let accepted = new.get(&credential).map(Material::ca).or_else(|| credential.signing_ca(&secrets));
        let accepted = accepted.with_context(|| format!("the secret store has no {credential}"))??;
        let refused = if phase == Phase::Drop { staged::read_old(target, credential).await? } else { None };

        if let Some(pending) = client_cas(clients, &world, &accepted, refused.as_ref()).await {
            return Ok(Some(pending));
        }
    }

    // Controllers without the old gossip key would take a store with the old mark for another cluster's.
    if let Some(key) = new.get(&Credential::GossipKey).filter(|_| phase == Phase::Issue)
        && !marks_backup_store(target, key).await?
    {
        return Ok(Some("waiting for e2d to mark the backup store with the new gossip key".into()));
    }
    Ok(None)
}

/// Sends each running controller a request with a certificate from `accepted`, and one from `refused`.
pub(super) async fn client_cas(
    clients: &Clients,
    world: &World,
    accepted: &Ca,
    refused: Option<&Ca>,
) -> Option<String> {
    let expectations = [(accepted, true)].into_iter().chain(refused.map(|ca| (ca, false)));

    for (ca, should_accept) in expectations {
        for controller in world.controllers.iter().filter(|controller| controller.instance().is_some()) {
            let name = ca.certificate().subject.common_name();
            match clients.admin.accepts(controller.address, ca).await {
                Ok(accepts) if accepts == should_accept => {}
                Ok(true) => return Some(format!("{controller} still accepts certificates from {name}")),
                Ok(false) => return Some(format!("{controller} does not accept certificates from {name} yet")),
                Err(error) => return Some(format!("cannot check the API server of {controller}: {error:#}")),
            }
        }
    }
    None
}

/// Reports an admin CA that cannot sign, and each serving controller that has not taken up the one in the store.
pub async fn admin_ca_problems(clients: &Clients, world: &World) -> Vec<Problem> {
    if let Some(damage) = clients.secrets.admin_ca_damage() {
        return vec![Problem::new(Code::InvalidClusterCa, damage, admin_ca::REPAIR)];
    }
    let Some(Ok(ca)) = clients.secrets.admin_ca() else { return Vec::new() };

    let mut problems = Vec::new();
    for controller in world.controllers.iter().filter(|controller| controller.api.is_ok()) {
        let message = match clients.admin.accepts(controller.address, &ca).await {
            Ok(true) => continue,
            Ok(false) => format!("{controller} has an outdated admin CA, and so may accept revoked certificates"),
            Err(error) => format!("cannot check the admin CA of {controller}: {error:#}"),
        };
        problems.push(Problem::new(Code::AdminCaNotUpdated, message, UPDATE_ADMIN_CA));
    }
    problems
}

/// Checks the `ConfigMap` of each namespace from which Pods take the Kubernetes CA. Many read it only when they start.
pub(super) async fn pod_bundle(clients: &Clients, rotation: &Rotation) -> Result<Option<String>> {
    let new = staged::read_new(&clients.deployed.target, rotation).await?;
    let Some(new_ca) = new.get(&Credential::KubernetesCa).map(Material::ca).transpose()? else { return Ok(None) };

    let namespace_if_outdated = |config_map: ConfigMap| {
        let text = config_map.data.as_ref().and_then(|data| data.get("ca.crt"));
        let is_current = text.is_some_and(|text| bundle::contains(&bundle::parse(text), new_ca.certificate()));
        config_map.namespace().filter(|_| !is_current)
    };
    let api = Api::all(clients.admin.client().await?);
    let params = ListParams::default().fields("metadata.name=kube-root-ca.crt");
    let outdated = kube_client::list_paged(&api, params, namespace_if_outdated).await?;

    let message = || format!("waiting for the ConfigMap kube-root-ca.crt in namespace {}", summarize(&outdated));
    Ok((!outdated.is_empty()).then(message))
}

/// Returns whether the owner MAC of the backup store's lineage object is from this gossip key.
async fn marks_backup_store(target: &Target, key: &Material) -> Result<bool> {
    let object = format!("{}{LINEAGE_OBJECT}", target.names.backup_prefix());
    let Some((bytes, _)) = target.aws.get_with_etag(&target.bucket(), &object).await? else { return Ok(false) };
    let (lineage, owner) = Lineage::decode(&bytes).with_context(|| {
        let error = Code::RotationRefused.error(format!("cannot read s3://{}/{object}", target.bucket()));
        error.hint("use the control-plane version that deployed the cluster")
    })?;

    let secret = GossipSecret::from_key_file(key.private().as_bytes())?;
    let keyring = Keyring::new(&MasterSecret::new(Zeroizing::new(secret.expose().to_vec()))?, None)?;
    Ok(owner == Digest(keyring.owner_mac(&lineage.lineage.0.to_be_bytes())).to_string())
}
