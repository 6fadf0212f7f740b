//! Generates a Kubernetes-like keyspace.
//!
//! Objects share a template and differ in names, IDs, digests and a certificate, so they compress 5:1 like real
//! backups. Each is derived from its number, so restored data can be verified byte for byte.

use crate::member;
use crate::wait::{WAIT_TIMEOUT, until};
use anyhow::{Context, Result, ensure};
use e2d_etcd::client::Client;
use etcd_client::{GetOptions, Txn, TxnOp};
use std::fmt::Write as _;
use std::sync::LazyLock;
use tokio::task::JoinSet;

/// Description of the data set, for the benchmark results.
pub(crate) const DESCRIPTION: &str = "Kubernetes-like 5 kB objects that compress 5:1 with zstd -1";
/// Object template. `%` is replaced by 16 random hex digits, and `#` by a random number below 500.
const TEMPLATE: &str = include_str!("../data/object.json");
const KEY_PREFIX: &str = "/registry/pods/";
/// Objects per request, which keeps a request under 1 MB.
const BATCH_SIZE: u64 = 100;
/// Maximum number of concurrent requests.
const CONCURRENCY: usize = 8;
/// Number of batches written between two checks of the database size.
const BATCHES_PER_SIZE_CHECK: u64 = 40;

/// A data set of the objects numbered `0..objects`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Data {
    pub(crate) objects: u64,
}

impl Data {
    /// Writes objects until the database reaches the given size.
    pub(crate) async fn write(address: &str, megabytes: u64) -> Result<Self> {
        Self::write_values(address, megabytes, value).await
    }

    /// Like `write`, with other values, which [`Self::check`] does not accept.
    pub(crate) async fn write_values(address: &str, megabytes: u64, value: fn(u64) -> String) -> Result<Self> {
        let client = member::client(address).await?;
        let mut objects = 0;
        while client.status().await?.database_bytes < megabytes * 1_000_000 {
            let puts = (0..BATCHES_PER_SIZE_CHECK).map(|call| {
                let first = objects + call * BATCH_SIZE;
                (first..first + BATCH_SIZE).map(|n| (key(n), value(n))).collect()
            });
            put_all(&client, puts).await?;
            objects += BATCHES_PER_SIZE_CHECK * BATCH_SIZE;
        }
        Ok(Self { objects })
    }

    /// Checks that every object is present and unchanged.
    pub(crate) async fn check(self, address: &str) -> Result<()> {
        let client = member::client(address).await?;
        let mut reads = JoinSet::new();
        for first in (0..self.objects).step_by(BATCH_SIZE as usize) {
            if reads.len() == CONCURRENCY {
                reads.join_next().await.context("no reads")???;
            }
            reads.spawn(check_range(client.clone(), first, self.objects.min(first + BATCH_SIZE)));
        }
        while let Some(read) = reads.join_next().await {
            read??;
        }
        let present = count(&client, KEY_PREFIX).await?;
        ensure!(present == self.objects, "{present} objects are present, but {} were written", self.objects);
        Ok(())
    }
}

/// Counts the keys with this prefix.
pub(crate) async fn count(client: &Client, prefix: &str) -> Result<u64> {
    let options = GetOptions::new().with_prefix().with_count_only();
    let (answer, _) = until("a count", async || Ok(client.raw().get(prefix, Some(options.clone())).await?)).await?;
    Ok(answer.count().cast_unsigned())
}

/// Writes each batch in one transaction, several of them concurrently.
pub(crate) async fn put_all(client: &Client, puts: impl Iterator<Item = Vec<(String, String)>>) -> Result<()> {
    let mut writes = JoinSet::new();
    for puts in puts {
        if writes.len() == CONCURRENCY {
            writes.join_next().await.context("no writes")???;
        }
        let mut client = client.raw();
        writes.spawn(async move {
            let puts: Vec<TxnOp> = puts.into_iter().map(|(key, value)| TxnOp::put(key, value, None)).collect();
            let write = tokio::time::timeout(WAIT_TIMEOUT, client.txn(Txn::new().and_then(puts)));
            write.await.context("no answer to a write")?.map(drop).context("a write")
        });
    }
    while let Some(write) = writes.join_next().await {
        write??;
    }
    Ok(())
}

async fn check_range(client: Client, first: u64, end: u64) -> Result<()> {
    let options = GetOptions::new().with_range(key(end));
    let answer = tokio::time::timeout(WAIT_TIMEOUT, client.raw().get(key(first), Some(options))).await??;
    let is_right = |(n, found): (u64, &etcd_client::KeyValue)| {
        found.key() == key(n).as_bytes() && found.value() == value(n).as_bytes()
    };
    let are_right = answer.kvs().len() as u64 == end - first && (first..end).zip(answer.kvs()).all(is_right);
    ensure!(are_right, "objects {first} to {end} are not those that were written");
    Ok(())
}

/// Returns the key of object `n`. Keys sort by number.
pub(crate) fn key(n: u64) -> String {
    format!("{KEY_PREFIX}{n:010}")
}

/// Returns the value of object `n`.
pub(crate) fn value(n: u64) -> String {
    static PARTS: LazyLock<Vec<String>> = LazyLock::new(|| {
        let line: String = TEMPLATE.lines().map(str::trim).collect();
        line.replace(": ", ":").replace(", ", ",").split_inclusive(['%', '#']).map(str::to_owned).collect()
    });
    let mut state = n;
    let mut object = String::with_capacity(2 * TEMPLATE.len());
    for part in &*PARTS {
        // Writing into a string cannot fail.
        let _ = match (part.strip_suffix('%'), part.strip_suffix('#')) {
            (Some(text), _) => write!(object, "{text}{:016x}", next_random(&mut state)),
            (_, Some(text)) => write!(object, "{text}{:03}", next_random(&mut state) % 500),
            _ => write!(object, "{part}"),
        };
    }
    object
}

/// Returns 5 kB of random hex digits, which compress 2:1.
pub(crate) fn hex_value(mut n: u64) -> String {
    (0..320).fold(String::new(), |text, _| text + &format!("{:016x}", next_random(&mut n)))
}

/// Returns the next pseudorandom number (splitmix64).
pub(crate) fn next_random(state: &mut u64) -> u64 {
    *state = state.wrapping_add(0x9e37_79b9_7f4a_7c15);
    let mixed = (*state ^ (*state >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    mixed ^ (mixed >> 31)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn objects_are_distinct_json_of_equal_size() {
        let (one, other) = (value(1), value(2));
        serde_json::from_str::<serde_json::Value>(&one).unwrap();
        assert_eq!((one.len(), value(1)), (other.len(), one.clone()));
        assert!(one != other && one.len() > 4500, "{} bytes", one.len());
    }
}
