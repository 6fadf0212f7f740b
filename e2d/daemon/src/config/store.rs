//! Parses the backup store URL.

use super::problem::Fault;
use camino::Utf8PathBuf;
use e2d_aws::Bucket;

/// The store that `--snapshot-url` names.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum StoreUrl {
    /// No backups.
    None,
    /// A folder. A relative one lies under the working folder.
    Folder(Utf8PathBuf),
    /// A bucket, or a folder in one.
    Bucket(Bucket),
}

/// Reads `file://DIR/`, `s3://BUCKET/PREFIX/`, each with or without the last slash, or `none`.
///
/// What follows `file://` is the folder as it is, with no host part and no percent signs to decode, as
/// in the old program: `file://backups/` is relative, `file:///backups/` is not.
pub fn parse(text: &str) -> Result<StoreUrl, Fault> {
    if text == "none" {
        return Ok(StoreUrl::None);
    }
    let Some((scheme, rest)) = text.split_once("://") else {
        return Err(Fault::new("not a URL"));
    };
    match scheme {
        "file" if rest.contains('\0') => Err(Fault::new("contains a NUL byte")),
        "file" if rest.is_empty() => Err(Fault::new("missing directory")),
        "file" => match rest.trim_end_matches('/') {
            "" => Err(Fault::new("the root directory is not allowed")),
            folder => Ok(StoreUrl::Folder(folder.into())),
        },
        "s3" => Bucket::new(rest).map(StoreUrl::Bucket).map_err(|error| Fault::new(error.to_string())),
        "http" | "https" if rest.contains("digitaloceanspaces.com") => {
            let hint = "use s3://BUCKET/PREFIX/ and set AWS_ENDPOINT_URL to the server".to_owned();
            let fault = Fault::unsupported("DigitalOcean Spaces URLs are no longer accepted");
            Err(Fault { hint: Some(hint), ..fault })
        }
        _ => Err(Fault::new("unknown URL scheme")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_folder_with_and_without_its_slash() {
        let folder = |path: &str| Ok(StoreUrl::Folder(path.into()));
        assert_eq!(parse("file:///var/backups/"), folder("/var/backups"));
        assert_eq!(parse("file:///var/backups"), folder("/var/backups"));
        assert_eq!(parse("file://backups/e2d/"), folder("backups/e2d"));
        assert_eq!(parse("file://./b%20c/"), folder("./b%20c"));
        assert_eq!(parse("none"), Ok(StoreUrl::None));
    }

    /// As the old program wrote them: a bucket alone, or with a folder and its slash.
    #[test]
    fn a_bucket_with_and_without_a_folder() {
        for (text, shown) in [("s3://backups", "s3://backups/"), ("s3://backups/prod/", "s3://backups/prod/")] {
            let Ok(StoreUrl::Bucket(bucket)) = parse(text) else { panic!("{text}") };
            assert_eq!(bucket.to_string(), shown);
        }
    }

    #[test]
    fn what_is_not_a_store_is_refused() {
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
