//! Runs a temporary etcd on disposable data, reachable only by e2d through private sockets.
//!
//! Restore drills use it to compare a backup with the live cluster. It also reads a copy of a stopped cluster's disk,
//! including uncommitted entries.
//!
//! It exits when e2d exits or its handle is dropped.

mod token;

use crate::child;
use crate::client::{CallError, Client, Kind, Login, Place, Reading, Session};
use crate::durable;
use crate::programs::Program;
use crate::scrape;
use crate::socket;
use crate::tool;
use camino::{Utf8Path, Utf8PathBuf};
use std::io;
use std::process::{ExitStatus, Stdio};
use std::time::Duration;
use tokio::process::{Child, Command};

/// The socket for other members, of which there are none.
const PEER: &str = "etcd-peer:0";
/// A proxy that nobody can reach. Until it has forgotten the members that its data names, it would call them, and one that still runs might take
/// it for the member that it is a copy of.
const NOWHERE: &str = "http://127.0.0.1:0";
/// The name of its log file.
pub const LOG: &str = "etcd.log";
/// How often it is asked whether it serves.
const ASK_EVERY: Duration = Duration::from_millis(50);
const METRICS_TIMEOUT: Duration = Duration::from_secs(30);

/// A server that runs.
#[derive(Debug)]
pub struct Scratch {
    child: Child,
    client: Client,
    dir: Utf8PathBuf,
}

/// Why there is no such server. Only its own folder was changed.
#[derive(Debug, thiserror::Error)]
pub enum ScratchError {
    /// Its folder could not be prepared.
    #[error("cannot prepare {dir} for a temporary etcd")]
    Io {
        /// The folder.
        dir: Utf8PathBuf,
        /// What the system said.
        source: io::Error,
    },
    /// It ended.
    #[error("temporary etcd ({program}) exited with {status}: {said}")]
    Ended {
        /// The program.
        program: Utf8PathBuf,
        /// How.
        status: ExitStatus,
        /// The error that it logged.
        said: String,
    },
    /// It cannot be asked.
    #[error("cannot query the temporary etcd")]
    Ask(#[from] CallError),
}

impl Scratch {
    /// Starts a server as the only member of whatever cluster the data in `dir/data` is of, and waits until it serves: for as long as
    /// it loads. Its sockets and its log are in `dir`, which must be private and used by nobody else.
    pub async fn start(program: &Program, dir: &Utf8Path) -> Result<Self, ScratchError> {
        let failed = |source| ScratchError::Io { dir: dir.to_owned(), source };
        for name in [socket::CLIENT, PEER, LOG] {
            durable::remove(&dir.join(name)).map_err(failed)?;
        }
        let log = fs_err::File::create(dir.join(LOG)).map_err(failed)?.into_parts().0;
        let (signer, token_flag) = token::Signer::create(dir).map_err(failed)?;
        let mut command = Command::new(&program.path);
        command.arg(format!("--data-dir={}", dir.join("data"))).args(arguments(program)).arg(token_flag);
        command.current_dir(dir).env_clear().envs(["HTTP_PROXY", "HTTPS_PROXY"].map(|name| (name, NOWHERE)));
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(log);
        tool::ends_with_us(&mut command);
        let child = command.spawn().map_err(failed)?;
        let client = Client::new(Place::Unix(dir.join(socket::CLIENT)), None, None).await?;
        let mut scratch = Self { child, client, dir: dir.to_owned() };
        loop {
            if let Some(status) = scratch.child.try_wait().map_err(failed)? {
                let program = program.path.clone();
                let said = child::logged_error(&scratch.dir.join(LOG), status);
                let said = said.unwrap_or_else(|| "it logged no error".to_owned());
                return Err(ScratchError::Ended { program, status, said });
            }
            match scratch.client.revision(Reading::Linearizable).await {
                Ok(_) => return Ok(scratch),
                // etcd checks permissions after it has applied its whole log, so the auth revision is final.
                Err(error) if error.kind == Kind::AuthRequired => {
                    let revision = scrape::auth_revision(&dir.join(socket::CLIENT), METRICS_TIMEOUT).await;
                    let session = Session::new(Login::Token(signer.token(revision.ok_or(error)?)));
                    scratch.client = scratch.client.with_session(Some(session)).await?;
                    return Ok(scratch);
                }
                Err(_) => {}
            }
            tokio::time::sleep(ASK_EVERY).await;
        }
    }

    /// Reaches it.
    #[must_use]
    pub fn client(&self) -> &Client {
        &self.client
    }

    /// Ends it. Its data is not worth an orderly stop.
    pub async fn end(mut self) {
        // It can only have ended already.
        let _ = self.child.kill().await;
    }
}

/// What holds for each of them: no other member, no quota, no compaction, nobody who waits for its disk.
fn arguments(program: &Program) -> Vec<String> {
    let (client, peer) = (format!("unix://{}", socket::CLIENT), format!("unix://{PEER}"));
    let mut arguments = vec![
        "--name=scratch".to_owned(),
        "--force-new-cluster".to_owned(),
        format!("--listen-client-urls={client}"),
        format!("--advertise-client-urls={client}"),
        format!("--listen-peer-urls={peer}"),
        // It elects itself, and nobody else can.
        "--heartbeat-interval=10".to_owned(),
        "--election-timeout=100".to_owned(),
        "--quota-backend-bytes=-1".to_owned(),
        "--auto-compaction-retention=0".to_owned(),
        "--logger=zap".to_owned(),
        "--log-outputs=stderr".to_owned(),
        "--log-level=warn".to_owned(),
    ];
    if program.version.can_skip_fsync() {
        arguments.push("--unsafe-no-fsync".to_owned());
    }
    arguments
}
