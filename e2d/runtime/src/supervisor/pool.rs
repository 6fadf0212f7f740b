//! Selects the gossip keys for the configured pool, as [`e2d_core::protocol::pool`] decides.

use super::context::Context;
use crate::code::Code;
use camino::Utf8PathBuf;
use e2d_core::observe::World;
use e2d_core::protocol::pool::{self, Switch};
use e2d_etcd::durable;
use e2d_gossip::{KeyError, Keyring};
use std::io;

/// Exists in the state directory from a start without a pool until the node has switched to one.
const MARKER: &str = "no-gossip-pool";

pub(super) struct Pool {
    label: Option<String>,
    marker: Utf8PathBuf,
    switch: Switch,
    /// Whether the node is configured with a pool that it did not have at its last start.
    is_new: bool,
}

impl Pool {
    pub(super) fn open(context: &Context) -> Self {
        let label = context.config.network.gossip_pool().map(str::to_owned);
        let marker = context.state_dir.join(MARKER);
        if label.is_none() && !marker.exists() {
            log_failure(durable::write(&marker, b""));
        }

        let is_new = label.is_some() && marker.exists();
        Self { label, marker, switch: Switch::Now, is_new }
    }

    /// Returns whether the keys have changed.
    pub(super) fn update(&mut self, world: &mut World) -> bool {
        if !self.is_new {
            return false;
        }

        let switch = pool::switch(world);
        if switch == Switch::Now {
            tracing::info!(pool = self.label, "switched to the gossip pool");
            self.is_new = false;
            log_failure(tokio::task::block_in_place(|| durable::remove(&self.marker)));
        }

        world.local_details_mut().awaits_pool = self.is_new;
        std::mem::replace(&mut self.switch, switch) != self.switch
    }

    /// `plain` has the keys of a node without a pool.
    pub(super) fn keys(&self, plain: Keyring) -> Result<Keyring, KeyError> {
        let Some(label) = &self.label else { return Ok(plain) };
        let pooled = plain.in_pool(label)?;

        Ok(match self.switch {
            Switch::Later { sends_in_pool: true, .. } => pooled.also_reading(&plain),
            Switch::Later { .. } => plain.also_reading(&pooled),
            _ => pooled,
        })
    }

    pub(super) fn advice(&self) -> Option<String> {
        let Switch::Later { lacking, .. } = &self.switch else { return None };
        let nodes: Vec<String> = lacking.iter().map(|node| format!("node {node}")).collect();
        Some(format!("--gossip-pool takes effect once all members run with it; waiting for {}", nodes.join(", ")))
    }
}

fn log_failure(result: io::Result<()>) {
    if let Err(error) = result {
        tracing::warn!(%error, reason = %Code::LocalWriteFailed, "failed to record the gossip pool");
    }
}
