//! The advertiser's configuration file.

use crate::secret_store::SecretStoreLocation;
use anyhow::{Context as _, Result, anyhow, bail, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use control_plane_runtime::code::Code;
use control_plane_runtime::support::input::{self, yaml};
use control_plane_services::{ADVERTISER_PORT, Seed, Services, is_unicast};
use e2d_terminal::exit::{Exit, Failure};
use serde::Deserialize;
use std::net::IpAddr;
use std::num::NonZeroU16;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Fields {
    seeds: Vec<Seed>,
    key_file: Option<Utf8PathBuf>,
    secrets: Option<String>,
    address: Option<IpAddr>,
    gossip_port: Option<NonZeroU16>,
    services: Services,
}

pub(super) struct Config {
    pub(super) seeds: Vec<Seed>,
    pub(super) key: KeySource,
    pub(super) address: Option<IpAddr>,
    pub(super) gossip_port: u16,
    pub(super) services: Services,
}

pub(super) enum KeySource {
    File(Utf8PathBuf),
    Store(SecretStoreLocation),
}

impl Config {
    pub(super) fn read(path: &Utf8Path) -> Result<Self, Failure> {
        Self::parse(path).with_context(|| format!("cannot load {path}")).map_err(|error| {
            let hint = "`control-plane advertise --help` shows an example file";
            Failure::boxed(Exit::BadConfiguration, error.into(), Some(hint.into())).reason(Code::InvalidAdvertiseConfig)
        })
    }

    fn parse(path: &Utf8Path) -> Result<Self> {
        let text = input::load(path)?;
        let Fields { seeds, key_file, secrets, address, gossip_port, services } =
            yaml::parse(&text).map_err(|problem| anyhow!(problem))?;
        ensure!(!seeds.is_empty(), "`seeds` is empty; list the cluster's endpoint or its controllers");
        ensure!(address.is_none_or(is_unicast), "`address` must be one that other machines can connect to");
        let directory = path.parent().unwrap_or(path);
        let key = match (key_file, secrets.map(|store| store.parse::<SecretStoreLocation>()).transpose()?) {
            (Some(file), None) => KeySource::File(directory.join(file)),
            (None, Some(SecretStoreLocation::Folder(store))) => {
                KeySource::Store(SecretStoreLocation::Folder(directory.join(store)))
            }
            (None, Some(store)) => KeySource::Store(store),
            _ => bail!("set exactly one of `key_file` and `secrets`"),
        };
        Ok(Self { seeds, key, address, gossip_port: gossip_port.map_or(ADVERTISER_PORT, NonZeroU16::get), services })
    }
}
