//! Follows the chart's tutorial.

use crate::netns::release::{Release, start_cluster};
use anyhow::{Context as _, Result};
use e2d_testkit::manual;

#[test]
fn the_tutorial_recovers_one_lost_volume_and_then_all() -> Result<()> {
    let cluster = start_cluster()?;
    let release = Release::prepare(&cluster, "shop")?;
    let image = release.run("sed -n 's/^image: //p' deploy/helm/e2d/values.yaml")?;

    manual::follow("docs/tutorials/pods.md", |block| release.run(&format!("IMAGE={image}\n{block}")))
        .with_context(|| release.describe())?;
    cluster.finish()
}
