//! Subject alternative names (SANs): DNS names and IP addresses.
//!
//! Names are validated and normalized when parsed, so equal hosts compare equal and sets have no duplicates. There
//! are no DNS lookups.

use serde::{Serialize, Serializer};
use std::collections::BTreeSet;
use std::fmt;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::str::FromStr;

/// The maximum length of a DNS name in characters, without the trailing dot (RFC 1035, section 2.3.4).
const MAX_DNS_NAME_LENGTH: usize = 253;
const MAX_LABEL_LENGTH: usize = 63;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Host {
    /// A lowercase DNS name without the trailing dot. Its first label may be `*`.
    Dns(String),
    /// An IP address. IPv4-mapped IPv6 addresses are normalized to IPv4.
    Ip(IpAddr),
}

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum HostError {
    #[error("{0:?} is neither a DNS name nor an IP address{advice}", advice = what_to_write(.0))]
    Invalid(String),
    /// A SAN cannot contain a port.
    #[error("{0:?} includes a port; specify only the host")]
    Port(String),
    /// `0.0.0.0` or `::`, which are listen addresses and do not identify a host.
    #[error("{0} is a wildcard address; specify the host's own address")]
    Unspecified(IpAddr),
}

impl Host {
    /// Returns `localhost`, `127.0.0.1` and `::1`, which every server certificate includes.
    #[must_use]
    pub fn loopback() -> [Self; 3] {
        [Self::Dns("localhost".into()), Self::Ip(Ipv4Addr::LOCALHOST.into()), Self::Ip(Ipv6Addr::LOCALHOST.into())]
    }

    /// Parses a comma-separated list, as given to `--hosts`. Ignores surrounding whitespace and empty entries. IPv6
    /// addresses may be in brackets.
    pub fn parse_list(text: &str) -> Result<BTreeSet<Self>, HostError> {
        text.split(',').map(str::trim).filter(|part| !part.is_empty()).map(str::parse).collect()
    }
}

impl FromStr for Host {
    type Err = HostError;

    fn from_str(text: &str) -> Result<Self, HostError> {
        let bare = text.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')).unwrap_or(text);
        if let Ok(address) = bare.parse::<IpAddr>() {
            let address = address.to_canonical();
            return if address.is_unspecified() { Err(HostError::Unspecified(address)) } else { Ok(Self::Ip(address)) };
        }
        let name = text.strip_suffix('.').unwrap_or(text).to_ascii_lowercase();
        if is_dns_name(&name) {
            return Ok(Self::Dns(name));
        }
        let port = text.rsplit_once(':').is_some_and(|(host, port)| !host.is_empty() && port.parse::<u16>().is_ok());
        let is_url = text.contains("://");
        Err(if port && !is_url { HostError::Port(text.into()) } else { HostError::Invalid(text.into()) })
    }
}

/// Returns what to append to the error for a URL or a CIDR block.
fn what_to_write(text: &str) -> String {
    if let Some((_, rest)) = text.split_once("://") {
        let authority = rest.split('/').next().unwrap_or_default();
        let without_port = authority.rsplit_once(':').map_or(authority, |(host, _)| host);
        let host = authority.parse::<Host>().or_else(|_| without_port.parse::<Host>());
        let example = host.ok().map_or_default(|host| format!(", {host}"));
        return format!("; specify only the URL's host{example}");
    }

    let is_cidr = text.split_once('/').is_some_and(|(address, _)| address.parse::<IpAddr>().is_ok());
    if is_cidr { "; a certificate cannot cover a range, so list each address".into() } else { String::new() }
}

/// Returns whether `name` is a valid DNS name. Labels may contain letters, digits, `-` and also `_`, which real host
/// names use. The last label must not be numeric, or a mistyped IP address would pass as a name (WHATWG URL, "ends in a
/// number").
fn is_dns_name(name: &str) -> bool {
    let labels = name.strip_prefix("*.").unwrap_or(name);
    let is_label = |label: &str| {
        let inner = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-' || byte == b'_';
        (1..=MAX_LABEL_LENGTH).contains(&label.len())
            && label.bytes().all(inner)
            && !label.starts_with('-')
            && !label.ends_with('-')
    };
    let last = labels.rsplit('.').next().unwrap_or_default();
    name.len() <= MAX_DNS_NAME_LENGTH
        && labels.split('.').all(is_label)
        && !last.bytes().all(|byte| byte.is_ascii_digit())
}

impl fmt::Display for Host {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Dns(name) => f.write_str(name),
            Self::Ip(address) => write!(f, "{address}"),
        }
    }
}

impl Serialize for Host {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    /// Go e2d failed to deduplicate hosts.
    #[test]
    fn host_list_is_normalized_and_deduplicated() {
        let hosts =
            Host::parse_list("etcd.Example.com, 10.0.0.1,[fd00::1],,etcd.example.com.,::ffff:10.0.0.1,FD00:0::1")
                .unwrap();
        let shown: Vec<String> = hosts.iter().map(ToString::to_string).collect();
        assert_eq!(shown, ["etcd.example.com", "10.0.0.1", "fd00::1"]);
    }

    #[test]
    fn invalid_hosts_have_specific_errors() {
        for (text, expected) in [
            ("etcd:2379", "\"etcd:2379\" includes a port; specify only the host"),
            ("[::1]:2379", "\"[::1]:2379\" includes a port; specify only the host"),
            ("0.0.0.0", "0.0.0.0 is a wildcard address; specify the host's own address"),
            ("10.0.0.256", "\"10.0.0.256\" is neither a DNS name nor an IP address"),
            ("fe80::1%eth0", "\"fe80::1%eth0\" is neither a DNS name nor an IP address"),
            ("-a.example", "\"-a.example\" is neither a DNS name nor an IP address"),
            ("a..b", "\"a..b\" is neither a DNS name nor an IP address"),
            ("a.*.b", "\"a.*.b\" is neither a DNS name nor an IP address"),
            (".", "\".\" is neither a DNS name nor an IP address"),
        ] {
            assert_eq!(text.parse::<Host>().unwrap_err().to_string(), expected);
        }
        assert!(format!("{}a", "a.".repeat(127)).parse::<Host>().is_err());
        assert!(format!("{}.a", "b".repeat(64)).parse::<Host>().is_err());
    }

    #[test]
    fn a_url_or_a_cidr_block_is_answered_with_what_to_write() {
        for (text, expected) in [
            ("https://10.0.0.1:2379", "the URL's host, 10.0.0.1"),
            ("https://etcd.example/health", "the URL's host, etcd.example"),
            ("https://[fd00::1]:2379", "the URL's host, fd00::1"),
            ("https://", "the URL's host"),
            ("10.0.0.0/24", "list each address"),
            ("fd00::/64", "list each address"),
        ] {
            let message = text.parse::<Host>().unwrap_err().to_string();
            assert!(message.ends_with(expected), "{message}");
        }
    }

    #[test]
    fn wildcards_and_underscores_are_valid_dns_names() {
        for text in ["*.etcd.example", "node_1", "ip-10-0-0-1.ec2.internal", "xn--bcher-kva.example"] {
            assert_eq!(text.parse(), Ok(Host::Dns(text.into())));
        }
    }

    proptest! {
        #[test]
        fn display_then_parse_round_trips(text in "\\PC{0,40}|[a-z0-9.:*-]{0,40}") {
            if let Ok(host) = text.parse::<Host>() {
                prop_assert_eq!(host.to_string().parse(), Ok(host));
            }
        }
    }
}
