//! Starts `MinIO`, `SeaweedFS` and Garage, each as one node.

use super::{BUCKET, Host};
use crate::{Process, run_command, wait_for};
use anyhow::{Context as _, Result};
use std::time::Duration;

pub(super) const REGION: &str = "us-east-1";
/// In the formats that Garage requires.
pub(super) const KEY: &str = "GK000000000000000000000e2d";
pub(super) const SECRET: &str = "0000000000000000000000000000000000000000000000000000000000000e2d";

const TIMEOUT: Duration = Duration::from_mins(1);

pub(super) fn minio(host: &Host<'_>) -> Result<Process> {
    let mut command = host.part("minio")?;
    command.envs([("MINIO_ROOT_USER", KEY), ("MINIO_ROOT_PASSWORD", SECRET)]);
    command.envs([("MINIO_UPDATE", "off"), ("MINIO_BROWSER", "off"), ("HOME", host.dir.as_str())]);

    let process = host.serve("minio", command.args(["server", "--address", &host.address.to_string(), "data"]))?;
    create_bucket(host)?;
    Ok(process)
}

pub(super) fn seaweedfs(host: &Host<'_>) -> Result<Process> {
    let mut command = host.part("weed")?;
    command.envs([("AWS_ACCESS_KEY_ID", KEY), ("AWS_SECRET_ACCESS_KEY", SECRET)]);
    command.args(["server", "-dir", ".", "-ip", &host.ip(), "-ip.bind", &host.ip()]);
    command.args(["-s3", "-s3.port", &host.port()]);

    // Its components talk through sockets in /tmp that are named after their ports, so those must differ between tests.
    let first_port = 11_000 + std::process::id() % 2000 * 4;
    for (flag, port) in ["master.port", "volume.port", "filer.port", "s3.port.grpc"].into_iter().zip(first_port..) {
        command.arg(format!("-{flag}={port}"));
    }
    command.args(["-master.telemetry=false", "-master.volumeSizeLimitMB=200", "-volume.max=100"]);

    let process = host.scratch.spawn("seaweedfs", &mut command)?;
    create_bucket(host)?;
    Ok(process)
}

pub(super) fn garage(host: &Host<'_>) -> Result<Process> {
    let (ip, address) = (host.ip(), host.address);
    let config = format!(
        "metadata_dir = 'meta'\ndata_dir = 'data'\nreplication_factor = 1\n\
         rpc_bind_addr = '{ip}:3901'\nrpc_public_addr = '{ip}:3901'\nrpc_secret = '{SECRET}'\n\
         [s3_api]\ns3_region = '{REGION}'\napi_bind_addr = '{address}'\n"
    );
    fs_err::write(host.dir.join("garage.toml"), config)?;

    let process = host.serve("garage", host.part("garage")?.args(["-c", "garage.toml", "server"]))?;
    let admin = |line: &str| run_command(host.part("garage")?.args(["-c", "garage.toml"]).args(line.split(' ')));

    let node = admin("node id --quiet")?;
    let (id, _) = node.split_once('@').context("Garage printed no node ID")?;
    admin(&format!("layout assign --zone a --capacity 1G {id}"))?;
    admin("layout apply --version 1")?;
    admin(&format!("bucket create {BUCKET}"))?;
    admin(&format!("key import --yes {KEY} {SECRET}"))?;
    admin(&format!("bucket allow --read --write --owner {BUCKET} --key {KEY}"))?;
    Ok(process)
}

/// A server listens before it is ready for this, and `SeaweedFS` may never finish a request that comes too early.
pub(super) fn create_bucket(host: &Host<'_>) -> Result<()> {
    let mut curl = host.command("curl".into());
    curl.args(["--silent", "--fail-with-body", "--max-time", "5", "--noproxy", "*", "--request", "PUT"]);
    curl.args(["--aws-sigv4", &format!("aws:amz:{REGION}:s3"), "--user", &format!("{KEY}:{SECRET}")]);
    curl.args(["--header", "x-amz-content-sha256: UNSIGNED-PAYLOAD", &format!("http://{}/{BUCKET}", host.address)]);

    wait_for(TIMEOUT, "the bucket's creation", || run_command(&mut curl)).map(drop)
}
