//! `e2d pki gencerts`, `issue` and `renew`.

use super::{Hosts, KeyType, hosts};
use crate::code::{Code, RunCode, failure};
use crate::exit::Failure;
use crate::output::{self, Table};
use camino::{Utf8Path, Utf8PathBuf};
use clap::{Args, ValueEnum};
use e2d_pki::renew::{self, RenewalResult};
use e2d_pki::{Attribute, Ca, CaFiles, Certificate, Host, Leaf, Name, Role, Usage, issue, leaf};
use e2d_runtime::config::{RouteError, default_route_address};
use jiff::Timestamp;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;
use std::collections::{BTreeMap, BTreeSet};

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

/// The admin API role of a client certificate.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum ClientRole {
    /// etcd access only
    None,
    /// Read-only access to the admin API
    Read,
    /// Full access to the admin API
    Operate,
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

pub fn file_name(text: &str) -> Result<String, String> {
    let is_name = !text.is_empty() && !text.starts_with('.') && !text.contains('/');
    if is_name {
        Ok(text.to_owned())
    } else {
        Err("expected a plain file name; set the directory with --output-dir".into())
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

#[derive(Debug, thiserror::Error)]
#[error("cannot detect this host's address")]
struct NoAddressError(#[source] RouteError);

#[derive(Debug, thiserror::Error)]
#[error("some certificates could not be issued")]
struct IncompleteError;

impl IssuerArgs {
    /// Issues the certificates that are missing, invalid or due, and prints a row for each.
    fn issue(&self, wanted: &[Leaf], now: Timestamp) -> Result<(), Failure> {
        let files = CaFiles { certificate: self.ca_cert.clone(), key: self.ca_key.clone() };
        let ca = Ca::load(&files).map_err(|error| {
            Failure::failed_with_hint(error, "check --ca-cert and --ca-key, or create a CA with `e2d pki init`")
                .reason(Code::CaUnusable)
        })?;

        let hosts_before = self.existing_hosts(wanted);
        let outcome =
            issue::run(&self.output_dir, wanted, &ca, None, now).map_err(failure(Code::CertificateIssueFailed))?;

        let hosts_after = self.existing_hosts(wanted);
        let dropped: Vec<String> = hosts_before.difference(&hosts_after).map(ToString::to_string).collect();
        if !dropped.is_empty() {
            output::note(&format!(
                "the replaced certificates were valid for {}, and the new ones are not; if that is another node, give \
                 each node its own --output-dir",
                dropped.join(", ")
            ));
        }
        print(&self.output_dir, &outcome)
    }

    /// Returns the SANs that these certificates have in the output directory.
    fn existing_hosts(&self, leaves: &[Leaf]) -> BTreeSet<Host> {
        let certificates = leaves.iter().filter_map(|leaf| self.existing_certificate(&leaf.stem));
        certificates.flat_map(|certificate| certificate.hosts).collect()
    }

    /// Returns the certificate `STEM.crt` in the output directory, if it exists and parses.
    fn existing_certificate(&self, stem: &str) -> Option<Certificate> {
        let text = std::fs::read(self.output_dir.join(format!("{stem}.crt"))).ok()?;
        Certificate::parse(CertificateDer::from_pem_slice(&text).ok()?).ok()
    }
}

impl GencertsArgs {
    pub(super) fn execute(&self, now: Timestamp) -> Result<(), Failure> {
        let hosts = if let Some(Hosts(hosts)) = &self.hosts {
            hosts.clone()
        } else {
            let address = default_route_address().map_err(|error| {
                Failure::failed_with_hint(NoAddressError(error), "pass the node's addresses with --hosts")
                    .reason(RunCode::HostAddressUnknown)
            })?;
            let known = self.issuer.existing_certificate("server").map(|existing| existing.hosts);
            known.filter(|hosts| hosts.contains(&Host::Ip(address))).unwrap_or_else(|| [Host::Ip(address)].into())
        };
        let role = match self.client_role {
            None => self
                .issuer
                .existing_certificate("client")
                .map_or(Role::None, |existing| Role::of_name(&existing.subject)),
            Some(ClientRole::None) => Role::None,
            Some(ClientRole::Read) => Role::Read,
            Some(ClientRole::Operate) => Role::Operate,
        };
        self.issuer.issue(&leaf::etcd(&hosts, self.issuer.key_type.into(), role), now)
    }
}

impl IssueArgs {
    pub(super) fn execute(&self, now: Timestamp) -> Result<(), Failure> {
        let subject = match (self.common_name.as_str(), self.organization.as_deref()) {
            // A certificate without SANs must have a subject (RFC 5280, section 4.1.2.6).
            ("", organization) => Name::default().with(Attribute::Organization, organization.unwrap_or("etcd")),
            (name, Some(organization)) => Name::new(name).with(Attribute::Organization, organization),
            (name, None) => Name::new(name),
        };
        let usage = match (&self.hosts, self.client) {
            (None, _) => Usage::Client,
            (Some(_), false) => Usage::Server,
            (Some(_), true) => Usage::ServerAndClient,
        };
        let leaf = Leaf::new(&self.name, subject, usage).with_key_type(self.issuer.key_type.into());
        let leaf = match &self.hosts {
            Some(Hosts(hosts)) => leaf.with_hosts(hosts),
            None => leaf,
        };
        self.issuer.issue(&[leaf], now)?;

        if self.hosts.is_some() && !self.client {
            output::note("--hosts makes this a server's certificate; for a client, omit --hosts or add --client");
        }
        Ok(())
    }
}

fn print(dir: &Utf8Path, outcome: &issue::Outcome) -> Result<(), Failure> {
    let issued: BTreeMap<&str, String> =
        outcome.done.iter().map(|action| (stem(action), replacement_reason(action))).collect();
    let mut table = Table::new(&["CERTIFICATE", "KEY", "RESULT", "STATE"]);
    let mut all_good = true;
    for (stem, verdict) in &outcome.plan.report {
        let good = is_good(verdict);
        all_good &= good;
        let (what, why) = match (issued.get(stem.as_str()), good) {
            (Some(why), _) => ("issued", why.as_str()),
            (None, true) => ("kept", ""),
            (None, false) => ("not issued", ""),
        };
        let file = |kind| dir.join(format!("{stem}.{kind}")).into_string();
        table.row([file("crt"), file("key"), what.to_owned(), format!("{verdict}{why}")]);
    }
    output::print(&table.wrapped())?;
    require_all_good(all_good, Code::CertificateIssueFailed)
}

fn require_all_good(all_good: bool, code: impl std::fmt::Display) -> Result<(), Failure> {
    if all_good {
        Ok(())
    } else {
        Err(Failure::failed_with_hint(IncompleteError, "see the STATE column for the cause").reason(code))
    }
}

fn is_good(verdict: &issue::Verdict) -> bool {
    matches!(verdict, issue::Verdict::Good { .. } | issue::Verdict::AuthorityEnds(_))
}

/// Explains why an existing certificate was replaced.
fn replacement_reason(action: &issue::Action) -> String {
    match action {
        issue::Action::Issue { because: issue::Reason::Missing(_), .. } | issue::Action::Finish { .. } => String::new(),
        issue::Action::Issue { because, .. } => format!("; previous certificate: {because}"),
    }
}

fn stem(action: &issue::Action) -> &str {
    match action {
        issue::Action::Issue { leaf, .. } => &leaf.stem,
        issue::Action::Finish { stem } => stem,
    }
}

impl RenewArgs {
    /// Runs `e2d pki renew`: finds the certificates and CAs under the given paths, renews the certificates that are
    /// due, and prints a row for each.
    ///
    /// Fails, after printing, if a path could not be scanned, a CA is unusable, or a due certificate was not renewed.
    pub(super) fn execute(&self, now: Timestamp) -> Result<(), Failure> {
        let scan = renew::find(&self.paths);
        let mut table = Table::new(&["CERTIFICATE", "RESULT", "STATE"]);
        let mut all_good = scan.unusable.is_empty() && scan.unseen.is_empty();

        for (path, why) in scan.unseen {
            table.row([path.into_string(), "not scanned".into(), why]);
        }
        for error in scan.unusable {
            table.row([String::new(), "skipped".into(), format!("unusable CA: {error}")]);
        }

        for (path, state) in renew::run(&scan.leaves, &scan.issuers, now) {
            let (result, state) = match state {
                RenewalResult::Left { why, is_due } => {
                    all_good &= !is_due;
                    ("skipped", why)
                }
                RenewalResult::Failed(error) => {
                    all_good = false;
                    ("not issued", error.to_string())
                }
                // The certificate was up to date, or has just been renewed.
                RenewalResult::Seen(outcome) => {
                    all_good &= outcome.plan.report.iter().all(|(_, verdict)| is_good(verdict));
                    let result = if outcome.done.is_empty() { "kept" } else { "issued" };
                    let verdicts = outcome.plan.report.iter().map(|(_, verdict)| verdict.to_string());
                    (result, verdicts.chain(outcome.done.iter().map(replacement_reason)).collect())
                }
            };
            table.row([path.into_string(), result.into(), state]);
        }

        output::print(&table.wrapped())?;
        require_all_good(all_good, RunCode::CertificateRenewalFailed)
    }
}
