//! Parses the backup store URL.

mod foreign;

use super::error::ValueError;
use camino::{Utf8Path, Utf8PathBuf};
use e2d_aws::Bucket;
use e2d_cloud::{CloudUrl, Provider};
use std::fmt;

/// The backup store that `--snapshot-url` selects.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum StoreUrl {
    /// No backups.
    None,
    /// A directory. A relative path is resolved against the working directory.
    Folder(Utf8PathBuf),
    /// An S3 bucket, with an optional prefix.
    Bucket(Bucket),
}

/// Parses `file://DIR/`, `s3://BUCKET/PREFIX/` or `none`. The trailing slash is optional.
///
/// As in Go e2d, the text after `file://` is a literal path, with no host part and no percent-decoding:
/// `file://backups/` is relative, and `file:///backups/` is absolute.
pub fn parse(text: &str) -> Result<StoreUrl, ValueError> {
    Location::parse(text)?.into_released().ok_or_else(|| ValueError::new("unknown URL scheme"))
}

/// Returns the data directory that contains a directory store: `data_dir`, which may not exist yet, or that of any etcd.
pub(crate) fn enclosing_data_dir(store: &Utf8Path, data_dir: &Utf8Path) -> Option<Utf8PathBuf> {
    let (store, data_dir) = (camino::absolute_utf8(store).ok()?, camino::absolute_utf8(data_dir).ok()?);
    // `data/../backups` is beside `data`.
    let mut parents = store.ancestors().take_while(|dir| !dir.ends_with(".."));

    parents.find(|dir| *dir == data_dir || dir.join("member/snap").is_dir()).map(Utf8Path::to_owned)
}

/// Any backup store. [`StoreUrl`] is closed, and has only those of its release.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Location {
    None,
    /// A relative path is resolved against the working directory.
    Directory(Utf8PathBuf),
    S3(Bucket),
    /// Azure Blob Storage or Google Cloud Storage.
    Cloud(CloudUrl),
}

impl Location {
    /// Like [`parse`], and also `az://CONTAINER/PREFIX/` and `gs://BUCKET/PREFIX/`.
    pub fn parse(text: &str) -> Result<Self, ValueError> {
        Self::parse_own_form(text).map_err(|fault| match translation_hint(text) {
            Some(hint) if !fault.unsupported => ValueError { hint: Some(hint), ..fault },
            _ => fault,
        })
    }

    fn parse_own_form(text: &str) -> Result<Self, ValueError> {
        if text == "none" {
            return Ok(Self::None);
        }
        let Some((scheme, rest)) = text.split_once("://") else {
            return Err(ValueError::new("not a URL"));
        };
        if let Some(provider) = Provider::of_scheme(scheme) {
            return CloudUrl::new(provider, rest).map(Self::Cloud).map_err(|error| ValueError::new(error.to_string()));
        }

        match scheme {
            "file" if rest.contains('\0') => Err(ValueError::new("contains a NUL byte")),
            "file" if rest.is_empty() => Err(ValueError::new("missing directory")),
            "file" => match rest.trim_end_matches('/') {
                "" => Err(ValueError::new("the root directory is not allowed")),
                dir => Ok(Self::Directory(dir.into())),
            },
            "s3" => Bucket::new(rest)
                .map(Self::S3)
                .map_err(|error| ValueError { hint: spelling(scheme, rest), ..ValueError::new(error.to_string()) }),
            "http" | "https" if rest.contains("digitaloceanspaces.com") => {
                let hint = "use s3://BUCKET/PREFIX/ and set AWS_ENDPOINT_URL to the server".to_owned();
                let fault = ValueError::unsupported("DigitalOcean Spaces URLs are no longer accepted");
                Err(ValueError { hint: Some(hint), ..fault })
            }
            _ => Err(ValueError { hint: spelling(scheme, rest), ..ValueError::new("unknown URL scheme") }),
        }
    }

    pub(crate) fn is_remote(&self) -> bool {
        matches!(self, Self::S3(_) | Self::Cloud(_))
    }

    pub(super) fn of_released(url: StoreUrl) -> Self {
        match url {
            StoreUrl::None => Self::None,
            StoreUrl::Folder(dir) => Self::Directory(dir),
            StoreUrl::Bucket(bucket) => Self::S3(bucket),
        }
    }

    pub(super) fn into_released(self) -> Option<StoreUrl> {
        match self {
            Self::None => Some(StoreUrl::None),
            Self::Directory(dir) => Some(StoreUrl::Folder(dir)),
            Self::S3(bucket) => Some(StoreUrl::Bucket(bucket)),
            Self::Cloud(_) => None,
        }
    }
}

impl fmt::Display for Location {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::None => f.write_str("none"),
            Self::Directory(dir) => write!(f, "file://{dir}/"),
            Self::S3(bucket) => bucket.fmt(f),
            Self::Cloud(url) => url.fmt(f),
        }
    }
}

/// Answers a console's address, an ARN or another tool's URL with e2d's URL of the same store.
fn translation_hint(text: &str) -> Option<String> {
    let foreign::Translation { url, variable } = foreign::translate(text)?;
    let location = Location::parse_own_form(&url).ok()?;
    let variable = variable.map_or_default(|variable| format!(", and set {variable}"));
    Some(format!("use {location}{variable}"))
}

/// Returns the general form of e2d's URL, for one that names a kind of store but no valid bucket.
fn spelling(scheme: &str, rest: &str) -> Option<String> {
    let host = rest.split('/').next().unwrap_or_default();
    let is_azure = matches!(scheme, "azure" | "azblob" | "abs" | "abfs" | "abfss" | "wasb" | "wasbs");
    let names_server = matches!(scheme, "http" | "https" | "minio") || (scheme == "s3" && host.contains(':'));

    if scheme == "s3" && rest.contains('?') {
        Some("use s3://BUCKET/PREFIX/ without a query, and set AWS_ENDPOINT_URL and AWS_REGION".into())
    } else if is_azure || host.contains(".blob.core.") || host == "portal.azure.com" {
        Some("use az://CONTAINER/PREFIX/, and set AZURE_STORAGE_ACCOUNT to the account".into())
    } else if scheme == "gcs" || host.contains("google") {
        Some("use gs://BUCKET/PREFIX/".into())
    } else if host.ends_with(".amazonaws.com") || host.ends_with(".aws.amazon.com") {
        Some("use s3://BUCKET/PREFIX/".into())
    } else if names_server {
        Some("use s3://BUCKET/PREFIX/, and set AWS_ENDPOINT_URL to the server, as in http://HOST:9000".into())
    } else {
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn file_url_is_a_literal_path_with_an_optional_slash() {
        let dir = |path: &str| Ok(StoreUrl::Folder(path.into()));
        assert_eq!(parse("file:///var/backups/"), dir("/var/backups"));
        assert_eq!(parse("file:///var/backups"), dir("/var/backups"));
        assert_eq!(parse("file://backups/e2d/"), dir("backups/e2d"));
        assert_eq!(parse("file://./b%20c/"), dir("./b%20c"));
        assert_eq!(parse("none"), Ok(StoreUrl::None));
    }

    /// Go e2d's URL forms: a bucket alone, or with a prefix and a trailing slash.
    #[test]
    fn s3_url_has_an_optional_prefix() {
        for (text, shown) in [("s3://backups", "s3://backups/"), ("s3://backups/prod/", "s3://backups/prod/")] {
            let Ok(StoreUrl::Bucket(bucket)) = parse(text) else { panic!("{text}") };
            assert_eq!(bucket.to_string(), shown);
        }
    }

    #[test]
    fn invalid_store_urls_are_rejected() {
        for text in [
            "",
            "None",
            "backups",
            "/backups",
            "file:/x",
            "file://",
            "file:///",
            "ftp://x/",
            "https://x/",
            "s3://",
            "s3://B/",
        ] {
            assert!(!parse(text).unwrap_err().unsupported, "{text}");
        }
        assert!(parse("https://nyc3.digitaloceanspaces.com/bucket/").unwrap_err().unsupported);
    }

    #[test]
    fn every_store_is_printed_as_it_is_parsed() {
        for text in ["none", "file:///a/", "s3://bucket/a/", "az://container/a/", "gs://bucket/"] {
            assert_eq!(Location::parse(text).unwrap().to_string(), text);
        }
    }

    #[test]
    fn urls_of_other_tools_get_our_spelling() {
        for (text, spelling) in [
            ("https://acme.blob.core.windows.net/backups", "az://"),
            ("abfss://backups@acme.dfs.core.windows.net/", "az://"),
            ("gcs://backups/", "gs://"),
            ("https://backups.s3.amazonaws.com/", "s3://"),
            ("http://127.0.0.1:9000/backups", "AWS_ENDPOINT_URL"),
            ("s3://127.0.0.1:9000/backups", "AWS_ENDPOINT_URL"),
            ("https://storage.googleapis.com/backups/", "gs://"),
        ] {
            assert!(Location::parse(text).unwrap_err().hint.unwrap().contains(spelling), "{text}");
        }
    }

    #[test]
    fn a_pasted_address_is_answered_with_our_url_of_the_same_store() {
        const S3: &str = "use s3://backups/prod/";
        const GCS: &str = "use gs://backups/prod/";
        const AZURE: &str = "use az://backups/prod/, and set AZURE_STORAGE_ACCOUNT=acme";
        const MINIO: &str = "use s3://backups/prod/, and set AWS_ENDPOINT_URL=http://minio:9000";

        for (text, hint) in [
            ("https://s3.console.aws.amazon.com/s3/buckets/backups?region=eu-west-1&prefix=prod/", S3),
            ("https://eu-west-1.console.aws.amazon.com/s3/buckets/backups?prefix=prod%2F&showversions=false", S3),
            ("https://console.aws.amazon.com/s3/buckets/backups?tab=objects", "use s3://backups/"),
            ("https://console.aws.amazon.com/s3/home", "use s3://BUCKET/PREFIX/"),
            ("https://backups.s3.eu-west-1.amazonaws.com/prod/?X-Amz-Signature=secret", S3),
            ("https://s3-eu-west-1.amazonaws.com/backups/prod", S3),
            ("arn:aws:s3:::backups/prod/*", S3),
            ("s3://arn:aws-cn:s3:::backups/prod", S3),
            ("s3a://backups/prod", S3),
            (
                "s3://backups/prod?endpoint=http://minio:9000",
                "use s3://BUCKET/PREFIX/ without a query, and set AWS_ENDPOINT_URL and AWS_REGION",
            ),
            ("s3:s3.amazonaws.com/backups/prod", S3),
            ("s3:backups/prod", S3),
            ("s3:http://minio:9000/backups/prod", MINIO),
            ("http://minio:9000/backups/prod/", MINIO),
            ("https://console.cloud.google.com/storage/browser/backups/prod;tab=objects?project=acme", GCS),
            ("https://storage.cloud.google.com/backups/prod", GCS),
            ("https://backups.storage.googleapis.com/prod", GCS),
            ("gs:backups:/prod", GCS),
            ("https://acme.blob.core.windows.net/backups/prod?sv=2024&sig=secret", AZURE),
            ("abfss://backups@acme.dfs.core.windows.net/prod", AZURE),
            (
                "https://portal.azure.com/#view/Blade/storageAccountId/%2Fa%2FstorageAccounts%2Facme/path/backups/etag/1",
                "use az://backups/, and set AZURE_STORAGE_ACCOUNT=acme",
            ),
            ("azure:backups:/prod", "use az://backups/prod/"),
            ("/mnt/backups", "use file:///mnt/backups/"),
            ("local:/mnt/backups", "use file:///mnt/backups/"),
        ] {
            assert_eq!(Location::parse(text).unwrap_err().hint.as_deref(), Some(hint), "{text}");
        }
    }

    /// S19
    #[test]
    fn a_hint_repeats_no_credentials() {
        for text in
            ["https://key:hunter2@minio/backups", "s3:https://key:a/hunter2@minio/backups", "s3:key:hunter2@a/b"]
        {
            let hint = Location::parse(text).unwrap_err().hint.unwrap_or_default();
            assert!(!hint.contains("hunter2"), "{hint}");
        }
    }
}
