//! The value of `--route-target`.

use std::fmt;
use std::net::IpAddr;
use std::str::FromStr;

/// A controller as a route target: `ADDRESS,ENI[,TABLE...]`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct RouteTarget {
    pub(crate) address: IpAddr,
    pub(crate) interface: String,
    /// The route tables that use this controller while it is healthy.
    pub(crate) tables: Vec<String>,
}

impl FromStr for RouteTarget {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let id = |text: &str, prefix| {
            let rest = text.strip_prefix(prefix)?;
            (!rest.is_empty() && rest.chars().all(|c| c.is_ascii_alphanumeric())).then(|| text.to_owned())
        };
        let parse = || {
            let mut parts = text.split(',');
            Some(Self {
                address: parts.next()?.parse().ok()?,
                interface: id(parts.next()?, "eni-")?,
                tables: parts.map(|table| id(table, "rtb-")).collect::<Option<_>>()?,
            })
        };
        parse().ok_or("expected ADDRESS,ENI[,TABLE...], such as 10.0.0.1,eni-0abc,rtb-0def")
    }
}

impl fmt::Display for RouteTarget {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{},{}", self.address, self.interface)?;
        self.tables.iter().try_for_each(|table| write!(f, ",{table}"))
    }
}
