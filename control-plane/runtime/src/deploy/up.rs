//! Creates or updates a cluster on AWS.
//!
//! Every run plans from what it finds in the account, so it continues wherever an earlier run stopped. It never
//! replaces an instance: new settings reach running controllers and workers through `roll`.

mod access;
mod addon_checks;
pub mod api_load_balancer;
mod apply;
mod backup_lock;
mod compatibility;
mod desired;
mod diff;
mod exposure;
mod issuer;
mod min_sizes;
mod observe;
mod origin;
mod parameter_tags;
mod plan;
mod platforms;
mod preflight;
mod preview;
mod ready;
mod replica;
mod staging;

pub use access::write_kubeconfigs;
pub use addon_checks::{addon_deletions, check_addon_credentials, validate_addons};
pub use desired::{Options, Request};
pub(crate) use issuer::publish as publish_issuer_keys;
pub use origin::delete_source_nodes;
pub use preview::{detailed as preview, next_steps, worker_steps};
pub use ready::{has_mixed_versions, wait_for_api, wait_for_workers};

use crate::deploy::cloudformation::Layer;
use crate::deploy::operation::Lock;
use crate::support::progress;
use anyhow::Result;
use observe::Survey;

/// Shows the plan, has it confirmed, and creates the bucket that holds the lock. Returns the number of changes made.
pub async fn prepare(request: &Request, confirm: impl FnOnce(&str) -> Result<()>) -> Result<usize> {
    let survey = Survey::checked(request).await?;
    let mut actions = plan::plan(&survey.observed)?;
    progress::line(&preview::summary(request, &survey, &actions));
    if !actions.is_empty() {
        confirm(&format!("Apply these changes to {}?", request.target.describe()))?;
    }
    actions.retain(|action| !survey.observed.has_bucket && action.layer() == Some(Layer::Backups));
    for action in &actions {
        apply::apply(request, &survey, None, action).await?;
    }
    Ok(actions.len())
}

/// Plans again under the lock and applies the result. Returns the number of changes made.
pub async fn converge(request: &Request, lock: &Lock) -> Result<usize> {
    let mut count = 0;
    loop {
        let survey = Survey::take(request).await?;
        let (actions, is_complete) = plan::ready(&survey.observed)?;
        for action in &actions {
            apply::apply(request, &survey, Some(lock), action).await?;
        }
        count += actions.len();
        if is_complete {
            return Ok(count);
        }
    }
}
