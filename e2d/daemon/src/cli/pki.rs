//! The verbs about certificates. But for a cluster's secrets in its store, they work without a daemon and without a network.

mod backup;
mod inspect;
mod issue;
mod rotate;
mod verify;

pub use backup::SecretsArgs;
pub use inspect::InspectArgs;
pub use issue::{GencertsArgs, IssueArgs, IssuerArgs, RenewArgs};
pub use rotate::RotateArgs;
pub use verify::VerifyArgs;

use super::exit::Failure;
use super::output::{self, Table};
use camino::Utf8PathBuf;
use clap::{Args, Subcommand, ValueEnum};
use e2d_pki::{Authority, AuthorityFiles, Existing, Host, HostError, SaveError, Saved};
use jiff::Timestamp;
use std::collections::BTreeSet;

/// Arguments of `pki`.
#[derive(Debug, Clone, Args)]
#[command(after_help = "Examples:\n  e2d pki init\n  e2d pki gencerts --hosts 10.0.0.1,etcd-1.example.com\n  \
    e2d pki verify /etc/kubernetes")]
pub struct PkiArgs {
    #[expect(missing_docs, reason = "a comment here would become the verb's help")]
    #[command(subcommand)]
    pub verb: PkiVerb,
}

/// What to do with certificates.
#[derive(Debug, Clone, Subcommand)]
pub enum PkiVerb {
    /// Make an authority for etcd: a certificate and its private key
    Init(InitArgs),
    /// Make the certificates of one node and of a client, signed by the authority
    Gencerts(GencertsArgs),
    /// Make one certificate, for a client or a server of your own
    Issue(IssueArgs),
    /// Issue those certificates anew that are in the last third of their life
    Renew(RenewArgs),
    /// Take the next step in replacing an authority by a new one
    Rotate(RotateArgs),
    /// Show every certificate and key in files and folders
    Inspect(InspectArgs),
    /// Tell what in files and folders is refused, ends soon, or lies open
    Verify(VerifyArgs),
    /// Keep a cluster's secrets in the store of its backups, encrypted
    ///
    /// They are the keys of its authorities and of service accounts, and those that Kubernetes encrypts Secrets with: without the last, a
    /// restored cluster has Secrets that nobody can read.
    #[command(after_help = "Example:\n  e2d pki backup /etc/kubernetes --snapshot-key-file backup.key")]
    Backup(SecretsArgs),
    /// Write those of a cluster's secrets that are missing, as they were kept last
    #[command(after_help = "What is there is left as it is.\n\n\
        Example:\n  e2d pki restore secrets --snapshot-url s3://backups/prod/ --snapshot-key-file backup.key")]
    Restore(SecretsArgs),
}

/// The kind of private key that is made.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, ValueEnum)]
pub enum KeyType {
    /// RSA with 2048 bits
    #[default]
    Rsa,
    /// ECDSA on P-256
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
#[command(after_help = "An authority that exists is never overwritten.\n\n\
    Example:\n  e2d pki init --ca-cert pki/ca.crt --ca-key pki/ca.key")]
pub struct InitArgs {
    /// Certificate to write
    #[arg(long, value_name = "FILE", default_value = "ca.crt")]
    pub ca_cert: Utf8PathBuf,
    /// Private key to write
    #[arg(long, value_name = "FILE", default_value = "ca.key")]
    pub ca_key: Utf8PathBuf,
    /// Kind of key
    #[arg(long, value_name = "TYPE", value_enum, default_value_t)]
    pub key_type: KeyType,
}

/// The hosts that a certificate is good for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Hosts(BTreeSet<Host>);

fn hosts(text: &str) -> Result<Hosts, HostError> {
    Host::list(text).map(Hosts)
}

impl PkiArgs {
    /// Does it, and prints what was done.
    pub fn carry_out(&self) -> Result<(), Failure> {
        let now = Timestamp::now();
        match &self.verb {
            PkiVerb::Init(args) => args.carry_out(now),
            PkiVerb::Gencerts(args) => args.carry_out(now),
            PkiVerb::Issue(args) => args.carry_out(now),
            PkiVerb::Renew(args) => args.carry_out(now),
            PkiVerb::Rotate(args) => args.carry_out(now),
            PkiVerb::Inspect(args) => args.carry_out(now),
            PkiVerb::Verify(args) => args.carry_out(now),
            PkiVerb::Backup(args) => args.backup(now),
            PkiVerb::Restore(args) => args.restore(),
        }
    }
}

impl InitArgs {
    fn carry_out(&self, now: Timestamp) -> Result<(), Failure> {
        let files = AuthorityFiles { certificate: self.ca_cert.clone(), key: self.ca_key.clone() };
        let name = Authority::default_name();
        let made = Authority::init(&files, &name, self.key_type.into(), Existing::Keep, None, now);
        let (_, saved) = made.map_err(|error| match error {
            SaveError::Exists(_) | SaveError::KeyElsewhere { .. } => {
                Failure::advise(error, "use it, or name other files with --ca-cert and --ca-key")
            }
            other => Failure::failed(other),
        })?;
        let key = if saved == Saved::Completed { "kept" } else { "made" };
        let mut table = Table::new(&["FILE", "WHAT"]);
        table.row([self.ca_key.to_string(), key.to_owned()]);
        table.row([self.ca_cert.to_string(), "made".to_owned()]);
        output::print(&table.text())
    }
}
