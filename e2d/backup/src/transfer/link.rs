//! Shares the network between large transfers and the small requests that must not wait for them.

use bytes::Bytes;
use futures_util::{Stream, StreamExt as _, stream};
use std::convert::Infallible;
use std::num::NonZeroU64;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Mutex, MutexGuard, RwLock, RwLockWriteGuard};
use tokio::time::{Instant, sleep, sleep_until};

/// A small request that has taken this long pauses the transfers.
const OVERDUE: Duration = Duration::from_millis(500);
const MAX_PAUSE: Duration = Duration::from_secs(2);
/// An upload can pause after each piece of this size.
const PIECE_BYTES: usize = 64 << 10;
/// How far an upload may fall behind its limit and still catch up. Timers fire late.
const MAX_ARREARS: Duration = Duration::from_millis(50);

/// One store's use of a network link. Clones share the link.
#[derive(Clone, Debug, Default)]
pub struct Link {
    shared: Arc<Shared>,
    /// In bytes per second.
    upload_limit: Option<NonZeroU64>,
    is_background: bool,
}

#[derive(Debug, Default)]
struct Shared {
    /// A pause holds this for writing.
    gate: RwLock<()>,
    /// The earliest start of the next pause. A pause holds this too.
    next_pause: Mutex<Option<Instant>>,
    /// When the upload limit allows the next piece.
    next_piece: Mutex<Option<Instant>>,
}

/// Transfers run for at least as long as they were paused, so that a slow store does not stop them.
struct Pause<'a> {
    began: Instant,
    next: MutexGuard<'a, Option<Instant>>,
    _gate: RwLockWriteGuard<'a, ()>,
}

impl Drop for Pause<'_> {
    fn drop(&mut self) {
        *self.next = Some(Instant::now() + self.began.elapsed());
    }
}

impl Link {
    /// Limits the large uploads on this link, in bytes per second.
    #[must_use]
    pub fn with_upload_limit(self, upload_limit: Option<NonZeroU64>) -> Self {
        Self { upload_limit, ..self }
    }

    /// Returns the link for a store whose small requests can wait, such as a replica.
    #[must_use]
    pub fn in_background(self) -> Self {
        Self { is_background: true, ..self }
    }

    /// Runs a small request, and pauses the transfers while it is overdue.
    pub async fn prioritize<T>(&self, request: impl Future<Output = T>) -> T {
        tokio::select! {
            biased;
            response = request => response,
            never = self.pause_when_overdue(), if !self.is_background => match never {},
        }
    }

    async fn pause_when_overdue(&self) -> Infallible {
        sleep(OVERDUE).await;

        loop {
            let next_pause = self.shared.next_pause.lock().await;
            if let Some(earliest) = *next_pause {
                sleep_until(earliest).await;
            }

            let gate = self.shared.gate.write().await;
            let _pause = Pause { began: Instant::now(), next: next_pause, _gate: gate };
            sleep(MAX_PAUSE).await;
        }
    }

    /// Waits while the transfers are paused.
    pub(super) async fn yield_to_small_requests(&self) {
        drop(self.shared.gate.read().await);
    }

    /// Returns the body of a large upload in pieces, each when the link allows it.
    pub fn pace<E, S: Stream<Item = Result<Bytes, E>>>(
        &self,
        body: S,
    ) -> impl Stream<Item = Result<Bytes, E>> + use<E, S> {
        let link = self.clone();

        body.flat_map(|chunk| stream::iter(pieces(chunk))).then(move |piece| {
            let link = link.clone();
            async move {
                link.wait_for_turn(piece.as_ref().map_or(0, Bytes::len)).await;
                piece
            }
        })
    }

    async fn wait_for_turn(&self, bytes: usize) {
        if let Some(limit) = self.upload_limit {
            let mut next_piece = self.shared.next_piece.lock().await;
            let now = Instant::now();
            let due = next_piece.filter(|due| *due + MAX_ARREARS > now).unwrap_or(now);

            sleep_until(due).await;
            *next_piece = Some(due + Duration::from_secs_f64(bytes as f64 / limit.get() as f64));
        }

        self.yield_to_small_requests().await;
    }
}

fn pieces<E>(chunk: Result<Bytes, E>) -> Vec<Result<Bytes, E>> {
    match chunk {
        Ok(bytes) => bytes.chunks(PIECE_BYTES).map(|piece| Ok(bytes.slice_ref(piece))).collect(),
        Err(error) => vec![Err(error)],
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MIB: usize = 1 << 20;
    /// 160 pieces.
    const UPLOAD_BYTES: usize = 10 * MIB;
    const PIECE_TIME: Duration = Duration::from_millis(100);

    /// Returns how long an upload takes on a connection that needs `piece_time` for each piece.
    async fn upload(link: &Link, piece_time: Duration) -> Duration {
        let started = Instant::now();
        let body = stream::iter([Ok::<_, Infallible>(Bytes::from(vec![0; UPLOAD_BYTES]))]);

        let sizes = link.pace(body).then(|piece| async move {
            sleep(piece_time).await;
            piece.unwrap().len()
        });
        assert_eq!(sizes.collect::<Vec<_>>().await.iter().sum::<usize>(), UPLOAD_BYTES);
        started.elapsed()
    }

    async fn upload_beside_request(link: &Link, request_time: Duration) -> Duration {
        let (elapsed, ()) = tokio::join!(upload(link, PIECE_TIME), link.prioritize(sleep(request_time)));
        elapsed
    }

    #[tokio::test(start_paused = true)]
    async fn all_uploads_share_the_limit() {
        let link = Link::default().with_upload_limit(NonZeroU64::new(MIB as u64));
        let replica = link.clone().in_background();

        let (one, other) = tokio::join!(upload(&link, Duration::ZERO), upload(&replica, Duration::ZERO));

        let elapsed = one.max(other);
        assert!(elapsed.abs_diff(Duration::from_secs(20)) <= PIECE_TIME, "{elapsed:?}");
    }

    #[tokio::test(start_paused = true)]
    async fn an_upload_pauses_only_while_a_small_request_is_overdue() {
        let link = Link::default();
        let undisturbed = upload(&link, PIECE_TIME).await;

        assert_eq!(upload_beside_request(&link, OVERDUE).await, undisturbed);

        let delay = upload_beside_request(&link, OVERDUE + Duration::from_secs(1)).await.saturating_sub(undisturbed);
        assert!(delay.abs_diff(Duration::from_secs(1)) <= PIECE_TIME, "{delay:?}");
    }

    #[tokio::test(start_paused = true)]
    async fn a_request_that_hangs_leaves_an_upload_half_of_the_time() {
        let link = Link::default();
        let undisturbed = upload(&link, PIECE_TIME).await;

        let elapsed = upload_beside_request(&link, Duration::from_hours(1)).await;

        assert!(elapsed.abs_diff(2 * undisturbed) <= MAX_PAUSE, "{elapsed:?}");
    }

    #[tokio::test(start_paused = true)]
    async fn a_background_request_pauses_nothing() {
        let link = Link::default().in_background();
        let undisturbed = upload(&link, PIECE_TIME).await;

        assert_eq!(upload_beside_request(&link, Duration::from_hours(1)).await, undisturbed);
    }
}
