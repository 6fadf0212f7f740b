//! Certificate renewal under load, without failed requests or dropped connections.

use anyhow::{Context, Result, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_pki::cluster::ClusterCa;
use e2d_pki::tls::{LiveIdentity, client_config};
use e2d_pki::{Attribute, Ca, Certificate, Identity, IdentityFiles, Leaf, Name, Usage, issue, renew};
use e2d_testkit::{LogGate, wait_for};
use e2d_tests_kube::{Laptop, print_measurement};
use h2::Reason;
use http_body_util::{BodyExt as _, Full};
use hyper::body::Bytes;
use hyper::client::conn::http2::{SendRequest, handshake};
use hyper::{Request, StatusCode};
use hyper_util::rt::{TokioExecutor, TokioIo};
use jiff::Timestamp;
use rustls::time_provider::DefaultTimeProvider;
use rustls_pki_types::pem::PemObject as _;
use rustls_pki_types::{CertificateDer, ServerName};
use std::error::Error as _;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::mpsc::{Sender, channel};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};
use tokio::net::TcpStream;
use tokio::sync::Semaphore;
use tokio::time::{MissedTickBehavior, interval};
use tokio_rustls::TlsConnector;

const TIMEOUT: Duration = Duration::from_mins(1);
/// The interval between requests to each server. That is 300 requests per second in total, or about 200 on a two-core
/// machine.
const REQUEST_INTERVAL: Duration = Duration::from_millis(10);
/// Every nth request opens a new connection. The others share one persistent connection.
const NEW_CONNECTION_EVERY: u32 = 5;
/// The limit on concurrent new connections: e2d accepts at most 16 connections per address, and a server may stall for
/// a second.
const MAX_NEW_CONNECTIONS: usize = 6;
const RENEWALS: u32 = 10;

/// A server under load, the client certificate to use, and the path to request. Files are relative to
/// `/etc/kubernetes`.
struct Server {
    port: u16,
    certificate: &'static str,
    ca: &'static str,
    client: &'static str,
    path: &'static str,
    /// Whether the request is a gRPC call with an empty message instead of a GET.
    is_grpc: bool,
    /// Whether the server sends an occasional GOAWAY to spread its clients over all servers.
    sends_goaway: bool,
}

/// A client certificate with read-only access to e2d's admin API.
const READER: &str = "etcd/pki/reader";

const SERVERS: [Server; 3] = [
    Server {
        port: 6443,
        certificate: "pki/apiserver",
        ca: "pki/ca.crt",
        client: "pki/scheduler",
        path: "/readyz",
        is_grpc: false,
        sends_goaway: true,
    },
    Server {
        port: 2379,
        certificate: "etcd/pki/server",
        ca: "etcd/pki/ca.crt",
        client: "pki/etcd-apiserver",
        path: "/health",
        is_grpc: false,
        sends_goaway: false,
    },
    Server {
        port: 7981,
        certificate: "etcd/pki/server",
        ca: "etcd/pki/ca.crt",
        client: READER,
        path: "/e2d.admin.v1.Admin/Status",
        is_grpc: true,
        sends_goaway: false,
    },
];

/// The target and results of the request load, shared by all client tasks.
struct Load {
    dir: Utf8PathBuf,
    host: String,
    successes: AtomicU32,
    /// How often a persistent connection had to be reopened.
    reconnects: AtomicU32,
    failures: Mutex<Vec<String>>,
}

impl Load {
    fn record_failure(&self, failure: String) {
        self.failures.lock().unwrap_or_else(PoisonError::into_inner).push(failure);
    }

    fn has_failed(&self) -> bool {
        !self.failures.lock().unwrap_or_else(PoisonError::into_inner).is_empty()
    }
}

type Connection = SendRequest<Full<Bytes>>;

impl Server {
    /// Connects with the client's current certificate, and also returns the server's certificate.
    async fn connect(&self, dir: &Utf8Path, host: &str) -> Result<(Connection, CertificateDer<'static>)> {
        let file = |stem: &str, extension: &str| dir.join(format!("{stem}.{extension}"));
        let files = IdentityFiles {
            certificate: file(self.client, "crt"),
            key: file(self.client, "key"),
            authorities: vec![dir.join(self.ca)],
        };
        let identity = LiveIdentity::new(Identity::load(&files, Timestamp::now())?);
        let mut config = client_config(&identity, Arc::new(DefaultTimeProvider))?;
        config.alpn_protocols = vec![b"h2".to_vec()];
        let stream = TcpStream::connect((host, self.port)).await?;
        let name = ServerName::try_from(host.to_owned())?;
        let stream = TlsConnector::from(Arc::new(config)).connect(name, stream).await?;
        let certificates = stream.get_ref().1.peer_certificates().unwrap_or_default();
        let certificate = certificates.first().context("the server presented no certificate")?.clone().into_owned();
        let (requests, connection) = handshake(TokioExecutor::new(), TokioIo::new(stream)).await?;
        tokio::spawn(connection);
        Ok((requests, certificate))
    }

    async fn send_request(&self, connection: &mut Connection) -> Result<()> {
        let request = Request::builder().uri(format!("https://localhost{}", self.path));
        let request = if self.is_grpc {
            let request = request.method("POST").header("content-type", "application/grpc").header("te", "trailers");
            request.body(Full::new(Bytes::from_static(&[0; 5])))?
        } else {
            request.body(Full::default())?
        };
        let response = connection.send_request(request).await?;
        let status = response.status();
        let headers = response.headers().clone();
        let body = response.into_body().collect().await?;
        let trailers = body.trailers().and_then(|trailers| trailers.get("grpc-status")).cloned();
        let grpc = headers.get("grpc-status").cloned().or(trailers);
        let is_grpc_ok = !self.is_grpc || grpc.is_some_and(|status| status == "0");
        ensure!(status == StatusCode::OK && is_grpc_ok, "{status} {headers:?}");
        Ok(())
    }

    /// Sends requests at a fixed rate for the rest of the test, without waiting for responses.
    async fn generate_load(&'static self, load: Arc<Load>) -> Result<()> {
        let (mut persistent, _) = self.connect(&load.dir, &load.host).await?;
        let permits = Arc::new(Semaphore::new(MAX_NEW_CONNECTIONS));
        let mut clock = interval(REQUEST_INTERVAL);
        clock.set_missed_tick_behavior(MissedTickBehavior::Delay);
        for index in 0_u32.. {
            clock.tick().await;
            if self.sends_goaway && persistent.is_closed() {
                persistent = self.connect(&load.dir, &load.host).await?.0;
                load.reconnects.fetch_add(1, Ordering::Relaxed);
            }
            let permit = index
                .is_multiple_of(NEW_CONNECTION_EVERY)
                .then(|| Arc::clone(&permits).try_acquire_owned().ok())
                .flatten();
            let (load, persistent) = (Arc::clone(&load), persistent.clone());
            tokio::spawn(async move {
                let outcome = async {
                    let fresh =
                        if permit.is_some() { Some(self.connect(&load.dir, &load.host).await?.0) } else { None };
                    let outcome = self.send_request(&mut fresh.unwrap_or(persistent)).await;
                    if self.sends_goaway && outcome.as_ref().is_err_and(raced_with_goaway) {
                        return self.send_request(&mut self.connect(&load.dir, &load.host).await?.0).await;
                    }
                    outcome
                };
                match outcome.await {
                    Ok(()) => drop(load.successes.fetch_add(1, Ordering::Relaxed)),
                    Err(error) => load.record_failure(format!("port {}, request {index}: {error:#}", self.port)),
                }
            });
        }
        Ok(())
    }

    /// Reports the server's certificate twice a second.
    async fn poll_certificate(&self, load: &Load, certificates: &Sender<(u16, CertificateDer<'static>)>) -> Result<()> {
        loop {
            let (_, certificate) = self.connect(&load.dir, &load.host).await?;
            certificates.send((self.port, certificate))?;
            tokio::time::sleep(Duration::from_millis(500)).await;
        }
    }
}

/// Whether a request raced with a GOAWAY, so that it was never sent or the server did not process it (RFC 9113, section
/// 6.8).
fn raced_with_goaway(error: &anyhow::Error) -> bool {
    let Some(error) = error.downcast_ref::<hyper::Error>() else { return false };
    let h2_error = error.source().and_then(|source| source.downcast_ref::<h2::Error>());
    error.is_canceled()
        || h2_error.is_some_and(|h2_error| h2_error.is_go_away() && h2_error.reason() == Some(Reason::NO_ERROR))
}

pub(crate) fn certificate(path: &Utf8Path) -> Result<Certificate> {
    Ok(Certificate::parse(CertificateDer::from_pem_file(path)?)?)
}

/// Runs issuance as of the time `at` for the certificate in `path`, if one of the cluster CAs in `dir` has signed it.
/// `adjust` may change the request that is derived from the certificate.
pub(crate) fn reissue(dir: &Utf8Path, path: &Utf8Path, at: Timestamp, adjust: fn(Leaf) -> Leaf) -> Result<()> {
    let old = certificate(path)?;
    let (parent, stem) = path.parent().zip(path.file_stem()).context("not the path of a file")?;
    let leaves = [adjust(Leaf::from_certificate(stem, &old).context("cannot derive a request from the certificate")?)];
    for trust in ClusterCa::ALL {
        let ca = Ca::load(&trust.files(dir))?;
        if ca.certificate().subject == old.issuer {
            issue::run(parent, &leaves, &ca, None, at)?;
        }
    }
    Ok(())
}

/// Renews every certificate of a controller, whether or not it is due.
fn renew_all(dir: &Utf8Path) -> Result<()> {
    for path in renew::find(&[dir.to_owned()]).leaves {
        let old = certificate(&path)?;
        // A renewal window of the whole lifetime makes the certificate due now.
        reissue(dir, &path, Timestamp::now(), |leaf| Leaf { renew_in_last: 1, ..leaf })?;
        ensure!(certificate(&path)?.der() != old.der(), "{path} was not renewed");
    }
    Ok(())
}

/// S13: renewing all certificates ten times fails no request and closes no connection. Afterwards each server presents
/// its latest certificate.
#[test]
fn certificate_renewal_fails_no_requests() -> Result<()> {
    let laptop = Laptop::new("renewals")?;
    laptop.up(1)?;
    let dir = laptop.state_dir().disk(1).join("etc/kubernetes");
    let reader = Name::new("reader").with(Attribute::Organization, "e2d:read");
    let ca = Ca::load(&ClusterCa::Etcd.files(&dir))?;
    issue::run(&dir, &[Leaf::new(READER, reader, Usage::Client)], &ca, None, Timestamp::now())?;
    let host = laptop.status()?.controllers[0].address.to_string();
    let (successes, reconnects, failures) = (AtomicU32::default(), AtomicU32::default(), Mutex::default());
    let load = Arc::new(Load { dir: dir.clone(), host, successes, reconnects, failures });
    let (presented, seen) = channel();
    for server in &SERVERS {
        let (load, presented) = (Arc::clone(&load), presented.clone());
        laptop.spawn_in_namespace(move || {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
            let outcome = runtime.block_on(async {
                tokio::try_join!(server.generate_load(Arc::clone(&load)), server.poll_certificate(&load, &presented))
            });
            if let Err(error) = outcome {
                load.record_failure(format!("port {}: {error:#}", server.port));
            }
            Ok(())
        })?;
    }
    let started = Instant::now();
    for _ in 0..RENEWALS {
        // e2d checks its certificate files every two seconds, and the API server every second.
        std::thread::sleep(Duration::from_secs(2));
        renew_all(&dir)?;
    }
    print_measurement("requests while all was renewed", &(load.successes.load(Ordering::Relaxed), started.elapsed()));
    for server in &SERVERS {
        let last = certificate(&dir.join(format!("{}.crt", server.certificate)))?;
        wait_for(TIMEOUT, "the server to present its latest certificate", || {
            let is_latest = seen.try_iter().any(|(port, presented)| port == server.port && presented == *last.der());
            ensure!(is_latest || load.has_failed(), "port {} presents an older certificate", server.port);
            Ok(())
        })?;
    }
    let failures = load.failures.lock().unwrap_or_else(PoisonError::into_inner);
    let successes = load.successes.load(Ordering::Relaxed);
    ensure!(
        failures.is_empty(),
        "{} of {successes} requests failed: {:#?}",
        failures.len(),
        &failures[..failures.len().min(5)]
    );
    ensure!(successes > 1000, "only {successes} requests");
    // The API server sends a GOAWAY for one request in a thousand, regardless of renewals.
    let reconnects = load.reconnects.load(Ordering::Relaxed);
    ensure!(reconnects < RENEWALS, "{reconnects} connections were closed");
    laptop.local(&["down"])?;
    laptop.passed(&LogGate::new())
}
