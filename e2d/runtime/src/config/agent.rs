//! The validated settings of `e2d agent`.

pub(super) mod kubeadm;

use super::address::{self, Seed};
use super::value::Label;
use super::{KeyPair, Log, Replica, Schedule, SiteConfig, ValueError};
use camino::Utf8PathBuf;
use e2d_core::base::id::{ClusterId, Epoch};
use secrecy::SecretString;
use std::fmt;
use std::net::SocketAddr;
use std::time::Duration;

pub(super) const CLIENT_PORT: u16 = 2379;

#[derive(Clone, Debug)]
pub struct AgentConfig {
    pub site: SiteConfig,
    /// `None` means the hostname.
    pub(crate) label: Option<Label>,
    pub(crate) snapshots: Schedule,
    pub replica: Option<Replica>,
    pub log: Log,
    pub(crate) metrics_addr: Option<SocketAddr>,
    pub(crate) probe_addr: Option<SocketAddr>,
    pub(crate) source: SourceConfig,
    pub(crate) allow_writes: bool,
    /// A cluster ID that may replace the one in the backup store.
    pub(crate) accepted_cluster: Option<ClusterId>,
    /// An epoch of another etcd, after which this agent may begin one.
    pub(crate) replaced_epoch: Option<Epoch>,
}

/// How to reach the etcd that the agent backs up.
#[derive(Clone, Debug)]
pub(crate) struct SourceConfig {
    /// In order of preference. Never empty.
    pub(crate) endpoints: Vec<Endpoint>,
    /// `None` means the system's CAs.
    pub(crate) ca_cert: Option<Utf8PathBuf>,
    pub(crate) client: Option<KeyPair>,
    /// Whether `--kubeadm` chose all TLS files, so that the user passed none of their paths.
    pub(crate) has_kubeadm_files: bool,
    pub(crate) user: Option<(String, Password)>,
    pub(crate) dial_timeout: Duration,
    pub(crate) command_timeout: Duration,
}

#[derive(Clone, Debug)]
pub(crate) enum Password {
    Text(SecretString),
    File(Utf8PathBuf),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Endpoint {
    pub(crate) address: Seed,
    /// Whether the scheme is `https`; `None` without a scheme.
    pub(super) tls: Option<bool>,
}

impl Endpoint {
    pub(super) fn parse(text: &str) -> Result<Self, ValueError> {
        let (tls, authority) = match text.split_once("://") {
            None => (None, text),
            Some(("http", authority)) => (Some(false), authority),
            Some(("https", authority)) => (Some(true), authority),
            Some(_) => return Err(ValueError::new("the scheme must be http or https")),
        };

        let authority = authority.trim_end_matches('/');
        if authority.contains(['@', '/']) {
            return Err(ValueError::new("an endpoint has neither credentials nor a path"));
        }
        Ok(Self { address: address::seed(authority, CLIENT_PORT)?, tls })
    }

    pub(crate) fn uses_tls(&self) -> bool {
        self.tls == Some(true)
    }
}

impl fmt::Display for Endpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}://{}", if self.uses_tls() { "https" } else { "http" }, self.address)
    }
}
