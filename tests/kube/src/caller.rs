//! A client that writes to the API continuously and records the gaps between successful writes.

use crate::Laptop;
use anyhow::{Result, ensure};
use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::{Api, Patch, PatchParams};
use kube::config::{KubeConfigOptions, Kubeconfig};
use kube::{Client, Config};
use serde_json::json;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

/// How often it writes.
const EVERY: Duration = Duration::from_millis(50);
/// How long it waits for an answer.
const PATIENCE: Duration = Duration::from_secs(2);

/// It writes for as long as the test runs.
pub struct Caller(Arc<Mutex<Gaps>>);

struct Gaps {
    /// When the last write that was taken was begun.
    last: Instant,
    longest: Duration,
    writes: u64,
}

impl Caller {
    /// Begins to write.
    ///
    /// # Errors
    ///
    /// There is no kubeconfig, or no way into the laptop's network.
    pub fn start(laptop: &Laptop) -> Result<Self> {
        let kubeconfig = Kubeconfig::read_from(laptop.place().kubeconfig())?;
        let gaps = Arc::new(Mutex::new(Gaps { last: Instant::now(), longest: Duration::ZERO, writes: 0 }));
        let shared = Arc::clone(&gaps);
        laptop.run_inside(move || {
            tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(async {
                let config = Config::from_custom_kubeconfig(kubeconfig, &KubeConfigOptions::default()).await?;
                for turn in 0_u64.. {
                    let begun = Instant::now();
                    if write(&config, turn).await.is_ok() {
                        let mut gaps = shared.lock().unwrap_or_else(PoisonError::into_inner);
                        let gap = begun.duration_since(gaps.last);
                        *gaps = Gaps { last: begun, longest: gaps.longest.max(gap), writes: gaps.writes + 1 };
                    }
                    tokio::time::sleep(EVERY).await;
                }
                Ok(())
            })
        })?;
        Ok(Self(gaps))
    }

    /// The longest time between two writes that were taken, since this was asked last.
    #[must_use]
    pub fn longest_gap(&self) -> Duration {
        let mut gaps = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        std::mem::take(&mut gaps.longest)
    }

    /// Whether a write that began after `moment` was taken.
    ///
    /// # Errors
    ///
    /// Not yet.
    pub fn has_written_since(&self, moment: Instant) -> Result<()> {
        let gaps = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        ensure!(gaps.last > moment, "the last of {} writes began {:?} ago", gaps.writes, gaps.last.elapsed());
        Ok(())
    }
}

/// Writes on a connection of its own: one that is held would hang with its server.
async fn write(config: &Config, turn: u64) -> Result<()> {
    let maps: Api<ConfigMap> = Api::default_namespaced(Client::try_from(config.clone())?);
    let map = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "turn"}, "data": {"turn": turn.to_string()}});
    let how = PatchParams::apply("caller").force();
    tokio::time::timeout(PATIENCE, maps.patch("turn", &how, &Patch::Apply(map))).await??;
    Ok(())
}
