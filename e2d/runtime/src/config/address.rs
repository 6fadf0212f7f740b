//! Parses listen and seed addresses, without DNS lookups.
//!
//! Accepted forms are `10.0.0.5`, `10.0.0.5:2379`, `:2379`, `[fd00::5]:2379` and `fd00::5`. As in Go e2d, a missing or
//! wildcard listen IP means `--host`, because the address is also advertised.

use super::error::ValueError;
use std::fmt;
use std::net::{IpAddr, SocketAddr};

/// The longest DNS name (RFC 1035, 2.3.4).
const MAX_DNS_NAME_LEN: usize = 253;

/// A listen address whose IP may still default to `--host`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Listen {
    /// `None` means the `--host` address.
    pub ip: Option<IpAddr>,
    pub port: u16,
}

impl Listen {
    /// Returns the socket address, using `host` if no IP is set.
    #[must_use]
    pub fn resolve(self, host: IpAddr) -> SocketAddr {
        SocketAddr::new(self.ip.unwrap_or(host), self.port)
    }
}

/// The host of a gossip seed: an IP address or a DNS name.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum SeedHost {
    Ip(IpAddr),
    /// A DNS name, which may resolve to several nodes. It is resolved again whenever a node is missing.
    Name(String),
}

/// A gossip seed: the address of another node, through which this node finds the cluster.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Seed {
    pub host: SeedHost,
    /// The gossip port.
    pub port: u16,
}

impl fmt::Display for Seed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.host {
            SeedHost::Ip(ip) => SocketAddr::new(*ip, self.port).fmt(f),
            SeedHost::Name(name) => write!(f, "{name}:{}", self.port),
        }
    }
}

/// Parses the IP address that this node advertises to other nodes.
pub fn host(text: &str) -> Result<IpAddr, ValueError> {
    let ip = ip(text.trim_start_matches('[').trim_end_matches(']'))?;
    let fault = |reason| Err(ValueError::with_hint(reason, "use the IP address at which other nodes reach this node"));
    let broadcast = matches!(ip, IpAddr::V4(v4) if v4.is_broadcast());
    match ip {
        _ if ip.is_unspecified() => fault("a wildcard address cannot be advertised"),
        _ if ip.is_multicast() || broadcast => fault("not a unicast address"),
        _ => Ok(ip),
    }
}

/// Parses a listen address. Uses `default_port` if the text has no port.
pub fn listen(text: &str, default_port: u16) -> Result<Listen, ValueError> {
    if text.is_empty() {
        return Err(ValueError::new("missing address or port"));
    }
    let (name, port) = split(text)?;
    let port = port.unwrap_or(default_port);
    if name.is_empty() {
        return Ok(Listen { ip: None, port });
    }
    let ip = ip(name)?;
    if ip.is_unspecified() {
        return Ok(Listen { ip: None, port });
    }
    host(name).map(|ip| Listen { ip: Some(ip), port })
}

/// Parses a gossip seed address. Uses `default_port` if the text has no port.
pub fn seed(text: &str, default_port: u16) -> Result<Seed, ValueError> {
    let (name, port) = split(text)?;
    let port = port.unwrap_or(default_port);
    if let Ok(ip) = name.parse::<IpAddr>() {
        return host(name).map(|_| Seed { host: SeedHost::Ip(ip.to_canonical()), port });
    }
    let label = |label: &str| {
        !label.is_empty()
            && label.len() <= 63
            && !label.starts_with('-')
            && !label.ends_with('-')
            && label.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'-' || b == b'_')
    };
    let bare = name.strip_suffix('.').unwrap_or(name);
    // A name whose last label is numeric is a mistyped IP address: the resolver would read 10.0.1 as 10.0.0.1.
    let numeric = bare.rsplit('.').next().is_some_and(|last| last.bytes().all(|b| b.is_ascii_digit()));
    if bare.len() > MAX_DNS_NAME_LEN || numeric || !bare.split('.').all(label) {
        return Err(ValueError::new(format!("{name:?} is neither an address nor a DNS name")));
    }
    Ok(Seed { host: SeedHost::Name(bare.to_ascii_lowercase()), port })
}

/// Parses the DNS name that a node advertises.
pub(super) fn advertised_name(text: &str) -> Result<String, ValueError> {
    if matches!(split(text), Ok((_, Some(_)))) {
        return Err(ValueError::with_hint("it includes a port", "set the ports with --peer-addr and --client-addr"));
    }

    match seed(text, 1)?.host {
        SeedHost::Name(name) if name == "localhost" => Err(ValueError::new("every machine has that name")),
        SeedHost::Name(name) => Ok(name),
        SeedHost::Ip(_) => Err(ValueError::with_hint("it is an IP address", "pass an IP address as --host")),
    }
}

fn ip(text: &str) -> Result<IpAddr, ValueError> {
    // Convert an IPv4-mapped IPv6 address to IPv4, so that loopback checks recognize it.
    text.parse::<IpAddr>()
        .map(|ip| ip.to_canonical())
        .map_err(|_| ValueError::new(format!("{text:?} is not an IP address")))
}

/// Splits `host:port`, `[v6]:port`, `:port`, `host` and a bare IPv6 address.
fn split(text: &str) -> Result<(&str, Option<u16>), ValueError> {
    if let Some(rest) = text.strip_prefix('[') {
        let (inside, after) = rest.split_once(']').ok_or_else(|| ValueError::new("missing closing bracket"))?;
        return match after.strip_prefix(':') {
            Some(digits) => Ok((inside, Some(port(digits)?))),
            None if after.is_empty() => Ok((inside, None)),
            None => Err(ValueError::new("unexpected text after the closing bracket")),
        };
    }
    match text.split_once(':') {
        None => Ok((text, None)),
        Some((_, rest)) if rest.contains(':') => Ok((text, None)),
        Some((name, digits)) => Ok((name, Some(port(digits)?))),
    }
}

fn port(digits: &str) -> Result<u16, ValueError> {
    match digits.parse::<u16>() {
        Ok(port) if port > 0 && digits.bytes().all(|b| b.is_ascii_digit()) => Ok(port),
        _ => Err(ValueError::new(format!("{digits:?} is not a port from 1 to 65535"))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn listen_address_accepts_every_form() {
        let host: IpAddr = "10.9.9.9".parse().unwrap();
        for (text, address) in [
            ("10.0.0.5:2379", "10.0.0.5:2379"),
            ("10.0.0.5", "10.0.0.5:1"),
            (":2379", "10.9.9.9:2379"),
            ("0.0.0.0:2379", "10.9.9.9:2379"),
            ("0.0.0.0", "10.9.9.9:1"),
            ("[::]:2379", "10.9.9.9:2379"),
            ("::", "10.9.9.9:1"),
            ("[fd00::5]:2379", "[fd00::5]:2379"),
            ("[fd00::5]", "[fd00::5]:1"),
            ("fd00::5", "[fd00::5]:1"),
            ("::ffff:127.0.0.1", "127.0.0.1:1"),
            ("[::ffff:0.0.0.0]:7", "10.9.9.9:7"),
        ] {
            assert_eq!(
                listen(text, 1).map(|listen| listen.resolve(host).to_string()),
                Ok(address.to_owned()),
                "{text}"
            );
        }
    }

    #[test]
    fn invalid_listen_address_reports_the_reason() {
        for (text, reason) in [
            ("", "missing address or port"),
            ("node1:2379", "\"node1\" is not an IP address"),
            ("10.0.0.5:0", "\"0\" is not a port from 1 to 65535"),
            ("10.0.0.5:70000", "\"70000\" is not a port from 1 to 65535"),
            ("10.0.0.5:+1", "\"+1\" is not a port from 1 to 65535"),
            ("10.0.0.5:", "\"\" is not a port from 1 to 65535"),
            ("[fd00::5", "missing closing bracket"),
            ("[fd00::5]2379", "unexpected text after the closing bracket"),
            ("224.0.0.1:2379", "not a unicast address"),
            ("255.255.255.255", "not a unicast address"),
        ] {
            assert_eq!(listen(text, 1).unwrap_err().reason, reason, "{text}");
        }
    }

    #[test]
    fn host_must_be_a_single_unicast_ip() {
        assert!(host("10.0.0.5").is_ok() && host("::1").is_ok() && host("[::1]").is_ok());
        assert_eq!(host("0.0.0.0").unwrap_err().reason, "a wildcard address cannot be advertised");
        assert!(host("localhost").is_err() && host("10.0.0.5:1").is_err() && host("").is_err());
    }

    #[test]
    fn a_seed_is_an_address_or_a_name() {
        for (text, shown) in [
            ("10.0.0.5", "10.0.0.5:7980"),
            ("10.0.0.5:1", "10.0.0.5:1"),
            ("fd00::5", "[fd00::5]:7980"),
            ("[fd00::5]:1", "[fd00::5]:1"),
            ("Etcd.example.com.", "etcd.example.com:7980"),
            ("node-1:7000", "node-1:7000"),
        ] {
            assert_eq!(seed(text, 7980).map(|seed| seed.to_string()), Ok(shown.to_owned()), "{text}");
        }
        for text in ["", ":7980", "10.0.1", "10.0.0.256", "a b", "-a", "a..b", "http://a", "0.0.0.0", "a:b"] {
            assert!(seed(text, 7980).is_err(), "{text}");
        }
    }

    proptest! {
        /// S22: no input makes the parsers panic.
        #[test]
        fn arbitrary_input_does_not_panic(text in "\\PC{0,40}|[0-9a-f:.\\[\\]]{0,40}") {
            let _ = (listen(&text, 1), host(&text), seed(&text, 1));
        }

        #[test]
        fn seed_round_trips_through_display(text in "[a-z0-9-]{1,10}(\\.[a-z0-9-]{1,10}){0,3}(:[1-9][0-9]{0,3})?|[0-9a-f:]{2,20}") {
            if let Ok(seed) = seed(&text, 7980) {
                prop_assert_eq!(super::seed(&seed.to_string(), 1), Ok(seed));
            }
        }
    }
}
