//! Loads certificates and gossip keys at startup and on SIGHUP. Certificates also reload when their files change.
//!
//! On reload an invalid file is logged and the previous one stays in use, so a partial renewal causes no outage. At
//! startup it is fatal, except for a member in the Helm chart that has its previous files.

mod in_use;
pub(crate) mod peers;
pub(crate) mod staged;

pub(crate) use in_use::CertificatesInUse;

use crate::code::Code;
use crate::config::{GossipKeys, KeyPair, Keys, Network, keys};
use crate::proto::Certificate;
use camino::{Utf8Path, Utf8PathBuf};
use e2d_gossip::{Keyring, MasterSecret};
use e2d_pki::gossip::SecretError;
use e2d_pki::inspect::{self, Content};
use e2d_pki::{
    GossipSecret, GossipSecrets, Identity, IdentityError, IdentityFiles, SecretSource, Usage, Validity, Warning,
};
use jiff::Timestamp;
use rustls::pki_types::ServerName;
use std::collections::BTreeSet;
use std::error::Error;
use std::net::IpAddr;
use std::os::unix::fs::MetadataExt as _;
use std::sync::Arc;
use zeroize::Zeroizing;

const SERVER: &str = keys::SERVER_CERT.decl.name;
const PEER: &str = keys::PEER_CERT.decl.name;

/// This node's configured certificates, which have passed verification.
#[derive(Clone)]
pub(crate) struct Certificates {
    keys: Keys,
    /// For the server and the peer certificate.
    hosts: [ExpectedHost; 2],
    pairs: staged::Pairs,
}

/// The host that others connect to, and so should be a SAN of a certificate.
#[derive(Clone)]
struct ExpectedHost {
    host: String,
    /// Whether a missing SAN is an error, rather than a warning.
    is_required: bool,
}

fn files(keys: &Keys, pair: &KeyPair) -> IdentityFiles {
    IdentityFiles { certificate: pair.cert.clone(), key: pair.key.clone(), authorities: vec![keys.ca_cert.clone()] }
}

/// Why a certificate cannot be used.
#[derive(Debug, thiserror::Error)]
pub(crate) enum CertificateError {
    /// A file is unreadable or invalid.
    #[error("failed to load --{flag}")]
    Unusable { flag: &'static str, source: IdentityError },
    /// The certificate fails verification. etcd would start with it, but peers and clients would reject it.
    #[error("invalid --{flag}: {path} fails verification against the CA in {authority}: {why}")]
    Refused { flag: &'static str, path: Utf8PathBuf, authority: Utf8PathBuf, why: String },
}

impl CertificateError {
    /// Returns the fix if the certificate or its CA is expired or not yet valid.
    pub(crate) fn date_hint(&self, keys: &Keys) -> Option<String> {
        let Self::Unusable { source, .. } = self else { return None };
        let (IdentityError::Expired { path, .. } | IdentityError::NotYetValid { path, .. }) = source else {
            return None;
        };
        let fix = if *path == keys.ca_cert {
            "replace the CA; see `e2d pki rotate --help`".to_owned()
        } else {
            let ca = keys.ca_key.as_ref().unwrap_or(&keys.ca_cert);
            format!("run `{}` on a machine that has the CA key", renew_command([path.as_path(), ca]))
        };
        Some(format!("check the system clock; if it is right, {fix}"))
    }
}

/// Why the gossip keys cannot be loaded.
#[derive(Debug, thiserror::Error)]
#[error("failed to load --{flag}")]
struct GossipKeyError {
    flag: &'static str,
    source: SecretError,
}

/// Returns the flag of the file that caused `error`: the certificate, its key or the CA.
fn flag_at_fault(keys: &Keys, flag: &'static str, pair: &KeyPair, error: &IdentityError) -> &'static str {
    match error.path() {
        Some(path) if path == keys.ca_cert => keys::CA_CERT.decl.name,
        Some(path) if path == pair.key && flag == PEER => keys::PEER_KEY.decl.name,
        Some(path) if path == pair.key => keys::SERVER_KEY.decl.name,
        _ => flag,
    }
}

/// Loads this node's server or peer key pair, and verifies it against the CA as a client or peer would. `flag` names
/// the setting, which selects the required key usage and appears in errors. Adds what is not an error to `warnings`.
fn load(
    keys: &Keys,
    flag: &'static str,
    pair: &KeyPair,
    expected: &ExpectedHost,
    warnings: &mut Vec<String>,
) -> Result<Arc<Identity>, CertificateError> {
    let now = Timestamp::now();
    let unusable = |source| CertificateError::Unusable { flag: flag_at_fault(keys, flag, pair, &source), source };
    let identity = Identity::load(&files(keys, pair), now).map_err(unusable)?;
    for warning in identity.warnings() {
        if matches!(warning, Warning::GroupCanReachKey { path, .. } if is_mounted_for_group(path)) {
            continue;
        }
        warnings.push(warning.to_string());
    }

    // A peer certificate is used both to accept and to open connections.
    let usage = if flag == PEER { Usage::ServerAndClient } else { Usage::Server };
    let host = ServerName::try_from(expected.host.as_str()).map_err(|error| rustls::Error::General(error.to_string()));
    if let Err(error) = host.and_then(|host| identity.verify_own_certificate_for(usage, &host, now)) {
        let path = pair.cert.clone();
        let why = inspect::describe_verify_error(&error);
        let is_fatal = expected.is_required || !is_san_mismatch(&error);
        if is_fatal {
            return Err(CertificateError::Refused { flag, path, authority: keys.ca_cert.clone(), why });
        }

        let kind = if expected.host.parse::<IpAddr>().is_ok() { "IP address" } else { "name" };
        warnings.push(format!("{path}: certificate has no SAN for this node's {kind}: {why}"));
    }

    Ok(Arc::new(identity))
}

/// Returns whether root owns the key and its group can only read it, like a Secret in a Pod with `fsGroup`. No stricter
/// mode would let this process read it.
fn is_mounted_for_group(key: &Utf8Path) -> bool {
    let runs_as_root = rustix::process::geteuid().is_root();
    !runs_as_root && std::fs::metadata(key).is_ok_and(|file| file.uid() == 0 && file.mode() & 0o077 == 0o040)
}

fn is_san_mismatch(error: &rustls::Error) -> bool {
    use rustls::CertificateError::{NotValidForName, NotValidForNameContext};
    matches!(error, rustls::Error::InvalidCertificate(NotValidForName | NotValidForNameContext { .. }))
}

impl Certificates {
    /// Loads both key pairs. Only a new member needs a SAN for its peer URL. One for the client URL is optional, because
    /// clients may use another name or a load balancer.
    pub(crate) fn load(keys: &Keys, network: &Network, is_new: bool) -> Result<Self, CertificateError> {
        let hosts = [
            ExpectedHost { host: network.advertised_host(network.client()), is_required: false },
            ExpectedHost { host: network.advertised_host(network.peer()), is_required: is_new },
        ];

        Self::read(keys, hosts)
    }

    /// Loads the copies that an earlier process served, as if they were still the configured files.
    pub(crate) fn load_copies(keys: &Keys, network: &Network, state_dir: &Utf8Path) -> Option<Self> {
        let [server, peer] = staged::etcd_files(state_dir);
        let copies = Keys {
            ca_cert: server.authority,
            server: KeyPair { cert: server.certificate, key: server.key },
            peer: KeyPair { cert: peer.certificate, key: peer.key },
            ..keys.clone()
        };

        let loaded = Self::load(&copies, network, false).ok()?;
        Some(Self { keys: keys.clone(), ..loaded })
    }

    fn reread(&self) -> Result<Self, CertificateError> {
        Self::read(&self.keys, self.hosts.clone())
    }

    /// Warns only about files that are accepted, because refused ones are read again and again.
    fn read(keys: &Keys, hosts: [ExpectedHost; 2]) -> Result<Self, CertificateError> {
        let mut warnings = Vec::new();
        let server = load(keys, SERVER, &keys.server, &hosts[0], &mut warnings)?;
        let peer = load(keys, PEER, &keys.peer, &hosts[1], &mut warnings)?;

        for warning in warnings {
            tracing::warn!(what = warning, reason = %Code::CertificateWarning, "certificate needs attention");
        }
        Ok(Self { keys: keys.clone(), hosts, pairs: [server, peer] })
    }

    pub(crate) fn expiries(&self) -> Vec<Certificate> {
        expiries(&self.keys, [&self.pairs[0], &self.pairs[1]])
    }
}

/// Returns the validity of the server and peer certificates, and of their CAs.
fn expiries(keys: &Keys, [server, peer]: [&Identity; 2]) -> Vec<Certificate> {
    let mut all = vec![
        expiry("server", &keys.server.cert, server.certificate().validity),
        expiry("peer", &keys.peer.cert, peer.certificate().validity),
    ];

    // During a CA rotation, any CA in the bundle is sufficient, so use the widest validity.
    let bundle = e2d_pki::trust::cas(server).iter().map(|ca| ca.validity).reduce(|one, other| Validity {
        not_before: one.not_before.min(other.not_before),
        not_after: one.not_after.max(other.not_after),
    });
    all.extend(bundle.map(|validity| expiry("authority", &keys.ca_cert, validity)));
    all
}

/// Reads the validity of each certificate in a file. Returns nothing if the file is unreadable.
pub(crate) fn validities(path: &Utf8Path) -> Vec<Validity> {
    let files = inspect::inspect(&[path.to_owned()], Timestamp::now()).files;
    let certificates = files.into_iter().flat_map(|file| match file.content {
        Content::Certificates { certificates } => certificates,
        _ => Vec::new(),
    });
    certificates.map(|report| report.certificate.validity).collect()
}

pub(crate) fn expiry(kind: &str, path: &Utf8Path, Validity { not_before, not_after }: Validity) -> Certificate {
    Certificate {
        kind: kind.to_owned(),
        path: camino::absolute_utf8(path).unwrap_or_else(|_| path.to_owned()).into_string(),
        not_after: not_after.to_string(),
        not_after_seconds: not_after.as_second(),
        not_before_seconds: not_before.as_second(),
    }
}

/// Derives the gossip keys from the configured secrets, or else from a well-known one. They are in no pool yet.
pub(crate) fn keyring(network: &Network) -> Result<Keyring, Box<dyn Error + Send + Sync>> {
    match network.gossip_keys() {
        Some(sources) => secret_keyring(sources),
        None => Ok(Keyring::insecure()?),
    }
}

fn secret_keyring(sources: &GossipKeys) -> Result<Keyring, Box<dyn Error + Send + Sync>> {
    let flag = match sources {
        GossipKeys { seal: SecretSource::AuthorityKey(_), open: None } => keys::CA_KEY.decl.name,
        _ => keys::GOSSIP_KEY_FILE.decl.name,
    };
    let secrets = GossipSecrets::load(&sources.seal, sources.open.as_ref());
    let secrets = secrets.map_err(|source| GossipKeyError { flag, source })?;
    let master = |secret: &GossipSecret| MasterSecret::new(Zeroizing::new(secret.expose().to_vec()));
    let former = secrets.former.as_ref().map(master).transpose()?;
    Ok(Keyring::new(&master(&secrets.current)?, former.as_ref())?)
}

/// Returns the `e2d pki renew` command for the directories of these certificate and CA files.
pub(crate) fn renew_command<'a>(files: impl IntoIterator<Item = &'a Utf8Path>) -> String {
    let directories: BTreeSet<&Utf8Path> = files.into_iter().filter_map(Utf8Path::parent).collect();
    directories.iter().fold("e2d pki renew".to_owned(), |command, directory| {
        let directory = if directory.as_str().is_empty() { "." } else { directory.as_str() };
        format!("{command} {}", shlex::try_quote(directory).unwrap_or_default())
    })
}
