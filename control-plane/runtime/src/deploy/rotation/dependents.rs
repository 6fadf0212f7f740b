//! Finds what would stop working in the next phase: Secrets by their content, and Nodes that no roll replaces.

use super::credential::{Credential, Material, VERIFYING_KEYS};
use super::objects::TOKEN_TYPE;
use super::plan::Phase;
use super::record::Rotation;
use super::staged;
use crate::code::Code;
use crate::deploy::maintenance::{Clients, World};
use crate::error::Coded;
use crate::node::controller::SharedSecrets;
use crate::support::{bundle, kube_client};
use addons::ADDON_LABEL;
use anyhow::Result;
use aws_lc_rs::digest::{SHA256, digest};
use base64ct::{Base64, Base64UrlUnpadded, Encoding as _};
use e2d_pki::{Certificate, Name};
use e2d_terminal::exit::Exit;
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::Secret;
use kube::ResourceExt as _;
use kube::api::{Api, ListParams};
use rustls_pki_types::SubjectPublicKeyInfoDer;
use rustls_pki_types::pem::PemObject as _;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// The start of a PEM certificate in base64, as a kubeconfig has it.
const ENCODED_CERTIFICATE: &str = "LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0t";
/// The start of a JSON object in base64, and so of a token.
const ENCODED_OBJECT: &str = "eyJ";
/// A kubelet renews a projected token after this time at the latest.
const TOKEN_RENEWAL: SignedDuration = SignedDuration::from_hours(24);
const MAX_LISTED: usize = 20;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Dependent {
    /// The kind and name.
    object: String,
    need: Need,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Need {
    /// A Secret that trusts the old Kubernetes CA, but not the new one.
    TrustsOnlyOldCa,
    /// A Secret with a certificate from the old CA of this name.
    OldCertificate(String),
    /// A Secret that Kubernetes fills with a token.
    OldManagedToken,
    /// A Secret with a copy of a token.
    OldCopiedToken,
    NodeWithOldCa,
    NodeWithOldTokens,
}

/// What tells the old credentials from the new ones.
struct Generations {
    new_cas: BTreeMap<Credential, Certificate>,
    old_key_ids: Vec<String>,
}

pub(super) async fn find(clients: &Clients, rotation: &Rotation, phase: Phase) -> Result<Vec<Dependent>> {
    let new = staged::read_new(&clients.deployed.target, rotation).await?;
    let generations = Generations::new(&new, &clients.secrets);
    let now = Timestamp::now();

    let api = Api::all(clients.admin.client().await?);
    let inspect = |secret: Secret| generations.dependent(&secret, phase, now);
    let mut found = kube_client::list_paged(&api, ListParams::default(), inspect).await?;

    let world = Box::pin(clients.observe()).await?;
    if let Err(cause) = &world.nodes {
        return Err(Code::ApiUnreachable.error(format!("cannot list the Nodes: {cause}")).into());
    }
    for (name, created_at) in unmanaged_nodes(&world) {
        let need = node_need(created_at, rotation, phase, now);
        found.extend(need.map(|need| Dependent { object: format!("Node {name}"), need }));
    }
    Ok(found)
}

/// Fails if anything was found, with the remedy for each kind.
pub(super) fn refuse(found: &[Dependent], phase: Phase) -> Result<(), Coded> {
    if found.is_empty() {
        return Ok(());
    }

    let mut lines = vec![format!("the phase `{phase}` would break what still depends on an old credential:")];
    lines.extend(found.iter().take(MAX_LISTED).map(|dependent| format!("  * {dependent}")));
    if found.len() > MAX_LISTED {
        lines.push(format!("  * and {} more", found.len() - MAX_LISTED));
    }

    let remedies: BTreeSet<&str> = found.iter().map(|dependent| dependent.need.remedy()).collect();
    let remedies = remedies.into_iter().collect::<Vec<_>>().join("; ");
    let hint = format!("{remedies}. Then run `{}` again, or add --force to let them fail", phase.command().line());
    Err(Code::CredentialInUse.error(lines.join("\n")).hint(hint).exit(Exit::Failed))
}

/// Lists the working Nodes that are neither controllers nor in one of the stack's node groups, with their creation
/// times.
fn unmanaged_nodes(world: &World) -> Vec<(&str, Option<Timestamp>)> {
    let own_groups = world.agents.iter().filter(|group| world.is_node_group(group));
    let own_instances = own_groups.flat_map(|group| &group.instances).filter(|one| one.lifecycle != "Standby");
    let own_instances: BTreeSet<&String> = own_instances.map(|instance| &instance.id).collect();

    // A Node that a roll has drained stays Ready for a moment after its instance is gone.
    let working = world.nodes().filter(|node| node.is_ready && !node.is_drained && !node.is_controller);
    let unmanaged = working.filter(|node| node.instance.as_ref().is_none_or(|id| !own_instances.contains(id)));
    unmanaged.map(|node| (node.name.as_str(), node.created_at)).collect()
}

fn node_need(created_at: Option<Timestamp>, rotation: &Rotation, phase: Phase, now: Timestamp) -> Option<Need> {
    let changed_at = if phase == Phase::Issue { rotation.trusted_at } else { rotation.issued_at }?;
    let has_joined_since = created_at.is_some_and(|created_at| created_at > changed_at);
    let has_renewed_tokens = now.duration_since(changed_at) >= TOKEN_RENEWAL;

    if has_joined_since {
        None
    } else if rotation.has(Credential::KubernetesCa) {
        Some(Need::NodeWithOldCa)
    } else {
        (rotation.has(Credential::ServiceAccountKey) && !has_renewed_tokens).then_some(Need::NodeWithOldTokens)
    }
}

impl Generations {
    fn new(new: &BTreeMap<Credential, Material>, secrets: &SharedSecrets) -> Self {
        let ca = |(credential, material): (&Credential, &Material)| {
            Some((*credential, bundle::parse(material.public()).pop()?))
        };

        let mut old_key_ids = Vec::new();
        if let Some(material) = new.get(&Credential::ServiceAccountKey) {
            let new_ids = key_ids(material.public());
            old_key_ids = key_ids(&secrets.get(VERIFYING_KEYS));
            old_key_ids.retain(|id| !new_ids.contains(id));
        }
        Self { new_cas: new.iter().filter_map(ca).collect(), old_key_ids }
    }

    fn dependent(&self, secret: &Secret, phase: Phase, now: Timestamp) -> Option<Dependent> {
        let is_managed_token = secret.type_.as_deref() == Some(TOKEN_TYPE);
        let is_renewed_by_rotation = is_managed_token && secret.labels().contains_key(ADDON_LABEL);
        // Kubernetes keeps the CA in a token Secret up to date.
        if is_renewed_by_rotation || (is_managed_token && phase == Phase::Issue) {
            return None;
        }

        let values = secret.data.iter().flat_map(BTreeMap::values);
        let text = values.map(|value| String::from_utf8_lossy(&value.0)).collect::<Vec<_>>().join("\n");
        let need = if phase == Phase::Issue {
            self.trusts_only_old_ca(&text).then_some(Need::TrustsOnlyOldCa)?
        } else if token_key_ids(&text).iter().any(|id| self.old_key_ids.contains(id)) {
            if is_managed_token { Need::OldManagedToken } else { Need::OldCopiedToken }
        } else {
            Need::OldCertificate(self.old_issuer(&text, now)?)
        };
        Some(Dependent { object: format!("Secret {}/{}", secret.namespace()?, secret.name_any()), need })
    }

    fn trusts_only_old_ca(&self, text: &str) -> bool {
        let Some(new_ca) = self.new_cas.get(&Credential::KubernetesCa) else { return false };
        let found = certificates(text);

        let has_old_ca = found.iter().any(|one| one.is_authority && is_predecessor(&one.subject, new_ca));
        has_old_ca && !bundle::contains(&found, new_ca)
    }

    /// Returns the name of the old CA that has signed a certificate in `text` which has not expired.
    fn old_issuer(&self, text: &str, now: Timestamp) -> Option<String> {
        let mut leaves = certificates(text).into_iter().filter(|one| !one.is_authority && now < one.validity.not_after);
        let leaf = leaves.find(|leaf| self.new_cas.values().any(|new_ca| is_predecessor(&leaf.issuer, new_ca)))?;
        Some(leaf.issuer.common_name().into())
    }
}

fn is_predecessor(name: &Name, new_ca: &Certificate) -> bool {
    *name != new_ca.subject && bundle::is_same_series(name, &new_ca.subject)
}

/// Returns the certificates in `text`, in PEM or in base64 of PEM.
fn certificates(text: &str) -> Vec<Certificate> {
    let mut found = bundle::parse(text);
    for encoded in words(text, "+/=").filter(|word| word.starts_with(ENCODED_CERTIFICATE)) {
        found.extend(bundle::parse(&String::from_utf8_lossy(&Base64::decode_vec(encoded).unwrap_or_default())));
    }
    found
}

/// Returns the ID of the signing key of each JSON Web Token in `text`.
pub(super) fn token_key_ids(text: &str) -> Vec<String> {
    let key_id = |token: &str| {
        let (header, _) = token.split_once('.')?;
        let header: Value = serde_json::from_slice(&Base64UrlUnpadded::decode_vec(header).ok()?).ok()?;
        header["kid"].as_str().filter(|id| !id.is_empty()).map(String::from)
    };
    words(text, "-_.").filter(|word| word.starts_with(ENCODED_OBJECT)).filter_map(key_id).collect()
}

/// Returns the IDs that an API server gives these public keys.
pub(super) fn key_ids(pem: &str) -> Vec<String> {
    let keys = SubjectPublicKeyInfoDer::pem_slice_iter(pem.as_bytes()).flatten();
    keys.map(|key| Base64UrlUnpadded::encode_string(digest(&SHA256, &key).as_ref())).collect()
}

/// Splits `text` into runs of letters, digits and these symbols.
fn words<'a>(text: &'a str, symbols: &'a str) -> impl Iterator<Item = &'a str> {
    text.split(|character: char| !character.is_ascii_alphanumeric() && !symbols.contains(character))
}

impl Need {
    fn remedy(&self) -> &'static str {
        match self {
            Self::TrustsOnlyOldCa => "put the `certificate-authority-data` of the new kubeconfig into the Secret",
            Self::OldCertificate(_) => "issue a new certificate, or delete the Secret if nothing uses it",
            Self::OldManagedToken => {
                "renew a token with `kubectl patch secret NAME --namespace NAMESPACE --patch \
                 '{\"data\":{\"token\":null}}'`, which revokes its copies at once"
            }
            Self::OldCopiedToken => "replace a copied token with a new one",
            Self::NodeWithOldCa => "replace the Node's machine, or drain and delete the Node and join it again",
            Self::NodeWithOldTokens => {
                "replace the Node's machine, or wait until a day has passed since `rotate start`"
            }
        }
    }
}

impl fmt::Display for Dependent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ", self.object)?;
        match &self.need {
            Need::TrustsOnlyOldCa => f.write_str("has the old Kubernetes CA, but not the new one"),
            Need::OldCertificate(issuer) => write!(f, "has a certificate from {issuer}"),
            Need::OldManagedToken => f.write_str("has a token from the old service account key"),
            Need::OldCopiedToken => f.write_str("has a copy of a token from the old service account key"),
            Need::NodeWithOldCa => {
                f.write_str("is in none of the `node_groups`, and joined under the old Kubernetes CA")
            }
            Need::NodeWithOldTokens => f.write_str("is in none of the `node_groups`, and its Pods may have old tokens"),
        }
    }
}

#[cfg(test)]
mod tests;
