//! Opens the old versions of a backup store, and the probes of its protection. Only a bucket has either.

use super::{bucket, cloud};
use crate::config::store::Location;
use crate::config::{SiteConfig, StoreAccess};
use e2d_backup::store::Store;
use e2d_versions::{AsOf, AsOfError, Probes, Versions};
use jiff::Timestamp;
use std::sync::Arc;

#[derive(Debug, thiserror::Error)]
pub enum ViewError {
    #[error("{0} keeps no old versions; only a bucket with versioning does")]
    NotABucket(Location),
    #[error(transparent)]
    AsOf(#[from] AsOfError),
}

pub(crate) fn open(access: &StoreAccess) -> Result<Arc<dyn Versions>, ViewError> {
    match &access.url {
        Location::S3(name) => Ok(Arc::new(bucket(access, name))),
        Location::Cloud(url) => Ok(Arc::new(cloud(access, url))),
        other => Err(ViewError::NotABucket(other.clone())),
    }
}

pub fn of_site(site: &SiteConfig) -> Result<Arc<dyn Versions>, ViewError> {
    open(&site.store_access())
}

pub(crate) fn probes(access: &StoreAccess) -> Option<Arc<dyn Probes>> {
    match &access.url {
        Location::S3(name) => Some(Arc::new(bucket(access, name))),
        Location::Cloud(url) => Some(Arc::new(cloud(access, url))),
        Location::None | Location::Directory(_) => None,
    }
}

/// Returns the store as it was at a time. Fails unless it had a lineage object then.
pub async fn view(versions: Arc<dyn Versions>, time: Timestamp, warn: fn(&str)) -> Result<Arc<dyn Store>, ViewError> {
    let view = AsOf::new(versions, time, warn);
    view.check(Timestamp::now()).await?;
    Ok(Arc::new(view))
}
