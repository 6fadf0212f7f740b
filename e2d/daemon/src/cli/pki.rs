//! The released arguments of `pki`.

use super::exit::Failure;
use super::output::Format;
use super::{KeyType, StoreArgs, defaults, executable};
use camino::Utf8PathBuf;
use clap::{Args, Subcommand};
use e2d_cli as current;
use e2d_cli::parsers::{file_name, hosts};
use e2d_cli::{ClientRole, Hosts, Step};
use e2d_terminal::conventions::Flags as _;

executable!(PkiArgs);

/// Arguments of `pki`.
#[derive(Debug, Clone, Args)]
#[command(after_help = "Examples:\n  e2d pki init\n  e2d pki gencerts --hosts 10.0.0.1,etcd-1.example.com\n  \
    e2d pki verify /etc/kubernetes")]
pub struct PkiArgs {
    #[command(subcommand)]
    pub verb: PkiVerb,
}

impl PkiArgs {
    pub(super) fn to_current(&self) -> Result<current::PkiArgs, Failure> {
        Ok(current::PkiArgs { verb: self.verb.to_current()?, ..defaults(&["init"])? })
    }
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
    Restore(SecretsArgs),
}

impl PkiVerb {
    fn to_current(&self) -> Result<current::PkiVerb, Failure> {
        Ok(match self {
            Self::Init(args) => current::PkiVerb::Init(args.to_current()?),
            Self::Gencerts(args) => current::PkiVerb::Gencerts(args.to_current()?),
            Self::Issue(args) => current::PkiVerb::Issue(args.to_current()?),
            Self::Renew(args) => current::PkiVerb::Renew(args.to_current()?),
            Self::Rotate(args) => current::PkiVerb::Rotate(args.to_current()?),
            Self::Inspect(args) => current::PkiVerb::Inspect(args.to_current()?),
            Self::Verify(args) => current::PkiVerb::Verify(args.to_current()?),
            Self::Backup(args) => current::PkiVerb::Backup(args.to_current()?),
            Self::Restore(args) => current::PkiVerb::Restore(current::RestoreSecretsArgs {
                secrets: args.to_current()?,
                ..defaults(&["any"])?
            }),
        })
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

impl InitArgs {
    pub(super) fn to_current(&self) -> Result<current::InitArgs, Failure> {
        Ok(current::InitArgs {
            ca_cert: self.ca_cert.clone(),
            ca_key: self.ca_key.clone(),
            key_type: self.key_type,
            ..defaults(&[])?
        })
    }
}

/// Flags for the CA, the key algorithm and the output directory.
#[derive(Debug, Clone, Args)]
pub struct IssuerArgs {
    /// CA certificate
    #[arg(long, value_name = "FILE", default_value = "ca.crt")]
    pub ca_cert: Utf8PathBuf,
    /// CA private key
    #[arg(long, value_name = "FILE", default_value = "ca.key")]
    pub ca_key: Utf8PathBuf,
    /// Output directory
    #[arg(long, value_name = "DIR", default_value = ".")]
    pub output_dir: Utf8PathBuf,
    /// Key algorithm
    #[arg(long, value_name = "TYPE", value_enum, default_value_t)]
    pub key_type: KeyType,
}

impl IssuerArgs {
    pub(super) fn to_current(&self) -> Result<current::IssuerArgs, Failure> {
        Ok(current::IssuerArgs {
            ca_cert: self.ca_cert.clone(),
            ca_key: self.ca_key.clone(),
            output_dir: self.output_dir.clone(),
            key_type: self.key_type,
            ..defaults(&[])?
        })
    }
}

/// Arguments of `pki gencerts`.
#[derive(Debug, Clone, Args)]
#[command(after_help = "Safe to repeat: valid existing certificates are kept.\n\n\
    Example:\n  e2d pki gencerts --hosts 10.0.0.1,etcd-1.example.com --output-dir pki")]
pub struct GencertsArgs {
    #[command(flatten)]
    pub issuer: IssuerArgs,
    /// IP and DNS SANs, in addition to loopback [default: the existing certificate's SANs if they include the default
    /// route's address, otherwise that address]
    #[arg(long, value_name = "HOST,...", value_parser = hosts)]
    pub hosts: Option<Hosts>,
    /// Admin API role of the client certificate [default: the existing certificate's role, otherwise none]
    #[arg(long, value_name = "ROLE", value_enum)]
    pub client_role: Option<ClientRole>,
}

impl GencertsArgs {
    pub(super) fn to_current(&self) -> Result<current::GencertsArgs, Failure> {
        Ok(current::GencertsArgs {
            issuer: self.issuer.to_current()?,
            hosts: self.hosts.clone(),
            client_role: self.client_role,
            ..defaults(&[])?
        })
    }
}

/// Arguments of `pki issue`.
#[derive(Debug, Clone, Args)]
#[command(after_help = "Safe to repeat: a valid existing certificate is kept. Renew it with `e2d pki renew`.\n\n\
    With authentication enabled, etcd's HTTP gateway accepts only client certificates without a common name.\n\n\
    Examples:\n  e2d pki issue monitoring --common-name prometheus --organization operators\n  \
    e2d pki issue gateway-client")]
pub struct IssueArgs {
    /// Base name of the output files, NAME.crt and NAME.key
    #[arg(value_name = "NAME", value_parser = file_name)]
    pub name: String,
    /// Subject common name (CN); the user name in etcd and Kubernetes [default: none]
    #[arg(long, value_name = "TEXT", default_value = "", hide_default_value = true)]
    pub common_name: String,
    /// Subject organization (O); the group in Kubernetes [default: etcd if there is no common name, otherwise none]
    #[arg(long, value_name = "TEXT")]
    pub organization: Option<String>,
    /// Issue a server certificate with these IP and DNS SANs plus loopback, instead of a client certificate
    #[arg(long, value_name = "HOST,...", value_parser = hosts)]
    pub hosts: Option<Hosts>,
    /// Also allow client authentication with the server certificate
    #[arg(long, requires = "hosts")]
    pub client: bool,
    #[command(flatten)]
    pub issuer: IssuerArgs,
}

impl IssueArgs {
    pub(super) fn to_current(&self) -> Result<current::IssueArgs, Failure> {
        Ok(current::IssueArgs {
            name: self.name.clone(),
            common_name: self.common_name.clone(),
            organization: self.organization.clone(),
            hosts: self.hosts.clone(),
            client: self.client,
            issuer: self.issuer.to_current()?,
            ..defaults(&["any"])?
        })
    }
}

/// Arguments of `pki renew`.
#[derive(Debug, Clone, Args)]
#[command(
    after_help = "Reissues each due NAME.crt and NAME.key pair for one year, with the same subject and SANs. The key of \
    the issuing CA must be under one of the paths. Key file ownership and permissions are preserved. e2d and etcd \
    reload the certificates automatically.\n\n\
    Example:\n  e2d pki renew /etc/kubernetes"
)]
pub struct RenewArgs {
    /// Directories with the certificates and their CAs
    #[arg(value_name = "PATH", default_value = ".")]
    pub paths: Vec<Utf8PathBuf>,
}

impl RenewArgs {
    pub(super) fn to_current(&self) -> Result<current::RenewArgs, Failure> {
        Ok(current::RenewArgs { paths: self.paths.clone(), ..defaults(&[])? })
    }
}

/// Arguments of `pki rotate`.
#[derive(Debug, Clone, Args)]
#[command(
    after_help = "Run trust, issue and drop in that order. Roll each step out to all machines before the next, so that \
    TLS keeps working. A step is safe to repeat, and is refused if the previous one has not run. Set \
    `--gossip-key-file` on all nodes first: otherwise the gossip key is derived from the CA key.\n\n\
    Example:\n  e2d pki rotate trust --ca-cert pki/ca.crt --ca-key pki/ca.key"
)]
pub struct RotateArgs {
    /// Rotation step
    #[arg(value_name = "STEP", value_enum)]
    pub step: Step,
    /// CA certificate
    #[arg(long, value_name = "FILE", default_value = "ca.crt")]
    pub ca_cert: Utf8PathBuf,
    /// CA private key
    #[arg(long, value_name = "FILE", default_value = "ca.key")]
    pub ca_key: Utf8PathBuf,
    /// Key algorithm of the new CA
    #[arg(long, value_name = "TYPE", value_enum, default_value_t)]
    pub key_type: KeyType,
}

impl RotateArgs {
    pub(super) fn to_current(&self) -> Result<current::RotateArgs, Failure> {
        Ok(current::RotateArgs {
            step: self.step,
            ca_cert: self.ca_cert.clone(),
            ca_key: self.ca_key.clone(),
            key_type: self.key_type,
            ..defaults(&["trust"])?
        })
    }
}

/// Arguments of `pki inspect`.
#[derive(Debug, Clone, Args)]
#[command(after_help = "When piped, prints one line per certificate or key, for use with grep.\n\n\
    Example:\n  e2d pki inspect /etc/kubernetes/etcd/pki")]
pub struct InspectArgs {
    /// Files or directories to inspect
    #[arg(value_name = "PATH", default_value = ".")]
    pub paths: Vec<Utf8PathBuf>,
    #[arg(output_flag())]
    pub output: Format,
}

impl InspectArgs {
    pub(super) fn to_current(&self) -> Result<current::InspectArgs, Failure> {
        Ok(current::InspectArgs { paths: self.paths.clone(), output: self.output, ..defaults(&[])? })
    }
}

/// Arguments of `pki verify`.
#[derive(Debug, Clone, Args)]
#[command(after_help = "Prints nothing and exits with 0 if there are no problems.\n\n\
    Example:\n  e2d pki verify /etc/kubernetes --hosts 10.0.0.1")]
pub struct VerifyArgs {
    /// Files or directories to check, including the CA certificates
    #[arg(value_name = "PATH", default_value = ".")]
    pub paths: Vec<Utf8PathBuf>,
    /// IP and DNS SANs that every server certificate must have
    #[arg(long, value_name = "HOST,...", value_parser = hosts)]
    pub hosts: Option<Hosts>,
    #[arg(output_flag())]
    pub output: Format,
}

impl VerifyArgs {
    pub(super) fn to_current(&self) -> Result<current::VerifyArgs, Failure> {
        Ok(current::VerifyArgs {
            paths: self.paths.clone(),
            hosts: self.hosts.clone(),
            output: self.output,
            ..defaults(&[])?
        })
    }
}

/// Arguments of `pki backup` and `pki restore`.
#[derive(Debug, Clone, Args)]
pub struct SecretsArgs {
    /// Secrets directory, such as `/etc/kubernetes` on a controller
    #[arg(value_name = "DIR")]
    pub folder: Utf8PathBuf,
    #[command(flatten)]
    pub store: StoreArgs,
}

impl SecretsArgs {
    pub(super) fn to_current(&self) -> Result<current::SecretsArgs, Failure> {
        Ok(current::SecretsArgs { folder: self.folder.clone(), store: self.store.clone(), ..defaults(&["any"])? })
    }
}
