//! A cluster domain, and conversions between absolute and zone-relative names.

use hickory_server::proto::ProtoError;
use hickory_server::proto::rr::Name;
use std::str::FromStr;

/// A cluster domain such as `cluster.local`, the parent of one `node` and one `service` zone.
#[derive(Clone, Debug)]
pub struct Domain {
    pub(crate) nodes: Name,
    pub(crate) services: Name,
    /// The name that the `kubernetes` plugin resolves to the cluster's DNS Service, which serves these zones on port
    /// 53.
    pub(crate) name_server: Name,
    pub(crate) mailbox: Name,
}

/// The text is not a DNS name, or is too long to have subdomains.
#[derive(Debug, thiserror::Error)]
#[error("expected a DNS domain such as cluster.local: {0}")]
pub struct InvalidDomain(ProtoError);

impl FromStr for Domain {
    type Err = InvalidDomain;

    fn from_str(text: &str) -> Result<Self, InvalidDomain> {
        let domain = text.strip_suffix('.').unwrap_or(text).to_ascii_lowercase();
        let child = |prefix: &str| Name::from_ascii(format!("{prefix}.{domain}.")).map_err(InvalidDomain);
        Ok(Self {
            nodes: child("node")?,
            services: child("service")?,
            name_server: child("ns.dns")?,
            mailbox: child("hostmaster")?,
        })
    }
}

/// Returns the lowercase labels of `name` below `zone`, or `None` if it is outside the zone.
pub(crate) fn relative(name: &Name, zone: &Name) -> Option<String> {
    let depth = name.iter().len().checked_sub(zone.iter().len())?;
    if !name.iter().skip(depth).zip(zone.iter()).all(|(one, other)| one.eq_ignore_ascii_case(other)) {
        return None;
    }
    let mut text = String::with_capacity(name.len());
    for label in name.iter().take(depth) {
        // A dot inside a label must not match a label boundary.
        text.extend(label.iter().map(|byte| if *byte == b'.' { '?' } else { char::from(byte.to_ascii_lowercase()) }));
        text.push('.');
    }
    text.pop();
    Some(text)
}

/// Returns `None` if the name or one of its labels is too long for DNS.
pub(crate) fn absolute(relative: &str, zone: &Name) -> Option<Name> {
    Name::from_labels(relative.split('.').map(str::as_bytes)).ok()?.append_domain(zone).ok()
}
