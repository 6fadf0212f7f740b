//! Parses `az://CONTAINER/PREFIX/` and `gs://BUCKET/PREFIX/`.

use std::fmt;

const MAX_PREFIX_BYTES: usize = 400;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Provider {
    Azure,
    Google,
}

impl Provider {
    #[must_use]
    pub fn of_scheme(scheme: &str) -> Option<Self> {
        [Self::Azure, Self::Google].into_iter().find(|provider| provider.scheme() == scheme)
    }

    fn scheme(self) -> &'static str {
        match self {
            Self::Azure => "az",
            Self::Google => "gs",
        }
    }

    fn is_valid_name(self, name: &str) -> bool {
        let (punctuation, max_length) = match self {
            Self::Azure => ("-", 63),
            Self::Google => ("-_.", 222),
        };
        let is_plain = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit();

        (3..=max_length).contains(&name.len())
            && name.starts_with(is_plain)
            && name.chars().all(|c| is_plain(c) || punctuation.contains(c))
    }
}

impl fmt::Display for Provider {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Azure => "Azure Blob Storage",
            Self::Google => "Google Cloud Storage",
        })
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CloudUrl {
    pub(crate) provider: Provider,
    /// The name of the bucket or container.
    pub(crate) bucket: String,
    /// Empty, or ends with a slash.
    pub(crate) prefix: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum InvalidUrl {
    #[error(
        "container name must be 3 to 63 lowercase letters, digits and hyphens; the account belongs in \
         AZURE_STORAGE_ACCOUNT"
    )]
    Container,
    #[error("bucket name must be 3 to 222 lowercase letters, digits, dots, hyphens and underscores")]
    Bucket,
    #[error("prefix must be at most 400 bytes of valid path components separated by single slashes")]
    Prefix,
    #[error("the URL must not have a query; a SAS token belongs in AZURE_STORAGE_SAS_TOKEN")]
    Query,
}

impl CloudUrl {
    /// Parses the part of a URL after `://`. The trailing slash is optional.
    pub fn new(provider: Provider, location: &str) -> Result<Self, InvalidUrl> {
        // It would become part of the prefix, and be logged.
        if location.contains('?') {
            return Err(InvalidUrl::Query);
        }

        let (bucket, path) = location.split_once('/').unwrap_or((location, ""));
        if !provider.is_valid_name(bucket) {
            return Err(if provider == Provider::Azure { InvalidUrl::Container } else { InvalidUrl::Bucket });
        }

        let is_name = |part: &str| !matches!(part, "" | "." | "..") && !part.contains(is_forbidden);
        let prefix = match path.strip_suffix('/').unwrap_or(path) {
            _ if path.is_empty() => String::new(),
            path if path.len() <= MAX_PREFIX_BYTES && path.split('/').all(is_name) => format!("{path}/"),
            _ => return Err(InvalidUrl::Prefix),
        };
        Ok(Self { provider, bucket: bucket.to_owned(), prefix })
    }

    #[must_use]
    pub fn provider(&self) -> Provider {
        self.provider
    }

    #[must_use]
    pub fn prefix(&self) -> &str {
        &self.prefix
    }

    pub(crate) fn bucket_label(&self) -> String {
        let noun = if self.provider == Provider::Azure { "container" } else { "bucket" };
        format!("the {noun} {}", self.bucket)
    }

    /// Returns the role that allows all of e2d's requests, and what to grant it on.
    pub(crate) fn role(&self) -> String {
        let role = match self.provider {
            Provider::Azure => "Storage Blob Data Contributor",
            Provider::Google => "roles/storage.objectUser",
        };
        format!("the role {role} on {}", self.bucket_label())
    }

    pub(crate) fn grant_advice(&self) -> String {
        let other_cause = match self.provider {
            Provider::Azure => "a SAS token needs the permissions rwcdl instead",
            Provider::Google => "a Compute Engine instance also needs the access scope storage-rw",
        };
        format!("grant {} to this node's identity; {other_cause}", self.role())
    }
}

/// Azure turns a backslash into a slash, so a listing would not show the name that was written.
fn is_forbidden(character: char) -> bool {
    character.is_control() || character == '\\'
}

impl fmt::Display for CloudUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}://{}/{}", self.provider.scheme(), self.bucket, self.prefix)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn trailing_slash_is_optional() {
        for (provider, text, shown) in [
            (Provider::Azure, "backups", "az://backups/"),
            (Provider::Azure, "backups/a/b c", "az://backups/a/b c/"),
            (Provider::Google, "back_ups.example.com/prod/", "gs://back_ups.example.com/prod/"),
        ] {
            assert_eq!(CloudUrl::new(provider, text).unwrap().to_string(), shown);
        }
    }

    #[test]
    fn invalid_names_and_prefixes_are_rejected() {
        for text in ["", "ab", "Backups", "back_ups", "-backups", "account.blob.core.windows.net/backups"] {
            assert_eq!(CloudUrl::new(Provider::Azure, text), Err(InvalidUrl::Container), "{text}");
        }
        for text in ["backups//", "backups/a//b", "backups/../b", "backups/a\\b"] {
            assert_eq!(CloudUrl::new(Provider::Google, text), Err(InvalidUrl::Prefix), "{text}");
        }
    }
}
