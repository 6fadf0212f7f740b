//! Logs in to one member, and checks its version, its quorum and the agent's permissions.

use super::{SourceError, transport};
use crate::code::Code;
use crate::config::agent::{Endpoint, Password, SourceConfig};
use e2d_core::base::id::Revision;
use e2d_etcd::client::{CallError, Client, Consistency, Credentials, Kind, Login, Session, Status};
use e2d_etcd::version::EtcdVersion;
use std::time::Duration;
use tokio::time::Instant;

const RETRY_DELAY: Duration = Duration::from_millis(200);
/// How long a member gets to show that it is running, after a linearizable read timed out.
const STATUS_TIMEOUT: Duration = Duration::from_secs(1);

#[derive(Clone)]
pub(super) struct Member {
    pub(super) endpoint: String,
    pub(super) client: Client,
    /// As of when the connection was opened.
    pub(super) status: Status,
    timeout: Duration,
}

impl Member {
    pub(super) async fn open(config: &SourceConfig, endpoint: &Endpoint) -> Result<Self, SourceError> {
        // Each connection has its own token, because a restored etcd blocks on the tokens of its predecessor.
        let session = config.user.clone().map(login).transpose()?.map(Session::new);
        let stream = transport::dial(config, endpoint).await?;
        let client = Client::pinned(stream, endpoint.to_string()).await?;
        let client = client.with_timeout(config.command_timeout).with_session(session).await?;

        let status = match Box::pin(client.status()).await {
            Err(error) if matches!(error.kind, Kind::NotConnected | Kind::Unavailable | Kind::Other) => {
                return Err(transport::diagnose(config, endpoint).await.unwrap_or_else(|| error.into()));
            }
            status => status?,
        };
        if let Err(error) = status.version.parse::<EtcdVersion>() {
            return Err(SourceError::new(Code::SourceUnsupported, format!("{endpoint}: {error}")));
        }
        if status.leader.is_none() {
            return Err(SourceError::new(Code::SourceNoLeader, format!("{endpoint} has no leader")));
        }

        // A hash needs the root role, as a snapshot does. etcd checks the role first, and then rejects this revision.
        let member = Self { endpoint: endpoint.to_string(), client, status, timeout: config.command_timeout };
        match Box::pin(member.client.hash_kv(Revision(i64::MAX))).await {
            Err(error) if error.kind != Kind::FutureRevision => Err(error.into()),
            _ => Ok(member),
        }
    }

    /// Returns the revision of a linearizable read.
    pub(super) async fn confirm(&self) -> Result<Revision, SourceError> {
        let error = match self.retry(|| self.client.revision(Consistency::Linearizable)).await {
            Err(error) if error.kind == Kind::Timeout => error,
            outcome => return Ok(outcome?),
        };

        let is_running = Box::pin(self.client.with_timeout(STATUS_TIMEOUT).status()).await.is_ok();
        if !is_running {
            return Err(error.into());
        }
        let message = format!("{} is running, but reached no leader within {:?}", self.endpoint, self.timeout);
        Err(SourceError::new(Code::SourceNoLeader, message))
    }

    /// Repeats a read during an election, or if its token has just expired. A new connection would cost a proof.
    pub(super) async fn retry<T, F>(&self, read: impl Fn() -> F) -> Result<T, CallError>
    where
        F: Future<Output = Result<T, CallError>>,
    {
        let deadline = Instant::now() + self.timeout;
        let is_transient = |kind| {
            matches!(kind, Kind::NoLeader | Kind::NoQuorum | Kind::LeaderChanged | Kind::Busy | Kind::AuthRequired)
        };

        loop {
            match Box::pin(read()).await {
                Err(error) if is_transient(error.kind) && Instant::now() < deadline => {}
                outcome => return outcome,
            }
            tokio::time::sleep(RETRY_DELAY).await;
        }
    }
}

fn login((user, password): (String, Password)) -> Result<Login, SourceError> {
    let load = move || match &password {
        Password::Text(password) => Ok(vec![Credentials { user: user.clone(), password: password.clone() }]),
        Password::File(path) => crate::node::auth::read_password(&user, path)
            .map_err(|error| format!("cannot use --password-file {}: {error}", e2d_support::input::display(path))),
    };

    load().map_err(|message| SourceError::new(Code::SourceAuthFailed, message))?;
    Ok(Login::Passwords(Box::new(load)))
}
