//! Certificate renewal under load, without failed requests or dropped connections.

use anyhow::{Context, Result, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_pki::cluster::Trust;
use e2d_pki::tls::{Live, client_config};
use e2d_pki::{Attribute, Authority, Certificate, Identity, IdentityFiles, Leaf, Name, Usage, issue, renew};
use e2d_testkit::{LogGate, wait_for};
use e2d_tests_kube::{Laptop, measured};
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

const SOON: Duration = Duration::from_mins(1);
/// The interval between requests to each server. That is 300 requests per second in total, or about 200 on a two-core
/// machine.
const EVERY: Duration = Duration::from_millis(10);
/// Every nth request opens a new connection. The others share one persistent connection.
const FRESH: u32 = 5;
/// The limit on concurrent new connections: e2d accepts at most 16 connections per address, and a server may stall for
/// a second.
const MOST_FRESH: usize = 6;
const RENEWALS: u32 = 10;

/// A server under load, the client certificate to use, and the path to request. Files are relative to
/// `/etc/kubernetes`.
struct Server {
    port: u16,
    certificate: &'static str,
    authority: &'static str,
    client: &'static str,
    path: &'static str,
    /// Whether the request is a gRPC call with an empty message instead of a GET.
    is_grpc: bool,
    /// Whether the server sends an occasional GOAWAY to spread its clients over all servers.
    says_goodbye: bool,
}

/// A client certificate with read-only access to e2d's admin API.
const READER: &str = "etcd/pki/reader";

const SERVERS: [Server; 3] = [
    Server {
        port: 6443,
        certificate: "pki/apiserver",
        authority: "pki/ca.crt",
        client: "pki/scheduler",
        path: "/readyz",
        is_grpc: false,
        says_goodbye: true,
    },
    Server {
        port: 2379,
        certificate: "etcd/pki/server",
        authority: "etcd/pki/ca.crt",
        client: "pki/etcd-apiserver",
        path: "/health",
        is_grpc: false,
        says_goodbye: false,
    },
    Server {
        port: 7981,
        certificate: "etcd/pki/server",
        authority: "etcd/pki/ca.crt",
        client: READER,
        path: "/e2d.admin.v1.Admin/Status",
        is_grpc: true,
        says_goodbye: false,
    },
];

/// The target and results of the request load, shared by all client tasks.
struct Asker {
    folder: Utf8PathBuf,
    host: String,
    answered: AtomicU32,
    /// How often a persistent connection had to be reopened.
    goodbyes: AtomicU32,
    failures: Mutex<Vec<String>>,
}

impl Asker {
    fn failed(&self, failure: String) {
        self.failures.lock().unwrap_or_else(PoisonError::into_inner).push(failure);
    }

    fn has_failed(&self) -> bool {
        !self.failures.lock().unwrap_or_else(PoisonError::into_inner).is_empty()
    }
}

type Connection = SendRequest<Full<Bytes>>;

impl Server {
    /// Connects with the client's current certificate, and also returns the server's certificate.
    async fn connect(&self, folder: &Utf8Path, host: &str) -> Result<(Connection, CertificateDer<'static>)> {
        let file = |stem: &str, ending: &str| folder.join(format!("{stem}.{ending}"));
        let files = IdentityFiles {
            certificate: file(self.client, "crt"),
            key: file(self.client, "key"),
            authorities: vec![folder.join(self.authority)],
        };
        let identity = Live::new(Identity::load(&files, Timestamp::now())?);
        let mut config = client_config(&identity, Arc::new(DefaultTimeProvider))?;
        config.alpn_protocols = vec![b"h2".to_vec()];
        let stream = TcpStream::connect((host, self.port)).await?;
        let name = ServerName::try_from(host.to_owned())?;
        let stream = TlsConnector::from(Arc::new(config)).connect(name, stream).await?;
        let certificates = stream.get_ref().1.peer_certificates().unwrap_or_default();
        let certificate = certificates.first().context("a server without a certificate")?.clone().into_owned();
        let (requests, connection) = handshake(TokioExecutor::new(), TokioIo::new(stream)).await?;
        tokio::spawn(connection);
        Ok((requests, certificate))
    }

    async fn ask(&self, connection: &mut Connection) -> Result<()> {
        let request = Request::builder().uri(format!("https://localhost{}", self.path));
        let request = if self.is_grpc {
            let request = request.method("POST").header("content-type", "application/grpc").header("te", "trailers");
            request.body(Full::new(Bytes::from_static(&[0; 5])))?
        } else {
            request.body(Full::default())?
        };
        let answer = connection.send_request(request).await?;
        let status = answer.status();
        let headers = answer.headers().clone();
        let body = answer.into_body().collect().await?;
        let trailers = body.trailers().and_then(|trailers| trailers.get("grpc-status")).cloned();
        let grpc = headers.get("grpc-status").cloned().or(trailers);
        let is_good = !self.is_grpc || grpc.is_some_and(|status| status == "0");
        ensure!(status == StatusCode::OK && is_good, "{status} {headers:?}");
        Ok(())
    }

    /// Sends requests at a fixed rate for the rest of the test, without waiting for responses.
    async fn keep_asking(&'static self, asker: Arc<Asker>) -> Result<()> {
        let (mut lasting, _) = self.connect(&asker.folder, &asker.host).await?;
        let places = Arc::new(Semaphore::new(MOST_FRESH));
        let mut clock = interval(EVERY);
        clock.set_missed_tick_behavior(MissedTickBehavior::Delay);
        for turn in 0_u32.. {
            clock.tick().await;
            if self.says_goodbye && lasting.is_closed() {
                lasting = self.connect(&asker.folder, &asker.host).await?.0;
                asker.goodbyes.fetch_add(1, Ordering::Relaxed);
            }
            let place = turn.is_multiple_of(FRESH).then(|| Arc::clone(&places).try_acquire_owned().ok()).flatten();
            let (asker, lasting) = (Arc::clone(&asker), lasting.clone());
            tokio::spawn(async move {
                let outcome = async {
                    let fresh =
                        if place.is_some() { Some(self.connect(&asker.folder, &asker.host).await?.0) } else { None };
                    let outcome = self.ask(&mut fresh.unwrap_or(lasting)).await;
                    if self.says_goodbye && outcome.as_ref().is_err_and(was_not_heard) {
                        return self.ask(&mut self.connect(&asker.folder, &asker.host).await?.0).await;
                    }
                    outcome
                };
                match outcome.await {
                    Ok(()) => drop(asker.answered.fetch_add(1, Ordering::Relaxed)),
                    Err(error) => asker.failed(format!("port {}, request {turn}: {error:#}", self.port)),
                }
            });
        }
        Ok(())
    }

    /// Reports the server's certificate twice a second.
    async fn keep_looking(&self, asker: &Asker, shown: &Sender<(u16, CertificateDer<'static>)>) -> Result<()> {
        loop {
            let (_, certificate) = self.connect(&asker.folder, &asker.host).await?;
            shown.send((self.port, certificate))?;
            tokio::time::sleep(Duration::from_millis(500)).await;
        }
    }
}

/// Whether a request raced with a GOAWAY, so that it was never sent or the server did not process it (RFC 9113, section
/// 6.8).
fn was_not_heard(error: &anyhow::Error) -> bool {
    let Some(error) = error.downcast_ref::<hyper::Error>() else { return false };
    let refusal = error.source().and_then(|source| source.downcast_ref::<h2::Error>());
    error.is_canceled()
        || refusal.is_some_and(|refusal| refusal.is_go_away() && refusal.reason() == Some(Reason::NO_ERROR))
}

fn certificate(path: &Utf8Path) -> Result<Certificate> {
    Ok(Certificate::parse(CertificateDer::from_pem_file(path)?)?)
}

/// Renews every certificate of a controller, whether or not it is due.
fn renew_all(folder: &Utf8Path) -> Result<()> {
    let authorities = Trust::ALL.map(|trust| Authority::load(&trust.files(folder)));
    let authorities: Vec<Authority> = authorities.into_iter().collect::<Result<_, _>>()?;
    for path in renew::find(&[folder.to_owned()]).leaves {
        let former = certificate(&path)?;
        let issuer = authorities.iter().find(|authority| authority.certificate().subject == former.issuer);
        let issuer = issuer.with_context(|| format!("{path} is nobody's"))?;
        let leaf =
            Leaf::like(path.file_stem().context("a file has a name")?, &former).context("it cannot be repeated")?;
        // A renewal window of the whole lifetime makes the certificate due now.
        let leaf = Leaf { renew_in_last: 1, ..leaf };
        issue::run(path.parent().context("a file is in a folder")?, &[leaf], issuer, None, Timestamp::now())?;
        ensure!(certificate(&path)?.der() != former.der(), "{path} was not renewed");
    }
    Ok(())
}

/// S13: renewing all certificates ten times fails no request and closes no connection. Afterwards each server presents
/// its latest certificate.
#[test]
fn certificate_renewal_fails_no_requests() -> Result<()> {
    let laptop = Laptop::new("renewals")?;
    laptop.up(1)?;
    let folder = laptop.place().disk(1).join("etc/kubernetes");
    let reader = Name::new("reader").with(Attribute::Organization, "e2d:read");
    let authority = Authority::load(&Trust::Etcd.files(&folder))?;
    issue::run(&folder, &[Leaf::new(READER, reader, Usage::Client)], &authority, None, Timestamp::now())?;
    let host = laptop.picture()?.controllers[0].address.to_string();
    let (answered, goodbyes, failures) = (AtomicU32::default(), AtomicU32::default(), Mutex::default());
    let asker = Arc::new(Asker { folder: folder.clone(), host, answered, goodbyes, failures });
    let (shown, seen) = channel();
    for server in &SERVERS {
        let (asker, shown) = (Arc::clone(&asker), shown.clone());
        laptop.run_inside(move || {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
            let outcome = runtime.block_on(async {
                tokio::try_join!(server.keep_asking(Arc::clone(&asker)), server.keep_looking(&asker, &shown))
            });
            if let Err(error) = outcome {
                asker.failed(format!("port {}: {error:#}", server.port));
            }
            Ok(())
        })?;
    }
    let begun = Instant::now();
    for _ in 0..RENEWALS {
        // e2d checks its certificate files every two seconds, and the API server every second.
        std::thread::sleep(Duration::from_secs(2));
        renew_all(&folder)?;
    }
    measured("requests while all was renewed", &(asker.answered.load(Ordering::Relaxed), begun.elapsed()));
    for server in &SERVERS {
        let last = certificate(&folder.join(format!("{}.crt", server.certificate)))?;
        wait_for(SOON, "a server to show its last certificate", || {
            let is_it = seen.try_iter().any(|(port, shown)| port == server.port && shown == *last.der());
            ensure!(is_it || asker.has_failed(), "port {} shows another", server.port);
            Ok(())
        })?;
    }
    let failures = asker.failures.lock().unwrap_or_else(PoisonError::into_inner);
    let answered = asker.answered.load(Ordering::Relaxed);
    ensure!(
        failures.is_empty(),
        "{} of {answered} requests failed: {:#?}",
        failures.len(),
        &failures[..failures.len().min(5)]
    );
    ensure!(answered > 1000, "only {answered} requests");
    // The API server sends a GOAWAY for one request in a thousand, regardless of renewals.
    let goodbyes = asker.goodbyes.load(Ordering::Relaxed);
    ensure!(goodbyes < RENEWALS, "{goodbyes} connections were closed");
    laptop.local(&["down"])?;
    laptop.passed(&LogGate::new())
}
