//! Progress of downloads and long requests: a bar on a terminal, periodic lines otherwise.

use crate::output::note;
use crate::progress::with_ticks;
use e2d_backup::store::Version;
use e2d_backup::store::{BoxFuture, Condition, Download, Key, Object, Page, Prefix, Span, Store, StoreError};
use e2d_core::state::branches::BranchId;
use e2d_runtime::status::text::duration;
use indicatif::{BinaryBytes, ProgressBar, ProgressStyle};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::{Duration, Instant};
use tokio::io::{AsyncRead, ReadBuf};

const REPORT_INTERVAL: Duration = Duration::from_secs(10);
const BAR: &str = "{wide_bar} {binary_bytes} of {binary_total_bytes}, {binary_bytes_per_sec}, {eta} left";

/// Awaits `work`, periodically calling `report` with the elapsed time.
pub(super) async fn with_progress<T>(work: impl Future<Output = T>, report: impl Fn(&str)) -> T {
    let started = tokio::time::Instant::now();
    with_ticks(REPORT_INTERVAL, Box::pin(work), || report(&duration(started.elapsed().as_secs()))).await
}

/// A backup store that reports download progress on stderr.
#[derive(Debug)]
pub(super) struct ProgressStore(Arc<dyn Store>);

impl ProgressStore {
    pub(super) fn new(store: Arc<dyn Store>) -> Self {
        Self(store)
    }
}

impl Store for ProgressStore {
    fn selected_branch(&self) -> Option<BranchId> {
        self.0.selected_branch()
    }

    fn describe(&self) -> String {
        self.0.describe()
    }

    fn get<'a>(&'a self, key: &'a Key, limit_bytes: usize) -> BoxFuture<'a, Result<Option<Object>, StoreError>> {
        self.0.get(key, limit_bytes)
    }

    fn put<'a>(
        &'a self,
        key: &'a Key,
        bytes: &'a [u8],
        condition: Condition,
    ) -> BoxFuture<'a, Result<Version, StoreError>> {
        self.0.put(key, bytes, condition)
    }

    fn list<'a>(
        &'a self,
        prefix: &'a Prefix,
        after: Option<&'a Key>,
        limit: usize,
    ) -> BoxFuture<'a, Result<Page, StoreError>> {
        self.0.list(prefix, after, limit)
    }

    fn put_stream<'a>(
        &'a self,
        key: &'a Key,
        source: &'a mut (dyn AsyncRead + Send + Unpin),
    ) -> BoxFuture<'a, Result<u64, StoreError>> {
        self.0.put_stream(key, source)
    }

    fn put_sized_stream<'a>(
        &'a self,
        key: &'a Key,
        source: &'a mut (dyn AsyncRead + Send + Unpin),
        expected_bytes: u64,
    ) -> BoxFuture<'a, Result<u64, StoreError>> {
        self.0.put_sized_stream(key, source, expected_bytes)
    }

    fn get_stream<'a>(&'a self, key: &'a Key, span: Span) -> BoxFuture<'a, Result<Option<Download>, StoreError>> {
        Box::pin(async move {
            let opened = self.0.get_stream(key, span).await?;
            Ok(opened.map(|Download { size_bytes, body }| {
                let body = ProgressReader::new(body, span.start_bytes, size_bytes);
                Download { size_bytes, body: Box::new(body) }
            }))
        })
    }

    fn delete<'a>(&'a self, key: &'a Key) -> BoxFuture<'a, Result<(), StoreError>> {
        self.0.delete(key)
    }
}

struct ProgressReader {
    body: Box<dyn AsyncRead + Send + Unpin>,
    bar: ProgressBar,
    reported_at: Instant,
}

impl ProgressReader {
    fn new(body: Box<dyn AsyncRead + Send + Unpin>, start_bytes: u64, size_bytes: u64) -> Self {
        // `indicatif` hides the bar if stderr is not a terminal.
        let bar = ProgressBar::new(size_bytes);
        if let Ok(style) = ProgressStyle::with_template(BAR) {
            bar.set_style(style);
        }
        bar.set_position(start_bytes);
        Self { body, bar, reported_at: Instant::now() }
    }

    fn advance(&mut self, bytes: usize) {
        self.bar.inc(bytes as u64);
        if self.bar.is_hidden() && self.reported_at.elapsed() >= REPORT_INTERVAL {
            self.reported_at = Instant::now();
            let (done, all) = (BinaryBytes(self.bar.position()), BinaryBytes(self.bar.length().unwrap_or_default()));
            note(&format!("downloaded {done} of {all} at {}/s", BinaryBytes(self.bar.per_sec() as u64)));
        }
    }
}

impl AsyncRead for ProgressReader {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<std::io::Result<()>> {
        let before = buffer.filled().len();
        let polled = Pin::new(&mut self.body).poll_read(cx, buffer);
        if let Poll::Ready(Ok(())) = &polled {
            self.advance(buffer.filled().len() - before);
        }
        polled
    }
}

impl Drop for ProgressReader {
    fn drop(&mut self) {
        self.bar.finish_and_clear();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::cell::RefCell;

    #[tokio::test(start_paused = true)]
    async fn slow_work_reports_progress_every_ten_seconds() {
        let reports = RefCell::new(Vec::new());
        let report = |span: &str| reports.borrow_mut().push(span.to_owned());
        with_progress(tokio::time::sleep(Duration::from_secs(9)), report).await;
        assert_eq!(*reports.borrow(), [""; 0]);
        with_progress(tokio::time::sleep(Duration::from_secs(65)), report).await;
        assert_eq!(*reports.borrow(), ["10 s", "20 s", "30 s", "40 s", "50 s", "1 min"]);
    }
}
