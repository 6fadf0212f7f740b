//! Parses the backup store URL.

use super::error::ValueError;
use camino::Utf8PathBuf;
use e2d_aws::Bucket;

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
    if text == "none" {
        return Ok(StoreUrl::None);
    }
    let Some((scheme, rest)) = text.split_once("://") else {
        return Err(ValueError::new("not a URL"));
    };
    match scheme {
        "file" if rest.contains('\0') => Err(ValueError::new("contains a NUL byte")),
        "file" if rest.is_empty() => Err(ValueError::new("missing directory")),
        "file" => match rest.trim_end_matches('/') {
            "" => Err(ValueError::new("the root directory is not allowed")),
            dir => Ok(StoreUrl::Folder(dir.into())),
        },
        "s3" => Bucket::new(rest).map(StoreUrl::Bucket).map_err(|error| ValueError::new(error.to_string())),
        "http" | "https" if rest.contains("digitaloceanspaces.com") => {
            let hint = "use s3://BUCKET/PREFIX/ and set AWS_ENDPOINT_URL to the server".to_owned();
            let fault = ValueError::unsupported("DigitalOcean Spaces URLs are no longer accepted");
            Err(ValueError { hint: Some(hint), ..fault })
        }
        _ => Err(ValueError::new("unknown URL scheme")),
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
}
