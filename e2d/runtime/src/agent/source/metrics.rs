//! Reads what only etcd's metrics show. With `--listen-client-http-urls`, the client URL has none.

use super::member::Member;
use super::transport;
use crate::config::agent::{Endpoint, SourceConfig};
use anyhow::{Context as _, Result};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::time::timeout;

const MAX_METRICS_BYTES: u64 = 16 << 20;

/// Returns the member's quota, or 0 if it has none or does not show it. Since 3.6, its status has it.
pub(super) async fn quota_bytes(config: &SourceConfig, member: &Member) -> u64 {
    let quota = async {
        let in_status = member.client.raw().maintenance_client().status().await.ok()?.db_size_quota();
        if in_status != 0 {
            return u64::try_from(in_status).ok();
        }

        let endpoint = config.endpoints.iter().find(|endpoint| endpoint.to_string() == member.endpoint)?;
        read(config, endpoint, "etcd_server_quota_backend_bytes").await.ok()
    };
    timeout(config.dial_timeout, Box::pin(quota)).await.ok().flatten().unwrap_or(0)
}

/// Reads a gauge without labels.
pub(super) async fn read(config: &SourceConfig, endpoint: &Endpoint, name: &str) -> Result<u64> {
    // In HTTP/1.0, the response is not chunked, and ends with the connection.
    let request = format!("GET /metrics HTTP/1.0\r\nHost: {}\r\n\r\n", endpoint.address);
    let mut stream = transport::dial_protocol(config, endpoint, b"http/1.1").await?;
    stream.write_all(request.as_bytes()).await?;
    stream.flush().await?;

    let mut response = Vec::new();
    stream.take(MAX_METRICS_BYTES).read_to_end(&mut response).await?;

    let response = String::from_utf8_lossy(&response);
    let sample = response.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' '));
    let value: f64 = sample.context("the response lacks that metric")?.parse()?;
    Ok(value as u64)
}
