//! Logs in to an etcd that has authentication enabled.
//!
//! Before each call, a local read checks that etcd still accepts the session. That covers `auth enable` and `disable`,
//! expired tokens and changed passwords. A call whose token expires after that check is rejected unapplied, and repeated.

use super::error::Call;
use super::{CallError, Client, Credentials, DEFAULT_TIMEOUT, Kind, MARKER, MemberAddress, TlsSettings, channel};
use etcd_client::{Client as Raw, GetOptions};
use hyper::header::HeaderValue;
use secrecy::{ExposeSecret as _, SecretString};
use std::sync::{Arc, PoisonError, RwLock};
use std::time::{Duration, Instant};
use tokio::sync::Mutex;
use tonic::transport::Channel;
use tower::util::BoxCloneSyncService;
use tower::{BoxError, ServiceExt as _, service_fn};

/// The delay after rejected credentials. Each attempt costs etcd a bcrypt hash.
const RETRY_DELAY: Duration = Duration::from_secs(3);

/// On a machine that is short of CPU, the hash takes far longer than any other call. Giving up would waste it, and the
/// next attempt would add another.
const PASSWORD_TIMEOUT: Duration = Duration::from_secs(30);

/// How a session authenticates to etcd.
pub enum Login {
    /// Logs in with the first password that etcd accepts. The passwords are reloaded at each login, so that they can be
    /// rotated.
    Passwords(Box<dyn Fn() -> Result<Vec<Credentials>, String> + Send + Sync>),
    /// Authenticates as the common name of a client certificate, through a TLS listener of the same member.
    Certificate(MemberAddress, TlsSettings),
    /// Sends a fixed auth token that does not expire.
    Token(SecretString),
}

/// The credential obtained by a login: an auth token or a mutual TLS channel. Each request uses it.
#[derive(Clone)]
enum Grant {
    Anonymous,
    Token(HeaderValue),
    Channel(Channel),
}

/// The login state that the clients of one member share.
pub struct Session {
    login: Login,
    grant: RwLock<Grant>,
    /// The time and error of the last rejected login. The lock is held during a login.
    rejected: Arc<Mutex<Option<(Instant, CallError)>>>,
}

impl Session {
    /// Creates a session, which stays anonymous until etcd asks for credentials.
    #[must_use]
    pub fn new(login: Login) -> Arc<Self> {
        Arc::new(Self { login, grant: RwLock::new(Grant::Anonymous), rejected: Arc::default() })
    }

    /// Drops the token. Call this when etcd starts: a token names a raft index, and a restored or resynced etcd blocks
    /// each request until it reaches that index.
    pub fn reset(&self) {
        self.set(Grant::Anonymous);
    }

    fn set(&self, grant: Grant) {
        *self.grant.write().unwrap_or_else(PoisonError::into_inner) = grant;
    }

    fn wrap(self: Arc<Self>, plain: Channel) -> etcd_client::Channel {
        let send = move |mut request: hyper::Request<tonic::body::Body>| {
            let channel = match self.grant.read().unwrap_or_else(PoisonError::into_inner).clone() {
                Grant::Anonymous => plain.clone(),
                Grant::Token(token) => {
                    request.headers_mut().insert("token", token);
                    plain.clone()
                }
                Grant::Channel(channel) => channel,
            };
            channel.oneshot(request)
        };
        etcd_client::Channel::Custom(BoxCloneSyncService::new(service_fn(send).map_err(BoxError::from)))
    }
}

impl Client {
    /// Authenticates all calls through `session`, if there is one.
    pub async fn with_session(mut self, session: Option<Arc<Session>>) -> Result<Self, CallError> {
        if let Some(session) = &session {
            self.raw = Arc::new(self.raw_client_on(session.clone().wrap(self.channel.clone())).await?);
        }
        Ok(Self { session, ..self })
    }

    /// Returns whether this member rejects anonymous reads. Unlike `AuthStatus`, this needs no credentials, writes no
    /// raft entry, and works on etcd 3.4.
    pub async fn is_auth_enabled(&self) -> Result<bool, CallError> {
        match self.probe(&self.anonymous().await?).await {
            Err(error) if error.kind == Kind::AuthRequired => Ok(true),
            other => other.map(|()| false),
        }
    }

    /// Probes etcd with a read, and logs in if etcd rejects it as unauthorized. Returns `Ok` without logging in if the
    /// client has no credentials, or if the probe succeeds or fails for another reason.
    pub(super) async fn authorize(&self) -> Result<(), CallError> {
        let Some(session) = self.session.clone() else { return Ok(()) };
        if !self.is_rejected().await {
            return Ok(());
        }

        // The lock allows one login at a time. A rejected login is not retried before `RETRY_DELAY`.
        let mut last_rejection = session.rejected.clone().lock_owned().await;
        if let Some((rejected_at, error)) = last_rejection.as_ref()
            && rejected_at.elapsed() < RETRY_DELAY
        {
            return Err(error.clone());
        }

        let client = self.with_timeout(DEFAULT_TIMEOUT);
        // Log in on a separate task, because a login can outlast the caller's deadline.
        let login = tokio::spawn(async move {
            match client.log_in(&session).await {
                // A learner issues no tokens, but some versions answer without one.
                Err(error) if error.kind == Kind::NotForLearners => Ok(()),
                Err(error) if error.kind == Kind::AuthRequired => {
                    session.reset();
                    *last_rejection = Some((Instant::now(), error.clone()));
                    Err(error)
                }
                other => other,
            }
        });

        login.await.unwrap_or_else(|error| Err(self.login_call().malformed(&error.to_string())))
    }

    async fn log_in(&self, session: &Session) -> Result<(), CallError> {
        // Another caller may have logged in meanwhile.
        if !self.is_rejected().await {
            return Ok(());
        }
        session.set(match &session.login {
            // etcd 3.4 rejects old tokens after `auth disable`.
            _ if !self.is_auth_enabled().await? => Grant::Anonymous,
            Login::Passwords(load) => self.authenticate(load().map_err(|error| self.denied(&error))?).await?,
            Login::Certificate(address, tls) => Grant::Channel(channel::open(address.clone(), Some(tls.clone()))),
            Login::Token(token) => self.grant(token.expose_secret())?,
        });
        match (self.probe(&self.raw).await, &session.login) {
            (Err(error), Login::Certificate(..)) if error.kind == Kind::NotConnected => {
                Err(self.denied(&format!("etcd's TLS socket: {}", error.detail.unwrap_or_default())))
            }
            (probed, _) => probed,
        }
    }

    async fn authenticate(&self, candidates: Vec<Credentials>) -> Result<Grant, CallError> {
        let mut auth = self.anonymous().await?.auth_client();
        let mut last = self.denied("no password is configured");
        for Credentials { user, password } in candidates {
            let reply = auth.authenticate(user, password.expose_secret().to_owned());
            match self.with_timeout(PASSWORD_TIMEOUT).timed(self.login_call(), reply).await {
                Err(error) if error.kind == Kind::AuthRequired => last = error,
                reply => return self.grant(reply?.token()),
            }
        }
        Err(last)
    }

    fn grant(&self, token: &str) -> Result<Grant, CallError> {
        let mut token = HeaderValue::from_str(token).map_err(|_| self.login_call().malformed("malformed token"))?;
        token.set_sensitive(true);
        Ok(Grant::Token(token))
    }

    async fn is_rejected(&self) -> bool {
        self.probe(&self.raw).await.is_err_and(|error| error.kind == Kind::AuthRequired)
    }

    async fn probe(&self, raw: &Raw) -> Result<(), CallError> {
        let options = GetOptions::new().with_count_only().with_serializable();
        self.timed(self.login_call(), Box::pin(raw.kv_client().get(MARKER, Some(options)))).await.map(drop)
    }

    async fn anonymous(&self) -> Result<Raw, CallError> {
        self.raw_client_on(etcd_client::Channel::Tonic(self.channel.clone())).await
    }

    async fn raw_client_on(&self, channel: etcd_client::Channel) -> Result<Raw, CallError> {
        Box::pin(Raw::from_channel(channel, None)).await.map_err(|error| self.login_call().failed(&error))
    }

    fn login_call(&self) -> Call<'_> {
        self.read_call("authenticate")
    }

    fn denied(&self, detail: &str) -> CallError {
        CallError { kind: Kind::AuthRequired, ..self.login_call().malformed(detail) }
    }
}
