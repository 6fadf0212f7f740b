//! Parses and validates a bucket name and prefix.

use std::fmt;

/// An S3 bucket name and an optional key prefix. Only the syntax has been checked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Bucket {
    pub(super) name: String,
    /// Empty, or ends with a slash.
    pub(super) prefix: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum InvalidBucket {
    #[error("bucket name must be 3 to 63 lowercase letters, digits, dots and hyphens")]
    Name,
    #[error("prefix must be at most 400 bytes of valid path components separated by single slashes")]
    Prefix,
    #[error("directory buckets (S3 Express One Zone) do not list keys in order; use a general purpose bucket")]
    Directory,
}

impl Bucket {
    /// Parses the part of a URL after `s3://`: `BUCKET` or `BUCKET/PREFIX`, with an optional trailing slash.
    ///
    /// Fails if the name violates S3's [naming rules][names], or if the prefix cannot be combined with the keys under
    /// it.
    ///
    /// [names]: https://docs.aws.amazon.com/AmazonS3/latest/userguide/bucketnamingrules.html
    pub fn new(location: &str) -> Result<Self, InvalidBucket> {
        let (name, path) = location.split_once('/').unwrap_or((location, ""));
        let is_plain = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || matches!(byte, b'.' | b'-');
        if !(3..=63).contains(&name.len()) || !name.bytes().all(is_plain) || name.starts_with(['.', '-']) {
            return Err(InvalidBucket::Name);
        }
        if name.ends_with("--x-s3") || name.ends_with("--xa-s3") {
            return Err(InvalidBucket::Directory);
        }
        let is_name = |part: &str| !matches!(part, "" | "." | "..") && !part.chars().any(char::is_control);
        let prefix = match path.strip_suffix('/').unwrap_or(path) {
            _ if path.is_empty() => String::new(),
            path if path.len() <= 400 && path.split('/').all(is_name) => format!("{path}/"),
            _ => return Err(InvalidBucket::Prefix),
        };
        Ok(Self { name: name.to_owned(), prefix })
    }
}

impl Bucket {
    #[must_use]
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns the prefix of all the store's keys. It is empty or ends with a slash.
    #[must_use]
    pub fn prefix(&self) -> &str {
        &self.prefix
    }
}

/// Formats as `s3://BUCKET/PREFIX/`.
impl fmt::Display for Bucket {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "s3://{}/{}", self.name, self.prefix)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn directory_buckets_are_refused() {
        for text in ["backups--usw2-az1--x-s3", "backups--usw2-az1--xa-s3/prod"] {
            assert_eq!(Bucket::new(text).unwrap_err(), InvalidBucket::Directory, "{text}");
        }
        assert!(Bucket::new("backups/prod--x-s3").is_ok());
    }

    #[test]
    fn trailing_slash_is_optional() {
        for (text, shown) in [
            ("backups", "s3://backups/"),
            ("backups/", "s3://backups/"),
            ("backups/prod", "s3://backups/prod/"),
            ("backups/a/b c/", "s3://backups/a/b c/"),
        ] {
            assert_eq!(Bucket::new(text).unwrap().to_string(), shown);
        }
    }

    #[test]
    fn invalid_names_and_prefixes_are_rejected() {
        for text in ["", "ab", "Backups", "back_ups", "-backups", &"b".repeat(64), "a b c/x"] {
            assert_eq!(Bucket::new(text).unwrap_err(), InvalidBucket::Name, "{text}");
        }
        let long = format!("backups/{}", "p".repeat(401));
        for text in ["backups//", "backups/a//b", "backups/../b", "backups/a\n/", &long] {
            assert_eq!(Bucket::new(text).unwrap_err(), InvalidBucket::Prefix, "{text}");
        }
    }
}
