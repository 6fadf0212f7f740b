//! Recognizes that `e2d doctor` is to check an agent, and reads the settings as the agent does.

use super::settings;
use crate::exit::Failure;
use crate::{RunArgs, print_warnings, rpc};
use e2d_runtime::config::{self, InvalidConfigError, RawConfig, SiteConfig, keys};
use e2d_runtime::diagnostics::doctor::{self, Check};
use e2d_runtime::store::agent_store;

/// Runs the agent's checks. Returns `None` if the settings are for `e2d run`.
pub(super) async fn check(args: &RunArgs) -> Result<Option<Vec<Check>>, Failure> {
    let mut given = args.raw_config(false, std::env::vars_os()).read_file().map_err(InvalidConfigError::from)?;
    let Ok(site) = config::parse_site(&given) else { return Ok(None) };

    let has_agent_settings = config::sets_any(&given, keys::agent::own());
    if !is_agent(&given, &site, has_agent_settings).await {
        return Ok(None);
    }

    let status = rpc::try_status(&site.socket()).await;
    let daemon = status.as_ref().ok();
    if let Some(store) = daemon.and_then(|daemon| daemon.store.as_ref())
        && !args.is_store_named()?
    {
        let environment = std::env::vars_os().chain([("E2D_SNAPSHOT_URL".into(), store.url.clone().into())]);
        given = args.raw_config(false, environment).read_file().map_err(InvalidConfigError::from)?;
    }
    let (config, _) = config::parse_agent(&given)?;
    print_warnings(&given);

    let mut checks = daemon.map_or_default(|daemon| settings::compare_agent(&config, daemon));
    checks.extend(Box::pin(doctor::agent::run(&config, has_agent_settings, &status)).await);
    Ok(Some(checks))
}

/// The data directory decides, then the settings, and then the store.
async fn is_agent(given: &RawConfig, site: &SiteConfig, has_agent_settings: bool) -> bool {
    if agent_store::is_data_dir(&site.data_dir) {
        return true;
    }

    let has_etcd_data = site.data_dir.join("member").exists();
    let has_run_settings = config::sets_any(given, keys::all().filter(|key| keys::agent::shared(key).is_none()));
    if has_etcd_data || has_run_settings {
        return false;
    }

    has_agent_settings || agent_store::is_store_of(site).await
}
