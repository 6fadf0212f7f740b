//! Distinguished names of subjects and issuers.
//!
//! Desired and parsed names share one type so that they can be compared. Comparison is by text, not encoding.
//! [`crate::Ca`] ensures that an issuer name matches the CA's subject byte for byte.

use rcgen::string::PrintableString;
use rcgen::{DistinguishedName, DnType, DnValue};
use serde::{Serialize, Serializer};
use std::fmt;
use x509_parser::asn1_rs::Oid;
use x509_parser::oid_registry;
use x509_parser::x509::X509Name;

/// The maximum length of an attribute value in characters (`ub-common-name` and others in RFC 5280, appendix A.1). The
/// RFC allows 128 for localities and states, but one limit is enough here.
pub const MAX_ATTRIBUTE_LENGTH: usize = 64;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Attribute {
    /// `C`: a two-letter country code.
    Country,
    State,
    Locality,
    /// `O`: holds the admin API role, or a Kubernetes user's groups.
    Organization,
    OrganizationalUnit,
    /// `CN`: Kubernetes uses it as the user name.
    CommonName,
    /// Any other attribute, identified by its OID.
    Other(String),
}

impl fmt::Display for Attribute {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Country => "C",
            Self::State => "ST",
            Self::Locality => "L",
            Self::Organization => "O",
            Self::OrganizationalUnit => "OU",
            Self::CommonName => "CN",
            Self::Other(oid) => oid,
        })
    }
}

/// A distinguished name: an ordered list of attributes.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Name(Vec<(Attribute, String)>);

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum NameError {
    #[error("invalid {attribute}={value:?}: expected 1 to {MAX_ATTRIBUTE_LENGTH} characters and no control characters")]
    Value { attribute: String, value: String },
    #[error("invalid C={0:?}: expected a country code of two uppercase letters")]
    Country(String),
    /// The attribute occurs twice, which rcgen does not support.
    #[error("duplicate subject attribute {0}")]
    Twice(String),
    /// The attribute is not one of the named `Attribute` variants, so it cannot be encoded.
    #[error("unsupported subject attribute {0}")]
    Unknown(String),
}

impl Name {
    /// Returns a name with only a `CN`.
    #[must_use]
    pub fn new(common_name: &str) -> Self {
        Self(vec![(Attribute::CommonName, common_name.into())])
    }

    /// Inserts an attribute before the `CN`, which is conventionally last.
    #[must_use]
    pub fn with(mut self, attribute: Attribute, value: &str) -> Self {
        let before_common_name = self.0.len().saturating_sub(1);
        self.0.insert(before_common_name, (attribute, value.into()));
        self
    }

    /// Returns all values of an attribute.
    pub fn values(&self, attribute: &Attribute) -> impl Iterator<Item = &str> {
        self.0.iter().filter(move |(kind, _)| kind == attribute).map(|(_, value)| value.as_str())
    }

    /// Returns the `CN`, or an empty string if there is none.
    #[must_use]
    pub fn common_name(&self) -> &str {
        self.values(&Attribute::CommonName).next().unwrap_or_default()
    }

    /// Returns the name for the next CA in a rotation: `… Root CA 1` becomes `… Root CA 2`.
    #[must_use]
    pub fn successor(&self) -> Self {
        let next = |value: &str| match value.rsplit_once(' ').map(|(text, number)| (text, number.parse::<u32>())) {
            Some((text, Ok(number))) => format!("{text} {}", number.saturating_add(1)),
            _ => format!("{value} 2"),
        };
        let attributes = self.0.iter().map(|(kind, value)| {
            let value = if *kind == Attribute::CommonName { next(value) } else { value.clone() };
            (kind.clone(), value)
        });
        Self(attributes.collect())
    }

    /// Validates the name and converts it for rcgen. Values are UTF-8, except the country, which RFC 5280 requires to
    /// be a `PrintableString`.
    pub(crate) fn to_rcgen(&self) -> Result<DistinguishedName, NameError> {
        let mut encoded = DistinguishedName::new();
        for (attribute, value) in &self.0 {
            let kind = match attribute {
                Attribute::Country => DnType::CountryName,
                Attribute::State => DnType::StateOrProvinceName,
                Attribute::Locality => DnType::LocalityName,
                Attribute::Organization => DnType::OrganizationName,
                Attribute::OrganizationalUnit => DnType::OrganizationalUnitName,
                Attribute::CommonName => DnType::CommonName,
                Attribute::Other(oid) => return Err(NameError::Unknown(oid.clone())),
            };

            let has_valid_length = (1..=MAX_ATTRIBUTE_LENGTH).contains(&value.chars().count());
            if !has_valid_length || value.chars().any(char::is_control) {
                return Err(NameError::Value { attribute: attribute.to_string(), value: value.clone() });
            }
            if encoded.get(&kind).is_some() {
                return Err(NameError::Twice(attribute.to_string()));
            }

            let wrong_country = || NameError::Country(value.clone());
            let value = if *attribute == Attribute::Country {
                let is_country_code = value.len() == 2 && value.bytes().all(|byte| byte.is_ascii_uppercase());
                if !is_country_code {
                    return Err(wrong_country());
                }
                DnValue::PrintableString(PrintableString::try_from(value.as_str()).map_err(|_| wrong_country())?)
            } else {
                DnValue::Utf8String(value.clone())
            };
            encoded.push(kind, value);
        }

        Ok(encoded)
    }

    /// Converts a name parsed from a certificate. Values that are not text become `#` and their bytes in hex.
    pub(crate) fn from_x509(name: &X509Name<'_>) -> Self {
        let attributes = name.iter_attributes().map(|attribute| {
            let value =
                attribute.as_str().map_or_else(|_| format!("#{}", hex::encode(attribute.as_slice())), str::to_owned);
            (attribute_from_oid(attribute.attr_type()), value)
        });
        Self(attributes.collect())
    }
}

fn attribute_from_oid(oid: &Oid<'_>) -> Attribute {
    [
        (oid_registry::OID_X509_COUNTRY_NAME, Attribute::Country),
        (oid_registry::OID_X509_STATE_OR_PROVINCE_NAME, Attribute::State),
        (oid_registry::OID_X509_LOCALITY_NAME, Attribute::Locality),
        (oid_registry::OID_X509_ORGANIZATION_NAME, Attribute::Organization),
        (oid_registry::OID_X509_ORGANIZATIONAL_UNIT, Attribute::OrganizationalUnit),
        (oid_registry::OID_X509_COMMON_NAME, Attribute::CommonName),
    ]
    .into_iter()
    .find_map(|(known, kind)| (known == *oid).then_some(kind))
    .unwrap_or_else(|| Attribute::Other(oid.to_id_string()))
}

/// Formats the name as in RFC 4514, but in certificate order: `C=US, O=etcd, CN=etcd server`. Escapes separators and
/// characters that could affect a terminal.
impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (index, (attribute, value)) in self.0.iter().enumerate() {
            let comma = if index == 0 { "" } else { ", " };
            write!(f, "{comma}{attribute}=")?;
            for character in value.chars() {
                match character {
                    ',' | '+' | '\\' | '"' | '=' | '<' | '>' | ';' => write!(f, "\\{character}")?,
                    // `is_control` does not cover the Unicode bidirectional formatting characters.
                    _ if character.is_control()
                        || matches!(character, '\u{200e}'..='\u{202e}' | '\u{2066}'..='\u{2069}') =>
                    {
                        write!(f, "{}", character.escape_unicode())?;
                    }
                    _ => write!(f, "{character}")?,
                }
            }
        }
        Ok(())
    }
}

impl fmt::Debug for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Name({self})")
    }
}

impl Serialize for Name {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_common_name_comes_last() {
        let name = Name::new("etcd server").with(Attribute::Country, "US").with(Attribute::Organization, "etcd");
        assert_eq!(name.to_string(), "C=US, O=etcd, CN=etcd server");
        assert_eq!(name.common_name(), "etcd server");
        assert_eq!(name.values(&Attribute::Organization).collect::<Vec<_>>(), ["etcd"]);
    }

    #[test]
    fn display_escapes_separators_and_control_characters() {
        let name = Name::new("a, O=e2d:operate\u{1b}[2J\u{202e}");
        assert_eq!(name.to_string(), r"CN=a\, O\=e2d:operate\u{1b}[2J\u{202e}");
    }

    #[test]
    fn unencodable_names_are_rejected() {
        let error = |name: Name| name.to_rcgen().unwrap_err().to_string();
        let long = "x".repeat(65);
        assert!(error(Name::new(&long)).ends_with("expected 1 to 64 characters and no control characters"));
        assert!(error(Name::new("")).starts_with("invalid CN=\"\":"));
        assert!(error(Name::new("a\nb")).starts_with("invalid CN=\"a\\nb\":"));
        let country = Name::new("x").with(Attribute::Country, "usa");
        assert_eq!(error(country), "invalid C=\"usa\": expected a country code of two uppercase letters");
        let twice = Name::new("x").with(Attribute::Organization, "a").with(Attribute::Organization, "b");
        assert_eq!(error(twice), "duplicate subject attribute O");
        let other = Name::new("x").with(Attribute::Other("1.2.3".into()), "a");
        assert_eq!(error(other), "unsupported subject attribute 1.2.3");
    }
}
