//! Reads the cloud facts from a file or from the deployed stack.

use addons::{Code, Error};
use anyhow::Context as _;
use camino::Utf8Path;
use control_plane_runtime::cluster::{AddonFacts, Cluster, ClusterFile};
use control_plane_runtime::deploy::deployed::{Deployed, Target};
use control_plane_runtime::deploy::discovery;

pub(super) fn from_file(path: &Utf8Path) -> Result<AddonFacts, Error> {
    crate::facts::for_addons(path).map_err(|problem| Error::new(Code::AddonConfigInvalid, problem))
}

pub(super) async fn from_stack(file: &ClusterFile, cluster: &Cluster) -> anyhow::Result<(Target, AddonFacts)> {
    let read = async {
        let target = Target::connect(file.clone(), cluster.clone()).await?;
        let facts = discovery::addon_facts(&Deployed::load(&target).await?).await?;
        anyhow::Ok((target, facts))
    };
    Box::pin(read)
        .await
        .context("failed to read the deployed stack (without one, pass --facts or set `addons.aws: false`)")
}
