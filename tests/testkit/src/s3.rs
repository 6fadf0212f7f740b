//! S3-compatible servers for tests.
//!
//! [`S3Server::versitygw`] enforces conditional writes under races and verifies signatures and checksums, but has no
//! lifecycle rules. [`S3Server::moto`] has those and other AWS services, but accepts any signature. It runs
//! one request at a time, which makes its conditional writes atomic.

use crate::{Namespace, Parts, Process, Scratch, run_command, wait_for};
use anyhow::{Context, Result, ensure};
use camino::Utf8Path;
use std::io::{Read as _, Write as _};
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::process::Command;
use std::sync::atomic::{AtomicU8, Ordering};
use std::time::Duration;

/// The timeout for startup and responses, long enough for a Python server on a busy machine.
const TIMEOUT: Duration = Duration::from_mins(1);
/// The port of a server that runs in its own network namespace.
const PORT: u16 = 9000;

/// An S3-compatible server with one bucket.
#[derive(Debug)]
pub struct S3Server {
    /// The server process, which tests can freeze or kill.
    pub process: Process,
    address: SocketAddr,
}

impl S3Server {
    /// The name of the existing bucket.
    pub const BUCKET: &str = "store";
    /// An access key ID that all test servers accept.
    pub const KEY: &str = "e2d";
    /// The secret of that access key.
    pub const SECRET: &str = "e2d-secret";

    /// Starts versitygw on loopback or in the given namespace. It stores objects as files under `root/BUCKET`.
    pub fn versitygw(scratch: &Scratch, root: &Utf8Path, machine: Option<&Namespace>) -> Result<Self> {
        fs_err::create_dir_all(root.join(Self::BUCKET))?;
        let binary = Parts::locate()?.binary("versitygw")?;
        let address = address(machine)?;
        let mut command = machine.map_or_else(|| Command::new(&binary), |machine| machine.command(&binary));
        command.env("ROOT_ACCESS_KEY", Self::KEY).env("ROOT_SECRET_KEY", Self::SECRET);
        command.args(["--region", "us-east-1", "--port", &address.to_string(), "posix", root.as_str()]);
        Self::start(scratch, "versitygw", &mut command, address, machine)
    }

    /// Starts moto on loopback. It keeps all data in memory.
    pub fn moto(scratch: &Scratch) -> Result<Self> {
        Self::moto_with(scratch, &[])
    }

    /// Like [`Self::moto`], with environment variables for the server.
    pub fn moto_with(scratch: &Scratch, variables: &[(&str, &str)]) -> Result<Self> {
        let address = address(None)?;
        let mut command = Command::new(Parts::locate()?.binary("moto_server")?.with_file_name("python"));
        command.args(["-I", "-c", include_str!("s3/moto_server.py")]).envs(variables.iter().copied());
        command.args(["-H", &address.ip().to_string(), "-p", &address.port().to_string()]);
        let server = Self::start(scratch, "moto", &mut command, address, None)?;
        let response = send_unsigned(address, &format!("PUT /{}", Self::BUCKET))?;
        ensure!(response.starts_with("HTTP/1.1 200"), "moto failed to create the bucket: {response}");
        Ok(server)
    }

    /// Makes the bucket keep old versions. Works only on a moto server: versitygw gives a delete marker the time of the
    /// object, and then refuses to create that key again.
    pub fn enable_versioning(&self) -> Result<()> {
        enable_versioning(self.address, (Self::KEY, Self::SECRET))
    }

    /// Creates a bucket with Object Lock, which keeps every version for a day. Works only on a moto server.
    pub fn create_locked_bucket(&self, name: &str) -> Result<()> {
        let rule = "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention>\
            <Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>";
        for (query, body) in [("", ""), ("?object-lock", rule)] {
            let head = format!("PUT /{name}{query} HTTP/1.1\r\nx-amz-bucket-object-lock-enabled: true");
            let response = send_raw(self.address, &head, body)?;
            ensure!(response.starts_with("HTTP/1.1 200"), "moto failed to create the bucket: {response}");
        }
        Ok(())
    }

    /// Creates a key in moto's KMS and returns its ARN. Works only on a moto server.
    pub fn kms_key(&self) -> Result<String> {
        let response = self.kms("CreateKey", "{}")?;
        let arn = response.split("\"Arn\": \"").nth(1).and_then(|rest| rest.split('"').next());
        Ok(arn.with_context(|| format!("CreateKey response has no ARN: {response}"))?.to_owned())
    }

    /// Calls moto's KMS with a JSON body and returns the HTTP response. The SDK cannot parse some of moto's responses.
    pub fn kms(&self, operation: &str, body: &str) -> Result<String> {
        // moto reads the service name from the credential scope, but does not verify the signature.
        let scope = "Credential=e2d/20260101/us-east-1/kms/aws4_request, SignedHeaders=host, Signature=0";
        let head = [
            "POST / HTTP/1.1",
            &format!("X-Amz-Target: TrentService.{operation}"),
            "Content-Type: application/x-amz-json-1.1",
            &format!("Authorization: AWS4-HMAC-SHA256 {scope}"),
        ];
        let response = send_raw(self.address, &head.join("\r\n"), body)?;
        ensure!(response.starts_with("HTTP/1.1 200"), "{operation} failed: {response}");
        Ok(response)
    }

    fn start(
        scratch: &Scratch,
        name: &str,
        command: &mut Command,
        address: SocketAddr,
        machine: Option<&Namespace>,
    ) -> Result<Self> {
        let mut process = scratch.spawn(name, command)?;
        wait_for_response(&mut process, address, machine)?;
        Ok(Self { process, address })
    }

    #[must_use]
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Returns the server's URL.
    #[must_use]
    pub fn endpoint(&self) -> String {
        format!("http://{}", self.address)
    }

    /// Returns the environment variables that point AWS clients at this server.
    #[must_use]
    pub fn environment(&self) -> [(&'static str, String); 3] {
        let text = str::to_owned;
        [
            ("AWS_ENDPOINT_URL", self.endpoint()),
            ("AWS_ACCESS_KEY_ID", text(Self::KEY)),
            ("AWS_SECRET_ACCESS_KEY", text(Self::SECRET)),
        ]
    }
}

/// Turns on versioning in the bucket of a server on loopback.
pub(crate) fn enable_versioning(address: SocketAddr, (key, secret): (&str, &str)) -> Result<()> {
    let body = r#"<VersioningConfiguration xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><Status>Enabled</Status></VersioningConfiguration>"#;

    let mut curl = Command::new("curl");
    curl.args(["--silent", "--fail-with-body", "--noproxy", "*", "--request", "PUT", "--data", body]);
    curl.args(["--aws-sigv4", "aws:amz:us-east-1:s3", "--user", &format!("{key}:{secret}")]);
    curl.args(["--header", "x-amz-content-sha256: UNSIGNED-PAYLOAD", "--header", "content-type: application/xml"]);
    run_command(curl.arg(format!("http://{address}/{}?versioning=", S3Server::BUCKET))).map(drop)
}

pub(crate) fn wait_for_response(server: &mut Process, address: SocketAddr, machine: Option<&Namespace>) -> Result<()> {
    wait_for(TIMEOUT, &format!("{} to answer", server.name()), || -> Result<()> {
        if let Some(status) = server.exit_status()? {
            anyhow::bail!("the server exited with {status}: {}", server.last_line());
        }
        let response = match machine {
            Some(machine) => machine.inside(|| send_unsigned(address, "GET /"))?,
            None => send_unsigned(address, "GET /"),
        };
        response.map(drop)
    })
}

/// An address to listen on.
///
/// On loopback each server gets its own IP address. On a shared one, another test could take the port before the server
/// binds it, or answer in place of a server that was killed.
pub(crate) fn address(machine: Option<&Namespace>) -> Result<SocketAddr> {
    static SERIAL: AtomicU8 = AtomicU8::new(0);
    if let Some(machine) = machine {
        return Ok((machine.address(), PORT).into());
    }
    let [.., high, low] = std::process::id().to_be_bytes();
    // Test nodes use 127.128.0.0/9.
    let ip = Ipv4Addr::new(127, 64 + SERIAL.fetch_add(1, Ordering::Relaxed) % 63, high, low);
    Ok(TcpListener::bind((ip, 0))?.local_addr()?)
}

/// Sends an unsigned request without a body.
fn send_unsigned(address: SocketAddr, request: &str) -> Result<String> {
    send_raw(address, &format!("{request} HTTP/1.1"), "")
}

/// Sends an HTTP request that starts with `head`, and returns the whole response.
pub(crate) fn send_raw(address: SocketAddr, head: &str, body: impl AsRef<[u8]>) -> Result<String> {
    let mut stream = TcpStream::connect_timeout(&address, Duration::from_secs(1))?;
    // moto imports a service's code on the first request for it.
    stream.set_read_timeout(Some(TIMEOUT))?;
    let length = body.as_ref().len();
    write!(stream, "{head}\r\nHost: {address}\r\nContent-Length: {length}\r\nConnection: close\r\n\r\n")?;
    stream.write_all(body.as_ref())?;
    let mut response = String::new();
    stream.read_to_string(&mut response).context("cannot read the HTTP response")?;
    ensure!(!response.is_empty(), "the HTTP response is empty");
    Ok(response)
}
