//! Checks that the account can run the cluster, before `up` creates anything.
//!
//! Only a new value is refused. One that is already deployed gets a warning, so that it never blocks another change.

mod free_plan;
mod instance_types;
mod key_pair;
mod network;
mod observe;
mod quotas;
#[cfg(test)]
mod tests;
mod world;

use crate::code::Code;
use crate::deploy::deployed::{Deployed, Target};
use crate::error::Coded;
use anyhow::Result;
use control_plane_stack::{Config, Facts, Features};
use e2d_terminal::exit::Exit;
use world::World;

/// A problem with the cluster file in this account.
struct Finding {
    code: Code,
    /// Starts with the field of the cluster file.
    message: String,
    hint: String,
    is_fatal: bool,
}

impl Finding {
    fn warning(code: Code, message: String, hint: impl Into<String>) -> Self {
        Self { code, message, hint: hint.into(), is_fatal: false }
    }

    fn fatal_if(self, is_fatal: bool) -> Self {
        Self { is_fatal, ..self }
    }
}

/// Refuses what cannot work, and returns warnings about what may not.
pub(super) async fn check(
    target: &Target,
    config: &Config,
    facts: &Facts,
    features: &Features,
    deployed: Option<&Deployed>,
) -> Result<Vec<String>> {
    let world = Box::pin(observe::observe(target, config, facts, features, deployed)).await?;
    Ok(decide(&world)?)
}

fn decide(world: &World) -> Result<Vec<String>, Coded> {
    let checks = [instance_types::check, free_plan::check, key_pair::check, network::check, quotas::check];
    let findings = checks.into_iter().flat_map(|check| check(world));
    let outcomes = findings.map(|Finding { code, message, hint, is_fatal }| {
        if is_fatal {
            Err(code.error(message).hint(hint).exit(Exit::BadConfiguration))
        } else {
            Ok(format!("{code}: {message}; {hint}"))
        }
    });
    outcomes.collect()
}
