//! The credentials that can be rotated, and what each phase changes in the secret store. Pure, apart from [`generate`].
//!
//! Every credential is a list of accepted keys and one active key. Each write changes one of the two, and leaves the
//! active key among the accepted ones, so a machine may boot between any two writes.

use super::plan::Phase;
use crate::node::controller::SharedSecrets;
use crate::support::{admin_ca, bundle, pool_key};
use anyhow::{Result, anyhow};
use aws_lc_rs::digest::{SHA256, digest};
use base64ct::{Base64, Encoding as _};
use clap::ValueEnum;
use e2d_pki::cluster::secrets::{
    ACCEPTED_GOSSIP_KEYS, ClusterIdentity, ENCRYPTION_KEYS, GOSSIP_KEY, parse_encryption_keys,
};
use e2d_pki::cluster::{ClusterCa, SERVICE_ACCOUNT_KEY_FILES, admin_ca_name};
use e2d_pki::{Ca, CaError, Certificate, KeyType, Name, PrivateKey};
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use std::fmt;
use zeroize::Zeroizing;

const SIGNING_KEY: &str = SERVICE_ACCOUNT_KEY_FILES[0];
pub(super) const VERIFYING_KEYS: &str = SERVICE_ACCOUNT_KEY_FILES[1];

/// The names are part of the command line, the status and the operation record.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum Credential {
    /// Signs the certificates in admin kubeconfigs
    AdminCa,
    /// Signs the certificates of the API servers, the kubelets and the other components
    KubernetesCa,
    /// Signs the certificates of etcd, e2d and their clients
    EtcdCa,
    /// Signs the certificate with which API servers call extension API servers
    FrontProxyCa,
    /// Signs service account tokens
    ServiceAccountKey,
    /// Encrypts Secrets in etcd
    EncryptionKey,
    /// Encrypts e2d's gossip
    GossipKey,
    /// Encrypts the gossip of service DNS
    PoolKey,
}

/// One generation of a credential, as text: a line with a symmetric key, or else the public half, a blank line and the
/// private half.
#[derive(Clone)]
pub(super) struct Material(pub(super) Zeroizing<String>);

/// The new value of one secret.
pub(super) struct Write {
    pub(super) name: String,
    pub(super) value: Zeroizing<String>,
    pub(super) is_private: bool,
}

impl Credential {
    pub(super) fn all() -> impl Iterator<Item = Self> {
        Self::value_variants().iter().copied()
    }

    fn cluster_ca(self) -> Option<ClusterCa> {
        match self {
            Self::KubernetesCa => Some(ClusterCa::Kubernetes),
            Self::EtcdCa => Some(ClusterCa::Etcd),
            Self::FrontProxyCa => Some(ClusterCa::Aggregation),
            _ => None,
        }
    }

    /// Returns the names of a CA's bundle and key in the secret store.
    pub(super) fn ca_files(self) -> Option<[String; 2]> {
        if self == Self::AdminCa {
            return Some([admin_ca::BUNDLE, admin_ca::KEY].map(String::from));
        }
        let stem = self.cluster_ca()?.stem();
        Some(["crt", "key"].map(|extension| format!("{stem}.{extension}")))
    }

    /// Loads the CA that signs at present. Returns `None` for a key, and for an admin CA that the cluster lacks.
    pub(super) fn signing_ca(self, secrets: &SharedSecrets) -> Option<Result<Ca, CaError>> {
        if self == Self::AdminCa { secrets.admin_ca() } else { Some(secrets.ca(self.cluster_ca()?)) }
    }

    /// Returns whether the store has more than one generation. Old encryption keys stay for the backups, and so don't
    /// count.
    pub(super) fn overlaps(self, secrets: &SharedSecrets) -> bool {
        match self {
            Self::AdminCa => bundle::parse(&secrets.get(admin_ca::BUNDLE)).len() > 1,
            Self::KubernetesCa | Self::EtcdCa | Self::FrontProxyCa => {
                let cas = self.ca_files().map_or_default(|[name, _]| bundle::parse(&secrets.get(&name)));
                let generations = |ca: &Certificate| {
                    cas.iter().filter(|other| bundle::is_same_series(&ca.subject, &other.subject)).count()
                };
                cas.iter().any(|ca| generations(ca) > 1)
            }
            Self::ServiceAccountKey => secrets.get(VERIFYING_KEYS).matches("-----BEGIN").count() > 1,
            Self::EncryptionKey => false,
            Self::GossipKey => secrets.secondary_gossip_key().is_some(),
            Self::PoolKey => secrets.pool_key().split_whitespace().count() > 1,
        }
    }
}

impl fmt::Display for Credential {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.to_possible_value().map_or(Ok(()), |value| f.write_str(value.get_name()))
    }
}

impl Material {
    pub(super) fn of_ca(ca: &Ca) -> Result<Self> {
        Ok(Self::of_pair(&ca.certificate_pem(), &ca.key_pem()?))
    }

    fn of_pair(public: &str, private: &str) -> Self {
        Self(Zeroizing::new([public.trim(), "\n\n", private.trim(), "\n"].concat()))
    }

    pub(super) fn public(&self) -> &str {
        self.0.split_once("\n\n").map_or("", |(public, _)| public)
    }

    pub(super) fn private(&self) -> &str {
        self.0.split_once("\n\n").map_or(self.0.as_str(), |(_, private)| private).trim()
    }

    pub(super) fn ca(&self) -> Result<Ca, CaError> {
        Ca::from_pem(self.public().as_bytes(), self.private().as_bytes())
    }

    /// Identifies the material without revealing it.
    pub(super) fn digest(&self) -> String {
        hex::encode(&digest(&SHA256, self.0.trim().as_bytes()).as_ref()[..8])
    }
}

/// Generates the successor of a credential in `secrets`.
pub(super) fn generate(
    credential: Credential,
    secrets: &SharedSecrets,
    identity: ClusterIdentity<'_>,
    now: Timestamp,
) -> Result<Material> {
    match credential {
        Credential::AdminCa | Credential::KubernetesCa | Credential::EtcdCa | Credential::FrontProxyCa => {
            let name = next_ca_name(credential, secrets, identity)?;
            Material::of_ca(&Ca::create(&name, identity.key_type, now)?)
        }
        Credential::ServiceAccountKey => {
            let key = PrivateKey::generate(KeyType::Rsa2048)?;
            Ok(Material::of_pair(&key.public_pem(), &key.to_pem()?))
        }
        Credential::EncryptionKey => random_key(&format!("{} ", next_key_name(&secrets.get(ENCRYPTION_KEYS)))),
        Credential::GossipKey | Credential::PoolKey => random_key(""),
    }
}

fn next_ca_name(credential: Credential, secrets: &SharedSecrets, identity: ClusterIdentity<'_>) -> Result<Name> {
    let installed = credential.ca_files().map_or_default(|[name, _]| bundle::parse(&secrets.get(&name)));

    // The admin CA's key is not needed, so that a revocation also repairs a damaged one.
    let mut name = match (credential.cluster_ca(), installed.last()) {
        (Some(cluster_ca), _) => secrets.ca(cluster_ca)?.certificate().subject.successor(),
        (None, Some(latest)) => latest.subject.successor(),
        (None, None) => admin_ca_name(identity.cluster, identity.environment),
    };

    // An abandoned rotation has left its CA in the bundle.
    while installed.iter().any(|ca| ca.subject == name) {
        name = name.successor();
    }
    Ok(name)
}

fn next_key_name(encryption_keys: &str) -> String {
    let keys = parse_encryption_keys(encryption_keys).unwrap_or_default();
    let numbers = keys.iter().filter_map(|(name, _)| name.strip_prefix("key")?.parse::<u32>().ok());
    format!("key{}", numbers.map(u64::from).max().unwrap_or_default() + 1)
}

fn random_key(prefix: &str) -> Result<Material> {
    let mut bytes = Zeroizing::new([0; 32]);
    aws_lc_rs::rand::fill(bytes.as_mut_slice()).map_err(|_| anyhow!("cannot generate a random key"))?;

    let encoded = Zeroizing::new(Base64::encode_string(bytes.as_slice()));
    Ok(Material(Zeroizing::new([prefix, &encoded, "\n"].concat())))
}

/// Orders the credentials for the writes of a phase.
///
/// An admin CA without its key counts as damaged, unless the Kubernetes CA has a successor that does not sign yet. So
/// the Kubernetes CA is trusted first, and signs last.
pub(super) fn write_order(credentials: impl IntoIterator<Item = Credential>, phase: Phase) -> Vec<Credential> {
    let mut ordered: Vec<Credential> = credentials.into_iter().collect();
    ordered.sort_by_key(|credential| (phase == Phase::Trust && *credential == Credential::AdminCa, *credential));
    ordered
}

/// Returns the writes, in order, that take a credential in `secrets` to `phase`. None goes back to an earlier phase, so
/// the result is empty once the store is there or beyond.
pub(super) fn writes(credential: Credential, phase: Phase, new: &Material, secrets: &SharedSecrets) -> Vec<Write> {
    // New workers must get the Kubernetes CA without its predecessor, while the controllers still trust both.
    let dropped_in = if credential == Credential::KubernetesCa { Phase::Withdraw } else { Phase::Drop };
    let changes: [(Phase, Change); 3] = [(Phase::Trust, accept), (Phase::Issue, activate), (dropped_in, drop_old)];

    let mut secrets = secrets.clone();
    let mut writes = Vec::new();
    for (_, change) in changes.into_iter().filter(|(first_phase, _)| *first_phase <= phase) {
        let Some(write) = change(credential, new, &secrets) else { continue };
        if secrets.get(&write.name) != write.value {
            secrets.set(&write.name, &write.value);
            writes.push(write);
        }
    }
    writes
}

type Change = fn(Credential, &Material, &SharedSecrets) -> Option<Write>;

/// Adds the new key to the accepted ones.
fn accept(credential: Credential, new: &Material, secrets: &SharedSecrets) -> Option<Write> {
    let append = |name: &str, entry: &str, write: fn(&str, &[&str]) -> Write| {
        let accepted = secrets.get(name);
        (!accepted.contains(entry)).then(|| write(name, &[&accepted, entry]))
    };
    // Gossip takes two keys at most, so any other gives way.
    let pair_with =
        |name: &str, active: &str| (active != new.private()).then(|| private(name, &[active, new.private()]));

    match credential {
        Credential::ServiceAccountKey => append(VERIFYING_KEYS, new.public(), public),
        Credential::EncryptionKey => append(ENCRYPTION_KEYS, new.private(), private),
        Credential::GossipKey => pair_with(ACCEPTED_GOSSIP_KEYS, &secrets.gossip_key()),
        Credential::PoolKey => pair_with(pool_key::NAME, secrets.pool_key().split_whitespace().next()?),
        _ => append(&credential.ca_files()?[0], new.public(), public),
    }
}

/// Makes the new key the one that signs or encrypts.
fn activate(credential: Credential, new: &Material, secrets: &SharedSecrets) -> Option<Write> {
    let move_to_front = |name: &str| {
        let keys = secrets.get(name);
        let others = keys.lines().filter(|line| line.trim() != new.private());
        private(name, &[new.private()].into_iter().chain(others).collect::<Vec<_>>())
    };

    Some(match credential {
        Credential::ServiceAccountKey => private(SIGNING_KEY, &[new.private()]),
        Credential::EncryptionKey => move_to_front(ENCRYPTION_KEYS),
        Credential::GossipKey => private(GOSSIP_KEY, &[new.private()]),
        Credential::PoolKey => move_to_front(pool_key::NAME),
        _ => private(&credential.ca_files()?[1], &[new.private()]),
    })
}

/// Stops accepting the old keys.
fn drop_old(credential: Credential, new: &Material, secrets: &SharedSecrets) -> Option<Write> {
    Some(match credential {
        Credential::AdminCa => public(admin_ca::BUNDLE, &[new.public()]),
        Credential::ServiceAccountKey => public(VERIFYING_KEYS, &[new.public()]),
        // A restore or an undo brings back Secrets that the old keys have encrypted.
        Credential::EncryptionKey => return None,
        Credential::GossipKey => private(ACCEPTED_GOSSIP_KEYS, &[new.private()]),
        Credential::PoolKey => private(pool_key::NAME, &[new.private()]),
        Credential::KubernetesCa | Credential::EtcdCa | Credential::FrontProxyCa => {
            let [name, _] = credential.ca_files()?;
            let new_ca = bundle::parse(new.public()).pop()?;

            // A CA that the operator has added to the bundle stays.
            let mut cas = bundle::parse(&secrets.get(&name));
            cas.retain(|ca| ca.der() == new_ca.der() || !bundle::is_same_series(&ca.subject, &new_ca.subject));
            public(&name, &[&bundle::to_pem(&cas)])
        }
    })
}

fn public(name: &str, parts: &[&str]) -> Write {
    Write { is_private: false, ..private(name, parts) }
}

/// Returns a write of the parts that are not empty, each ending in a line break.
fn private(name: &str, parts: &[&str]) -> Write {
    let parts = parts.iter().map(|part| part.trim()).filter(|part| !part.is_empty());
    let value = parts.flat_map(|part| [part, "\n"]).collect::<Vec<_>>().concat();
    Write { name: name.into(), value: Zeroizing::new(value), is_private: true }
}
