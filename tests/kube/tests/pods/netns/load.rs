//! A recorded write load with the chart's client certificate.

use super::release::{Release, TIMEOUT};
use anyhow::{Context, Result, ensure};
use camino::Utf8PathBuf;
use e2d_etcd::client::{Client, Credentials, MemberAddress, TlsSettings};
use e2d_pki::tls::{self, LiveIdentity};
use e2d_pki::{Identity, IdentityFiles};
use e2d_testkit::{Ack, Pace, WriteHistory, Writer, check_no_loss, lost_writes, wait_for, write_key};
use rustls::time_provider::DefaultTimeProvider;
use std::cell::Cell;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// The client Service's address, which stays the same after a reinstall.
pub(super) const SERVICE_IP: &str = "10.96.0.100";
/// The Helm flags that give the Service that address.
pub(super) const SERVICE_FLAGS: &str = "--set service.spec.clusterIP=10.96.0.100 --set tls.extraHosts={10.96.0.100}";

const PREFIX: &str = "load/";
const LOSS_LIMIT: Duration = Duration::from_secs(2);
const PACE: Pace = Pace::Sequential { pause: Duration::from_millis(50), timeout: Duration::from_secs(2) };

/// Saves the client's Secret on the first node, and returns its directory as the test sees it.
pub(super) fn save_client_files(release: &Release<'_>) -> Result<Utf8PathBuf> {
    release.run(
        r#"umask 077; mkdir -p client
        for file in ca.crt tls.crt tls.key; do
            kubectl get secret etcd-client --output "go-template={{index .data \"$file\" | base64decode}}" >client/$file
        done"#,
    )?;
    Ok(release.cluster.nodes[0].file("/root/client"))
}

pub(super) struct Load<'a> {
    release: Release<'a>,
    identity: Arc<LiveIdentity>,
    writer: Writer,
}

impl<'a> Load<'a> {
    /// Starts writing to the Service or a Pod at this address.
    pub(super) fn start(release: &Release<'a>, address: &str) -> Result<Self> {
        Self::start_with_password(release, address, None)
    }

    /// Like [`Self::start`], for a release that may come to require this root password.
    pub(super) fn start_with_password(release: &Release<'a>, address: &str, password: Option<&str>) -> Result<Self> {
        let identity = LiveIdentity::new(client_identity(release)?);
        let config = Arc::new(tls::client_config(&identity, Arc::new(DefaultTimeProvider))?);
        let settings = TlsSettings { name: "etcd".try_into()?, config: tokio::sync::watch::channel(config).1 };
        let root = password.map(|password| Credentials { user: "root".into(), password: password.into() });
        let address = MemberAddress::Tcp(format!("{address}:2379"));

        let namespace = Some(release.cluster.client_namespace());
        let writer = Writer::start(namespace, &WriteHistory::default(), PACE, async move || {
            // Only a connection that has just worked is kept, because one to a deleted Pod hangs.
            let working: Cell<Option<Client>> = Cell::default();
            Ok(async move |number: u64| {
                let client = match working.take() {
                    Some(client) => client,
                    None => connect(&address, &settings, root.as_ref()).await?,
                };
                let answer = client.raw().put(write_key(PREFIX, number), "value", None).await?;
                working.set(Some(client));
                Ok(answer.header().context("the answer has no header")?.revision())
            })
        })?;
        Ok(Self { release: *release, identity, writer })
    }

    /// Uses the present Secret for new connections.
    pub(super) fn reload_secret(&self) -> Result<()> {
        self.identity.replace(client_identity(&self.release)?);
        Ok(())
    }

    pub(super) fn history(&self) -> &WriteHistory {
        self.writer.history()
    }

    pub(super) fn wait_for_write(&self) -> Result<Ack> {
        let since = Instant::now();
        wait_for(TIMEOUT, "an acknowledged write", || self.history().first_ack_since(since))
    }

    /// Fails if an acknowledged write is missing, or if a revision was used twice.
    pub(super) fn check_no_loss(&self) -> Result<()> {
        let acks = self.history().acks();
        check_no_loss(&acks, PREFIX, self.stored_keys()?.split_whitespace())?;
        self.history().check_revisions()
    }

    pub(super) fn last_write(&self) -> Result<Ack> {
        self.history().acks().last().copied().context("nothing was written")
    }

    /// Like [`Self::check_no_loss`], but allows the loss of the writes just before `final_write`, after which etcd was killed.
    pub(super) fn check_loss_after_kill(&self, final_write: Ack) -> Result<()> {
        let acks = self.history().acks();
        let lost = lost_writes(&acks, PREFIX, self.stored_keys()?.split_whitespace());

        let window = lost.first().map_or(Duration::ZERO, |first| final_write.at.saturating_duration_since(first.at));
        eprintln!("{} writes of the last {window:?} are lost", lost.len());
        ensure!(window <= LOSS_LIMIT, "the writes of {window:?} are lost");
        ensure!(lost.iter().all(|write| write.number <= final_write.number), "writes after the restore are lost");
        self.history().check_revisions()
    }

    fn stored_keys(&self) -> Result<String> {
        // A login hashes the password, which takes seconds on a machine that five members share.
        let timeouts = "--dial-timeout 20s --command-timeout 20s";
        let log_in = "[ ! -e /etc/e2d/auth/password ] || export ETCDCTL_USER=root:$(cat /etc/e2d/auth/password)";
        self.release.exec(0, &format!("sh -c '{log_in}; etcdctl {timeouts} get --prefix --keys-only {PREFIX}'"))
    }
}

/// etcd refuses a login while authentication is off.
async fn connect(address: &MemberAddress, tls: &TlsSettings, root: Option<&Credentials>) -> Result<Client> {
    if root.is_some()
        && let Ok(client) = Client::new(address.clone(), Some(tls.clone()), root).await
    {
        return Ok(client);
    }
    Ok(Client::new(address.clone(), Some(tls.clone()), None).await?)
}

fn client_identity(release: &Release<'_>) -> Result<Identity> {
    let directory = save_client_files(release)?;
    let files = IdentityFiles {
        certificate: directory.join("tls.crt"),
        key: directory.join("tls.key"),
        authorities: vec![directory.join("ca.crt")],
    };
    Ok(Identity::load(&files, jiff::Timestamp::now())?)
}
