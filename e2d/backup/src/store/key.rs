//! Validated object keys.
//!
//! A key is a relative path that works both under a directory and under an S3 prefix, and cannot escape either. Names
//! that start with a dot are reserved for the stores and for other tools' hidden files.

use std::fmt;

/// Maximum key length. With a store prefix of the same length, it still fits S3's limit of 1024 bytes.
const MAX_BYTES: usize = 512;
/// Maximum length of a path component. File systems allow 255 bytes.
const MAX_COMPONENT_BYTES: usize = 200;
const MAX_COMPONENTS: usize = 16;

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("invalid object key {text:?}: {rule}")]
pub struct InvalidKeyError {
    /// The input, truncated to 80 characters.
    pub text: String,
    pub rule: &'static str,
}

fn check_name(name: &str) -> Result<(), &'static str> {
    match name {
        "" => Err("path components must not be empty"),
        _ if name.starts_with('.') => Err("path components must not start with a dot"),
        _ if name.len() > MAX_COMPONENT_BYTES => Err("path components must not exceed 200 bytes"),
        _ if name.chars().any(char::is_control) => Err("path components must not contain control characters"),
        _ => Ok(()),
    }
}

fn check<'a>(text: &str, mut names: impl Iterator<Item = &'a str>) -> Result<(), InvalidKeyError> {
    let invalid = |rule| InvalidKeyError { text: text.chars().take(80).collect(), rule };
    if text.len() > MAX_BYTES {
        return Err(invalid("keys must not exceed 512 bytes"));
    }
    if text.split('/').count() > MAX_COMPONENTS {
        return Err(invalid("keys must not have more than 16 path components"));
    }
    names.try_for_each(check_name).map_err(invalid)
}

/// An object key: 1 to 512 bytes, in up to 16 slash-separated components.
///
/// Each component has 1 to 200 bytes, does not start with a dot, and has no control characters.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Key(String);

impl Key {
    pub fn new(text: impl Into<String>) -> Result<Self, InvalidKeyError> {
        let text = text.into();
        check(&text, text.split('/')).map(|()| Self(text))
    }

    /// Creates a key that this crate built from valid parts. It is validated only in debug builds.
    pub(crate) fn trusted(text: impl Into<String>) -> Self {
        let text = text.into();
        debug_assert!(Self::new(text.as_str()).is_ok(), "{text}");
        Self(text)
    }

    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Splits the key into its directory components, outermost first, and its file name.
    pub(crate) fn split(&self) -> (impl Iterator<Item = &str>, &str) {
        let (dirs, name) = self.0.rsplit_once('/').unwrap_or(("", &self.0));
        (dirs.split('/').filter(|dir| !dir.is_empty()), name)
    }
}

impl fmt::Display for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl fmt::Debug for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}", self.0)
    }
}

/// A key prefix: empty, a directory with a trailing slash, or a path that ends in a partial name.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct Prefix(String);

impl Prefix {
    /// Validates a prefix. The empty prefix matches all keys.
    pub fn new(text: impl Into<String>) -> Result<Self, InvalidKeyError> {
        let text = text.into();
        let whole = text.strip_suffix('/').unwrap_or(&text);
        if text.is_empty() { Ok(Self(text)) } else { check(&text, whole.split('/')).map(|()| Self(text)) }
    }

    /// Creates a prefix that this crate built from valid parts. It is validated only in debug builds.
    pub(crate) fn trusted(text: impl Into<String>) -> Self {
        let text = text.into();
        debug_assert!(Self::new(text.as_str()).is_ok(), "{text}");
        Self(text)
    }

    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Splits the prefix after its last slash, into a directory and a partial name.
    pub(crate) fn split(&self) -> (&str, &str) {
        self.0.rfind('/').map_or(("", self.0.as_str()), |slash| self.0.split_at(slash + 1))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// S22: no key can escape the store's directory.
    #[test]
    fn traversal_hidden_and_oversized_keys_are_rejected() {
        for text in ["", "/", "/etc/passwd", "a//b", "a/", "..", "a/../b", ".", ".hidden", "a/.e2d/b", "a\0b", "a\nb"] {
            assert!(Key::new(text).is_err(), "{text:?}");
        }
        assert!(Key::new("n".repeat(201)).is_err() && Key::new("n".repeat(200)).is_ok());
        assert!(Key::new(vec!["n"; 17].join("/")).is_err() && Key::new(vec!["n"; 16].join("/")).is_ok());
        assert!(Key::new(vec!["n".repeat(200); 3].join("/")).is_err());
        assert_eq!(
            Key::new("a/../b").unwrap_err().to_string(),
            r#"invalid object key "a/../b": path components must not start with a dot"#
        );
    }

    #[test]
    fn prefixes_are_validated_and_split_at_the_last_slash() {
        for text in ["", "a", "a/", "a/b", "etcd.snapshot"] {
            assert!(Prefix::new(text).is_ok(), "{text:?}");
        }
        for text in ["/", "a//", "../", "a/../", ".", "a/."] {
            assert!(Prefix::new(text).is_err(), "{text:?}");
        }
        assert_eq!(Prefix::new("a/b/c").unwrap().split(), ("a/b/", "c"));
        assert_eq!(Prefix::new("a/b/").unwrap().split(), ("a/b/", ""));
        assert_eq!(Prefix::new("abc").unwrap().split(), ("", "abc"));
    }
}
