//! `e2d pki`: certificate commands. All except `backup`, `restore` and `kube-secrets` work offline.

mod backup;
mod inspect;
mod issue;
mod kube_secrets;
mod rotate;
mod verify;

pub use backup::{RestoreSecretsArgs, SecretsArgs};
pub use inspect::InspectArgs;
pub use issue::{ClientRole, GencertsArgs, IssueArgs, IssuerArgs, RenewArgs, file_name};
pub use rotate::{RotateArgs, Step};
pub use verify::VerifyArgs;

use super::code::Code;
use super::exit::Failure;
use super::output::{self, Table};
use camino::Utf8PathBuf;
use clap::{Args, Subcommand, ValueEnum};
use e2d_pki::{Ca, CaFiles, Host, HostError, IfExists, InitOutcome, SaveError};
use jiff::Timestamp;
use std::collections::BTreeSet;

/// Arguments of `pki`.
#[derive(Debug, Clone, Args)]
#[command(after_help = "Examples:\n  e2d pki init\n  e2d pki gencerts --hosts 10.0.0.1,etcd-1.example.com\n  \
    e2d pki verify /etc/kubernetes")]
pub struct PkiArgs {
    #[command(subcommand)]
    pub verb: PkiVerb,
}

/// Subcommands of `pki`.
#[derive(Debug, Clone, Subcommand)]
pub enum PkiVerb {
    /// Create an etcd CA certificate and private key
    Init(InitArgs),
    /// Issue the server, peer and client certificates for one node
    Gencerts(GencertsArgs),
    /// Issue a custom client or server certificate
    Issue(IssueArgs),
    /// Renew certificates that are in the last third of their lifetime, expired or not yet valid
    Renew(RenewArgs),
    /// Run one step of a CA rotation
    Rotate(RotateArgs),
    /// Show the certificates and keys in files or directories
    Inspect(InspectArgs),
    /// Check for invalid or expiring certificates and unsafe key permissions
    Verify(VerifyArgs),
    /// Save an encrypted copy of the cluster's secrets to the backup store
    ///
    /// The copy includes the CA keys, the service account key and the Kubernetes encryption-at-rest keys. Without the
    /// encryption keys, a restored cluster cannot decrypt its Secrets.
    #[command(after_help = "Example:\n  e2d pki backup /etc/kubernetes --snapshot-key-file backup.key")]
    Backup(SecretsArgs),
    /// Restore missing cluster secrets from their latest backup
    #[command(after_help = "Existing files are never overwritten.\n\n\
        Example:\n  e2d pki restore secrets --snapshot-url s3://backups/prod/ --snapshot-key-file backup.key")]
    Restore(RestoreSecretsArgs),
    /// Create a cluster's keys as Kubernetes Secrets, and renew its certificates
    KubeSecrets(kube_secrets::KubeSecretsArgs),
}

/// The algorithm of a new private key.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, ValueEnum)]
pub enum KeyType {
    /// RSA 2048
    #[default]
    Rsa,
    /// ECDSA P-256
    Ecdsa,
}

impl From<KeyType> for e2d_pki::KeyType {
    fn from(key_type: KeyType) -> Self {
        match key_type {
            KeyType::Rsa => Self::Rsa2048,
            KeyType::Ecdsa => Self::EcdsaP256,
        }
    }
}

/// Arguments of `pki init`.
#[derive(Debug, Clone, Args)]
#[command(after_help = "An existing CA is never overwritten.\n\n\
    Example:\n  e2d pki init --ca-cert pki/ca.crt --ca-key pki/ca.key")]
pub struct InitArgs {
    /// Output path of the CA certificate
    #[arg(long, value_name = "FILE", default_value = "ca.crt")]
    pub ca_cert: Utf8PathBuf,
    /// Output path of the CA private key
    #[arg(long, value_name = "FILE", default_value = "ca.key")]
    pub ca_key: Utf8PathBuf,
    /// Key algorithm
    #[arg(long, value_name = "TYPE", value_enum, default_value_t)]
    pub key_type: KeyType,
}

/// The SANs of a certificate.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Hosts(BTreeSet<Host>);

pub fn hosts(text: &str) -> Result<Hosts, HostError> {
    Host::parse_list(text).map(Hosts)
}

impl PkiArgs {
    /// Runs the subcommand and prints its result.
    pub fn execute(&self) -> Result<(), Failure> {
        let now = Timestamp::now();
        match &self.verb {
            PkiVerb::Init(args) => args.execute(now),
            PkiVerb::Gencerts(args) => args.execute(now),
            PkiVerb::Issue(args) => args.execute(now),
            PkiVerb::Renew(args) => args.execute(now),
            PkiVerb::Rotate(args) => args.execute(now),
            PkiVerb::Inspect(args) => args.execute(now),
            PkiVerb::Verify(args) => args.execute(now),
            PkiVerb::Backup(args) => args.backup(now),
            PkiVerb::Restore(args) => args.secrets.restore(args.as_of),
            PkiVerb::KubeSecrets(args) => args.execute(),
        }
    }
}

impl InitArgs {
    fn execute(&self, now: Timestamp) -> Result<(), Failure> {
        let files = CaFiles { certificate: self.ca_cert.clone(), key: self.ca_key.clone() };
        let name = Ca::default_name();
        let result = Ca::init(&files, &name, self.key_type.into(), IfExists::Keep, None, now);
        let (_, saved) = result.map_err(|error| match error {
            SaveError::Exists(_) | SaveError::KeyElsewhere { .. } => Failure::failed_with_hint(
                error,
                "use the existing CA, or choose other paths with --ca-cert and --ca-key",
            )
            .reason(Code::CaExists),
            other => Failure::failed(other).reason(Code::CertificateIssueFailed),
        })?;
        let key = if saved == InitOutcome::Completed { "kept" } else { "created" };
        let mut table = Table::new(&["FILE", "RESULT"]);
        table.row([self.ca_key.to_string(), key.to_owned()]);
        table.row([self.ca_cert.to_string(), "created".to_owned()]);
        output::print(&table.wrapped())
    }
}
