//! Writes keys and lists members through the etcd API, in the same way for e2d and the baseline.

use crate::data::next_random;
use crate::interrupt;
use crate::wait::{POLL_INTERVAL, WAIT_TIMEOUT, until};
use anyhow::{Context, Result, bail, ensure};
use e2d_etcd::client::{Client, Consistency, Member, MemberAddress};
use e2d_testkit::{Pace, WriteHistory, Writer, write_key};
use etcd_client::GetOptions;
use std::collections::BTreeSet;
use std::time::{Duration, Instant};
use tokio::task::JoinSet;

const REQUEST_TIMEOUT: Duration = Duration::from_secs(2);
/// Key prefix of the incompressible data set.
const DATA_PREFIX: &str = "bench/data/";
/// Size of each value in that data set.
const VALUE_BYTES: usize = 64 << 10;
/// Maximum number of concurrent puts.
const CONCURRENCY: usize = 8;

/// Returns a client for the member at `address`. It connects on first use.
pub(crate) async fn client(address: &str) -> Result<Client> {
    Ok(Client::new(MemberAddress::Tcp(format!("{address}:2379")), None, None).await?.with_timeout(REQUEST_TIMEOUT))
}

/// Puts one key and returns the revision.
pub(crate) async fn put(client: &Client, key: String, value: Vec<u8>) -> Result<i64> {
    let mut raw = client.raw();
    let answer =
        tokio::time::timeout(WAIT_TIMEOUT, raw.put(key, value, None)).await.context("no answer to a write")??;
    Ok(answer.header().context("an answer without a revision")?.revision())
}

/// Waits until the member accepts a write, and then starts an open-loop writer. `generate` maps a write's number to its
/// key and value.
pub(crate) async fn start_writer(
    address: &str,
    interval: Duration,
    generate: impl Fn(u64) -> (String, String) + Send + 'static,
) -> Result<Writer> {
    let ready = client(address).await?;
    until("a write", async || put(&ready, "bench/ready".into(), vec![1]).await).await?;
    let address = address.to_owned();
    let pace = Pace::Concurrent { interval, timeout: WAIT_TIMEOUT };
    Writer::start(None, &WriteHistory::default(), pace, async move || {
        let client = client(&address).await?;
        Ok(async move |number: u64| {
            let (key, value) = generate(number);
            put(&client, key, value.into()).await
        })
    })
}

/// Returns a generator of small key-value pairs, whose keys are `prefix` followed by the write's number.
pub(crate) fn numbered(prefix: String) -> impl Fn(u64) -> (String, String) {
    move |number| (write_key(&prefix, number), "0123456789abcdef".to_owned())
}

/// Lists the keys with this prefix.
pub(crate) async fn keys(address: &str, prefix: &str) -> Result<Vec<Vec<u8>>> {
    let client = client(address).await?;
    let options = GetOptions::new().with_prefix().with_keys_only();
    let (answer, _) = until("the keys", async || Ok(client.raw().get(prefix, Some(options.clone())).await?)).await?;
    Ok(answer.kvs().iter().map(|found| found.key().to_vec()).collect())
}

/// Retries a write on all members concurrently, and returns the time of the first acknowledgement.
pub(crate) async fn first_write(addresses: &[String]) -> Result<Instant> {
    let mut tries = JoinSet::new();
    for address in addresses {
        let address = address.clone();
        tries.spawn(async move {
            let client = client(&address).await?;
            let deadline = Instant::now() + WAIT_TIMEOUT;
            loop {
                interrupt::check()?;
                match put(&client, "bench/first".into(), b"1".to_vec()).await {
                    Ok(_) => return Ok(Instant::now()),
                    Err(error) if Instant::now() >= deadline => return Err(error.context("no member accepted a write")),
                    Err(_) => tokio::time::sleep(POLL_INTERVAL).await,
                }
            }
        });
    }
    let first = tries.join_next().await.context("no members")?;
    first?
}

/// Writes the data set: `megabytes` in values of 64 KiB that do not compress.
pub(crate) async fn load(address: &str, megabytes: u64) -> Result<()> {
    let client = client(address).await?;
    let values = (megabytes * 1_000_000).div_ceil(VALUE_BYTES as u64);
    let mut state = 0x9e37_79b9_7f4a_7c15_u64;
    let mut writes = JoinSet::new();
    for n in 0..values {
        let value = (0..VALUE_BYTES / 8).flat_map(|_| next_random(&mut state).to_le_bytes()).collect();
        if writes.len() == CONCURRENCY {
            writes.join_next().await.context("no writes")???;
        }
        let client = client.clone();
        writes.spawn(async move { put(&client, format!("{DATA_PREFIX}{n:06}"), value).await });
    }
    while let Some(write) = writes.join_next().await {
        write??;
    }
    Ok(())
}

/// Returns the IDs of the voters that have started at least once.
pub(crate) fn voters(members: &[Member]) -> BTreeSet<u64> {
    members.iter().filter(|member| !member.learner && !member.name.is_empty()).map(|member| member.id.0).collect()
}

/// A cluster in which every member is a voter, serves linearizable reads, and reports the same cluster ID and leader.
pub(crate) struct HealthyCluster {
    /// Member IDs.
    pub(crate) voters: BTreeSet<u64>,
    /// The number of the leader's machine.
    pub(crate) leader: u8,
    /// The revision that the last queried member reported.
    pub(crate) revision: i64,
}

/// Queries each member once. Fails with the reason if the cluster is not healthy.
pub(crate) async fn check_health(addresses: &[(u8, String)]) -> Result<HealthyCluster> {
    let mut clusters = BTreeSet::new();
    let mut leaders = BTreeSet::new();
    let mut ids = Vec::new();
    let mut all = BTreeSet::new();
    let mut revision = 0;
    for (n, address) in addresses {
        let client = client(address).await?;
        let status = client.status().await?;
        revision = client.revision(Consistency::Linearizable).await?.0;
        let members = client.members(Consistency::Linearizable).await?;
        ensure!(members.len() == addresses.len(), "{} members", members.len());
        clusters.insert(status.cluster);
        leaders.insert(status.leader.context("no leader")?);
        ids.push((status.member, *n));
        all.insert(voters(&members));
    }
    ensure!(clusters.len() == 1, "more than one cluster: {clusters:?}");
    ensure!(leaders.len() == 1 && all.len() == 1, "members do not agree yet");
    let (Some(voters), Some(leader)) = (all.pop_first(), leaders.pop_first()) else { bail!("no member answered") };
    ensure!(voters.len() == addresses.len(), "{} voters", voters.len());
    let leader = ids.iter().find(|(id, _)| *id == leader).context("the leader is on none of the asked machines")?.1;
    Ok(HealthyCluster { voters, leader, revision })
}
