//! Tests of the Azure and GCS stores, against their emulators and against mocks.
#![cfg(test)]

mod emulators;
mod responses;

use anyhow::{Context as _, Result};
use e2d_backup::transfer::Link;
use e2d_cloud::{CloudStore, CloudUrl, Provider};

fn store(url: &str, variables: Vec<(&str, String)>, link: Link) -> Result<CloudStore> {
    let (scheme, location) = url.split_once("://").context("no scheme")?;
    let url = CloudUrl::new(Provider::of_scheme(scheme).context("unknown scheme")?, location)?;

    Ok(CloudStore::new(url, variables.into_iter().collect(), link))
}
