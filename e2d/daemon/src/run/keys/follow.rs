//! Takes up certificates that anybody has renewed, and renews this node's own where the authority's key is given.
//!
//! The clock may be set while this runs, so it looks at the dates each hour and does not wait for them.

use super::Certificates;
use crate::config::Keys;
use crate::run::context::Context;
use crate::run::event::Event;
use camino::Utf8PathBuf;
use e2d_pki::AuthorityFiles;
use e2d_pki::renew::{self, Issuer, State};
use jiff::Timestamp;
use std::os::unix::fs::MetadataExt;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::mpsc;

/// How often the files are looked at.
const LOOK_EVERY: Duration = Duration::from_secs(2);
/// How often their dates are.
const RENEW_EVERY: Duration = Duration::from_hours(1);

/// What tells one state of the files from another: of each its number, its time and its size.
type Stamps = [Option<(u64, i64, i64, u64)>; 5];

struct Follower {
    context: Arc<Context>,
    used: Stamps,
    last: Stamps,
    renewed: Option<Instant>,
}

/// Follows the files for as long as somebody listens for facts. Without keys it has nothing to do.
pub(in crate::run) async fn follow(context: Arc<Context>, facts: mpsc::Sender<Event>) {
    let Some(used) = context.certificates.as_ref().map(stamps) else { return };
    let mut follower = Follower { context, used, last: used, renewed: None };
    while !facts.is_closed() {
        // Files may lie on a disk that does not answer, and a key takes a while to be made.
        let Ok(next) = tokio::task::spawn_blocking(move || follower.look()).await else { return };
        follower = next;
        tokio::select! {
            () = tokio::time::sleep(LOOK_EVERY) => {}
            () = facts.closed() => {}
        }
    }
}

impl Follower {
    fn look(mut self) -> Self {
        let Some(certificates) = &self.context.certificates else { return self };
        if self.renewed.is_none_or(|renewed| renewed.elapsed() >= RENEW_EVERY) {
            renew(&certificates.keys);
            self.renewed = Some(Instant::now());
        }
        let now = stamps(certificates);
        // Several files change one after the other: they are read when all is quiet again.
        if now != self.used && now == self.last {
            certificates.reload();
            self.used = now;
        }
        self.last = now;
        self
    }
}

fn stamps(certificates: &Certificates) -> Stamps {
    let Keys { ca_cert, server, peer, .. } = &certificates.keys;
    [ca_cert, &server.cert, &server.key, &peer.cert, &peer.key].map(|path| {
        let file = std::fs::metadata(path).ok()?;
        Some((file.ino(), file.mtime(), file.mtime_nsec(), file.len()))
    })
}

/// Issues anew what is due, where the authority's key is given.
fn renew(keys: &Keys) {
    let Keys { ca_cert, ca_key: Some(key), server, peer, .. } = keys else { return };
    let issuer = match Issuer::load(&AuthorityFiles { certificate: ca_cert.clone(), key: key.clone() }) {
        Ok(issuer) => issuer,
        Err(error) => {
            let error = crate::run::describe::chain(&error);
            return tracing::warn!(error, "certificates cannot be renewed");
        }
    };
    let is_pair =
        |cert: &Utf8PathBuf, key: &Utf8PathBuf| cert.extension() == Some("crt") && *key == cert.with_extension("key");
    let pairs = [server, peer].into_iter().filter(|pair| is_pair(&pair.cert, &pair.key));
    let pairs: Vec<Utf8PathBuf> = pairs.map(|pair| pair.cert.clone()).collect();
    for (file, state) in renew::run(&pairs, &[issuer], Timestamp::now()) {
        match state {
            State::Seen(outcome) if outcome.done.is_empty() => {}
            State::Seen(_) => tracing::info!(%file, "certificate renewed"),
            State::Left { why, .. } => tracing::debug!(%file, why, "certificate not renewed"),
            State::Failed(error) => {
                let error = crate::run::describe::chain(&error);
                tracing::warn!(%file, error, "a certificate cannot be renewed");
            }
        }
    }
}
