//! Loads the pool key and joins the service pool, for `dns` and `advertise`.

use anyhow::{Context as _, Result, ensure};
use camino::Utf8Path;
use control_plane_runtime::code::Code;
use control_plane_runtime::daemons::pool_monitor;
use control_plane_runtime::support::{input, pool_key};
use control_plane_services::{Pool, PoolKey, Seed};
use e2d_pki::Exposure;
use e2d_terminal::exit::{Exit, Failure};
use std::net::SocketAddr;
use std::os::unix::fs::MetadataExt as _;
use zeroize::Zeroizing;

pub(super) fn read_key(path: &Utf8Path) -> Result<PoolKey, Failure> {
    let read = || -> Result<PoolKey> {
        let key = PoolKey::parse(Zeroizing::new(input::load(path)?).as_bytes())?;
        ensure!(Exposure::from_mode(path.metadata()?.mode()) != Exposure::World, "the file is world-accessible");
        Ok(key)
    };
    read().with_context(|| format!("cannot use pool key {}", e2d_support::input::display(path))).map_err(|error| {
        let hint = format!("copy {} from the cluster's secret store, readable only by this user", pool_key::NAME);
        Failure::boxed(Exit::BadConfiguration, error.into(), Some(hint)).reason(Code::InvalidPoolKey)
    })
}

/// Starts gossip at `address`. The seeds are contacted in the background, and may include that address.
pub(super) async fn join(address: SocketAddr, key: &PoolKey, seeds: Vec<Seed>) -> Result<Pool, Failure> {
    let pool = Pool::join(address, key).await.map_err(|error| {
        let hint = format!("check that this machine has address {} and port {} is free", address.ip(), address.port());
        Failure::failed_with_hint(error, hint).reason(Code::PoolListenFailed)
    })?;
    tokio::spawn(pool_monitor::follow_seeds(pool.clone(), seeds));
    tokio::spawn(pool_monitor::report_wrong_keys(pool.clone()));
    Ok(pool)
}
