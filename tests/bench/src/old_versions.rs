//! T22: what reading a bucket's old versions costs, in a restore and in a bootstrap.

mod bootstrap;
mod restore;

use crate::machines::Binaries;
use crate::record::Record;
use crate::run::Run;
use crate::supervised::{Store, Supervised};
use anyhow::{Context, Result};
use e2d_testkit::{LogGate, Network, Proxy, Scratch, ServerKind, StoreServer};
use std::time::Duration;

const LATENCY: Duration = Duration::from_millis(50);

pub(crate) async fn measure(run: &Run, record: &mut Record, is_trial: bool) -> Result<()> {
    let previous = run.previous.as_ref().context("T22 needs --previous, the e2d binary of the previous release")?;

    record.what = "The bucket is on MinIO, with versioning, behind a proxy that delays each request by 50 ms. \
        Restore: an agent's store gets a day of generated deltas (86,400) and lease versions (7,200) after its \
        snapshot, and `e2d restore --into` is timed. Then every object is deleted, and the same command is timed with \
        `--as-of`. MinIO lists a large directory far more slowly than S3, so the proxy caches the listings during a \
        first run, which has its own row. Bootstrap: one node starts with an unused prefix, and the longest chain of \
        requests that follow each other is counted until its first write."
        .into();
    record.goal =
        "restore as of a time ≤ 1.5 × a plain one, in ≤ 128 MB; bootstrap ≤ 2 more requests in sequence".into();
    record.data_set =
        format!("{} MB of {}, and one small write a second", restore::MEGABYTES, crate::data::DESCRIPTION);
    record.checked = "etcd serves every object and the last write from both restores".into();
    record.command = format!("{} --previous PATH", record.command);

    let (scratch, hub) = (Scratch::new("bench-minio")?, run.network.node(Network::HUB));
    let server = StoreServer::start(ServerKind::Minio, &scratch, Some(hub))?;
    server.enable_versioning()?;
    let bucket = Bucket { proxy: Proxy::start(server.address(), Some(hub))?, server };

    Box::pin(bootstrap::measure(run, &bucket, previous, record)).await?;
    Box::pin(restore::measure(run, &bucket, record, is_trial)).await?;

    drop(bucket);
    scratch.passed(&LogGate::new())
}

struct Bucket {
    server: StoreServer,
    proxy: Proxy,
}

impl Bucket {
    /// Returns one machine whose commands reach a prefix of this bucket through the proxy.
    fn machine<'a>(&self, run: &'a Run, binaries: &'a Binaries, prefix: &str) -> Result<Supervised<'a>> {
        let mut cluster = Supervised::with_size(1, &run.network, binaries, Store::Disabled, &["--drill-interval=0"])?;

        let variables = &mut cluster.machines.environment;
        variables.extend(self.server.environment_at(&self.proxy.endpoint()));
        variables.push(("E2D_SNAPSHOT_URL", format!("{}{prefix}/", self.server.url())));
        variables.push(("AWS_EC2_METADATA_DISABLED", "true".into()));
        Ok(cluster)
    }
}
