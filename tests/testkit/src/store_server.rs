//! The object stores that users run, and the emulators of Azure and GCS, each with one empty bucket.

mod ceph;
mod s3;

use crate::s3::{address, send_raw, wait_for_response};
use crate::{Namespace, Parts, Process, Proxy, ProxyAction, S3Server, Scratch};
use anyhow::{Result, bail, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use std::collections::HashMap;
use std::net::SocketAddr;
use std::process::Command;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

const BUCKET: &str = S3Server::BUCKET;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ServerKind {
    Azurite,
    FakeGcs,
    Minio,
    SeaweedFs,
    Ceph,
    /// It ignores the conditions of writes.
    Garage,
}

#[derive(Debug)]
pub struct StoreServer {
    kind: ServerKind,
    address: SocketAddr,
    proxy: Option<Proxy>,
    _processes: Vec<Process>,
}

/// Where a server runs.
struct Host<'a> {
    scratch: &'a Scratch,
    machine: Option<&'a Namespace>,
    address: SocketAddr,
    dir: Utf8PathBuf,
}

impl StoreServer {
    /// Azurite's account, whose key Microsoft publishes.
    pub const AZURE_ACCOUNT: &str = "devstoreaccount1";
    pub const AZURE_KEY: &str =
        "Eby8vdM02xNOcqFlqUwJPLlmEtlCDXJ1OUzFT50uSRZ6IFsuFq2UVErCz4I6tq/K1SZFPTOtr/KBHBeksoGMGw==";
    /// A SAS token of that account, with all permissions.
    pub const AZURE_SAS: &str = "sv=2019-12-12&ss=b&srt=co&sp=rwdlc&se=2099-01-01T00:00:00Z&\
        sig=noYVk6MQ8WrUZR%2FhGWCfhbd7WD%2FAzrhKO7QYwCImiGI%3D";

    /// Starts a server on loopback or in the given namespace.
    pub fn start(kind: ServerKind, scratch: &Scratch, machine: Option<&Namespace>) -> Result<Self> {
        let host = Host { scratch, machine, address: address(machine)?, dir: scratch.path().join(format!("{kind:?}")) };
        fs_err::create_dir(&host.dir)?;

        let processes = match kind {
            ServerKind::Azurite => vec![azurite(&host)?],
            ServerKind::FakeGcs => vec![fake_gcs(&host)?],
            ServerKind::Minio => vec![s3::minio(&host)?],
            ServerKind::SeaweedFs => vec![s3::seaweedfs(&host)?],
            ServerKind::Garage => vec![s3::garage(&host)?],
            ServerKind::Ceph => ceph::start(&host)?,
        };
        Ok(Self { kind, address: host.address, proxy: None, _processes: processes })
    }

    /// Returns the URL of the bucket, with its trailing slash.
    #[must_use]
    pub fn url(&self) -> String {
        let scheme = match self.kind {
            ServerKind::Azurite => "az",
            ServerKind::FakeGcs => "gs",
            _ => "s3",
        };
        format!("{scheme}://{BUCKET}/")
    }

    #[must_use]
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Returns the environment variables that point e2d at this server.
    #[must_use]
    pub fn environment(&self) -> Vec<(&'static str, String)> {
        self.environment_at(&self.proxy.as_ref().map_or_else(|| format!("http://{}", self.address), Proxy::endpoint))
    }

    /// Like [`Self::environment`], through a proxy.
    #[must_use]
    pub fn environment_at(&self, endpoint: &str) -> Vec<(&'static str, String)> {
        let (account, key) = (Self::AZURE_ACCOUNT, Self::AZURE_KEY);

        match self.kind {
            ServerKind::Azurite => {
                let text = format!("AccountName={account};AccountKey={key};BlobEndpoint={endpoint}/{account}");
                vec![("AZURE_STORAGE_CONNECTION_STRING", text)]
            }
            ServerKind::FakeGcs => vec![("STORAGE_EMULATOR_HOST", endpoint.into())],
            _ => vec![
                ("AWS_ENDPOINT_URL", endpoint.into()),
                ("AWS_REGION", s3::REGION.into()),
                ("AWS_ACCESS_KEY_ID", s3::KEY.into()),
                ("AWS_SECRET_ACCESS_KEY", s3::SECRET.into()),
            ],
        }
    }

    /// Makes the bucket of a server on loopback keep old versions.
    pub fn enable_versioning(&self) -> Result<()> {
        let response = match self.kind {
            ServerKind::Azurite => bail!("Azurite has no versions"),
            ServerKind::FakeGcs => {
                let head = format!("PATCH /storage/v1/b/{BUCKET} HTTP/1.1");
                send_raw(self.address, &head, r#"{"versioning": {"enabled": true}}"#)?
            }
            _ => return crate::s3::enable_versioning(self.address, (s3::KEY, s3::SECRET)),
        };
        ensure!(response.starts_with("HTTP/1.1 2"), "cannot turn on versioning: {response}");
        Ok(())
    }

    /// Uploads an object to an emulator of Azure or GCS, without e2d's client.
    pub fn put(&self, machine: &Namespace, name: &str, bytes: &[u8]) -> Result<()> {
        let (account, token) = (Self::AZURE_ACCOUNT, Self::AZURE_SAS);
        let head = match self.kind {
            ServerKind::Azurite => {
                format!("PUT /{account}/{BUCKET}/{name}?{token} HTTP/1.1\r\nx-ms-blob-type: BlockBlob")
            }
            ServerKind::FakeGcs => {
                format!("POST /upload/storage/v1/b/{BUCKET}/o?uploadType=media&name={name} HTTP/1.1")
            }
            other => bail!("{other:?} requires a signed request"),
        };

        let response = machine.inside(|| send_raw(self.address, &head, bytes))??;
        ensure!(response.starts_with("HTTP/1.1 2"), "cannot upload {name}: {response}");
        Ok(())
    }

    /// Imposes GCS's limit of one write a second to each object, which its emulator lacks. Returns the number of writes
    /// that were throttled. Unlike GCS, it also counts the writes that fail.
    pub fn limit_writes(&mut self, machine: Option<&Namespace>) -> Result<Arc<AtomicUsize>> {
        let throttled = Arc::new(AtomicUsize::new(0));
        let (counter, last_writes) = (throttled.clone(), Mutex::new(HashMap::<String, Instant>::new()));

        self.proxy.insert(Proxy::start(self.address, machine)?).set_handler(move |request| {
            let mut query = request.uri().query().unwrap_or_default().split('&');
            let name = match request.method().as_str() {
                "POST" => query.find_map(|field| field.strip_prefix("name=")),
                "DELETE" => request.uri().path().rsplit('/').next(),
                _ => None,
            };
            let Some(name) = name else { return ProxyAction::Pass };

            let mut last_writes = last_writes.lock().unwrap_or_else(PoisonError::into_inner);
            if last_writes.get(name).is_some_and(|last| last.elapsed() < Duration::from_secs(1)) {
                counter.fetch_add(1, Relaxed);
                return ProxyAction::Reject(429);
            }
            last_writes.insert(name.to_owned(), Instant::now());
            ProxyAction::Pass
        });
        Ok(throttled)
    }
}

impl Host<'_> {
    fn command(&self, program: &Utf8Path) -> Command {
        let mut command = self.machine.map_or_else(|| Command::new(program), |machine| machine.command(program));
        command.current_dir(&self.dir);
        command
    }

    fn part(&self, name: &str) -> Result<Command> {
        Ok(self.command(&Parts::locate()?.binary(name)?))
    }

    /// Starts a server, and waits until it answers.
    fn serve(&self, name: &str, command: &mut Command) -> Result<Process> {
        let mut process = self.scratch.spawn(name, command)?;
        wait_for_response(&mut process, self.address, self.machine)?;
        Ok(process)
    }

    fn create(&self, head: &str, body: &str) -> Result<()> {
        let send = || send_raw(self.address, head, body);
        let response = self.machine.map_or_else(send, |machine| machine.inside(send)?)?;

        ensure!(response.starts_with("HTTP/1.1 2"), "cannot create the bucket: {response}");
        Ok(())
    }

    fn ip(&self) -> String {
        self.address.ip().to_string()
    }

    fn port(&self) -> String {
        self.address.port().to_string()
    }
}

fn azurite(host: &Host<'_>) -> Result<Process> {
    let mut command = host.part("azurite")?;
    command.args(["--blobHost", &host.ip(), "--blobPort", &host.port()]);
    command.args(["--inMemoryPersistence", "--disableTelemetry", "--skipApiVersionCheck", "--silent"]);
    let process = host.serve("azurite", &mut command)?;

    let (account, token) = (StoreServer::AZURE_ACCOUNT, StoreServer::AZURE_SAS);
    host.create(&format!("PUT /{account}/{BUCKET}?restype=container&{token} HTTP/1.1"), "")?;
    Ok(process)
}

fn fake_gcs(host: &Host<'_>) -> Result<Process> {
    let mut command = host.part("fake-gcs-server")?;
    command.args(["-host", &host.ip(), "-port", &host.port()]);
    command.args(["-scheme", "http", "-backend", "memory", "-log-level", "error"]);
    let process = host.serve("fake-gcs-server", &mut command)?;

    host.create("POST /storage/v1/b HTTP/1.1", &format!(r#"{{"name": "{BUCKET}"}}"#))?;
    Ok(process)
}
