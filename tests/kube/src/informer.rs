//! A watch-based cache, like the informers of Kubernetes controllers.

use crate::Laptop;
use anyhow::Result;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::config::{KubeConfigOptions, Kubeconfig};
use kube::runtime::reflector::{self, Store};
use kube::runtime::{WatchStreamExt as _, watcher};
use kube::{Api, Client, Config};
use std::collections::BTreeSet;
use tokio_stream::StreamExt as _;

/// Watches the `ConfigMaps` of the namespace `default` for the rest of the test.
pub struct Informer(Store<ConfigMap>);

impl Informer {
    /// Starts the watch in the laptop's network namespace.
    pub fn start(laptop: &Laptop) -> Result<Self> {
        let kubeconfig = Kubeconfig::read_from(laptop.state_dir().kubeconfig())?;
        let (store, writer) = reflector::store();
        laptop.spawn_in_namespace(move || {
            tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(async {
                let config = Config::from_custom_kubeconfig(kubeconfig, &KubeConfigOptions::default()).await?;
                let maps = Api::<ConfigMap>::namespaced(Client::try_from(config)?, "default");
                let events = watcher(maps, watcher::Config::default()).default_backoff().reflect(writer);
                let mut events = std::pin::pin!(events);
                while events.next().await.is_some() {}
                Ok(())
            })
        })?;
        Ok(Self(store))
    }

    #[must_use]
    pub fn names(&self) -> BTreeSet<String> {
        self.0.state().iter().filter_map(|map| map.metadata.name.clone()).collect()
    }
}
