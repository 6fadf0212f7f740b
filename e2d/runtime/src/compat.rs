//! Released names of methods that have since been renamed. Nothing in this workspace uses them.

use crate::config::address::Listen;
use crate::config::key::{Decl, Default, Key, Sources};
use crate::config::{Config, ConfigError, DraftConfig, InvalidConfigError, RouteError, ValueError};
use std::net::{IpAddr, SocketAddr};

#[doc(hidden)]
impl DraftConfig {
    pub fn settle(
        self,
        default_route: impl FnOnce() -> Result<IpAddr, RouteError>,
    ) -> Result<Config, InvalidConfigError> {
        self.resolve_host(default_route)
    }
}

#[doc(hidden)]
impl ConfigError {
    #[must_use]
    pub fn may_pass(&self) -> bool {
        self.is_transient()
    }
}

#[doc(hidden)]
impl InvalidConfigError {
    #[must_use]
    pub fn may_pass(&self) -> bool {
        self.is_transient()
    }
}

#[doc(hidden)]
impl Listen {
    #[must_use]
    pub fn on(self, host: IpAddr) -> SocketAddr {
        self.resolve(host)
    }
}

#[doc(hidden)]
impl Decl {
    #[must_use]
    pub const fn places(self, sources: Sources) -> Self {
        self.sources(sources)
    }

    #[must_use]
    pub const fn found(self, how: &'static str) -> Self {
        self.derived_default(how)
    }

    #[must_use]
    pub const fn read_by<T>(self, parse: fn(&str) -> Result<T, ValueError>) -> Key<T> {
        self.parse_with(parse)
    }
}

#[doc(hidden)]
impl Default {
    #[must_use]
    pub fn shown(self) -> &'static str {
        self.display_text()
    }
}
