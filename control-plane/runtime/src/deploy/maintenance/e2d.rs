//! A client of e2d's admin API on the controllers, with an in-memory certificate from the etcd CA.

use super::observe::Clients;
use super::world::{Etcd, EtcdState};
use crate::code::Code;
use crate::deploy::operation::Snapshot;
use crate::node::controller::SharedSecrets;
use crate::support::e2d_api as v1;
use anyhow::{Context as _, Result, anyhow};
use control_plane_stack::Outputs;
use e2d_pki::cluster::ClusterCa;
use e2d_pki::{Attribute, KeyType, Leaf, Name, Role, Usage};
use futures_util::future::select_ok;
use hyper_util::rt::TokioIo;
use jiff::{SignedDuration, Timestamp};
use rustls_pki_types::pem::PemObject as _;
use rustls_pki_types::{CertificateDer, PrivateKeyDer};
use std::collections::BTreeMap;
use std::io;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::net::{TcpStream, UnixListener};
use tokio::task::JoinSet;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tokio_rustls::rustls::{ClientConfig, RootCertStore, crypto};
use tonic::transport::{Channel, Endpoint};
use v1::admin_client::AdminClient;
use v1::end_request::Will;
use v1::{EndRequest, StatusReply, StatusRequest};

const PORT: u16 = 7981;
const CERTIFICATE_LIFETIME: SignedDuration = SignedDuration::from_hours(24);
const STATUS_TIMEOUT: Duration = Duration::from_secs(3);
/// e2d reads and writes the backup store before it replies to a pause or resume.
const REQUEST_TIMEOUT: Duration = Duration::from_mins(1);
const REPLICA_TIMEOUT: Duration = Duration::from_mins(10);
const FAILING_REPLICA_TIMEOUT: Duration = Duration::from_secs(10);
const MAX_BACKUP_LAG_SECONDS: f64 = 60.0;

#[derive(Clone)]
pub(super) struct E2d {
    tls: TlsConnector,
    /// Elastic IPs by private address.
    public: BTreeMap<IpAddr, IpAddr>,
}

impl E2d {
    pub(super) fn new(outputs: &Outputs, secrets: &SharedSecrets) -> Result<Self> {
        let config =
            tls_config(secrets).context(Code::InvalidClusterCa.error("cannot issue an e2d client certificate"))?;
        let public = outputs.controllers.iter().filter_map(|one| Some((one.address, one.public_address?))).collect();
        Ok(Self { tls: Arc::new(config).into(), public })
    }

    pub(super) async fn status(&self, controller: IpAddr) -> Result<Etcd> {
        let reply = self.connect(controller, STATUS_TIMEOUT).await?.status(StatusRequest {}).await;
        Ok(summarize(reply.map_err(|status| rejected(&status))?.get_ref()))
    }

    pub(super) async fn pause(&self, controller: IpAddr, force: bool, dry_run: bool) -> Result<()> {
        self.submit(controller, EndRequest { will: Will::Pause.into(), force, dry_run, ..EndRequest::default() }).await
    }

    pub(super) async fn resume(&self, controller: IpAddr) -> Result<()> {
        self.submit(controller, EndRequest { will: Will::Resume.into(), ..EndRequest::default() }).await
    }

    /// Waits until a paused cluster's backup replica, if it has one, has verified the final snapshot.
    pub(super) async fn wait_for_replica(&self, controller: IpAddr) -> Result<()> {
        let (started_at, mut is_announced) = (Instant::now(), false);
        loop {
            let reply = self.connect(controller, REQUEST_TIMEOUT).await?.status(StatusRequest {}).await?.into_inner();
            let lineage = reply.lineage.unwrap_or_default();
            let is_behind = |replica: &v1::Replica| lineage.state != "paused" || replica.lineage_seq < lineage.seq;
            let Some(replica) = reply.store.and_then(|store| store.replica).filter(is_behind) else { return Ok(()) };
            if !std::mem::replace(&mut is_announced, true) {
                crate::support::progress::line(&format!("copying the final snapshot to {}", replica.url));
            }
            let is_failing =
                reply.degraded.iter().any(|condition| matches!(&*condition.reason, "ReplicaFailed" | "ReplicaRefused"));
            if started_at.elapsed() > if is_failing { FAILING_REPLICA_TIMEOUT } else { REPLICA_TIMEOUT } {
                return Err(anyhow!("{} is failing or too slow", replica.url));
            }
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
    }

    async fn submit(&self, controller: IpAddr, request: EndRequest) -> Result<()> {
        self.connect(controller, REQUEST_TIMEOUT)
            .await?
            .end(request)
            .await
            .map(drop)
            .map_err(|status| rejected(&status))
    }

    async fn connect(&self, controller: IpAddr, timeout: Duration) -> Result<AdminClient<Channel>> {
        let e2d = self.clone();
        let connector = tower::service_fn(move |_| {
            let e2d = e2d.clone();
            async move { e2d.open(controller).await.map(TokioIo::new) }
        });
        let endpoint = Endpoint::from_static("http://e2d").connect_timeout(STATUS_TIMEOUT).timeout(timeout);
        endpoint.connect_with_connector(connector).await.map(AdminClient::new).map_err(|error| {
            anyhow!("cannot reach e2d at {controller}:{PORT}: {}", anyhow::Error::new(error).root_cause())
        })
    }

    /// Connects to the private address or the Elastic IP, whichever completes a handshake first.
    async fn open(&self, controller: IpAddr) -> io::Result<TlsStream<TcpStream>> {
        let mut attempts = Vec::new();
        for address in [Some(controller), self.public.get(&controller).copied()].into_iter().flatten() {
            let tls = self.tls.clone();
            attempts.push(Box::pin(async move {
                tls.connect(controller.into(), TcpStream::connect((address, PORT)).await?).await
            }));
        }
        Ok(select_ok(attempts).await?.0)
    }
}

impl Clients {
    /// Relays each connection of `listener` to a controller's admin API, until the future is dropped. The `e2d` CLI can
    /// then use the listener as its `--socket`.
    pub(crate) fn forward_to_e2d(
        &self,
        listener: UnixListener,
        controller: IpAddr,
    ) -> impl Future<Output = ()> + use<> {
        let e2d = self.e2d.clone();
        async move {
            let mut connections = JoinSet::new();
            while let Ok((mut local, _)) = listener.accept().await {
                let e2d = e2d.clone();
                // A failure closes the connection, which the CLI reports.
                connections.spawn(async move {
                    let mut remote = tokio::time::timeout(STATUS_TIMEOUT, e2d.open(controller)).await??;
                    tokio::io::copy_bidirectional(&mut local, &mut remote).await
                });
            }
        }
    }
}

fn tls_config(secrets: &SharedSecrets) -> Result<ClientConfig> {
    let role = Role::Operate.organization().unwrap_or_default();
    let subject = Name::new("control-plane-operator").with(Attribute::Organization, role);
    let leaf = Leaf::new("operator", subject, Usage::Client).with_key_type(KeyType::EcdsaP256);
    let leaf = Leaf { life: CERTIFICATE_LIFETIME, ..leaf };
    let (certificate, key) = secrets.ca(ClusterCa::Etcd)?.issue_in_memory(&leaf, Timestamp::now())?;
    let mut roots = RootCertStore::empty();
    for root in CertificateDer::pem_slice_iter(secrets.get(&format!("{}.crt", ClusterCa::Etcd.stem())).as_bytes()) {
        roots.add(root?)?;
    }
    let chain = CertificateDer::pem_slice_iter(certificate.as_bytes()).collect::<Result<_, _>>()?;
    let mut config = ClientConfig::builder_with_provider(Arc::new(crypto::aws_lc_rs::default_provider()))
        .with_safe_default_protocol_versions()?
        .with_root_certificates(roots)
        .with_client_auth_cert(chain, PrivateKeyDer::from_pem_slice(key.as_bytes())?)?;
    config.alpn_protocols = vec![b"h2".to_vec()];
    Ok(config)
}

/// Converts a gRPC error. Only the refusal that a retry cannot fix gets a reason code; the driver retries the others.
fn rejected(status: &tonic::Status) -> anyhow::Error {
    if status.metadata().get("e2d-reason").is_some_and(|reason| reason == "LifecycleRuleDangerous") {
        let hint = "exclude the backups from that lifecycle rule; `control-plane pause --force` accepts the risk";
        return Code::PauseRefused.error(format!("e2d refused to pause: {}", status.message())).hint(hint).into();
    }
    anyhow!("e2d request failed: {}", status.message())
}

/// Reduces one e2d node's status reply to what the planners and health checks need. The state combines the cluster-wide
/// state in the lineage object with whether this member serves clients as a voter.
fn summarize(reply: &StatusReply) -> Etcd {
    let lineage = reply.lineage.clone().unwrap_or_default();
    let health = reply.health.clone().unwrap_or_default();

    let is_voter = matches!(reply.role.as_str(), "leader" | "follower");
    let is_serving = is_voter && reply.serves && health.state != "unavailable";
    // A recovery, restore or resume passes through the same states, and only the request tells them apart.
    // Older daemons report it only as text.
    let is_pause = reply.pause.is_some() || lineage.ending.starts_with("paused by ");
    let state = match lineage.state.as_str() {
        "live" if is_serving => EtcdState::Serving,
        "pausing" if is_pause => EtcdState::Pausing,
        "paused" if is_pause => {
            EtcdState::Paused(Snapshot { lineage: lineage.id.clone(), id: lineage.archive, revision: lineage.revision })
        }
        _ => EtcdState::NotServing,
    };

    let condition = if health.state == "healthy" { None } else { Some((health.reason, health.message)) };
    let backup_problem = match &reply.store {
        Some(store) => backup_problem(store),
        None => Some("e2d has no backup store".into()),
    };

    Etcd {
        is_leader: state == EtcdState::Serving && reply.role == "leader",
        state,
        lineage: lineage.id,
        condition,
        backup_problem,
        hold: reply.hold.as_ref().map(|hold| hold.reason.clone()),
        version: reply.version.clone(),
        commit: reply.commit.clone(),
    }
}

fn backup_problem(store: &v1::Store) -> Option<String> {
    let drill = store.drill.as_ref().map_or("", |drill| &drill.fault);
    if let Some(error) = [&store.trouble, &store.not_recorded, drill].into_iter().find(|error| !error.is_empty()) {
        return Some(format!("backups are failing: {error}"));
    }
    match store.lag_seconds {
        None => Some("the etcd leader has not reported a verified snapshot with current deltas".into()),
        Some(lag) if lag > MAX_BACKUP_LAG_SECONDS => Some(format!("the backups are {lag:.0}s behind")),
        Some(_) => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_restore_in_progress_is_not_a_pause() {
        let state = |ending: &str| {
            let lineage = v1::Lineage { state: "paused".into(), ending: ending.into(), ..v1::Lineage::default() };
            summarize(&StatusReply { lineage: Some(lineage), ..StatusReply::default() }).state
        };
        assert!(matches!(state("paused by root"), EtcdState::Paused(_)));
        assert_eq!(state("--resume requested a restart from the latest surviving data"), EtcdState::NotServing);
    }

    #[test]
    fn backups_are_current_only_with_a_small_known_lag_and_no_error() {
        let store =
            |lag_seconds, trouble: &str| v1::Store { lag_seconds, trouble: trouble.into(), ..v1::Store::default() };
        let stores = [store(Some(1.0), ""), store(Some(61.0), ""), store(None, ""), store(Some(0.0), "denied")];
        assert_eq!(stores.map(|store| backup_problem(&store).is_none()), [true, false, false, false]);
    }
}
