//! A client that creates `ConfigMaps` through each API address in turn, and records the acknowledgements.
//!
//! Each server has at most one write in flight, so a slow one neither blocks the others nor builds up a backlog.

use crate::Account;
use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::{Api, ObjectMeta, PostParams};
use kube::config::{Config, KubeConfigOptions, Kubeconfig};
use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::sync::Arc;
use std::sync::mpsc::{Sender, channel};
use std::time::{Duration, Instant};
use tokio::sync::Mutex;

const INTERVAL: Duration = Duration::from_millis(100);
const WRITE_TIMEOUT: Duration = Duration::from_secs(5);

/// The writes that were acknowledged during an operation.
#[derive(Debug)]
pub struct Writes {
    /// Names of the `ConfigMaps` that were created.
    pub acknowledged: Vec<String>,
    /// The longest time without an acknowledgement.
    pub longest_gap: Duration,
}

impl Account {
    /// Runs `operation` under write load.
    pub fn under_load(&self, operation: impl FnOnce() -> Result<()>) -> Result<Writes> {
        let addresses: Vec<_> = self.controllers()?.iter().map(|instance| instance.address).collect();
        let (kubeconfig, namespace) = (Kubeconfig::read_from(self.kubeconfig())?, self.cloud.client().handle()?);
        let (sender, acks) = channel();
        let (stop, stopped) = tokio::sync::oneshot::channel::<()>();
        let writer = std::thread::spawn(move || {
            namespace.enter()?;
            tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(async {
                tokio::select! {
                    result = write(kubeconfig, &addresses, sender) => result,
                    _ = stopped => Ok(()),
                }
            })
        });
        let first = acks.recv_timeout(e2d_tests_cloud::TIMEOUT).context("no write was acknowledged");
        let first = first.and_then(|first| operation().map(|()| first));
        let end = Instant::now();
        drop(stop);
        writer.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))?;
        let (acknowledged, mut times): (Vec<_>, Vec<_>) = std::iter::once(first?).chain(acks).unzip();
        times.push(end);
        let longest_gap =
            times.windows(2).map(|pair| pair[1].saturating_duration_since(pair[0])).max().unwrap_or_default();
        Ok(Writes { acknowledged, longest_gap })
    }

    /// Fails if an acknowledged write is missing.
    pub fn verify_writes(&self, acknowledged: &[String]) -> Result<()> {
        let stored = self.kubectl(&["get", "configmaps", "--output=name"])?;
        let stored: BTreeSet<_> = stored.lines().filter_map(|line| line.strip_prefix("configmap/")).collect();
        let lost: Vec<_> = acknowledged.iter().filter(|name| !stored.contains(name.as_str())).collect();
        ensure!(
            lost.is_empty(),
            "{} of {} acknowledged writes are lost, first {}",
            lost.len(),
            acknowledged.len(),
            lost[0]
        );
        Ok(())
    }
}

async fn write(kubeconfig: Kubeconfig, addresses: &[Ipv4Addr], acks: Sender<(String, Instant)>) -> Result<()> {
    let mut config = Config::from_custom_kubeconfig(kubeconfig, &KubeConfigOptions::default()).await?;
    (config.proxy_url, config.default_retry, config.connect_timeout) = (None, false, Some(WRITE_TIMEOUT));
    let port = config.cluster_url.port_u16().unwrap_or(443);
    let mut servers = Vec::new();
    for address in addresses {
        config.cluster_url = format!("https://{address}:{port}").parse()?;
        servers.push(Arc::new(Mutex::new(Api::<ConfigMap>::default_namespaced(config.clone().try_into()?))));
    }
    for server in servers.into_iter().cycle() {
        tokio::time::sleep(INTERVAL).await;
        let Ok(server) = server.try_lock_owned() else { continue };
        let (name, acks) = (format!("write-{}", std::time::UNIX_EPOCH.elapsed()?.as_micros()), acks.clone());
        let object = ConfigMap {
            metadata: ObjectMeta { name: Some(name.clone()), ..ObjectMeta::default() },
            ..ConfigMap::default()
        };
        // A write that fails or times out is not recorded, because it may or may not have been committed.
        tokio::spawn(tokio::time::timeout(WRITE_TIMEOUT, async move {
            server.create(&PostParams::default(), &object).await?;
            anyhow::Ok(acks.send((name, Instant::now()))?)
        }));
    }
    Ok(())
}
