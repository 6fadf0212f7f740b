//! End-to-end tests of e2d in the test cloud. CI runs `smoke`; `cargo xtask test --suite cloud` runs them all.

mod bucket_lifecycle;
mod corruption;
mod discovery;
mod emulator;
mod go_e2d;
mod permissions;
mod refresh;
mod smoke;
mod split_brain;
mod termination;
mod zone_outage;

use anyhow::Result;
use e2d_tests_cloud::{Cluster, GROUP, HookResult, Instance, InstanceState, TERMINATION_HOOK};
use std::process::Output;

/// Standard output followed by standard error.
fn text(output: &Output) -> String {
    String::from_utf8_lossy(&[&output.stdout[..], &output.stderr].concat()).into_owned()
}

fn scale_to_zero(cluster: &Cluster) -> Result<()> {
    cluster.cloud.set_capacity(GROUP, 0)?;
    cluster.cloud.wait_state(&cluster.cloud.instances()?, InstanceState::Terminated)
}

fn wait_terminated_by_hook(cluster: &Cluster, instances: &[Instance]) -> Result<()> {
    let completed = (TERMINATION_HOOK.to_owned(), HookResult::Continue);
    cluster.cloud.wait_until(instances, "termination after the hook", |instance| {
        instance.state == InstanceState::Terminated && instance.hook_results.contains(&completed)
    })
}
