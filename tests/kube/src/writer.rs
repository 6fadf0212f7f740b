//! A client that writes to the Kubernetes API continuously and records the gaps between successful writes.

use crate::Laptop;
use anyhow::{Result, ensure};
use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::{Api, Patch, PatchParams};
use kube::config::{KubeConfigOptions, Kubeconfig};
use kube::{Client, Config};
use serde_json::json;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

const WRITE_INTERVAL: Duration = Duration::from_millis(50);
const WRITE_TIMEOUT: Duration = Duration::from_secs(2);

/// A background client that writes until the test ends.
pub struct Writer(Arc<Mutex<Gaps>>);

struct Gaps {
    /// Start time of the last successful write.
    last: Instant,
    longest: Duration,
    writes: u64,
}

impl Writer {
    /// Starts writing. Fails if there is no kubeconfig, or the test's network namespace cannot be entered.
    pub fn start(laptop: &Laptop) -> Result<Self> {
        let kubeconfig = Kubeconfig::read_from(laptop.state_dir().kubeconfig())?;
        let gaps = Arc::new(Mutex::new(Gaps { last: Instant::now(), longest: Duration::ZERO, writes: 0 }));
        let shared = Arc::clone(&gaps);
        laptop.spawn_in_namespace(move || {
            tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(async {
                let config = Config::from_custom_kubeconfig(kubeconfig, &KubeConfigOptions::default()).await?;
                for sequence in 0_u64.. {
                    let start = Instant::now();
                    if write(&config, sequence).await.is_ok() {
                        let mut gaps = shared.lock().unwrap_or_else(PoisonError::into_inner);
                        let gap = start.duration_since(gaps.last);
                        *gaps = Gaps { last: start, longest: gaps.longest.max(gap), writes: gaps.writes + 1 };
                    }
                    tokio::time::sleep(WRITE_INTERVAL).await;
                }
                Ok(())
            })
        })?;
        Ok(Self(gaps))
    }

    /// Returns the longest time between two successful writes since the previous call.
    #[must_use]
    pub fn longest_gap(&self) -> Duration {
        let mut gaps = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        std::mem::take(&mut gaps.longest)
    }

    /// Fails unless a write that started after `moment` has succeeded.
    pub fn has_written_since(&self, moment: Instant) -> Result<()> {
        let gaps = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        ensure!(gaps.last > moment, "the last of {} writes began {:?} ago", gaps.writes, gaps.last.elapsed());
        Ok(())
    }
}

/// Writes on a new connection, because a reused one would hang if its API server hangs.
async fn write(config: &Config, sequence: u64) -> Result<()> {
    let maps: Api<ConfigMap> = Api::default_namespaced(Client::try_from(config.clone())?);
    let map = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "turn"}, "data": {"turn": sequence.to_string()}});
    let params = PatchParams::apply("caller").force();
    tokio::time::timeout(WRITE_TIMEOUT, maps.patch("turn", &params, &Patch::Apply(map))).await??;
    Ok(())
}
