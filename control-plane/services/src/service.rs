//! Service definitions as operators write them, validated while they are parsed.

use crate::check::Check;
use serde::{Deserialize, Deserializer, Serialize, de};
use std::collections::BTreeSet;
use std::fmt;
use std::num::NonZeroU16;

/// The maximum number of services of one advertiser.
pub const MAX_SERVICES: usize = 32;

/// RFC 1035, section 2.3.4.
const MAX_LABEL_BYTES: usize = 63;

/// Why a service definition is invalid.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum ServiceError {
    /// The name is not a DNS label.
    #[error(
        "invalid service name {0:?}: use 1 to {MAX_LABEL_BYTES} lowercase letters, digits and hyphens, with no hyphen \
         at either end"
    )]
    Name(String),
    /// The list is empty.
    #[error("no services are defined")]
    Empty,
    /// The list exceeds [`MAX_SERVICES`].
    #[error("{0} services are defined, but the limit is {MAX_SERVICES} per advertiser")]
    TooMany(usize),
    /// Two entries have the same name and port.
    #[error("service {0} is defined twice with port {1}")]
    Duplicate(Name, NonZeroU16),
}

/// A service name: one lowercase DNS label.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "String")]
pub struct Name(pub(crate) String);

impl TryFrom<String> for Name {
    type Error = ServiceError;

    fn try_from(name: String) -> Result<Self, ServiceError> {
        let is_label = (1..=MAX_LABEL_BYTES).contains(&name.len())
            && name.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-'))
            && name.trim_matches('-') == name;
        if is_label { Ok(Self(name)) } else { Err(ServiceError::Name(name)) }
    }
}

impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// A service that runs on this machine.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Service {
    /// First label of the service's DNS name.
    pub name: Name,
    /// Port in the SRV record.
    #[serde(deserialize_with = "port")]
    pub port: NonZeroU16,
    /// Health check; a TCP connection to the port by default.
    #[serde(default)]
    pub check: Check,
}

fn port<'de, D: Deserializer<'de>>(deserializer: D) -> Result<NonZeroU16, D::Error> {
    NonZeroU16::deserialize(deserializer).map_err(|_| de::Error::custom("`port` must be a number from 1 to 65535"))
}

/// One to [`MAX_SERVICES`] distinct services.
#[derive(Clone, Debug, Deserialize)]
#[serde(try_from = "Vec<Service>")]
pub struct Services(Vec<Service>);

impl Services {
    /// Returns the services in the order of their definition.
    #[must_use]
    pub fn as_slice(&self) -> &[Service] {
        &self.0
    }
}

impl TryFrom<Vec<Service>> for Services {
    type Error = ServiceError;

    fn try_from(services: Vec<Service>) -> Result<Self, ServiceError> {
        let mut seen = BTreeSet::new();
        if let Some(duplicate) = services.iter().find(|service| !seen.insert((&service.name, service.port))) {
            return Err(ServiceError::Duplicate(duplicate.name.clone(), duplicate.port));
        }
        match services.len() {
            0 => Err(ServiceError::Empty),
            1..=MAX_SERVICES => Ok(Self(services)),
            count => Err(ServiceError::TooMany(count)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_is_one_lowercase_dns_label() {
        for name in ["a", "3scale", "my-db-2", &"a".repeat(63)] {
            assert_eq!(Name::try_from(name.to_owned()).unwrap().to_string(), name);
        }
        for name in ["", "-a", "a-", "a.b", "_db", "DB", "a b", "*", "é", "a\n", &"a".repeat(64)] {
            assert_eq!(Name::try_from(name.to_owned()), Err(ServiceError::Name(name.into())));
        }
    }
}
