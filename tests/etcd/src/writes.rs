//! Writes numbered keys, in the background or one at a time, and checks that the acknowledged ones survive.

use crate::WAIT_TIMEOUT;
use crate::cluster::Cluster;
use anyhow::{Context as _, Result};
use e2d_etcd::client::{MemberAddress, TlsSettings};
use e2d_pki::tls::{self, LiveIdentity};
use e2d_pki::{Identity, IdentityFiles};
use e2d_testkit::{Network, Pace, Writer, check_no_loss, longest_gap, wait_for, write_key};
use etcd_client::{Client, ConnectOptions};
use rustls::time_provider::DefaultTimeProvider;
use serde_json::Value;
use std::cell::Cell;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

const KEY_PREFIX: &str = "write/";
const CONNECT_TIMEOUT: Duration = Duration::from_millis(300);
const WRITE_TIMEOUT: Duration = Duration::from_secs(1);
/// The pause between writes. About 30 writes per second leave enough CPU for the servers.
const WRITE_PAUSE: Duration = Duration::from_millis(25);

/// Reads the TLS files for each connection, as a client does that follows their renewal.
async fn connect_to(endpoint: &str, files: Option<&IdentityFiles>) -> Result<Client> {
    let Some(files) = files else {
        let options = ConnectOptions::new().with_connect_timeout(CONNECT_TIMEOUT).with_timeout(WRITE_TIMEOUT);
        return Ok(Client::connect([endpoint], Some(options)).await?);
    };

    let address: SocketAddr = endpoint.trim_start_matches("https://").parse()?;
    let identity = LiveIdentity::new(Identity::load(files, jiff::Timestamp::now())?);
    let config = Arc::new(tls::client_config(&identity, Arc::new(DefaultTimeProvider))?);
    let settings = TlsSettings { name: address.ip().into(), config: tokio::sync::watch::channel(config).1 };
    Ok(e2d_etcd::client::Client::new(MemberAddress::Tcp(address.to_string()), Some(settings), None).await?.raw())
}

impl Cluster {
    /// Starts a client on the network hub that writes to each machine in turn during the rest of the test.
    pub fn start_writing(&mut self) -> Result<()> {
        let endpoints = self.endpoints();
        let client_files = self.pki.as_ref().map(|pki| IdentityFiles {
            certificate: pki.0.join("n1/client.crt"),
            key: pki.0.join("n1/client.key"),
            authorities: vec![pki.0.join("ca.crt")],
        });

        let connect = async move || {
            let clients: Vec<Cell<Option<Client>>> = endpoints.iter().map(|_| Cell::new(None)).collect();
            Ok(async move |number: u64| -> Result<i64> {
                let turn = number as usize % endpoints.len();
                // Only a successful write puts its client back, so the write after a failure reconnects.
                let mut client = match clients[turn].take() {
                    Some(client) => client,
                    None => connect_to(&endpoints[turn], client_files.as_ref()).await?,
                };
                let response = client.put(write_key(KEY_PREFIX, number), "x", None).await?;
                clients[turn].set(Some(client));
                Ok(response.header().context("no response header")?.revision())
            })
        };
        let pace = Pace::Sequential { pause: WRITE_PAUSE, timeout: CONNECT_TIMEOUT + WRITE_TIMEOUT };
        self.writer = Some(Writer::start(Some(self.network.node(Network::HUB)), &self.history, pace, connect)?);
        Ok(())
    }

    /// Writes one key, and records the acknowledgement unless the background writer is running.
    pub fn write(&mut self) -> Result<()> {
        let write = self.history.begin();
        let answer = self.etcdctl(&["put", &write_key(KEY_PREFIX, write.number), "x", "-w", "json"])?;
        let answer: Value = serde_json::from_str(&answer)?;
        let revision = answer["header"]["revision"].as_i64().context("no revision in etcdctl's answer")?;
        if self.writer.is_none() {
            self.history.acknowledge(write, revision);
        }
        Ok(())
    }

    /// Waits until a write that started after this call is acknowledged.
    pub fn wait_serving(&mut self, what: &str) -> Result<()> {
        let (what, now) = (format!("the cluster to serve {what}"), Instant::now());
        if self.writer.is_none() {
            return wait_for(WAIT_TIMEOUT, &what, || self.write());
        }
        wait_for(WAIT_TIMEOUT, &what, || self.history.first_ack_since(now)).map(drop)
    }

    /// Returns how many writes were acknowledged.
    #[must_use]
    pub fn acknowledged(&self) -> usize {
        self.history.acks().len()
    }

    /// Returns the longest time without an acknowledged write, from `since` until now.
    #[must_use]
    pub fn longest_gap_since(&self, since: Instant) -> Duration {
        let times = self.history.acks().into_iter().map(|ack| ack.at).filter(|at| *at >= since);
        longest_gap(times.chain([since, Instant::now()]))
    }

    /// Returns the highest revision that a client has seen.
    #[must_use]
    pub fn latest_revision(&self) -> i64 {
        self.history.latest_revision()
    }

    /// Allows the loss of acknowledged writes above `revision`, because no backup or surviving disk has them.
    pub fn allow_loss_above(&self, revision: i64) {
        self.history.allow_loss_above(revision);
    }

    /// Checks that every acknowledged write exists, and that the revision never decreased.
    pub fn assert_no_loss(&self, what: &str) -> Result<()> {
        self.assert_no_loss_up_to(i64::MAX, what)
    }

    /// Like [`Self::assert_no_loss`], but the writes above `revision` may be missing.
    pub fn assert_no_loss_up_to(&self, revision: i64, what: &str) -> Result<()> {
        let mut acks = self.history.acks();
        acks.retain(|ack| ack.revision <= revision);
        let keys = wait_for(WAIT_TIMEOUT, "a read of the written keys to succeed", || {
            self.etcdctl(&["get", KEY_PREFIX, "--prefix", "--keys-only", "--command-timeout", "10s"])
        })?;
        check_no_loss(&acks, KEY_PREFIX, keys.lines())
            .and_then(|()| self.history.check_revisions())
            .with_context(|| format!("checking the writes {what}"))
    }
}
