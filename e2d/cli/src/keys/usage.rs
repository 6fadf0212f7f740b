//! `e2d keys usage`: what fills the database.

use super::KeysArgs;
use super::output::Rows;
use crate::exit::Failure;
use crate::output::note;
use clap::Args;
use e2d_backup::database::Change;
use e2d_history::key::{KeyRange, escape};
use e2d_history::sort::{Sorted, Sorter};
use e2d_history::{Detail, Event, History, HistoryError, Point};
use e2d_runtime::status::text::duration;
use indicatif::BinaryBytes;
use jiff::SignedDuration;
use serde_json::json;
use std::ffi::OsString;

/// The period before the latest backup over which writes are counted.
const WINDOW: SignedDuration = SignedDuration::from_hours(1);

#[derive(Debug, Args)]
#[command(after_help = "SIZE counts the keys and values in the latest backup. The rates cover the hour before it. \
    Every write also occupies the database until the next compaction.\n\n\
    Example:\n  e2d keys usage /registry/ --depth 1")]
pub(super) struct UsageArgs {
    /// Count only the keys with this prefix
    #[arg(default_value = "", hide_default_value = true)]
    prefix: OsString,
    /// Number of path components after PREFIX to group by
    #[arg(long, value_name = "N", default_value_t = 2)]
    depth: usize,
}

/// The totals of one prefix.
#[derive(PartialEq, Eq, PartialOrd, Ord, prost::Message)]
struct Usage {
    /// The first sort key: 0 while the totals are added up, and then lower for larger ones.
    #[prost(uint64, tag = "1")]
    rank: u64,
    #[prost(bytes = "vec", tag = "2")]
    prefix: Vec<u8>,
    #[prost(uint64, tag = "3")]
    keys: u64,
    #[prost(uint64, tag = "4")]
    bytes: u64,
    #[prost(uint64, tag = "5")]
    writes: u64,
    #[prost(uint64, tag = "6")]
    written_bytes: u64,
}

impl UsageArgs {
    pub(super) async fn run(&self, args: &KeysArgs, history: &mut History) -> Result<(), Failure> {
        let range = args.range(&self.prefix, true)?;
        let latest = history.point_at(None).await?;
        let (mut totals, seconds) = self.count(history, &range, latest).await?;
        let mut rows = Rows::new(args.output, "prefixes", "       SIZE       KEYS  WRITES/S    WRITTEN/S  PREFIX");
        while let Some(Usage { prefix, keys, bytes, writes, written_bytes, .. }) =
            totals.next().map_err(HistoryError::File)?
        {
            let (prefix, rate) = (escape(&prefix), writes as f64 / seconds as f64);
            let [size, written] = [bytes, written_bytes / seconds].map(|bytes| BinaryBytes(bytes).to_string());
            let name = if prefix.is_empty() { "(no prefix)" } else { &prefix };
            rows.push(
                || format!("{size:>11}  {keys:9}  {rate:8.2}  {written:>11}  {name}"),
                || json!({"prefix": prefix, "keys": keys, "bytes": bytes, "writes": writes, "written_bytes": written_bytes}),
            );
        }
        rows.finish(&json!({"revision": latest.revision, "window_seconds": seconds}))?;
        note(&format!("sizes are from {:.0}, and rates from the {} before", latest.time, duration(seconds)));
        Ok(())
    }

    /// Adds up, per key prefix, the keys and bytes in the `latest` backup and the writes in the `WINDOW` before it.
    ///
    /// Returns the totals, largest first, and the number of seconds (at least 1) over which writes were counted.
    async fn count(
        &self,
        history: &mut History,
        range: &KeyRange,
        latest: Point,
    ) -> Result<(Sorted<Usage>, u64), HistoryError> {
        let size = |change: &Change| change.key.len() as u64 + change.value_bytes;
        let zero_usage = |change: &Change| Usage {
            prefix: group(&change.key, range.start.len(), self.depth).into(),
            ..Usage::default()
        };

        // Collect one record per key and one per write. They are sorted on disk, because they may not fit into memory.
        let mut parts = Sorter::new(&history.scratch);
        let mut state = history.state(latest.revision, range).await?;
        while let Some(put) = state.next()? {
            parts.push(Usage { keys: 1, bytes: size(&put), ..zero_usage(&put) })?;
        }

        // If the window's start cannot be found in the backups, use the available log, timed from its first event.
        let (after, mut start) = match history.point_at(Some(latest.time - WINDOW)).await {
            Ok(point) => (point.revision, Some(latest.time - WINDOW)),
            Err(HistoryError::NotCovered { .. } | HistoryError::Clock { .. }) => (history.log_start().await?, None),
            Err(error) => return Err(error),
        };

        // The callback cannot return an error, so the first one is kept here.
        let mut push_result = Ok(());
        let count_write = |time, event| {
            start.get_or_insert(time);
            if let Event::Change(change, _) = event
                && range.contains(&change.key)
                && push_result.is_ok()
            {
                push_result = parts.push(Usage { writes: 1, written_bytes: size(&change), ..zero_usage(&change) });
            }
        };

        // Read all keys, so that `start` is the log's first event even if that is outside `range`.
        history.log(after, &KeyRange::ALL, Detail::Overview, count_write).await?;
        push_result?;

        // Records of the same prefix are now adjacent. Sum them, and sort again by `rank`, which is descending size.
        let mut parts = parts.finish()?;
        let mut totals = Sorter::new(&history.scratch);
        while let Some(mut total) = parts.next()? {
            while let Some(part) = parts.peek().filter(|part| part.prefix == total.prefix) {
                total.keys += part.keys;
                total.bytes += part.bytes;
                total.writes += part.writes;
                total.written_bytes += part.written_bytes;
                parts.next()?;
            }
            totals.push(Usage { rank: u64::MAX - total.bytes, ..total })?;
        }

        let totals = totals.finish()?;
        let seconds = start.map_or(0, |start| latest.time.duration_since(start).as_secs());
        Ok((totals, seconds.max(1) as u64))
    }
}

/// Returns the first `skip` bytes of a key and up to `depth` further path components, without the last component.
fn group(key: &[u8], skip: usize, depth: usize) -> &[u8] {
    let start = skip + usize::from(key.get(skip) == Some(&b'/'));
    let slashes = (start..key.len()).filter(|index| key[*index] == b'/');
    &key[..slashes.take(depth).last().map_or(start, |slash| slash + 1)]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_are_grouped_by_the_components_after_the_prefix() {
        for (key, prefix, expected) in [
            ("/a/b/c/d", "", "/a/b/"),
            ("/a/b/c/d/e", "/a", "/a/b/c/"),
            ("/a/b", "", "/a/"),
            ("a/b/c", "", "a/b/"),
            ("a", "", ""),
        ] {
            assert_eq!(group(key.as_bytes(), prefix.len(), 2), expected.as_bytes(), "{key}");
        }
    }
}
