//! Backups on an S3-compatible server that rejects the checksum headers.

use crate::orders::calm;
use crate::rig::Cluster;
use anyhow::{Result, ensure};
use e2d_testkit::{EtcdVersion, Fate};
use rand::distr::{Alphanumeric, SampleString as _};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

#[test]
fn multipart_snapshot_is_restored_without_checksum_headers() -> Result<()> {
    let mut cluster = Cluster::new("no-checksums", EtcdVersion::V3_6, 1)?;
    let (server, parts) = (cluster.keep_backups_in_a_bucket()?, Arc::new(AtomicUsize::new(0)));
    let counter = parts.clone();
    server.judge(move |request| {
        let mut names = request.headers().keys().map(|name| name.as_str().to_owned());
        let is_for_object = request.uri().path().trim_matches('/').contains('/');
        if is_for_object && names.any(|name| name.contains("checksum") || name == "x-amz-trailer") {
            return Fate::Answered(400, &[], "<Error><Code>InvalidArgument</Code></Error>");
        }
        counter.fetch_add(usize::from(request.uri().to_string().contains("partNumber")), Ordering::Relaxed);
        Fate::Pass
    });
    cluster.set("AWS_REQUEST_CHECKSUM_CALCULATION", "when_required");
    cluster.set("AWS_RESPONSE_CHECKSUM_VALIDATION", "when_required");
    cluster.serve()?;
    cluster.until(0, "a verified snapshot", |status| status["store"]["verified"] == 1)?;
    // These compress to more than the 8 MiB of one part.
    for n in 0..110 {
        cluster.etcdctl(0, &["put", &format!("big/{n}"), &Alphanumeric.sample_string(&mut rand::rng(), 120_000)])?;
    }
    cluster.etcdctl(0, &["put", "kept", "1"])?;
    cluster.say(0, &["snapshot", "save"])?;
    ensure!(parts.load(Ordering::Relaxed) >= 2, "the snapshot was not uploaded in parts");

    cluster.kill(0)?;
    fs_err::remove_dir_all(cluster.data_dir(0))?;
    cluster.serve()?;
    assert_eq!(cluster.etcdctl(0, &["get", "kept", "--print-value-only"])?.trim(), "1");
    cluster.passed(&calm())
}
