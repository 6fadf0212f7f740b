//! Backups on an S3-compatible server that rejects the checksum headers.

use crate::fixture::{Cluster, base_log_gate};
use anyhow::{Result, ensure};
use e2d_testkit::{EtcdVersion, ProxyAction};
use rand::distr::{Alphanumeric, SampleString as _};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

mod slow {
    use super::*;

    #[test]
    fn multipart_snapshot_is_restored_without_checksum_headers() -> Result<()> {
        let mut cluster = Cluster::new("no-checksums", EtcdVersion::V3_6, 1)?;
        let (server, parts) = (cluster.use_s3_store()?, Arc::new(AtomicUsize::new(0)));
        let counter = parts.clone();
        server.set_handler(move |request| {
            let mut names = request.headers().keys().map(|name| name.as_str().to_owned());
            let is_for_object = request.uri().path().trim_matches('/').contains('/');
            if is_for_object && names.any(|name| name.contains("checksum") || name == "x-amz-trailer") {
                return ProxyAction::Respond(400, &[], "<Error><Code>InvalidArgument</Code></Error>");
            }
            counter.fetch_add(usize::from(request.uri().to_string().contains("partNumber")), Ordering::Relaxed);
            ProxyAction::Pass
        });
        cluster.set_env("AWS_REQUEST_CHECKSUM_CALCULATION", "when_required");
        cluster.set_env("AWS_RESPONSE_CHECKSUM_VALIDATION", "when_required");
        cluster.start_all()?;
        cluster.wait_first_snapshot(0)?;
        // These compress to more than the 5 MiB of one part.
        for n in 0..110 {
            cluster
                .etcdctl(0, &["put", &format!("big/{n}"), &Alphanumeric.sample_string(&mut rand::rng(), 120_000)])?;
        }
        cluster.etcdctl(0, &["put", "kept", "1"])?;
        cluster.run_ok(0, &["snapshot", "save"])?;
        ensure!(parts.load(Ordering::Relaxed) >= 2, "the snapshot was not uploaded in parts");

        cluster.destroy(0)?;
        cluster.start_all()?;
        assert_eq!(cluster.value(0, "kept")?, "1");
        cluster.finish(&base_log_gate())
    }
}
