//! Reloads certificates when their files change, and renews them automatically if the CA key is configured.
//!
//! Expiry is checked hourly instead of with a timer, because the system clock can jump. A certificate that is not yet
//! valid was issued while the clock was ahead. It locks out every client, so it is reissued at once, as is one that
//! a step of the clock has expired.

use crate::code::Code;
use crate::config::Keys;
use crate::node::key_files::peers::Rejections;
use crate::node::key_files::{CertificatesInUse, validities};
use crate::supervisor::context::Context;
use crate::supervisor::event::Event;
use camino::Utf8PathBuf;
use e2d_etcd::handshakes::HandshakeLog;
use e2d_pki::CaFiles;
use e2d_pki::renew::{self, Issuer, RenewalResult};
use e2d_support::error::chain;
use jiff::Timestamp;
use std::os::unix::fs::MetadataExt;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::mpsc;

/// How often the files are checked for changes.
const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// How often expiry is checked.
const RENEW_INTERVAL: Duration = Duration::from_hours(1);
/// How often reissuing a certificate that is not yet valid is retried.
const REISSUE_INTERVAL: Duration = Duration::from_mins(1);
/// A gap between two polls that exceeds this means that the clock was stepped.
const CLOCK_STEP_SECONDS: i64 = 60;

/// The inode, mtime and size of each file.
type FileStamps = [Option<(u64, i64, i64, u64)>; 5];

struct Watcher {
    context: Arc<Context>,
    loaded: FileStamps,
    last_seen: FileStamps,
    renewed_at: Option<Instant>,
    /// When reissuing was last tried, while a certificate is not yet valid.
    reissued_at: Option<Instant>,
    /// The Unix time of the last poll.
    polled: i64,
    rejections: Rejections,
}

/// Watches the files, and etcd's log for rejected certificates, until the reconciler exits. Returns immediately
/// without TLS.
pub(super) async fn watch_files(context: Arc<Context>, events: mpsc::Sender<Event>) {
    let Some(used) = context.certificates.as_ref().map(stamps) else { return };
    let rejections = Rejections::new(HandshakeLog::follow(&context.data_dir));
    let polled = Timestamp::now().as_second();
    let mut watcher =
        Watcher { context, loaded: used, last_seen: used, renewed_at: None, reissued_at: None, polled, rejections };
    while !events.is_closed() {
        // File I/O and key generation can block.
        let Ok(next) = tokio::task::spawn_blocking(move || watcher.poll()).await else { return };
        watcher = next;
        tokio::select! {
            () = tokio::time::sleep(POLL_INTERVAL) => {}
            () = events.closed() => {}
        }
    }
}

impl Watcher {
    /// Renews the certificates if that is due, reloads them if their files have changed, and collects rejected TLS
    /// handshakes from etcd's log. Takes and returns `self`, so that it can run on a blocking thread.
    fn poll(mut self) -> Self {
        let Some(certificates) = &self.context.certificates else { return self };

        let now_seconds = Timestamp::now().as_second();
        let has_clock_jumped = now_seconds - self.polled > CLOCK_STEP_SECONDS;
        self.polled = now_seconds;

        // A certificate that was issued while the clock was ahead, or that a clock jump has expired, locks out every
        // client. It cannot wait for the hourly check.
        let dates = certificates.expiries();
        let is_not_yet_valid = dates.iter().any(|certificate| now_seconds < certificate.not_before_seconds)
            || (certificates.refusal().is_some() && has_future_certificate(&certificates.keys));
        let expired_by_clock_step =
            has_clock_jumped && dates.iter().any(|certificate| now_seconds > certificate.not_after_seconds);

        let should_reissue =
            is_not_yet_valid && self.reissued_at.is_none_or(|reissued| reissued.elapsed() >= REISSUE_INTERVAL);
        let is_renewal_due = self.renewed_at.is_none_or(|renewed| renewed.elapsed() >= RENEW_INTERVAL);
        if should_reissue || expired_by_clock_step || is_renewal_due {
            renew(&certificates.keys);
            self.renewed_at = Some(Instant::now());
        }
        if should_reissue {
            self.reissued_at = Some(Instant::now());
        } else if !is_not_yet_valid {
            self.reissued_at = None;
        }

        // A renewal replaces several files, so wait until they stop changing.
        let file_stamps = stamps(certificates);
        if file_stamps == self.loaded {
            certificates.retry_reload();
        } else if file_stamps == self.last_seen {
            certificates.reload();
            self.loaded = file_stamps;
        }
        self.last_seen = file_stamps;

        certificates.set_rejections(self.rejections.poll());
        self
    }
}

fn stamps(certificates: &CertificatesInUse) -> FileStamps {
    let Keys { ca_cert, server, peer, .. } = &certificates.keys;
    [ca_cert, &server.cert, &server.key, &peer.cert, &peer.key].map(|path| {
        let file = std::fs::metadata(path).ok()?;
        Some((file.ino(), file.mtime(), file.mtime_nsec(), file.len()))
    })
}

/// Reissues the server and peer certificates before startup if one is not yet valid, and the CA key is configured.
pub(super) fn reissue_future_certificates(keys: &Keys) {
    if has_future_certificate(keys) {
        renew(keys);
    }
}

fn has_future_certificate(keys: &Keys) -> bool {
    let now = Timestamp::now();
    let is_not_yet_valid =
        |cert: &Utf8PathBuf| validities(cert).first().is_some_and(|validity| now < validity.not_before);
    is_not_yet_valid(&keys.server.cert) || is_not_yet_valid(&keys.peer.cert)
}

/// Reissues the server and peer certificates on disk if they are due and the CA key is configured. Failures are only
/// logged. The caller reloads the files.
fn renew(keys: &Keys) {
    let Keys { ca_cert, ca_key: Some(key), server, peer, .. } = keys else { return };
    let issuer = match Issuer::load(&CaFiles { certificate: ca_cert.clone(), key: key.clone() }) {
        Ok(issuer) => issuer,
        Err(error) => {
            let error = chain(&error);
            return tracing::warn!(
                error,
                reason = %Code::CertificateRenewalFailed,
                "failed to load the CA; certificates cannot be renewed"
            );
        }
    };

    // Renewal finds a key by its certificate's path, so it supports only `NAME.crt` with `NAME.key`.
    let is_pair =
        |cert: &Utf8PathBuf, key: &Utf8PathBuf| cert.extension() == Some("crt") && *key == cert.with_extension("key");
    let pairs = [server, peer].into_iter().filter(|pair| is_pair(&pair.cert, &pair.key));
    let certificates: Vec<Utf8PathBuf> = pairs.map(|pair| pair.cert.clone()).collect();

    for (file, result) in renew::run(&certificates, &[issuer], Timestamp::now()) {
        match result {
            // The certificate is not due.
            RenewalResult::Seen(outcome) if outcome.done.is_empty() => {}
            RenewalResult::Seen(outcome) => {
                let action = outcome.done.last().map(ToString::to_string);
                tracing::info!(%file, action, "certificate renewed");
            }
            RenewalResult::Left { why, .. } => tracing::debug!(%file, why, "certificate not renewed"),
            RenewalResult::Failed(error) => {
                let error = chain(&error);
                tracing::warn!(%file, error, reason = %Code::CertificateRenewalFailed, "failed to renew certificate");
            }
        }
    }
}
