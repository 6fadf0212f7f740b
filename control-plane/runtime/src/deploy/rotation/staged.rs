//! The credentials that a rotation keeps in the secret store while it runs, under names that no machine reads.

use super::credential::{self, Credential, Material};
use super::record::Rotation;
use crate::code::Code;
use crate::deploy::deployed::Target;
use crate::node::controller::SharedSecrets;
use anyhow::Result;
use e2d_pki::Ca;
use e2d_pki::cluster::secrets::ClusterIdentity;
use e2d_pki::secret_store::SecretStore as _;
use jiff::Timestamp;
use std::collections::BTreeMap;
use zeroize::Zeroizing;

const DIRECTORY: &str = "rotation";
/// The CAs of the API servers' clients. Their old keys are kept, to prove at the end that the API servers refuse them.
pub(super) const CLIENT_CAS: [Credential; 2] = [Credential::AdminCa, Credential::KubernetesCa];

fn new_name(credential: Credential) -> String {
    format!("{DIRECTORY}/new-{credential}")
}

fn old_name(credential: Credential) -> String {
    format!("{DIRECTORY}/old-{credential}")
}

pub(super) fn generate(target: &Target, credential: Credential, secrets: &SharedSecrets) -> Result<Material> {
    let key_type = target.cluster.key_type.into();
    let identity = ClusterIdentity { cluster: &target.name, environment: &target.names.environment, key_type };
    credential::generate(credential, secrets, identity, Timestamp::now())
}

/// Generates and stores a credential's successor, and returns its digest. Nothing trusts what this overwrites.
pub(super) async fn create(target: &Target, credential: Credential, secrets: &SharedSecrets) -> Result<String> {
    let store = target.secret_store();

    if let Some(old) = credential.signing_ca(secrets).filter(|_| CLIENT_CAS.contains(&credential)) {
        store.replace(&old_name(credential), Material::of_ca(&old?)?.0.as_bytes(), true).await?;
    }

    let new = generate(target, credential, secrets)?;
    store.replace(&new_name(credential), new.0.as_bytes(), true).await?;
    Ok(new.digest())
}

/// Reads the new credentials, and checks that they are those of this rotation.
pub(super) async fn read_new(target: &Target, rotation: &Rotation) -> Result<BTreeMap<Credential, Material>> {
    let mut all = BTreeMap::new();
    for (&credential, digest) in &rotation.staged {
        let name = new_name(credential);
        let Some(material) = read(target, &name).await?.filter(|material| material.digest() == *digest) else {
            let path = target.names.secrets_path();
            let error = Code::RotationRefused.error(format!("the parameter {path}/{name} is missing or has changed"));
            let hint = "Parameter Store can lag, so run the command again in a minute; if the parameter is lost, begin \
                        again with `control-plane rotate start --restart`";
            return Err(error.hint(hint).into());
        };
        all.insert(credential, material);
    }
    Ok(all)
}

/// Reads one of [`CLIENT_CAS`] as it was before the rotation. Returns `None` if the cluster had no admin CA.
pub(super) async fn read_old(target: &Target, credential: Credential) -> Result<Option<Ca>> {
    Ok(read(target, &old_name(credential)).await?.map(|material| material.ca()).transpose()?)
}

/// Deletes what this rotation, or an abandoned one, has stored.
pub(super) async fn delete_all(target: &Target) -> Result<()> {
    let path = format!("{}/{DIRECTORY}", target.names.secrets_path());
    for name in target.aws.parameters(&path).await?.keys() {
        target.aws.delete_parameter(name).await?;
    }
    Ok(())
}

async fn read(target: &Target, name: &str) -> Result<Option<Material>> {
    let value = target.secret_store().read(name).await?;
    Ok(value.map(|value| Material(Zeroizing::new(String::from_utf8_lossy(&value).into_owned()))))
}
