//! The certificates of a running node: the configured ones, and those that it and its etcd serve.

use super::staged::Staged;
use super::{CertificateError, Certificates, expiries};
use crate::code::Code;
use crate::config::Keys;
use crate::proto::Certificate;
use camino::Utf8Path;
use e2d_core::protocol::trust::Choice;
use e2d_core::state::trust::TlsFiles;
use e2d_etcd::client::TlsSettings;
use e2d_pki::tls::{self, LiveIdentity};
use e2d_support::error::chain;
use rustls::pki_types::ServerName;
use rustls::time_provider::DefaultTimeProvider;
use std::error::Error;
use std::io;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio::sync::watch;
use tokio_rustls::TlsAcceptor;

pub(crate) struct CertificatesInUse {
    pub(crate) keys: Keys,
    server: Arc<LiveIdentity>,
    peer: Arc<LiveIdentity>,
    state: Mutex<State>,
}

struct State {
    configured: Certificates,
    staged: Staged,
    /// `None` after a change. An observation verifies signatures, so it is not repeated for each plan.
    observed: Option<TlsFiles>,
    expiries: Vec<Certificate>,
    /// Why the files on disk are not the configured ones.
    refusal: Option<String>,
    /// The TLS handshake errors between members that etcd keeps logging.
    rejections: Vec<String>,
}

impl CertificatesInUse {
    /// Writes nothing.
    pub(crate) fn open(configured: Certificates, state_dir: &Utf8Path) -> Result<Self, rustls::Error> {
        let staged = Staged::open(state_dir, configured.pairs.clone());
        let [server, peer] = staged.own_identities()?.map(LiveIdentity::new);

        let (keys, expiries) = (configured.keys.clone(), configured.expiries());
        let state = State { configured, staged, observed: None, expiries, refusal: None, rejections: Vec::new() };
        Ok(Self { keys, server, peer, state: Mutex::new(state) })
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Rereads the configured files. If one is invalid, the previous ones all stay in use.
    pub(crate) fn reload(&self) {
        if let Err(error) = self.try_reload() {
            self.refuse(&error);
        }
    }

    /// Logs why the configured files are not in use, and keeps that for the status.
    pub(crate) fn refuse(&self, error: &CertificateError) {
        let (hint, error) = (error.date_hint(&self.keys), chain(error));
        tracing::error!(
            error,
            hint,
            reason = %Code::CertificateInvalid,
            "failed to reload certificate; keeping the previous one"
        );

        let hint = hint.map_or_default(|hint| format!("; {hint}"));
        self.state().refusal = Some(format!("the previous certificates stay in use: {error}{hint}"));
    }

    /// Rereads files that were refused. A certificate or CA can become valid without a change.
    pub(crate) fn retry_reload(&self) {
        if self.refusal().is_some() {
            let _ = self.try_reload();
        }
    }

    fn try_reload(&self) -> Result<(), CertificateError> {
        let previous = self.state().configured.clone();
        let configured = previous.reread()?;
        for pair in [&self.keys.server, &self.keys.peer] {
            tracing::info!(file = %pair.cert, "certificate reloaded");
        }

        let mut state = self.state();
        state.staged.configure(configured.pairs.clone());
        (state.configured, state.refusal) = (configured, None);
        self.refresh(&mut state);
        Ok(())
    }

    pub(crate) fn observe(&self) -> TlsFiles {
        let state = &mut *self.state();
        // Served certificates can expire while the next ones wait.
        let settled = state.observed.take().filter(|files| files.next.is_none());
        state.observed.insert(settled.unwrap_or_else(|| state.staged.observe())).clone()
    }

    pub(crate) fn differs_from(&self, choice: &Choice) -> bool {
        self.state().staged.differs_from(choice)
    }

    /// Serves the chosen certificates. A running etcd keeps its CAs.
    pub(crate) fn apply(&self, choice: &Choice) -> io::Result<()> {
        let mut state = self.state();
        let applied = state.staged.apply(choice);
        self.refresh(&mut state);
        applied
    }

    /// Writes the files with which etcd is about to start.
    pub(crate) fn prepare_start(&self, choice: &Choice) -> io::Result<()> {
        let mut state = self.state();
        let prepared = state.staged.apply(choice).and_then(|()| state.staged.prepare_start());
        self.refresh(&mut state);
        prepared
    }

    fn refresh(&self, state: &mut State) {
        state.observed = None;

        // This fails only if every CA has expired, and the previous identities are then no worse.
        if let Ok([server, peer]) = state.staged.own_identities() {
            self.server.replace(server);
            self.peer.replace(peer);
        }

        state.expiries = expiries(&self.keys, [&self.server.current(), &self.peer.current()]);
    }

    /// Returns a mutual TLS acceptor, with ALPN for HTTP/2 if `http2`.
    pub(crate) fn acceptor(&self, http2: bool) -> Result<TlsAcceptor, rustls::Error> {
        let mut config = tls::server_config(&self.server, Arc::new(DefaultTimeProvider))?;
        config.alpn_protocols = vec![if http2 { b"h2".to_vec() } else { b"http/1.1".to_vec() }];
        Ok(TlsAcceptor::from(Arc::new(config)))
    }

    /// Returns TLS settings for another member's client port, which accepts the peer certificate.
    pub(crate) fn client(&self, host: &str) -> Result<TlsSettings, Box<dyn Error + Send + Sync>> {
        let config = tls::client_config(&self.peer, Arc::new(DefaultTimeProvider))?;
        let (_, config) = watch::channel(Arc::new(config));
        Ok(TlsSettings { name: ServerName::try_from(host.to_owned())?, config })
    }

    pub(crate) fn configured(&self) -> Certificates {
        self.state().configured.clone()
    }

    /// Returns the validity of the served certificates, and of the CAs.
    pub(crate) fn expiries(&self) -> Vec<Certificate> {
        self.state().expiries.clone()
    }

    pub(crate) fn refusal(&self) -> Option<String> {
        self.state().refusal.clone()
    }

    pub(crate) fn removed_cas(&self) -> Vec<String> {
        self.state().staged.removed_cas()
    }

    pub(crate) fn rejections(&self) -> Vec<String> {
        self.state().rejections.clone()
    }

    pub(crate) fn set_rejections(&self, rejections: Vec<String>) {
        self.state().rejections = rejections;
    }
}
