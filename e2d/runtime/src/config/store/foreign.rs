//! Translates what consoles and other tools call a bucket into e2d's URL, for a hint. Pure.
//!
//! A query or a user name is never repeated, because it can hold credentials (S19).

use percent_encoding::percent_decode_str;

/// e2d's way to name a store.
#[derive(Debug)]
pub(super) struct Translation {
    pub(super) url: String,
    /// A variable that the store also needs, with its value.
    pub(super) variable: Option<String>,
}

impl Translation {
    /// `path` is `BUCKET` or `BUCKET/PREFIX`.
    fn new(scheme: &str, path: &str) -> Self {
        Self { url: format!("{scheme}://{}/", path.trim_matches('/')), variable: None }
    }

    fn with(self, name: &str, value: &str) -> Self {
        Self { variable: Some(format!("{name}={value}")), ..self }
    }
}

pub(super) fn translate(text: &str) -> Option<Translation> {
    if text.starts_with('/') {
        return Some(Translation { url: format!("file://{}/", text.trim_end_matches('/')), variable: None });
    }
    if let Some((_, path)) =
        text.trim_start_matches("s3://").strip_prefix("arn:").and_then(|arn| arn.split_once(":s3:::"))
    {
        return Some(Translation::new("s3", path.trim_end_matches('*')));
    }

    let (scheme, rest) = text.split_once(':')?;
    match rest.strip_prefix("//") {
        Some(rest) => of_url(scheme, rest),
        None => of_restic(scheme, rest),
    }
}

fn of_restic(backend: &str, rest: &str) -> Option<Translation> {
    let path = || rest.replacen(":/", "/", 1).replacen(':', "/", 1);
    match backend {
        "s3" => match rest.split_once("://") {
            Some((scheme, rest)) => of_url(scheme, rest),
            None if rest.split('/').next()?.contains(['.', ':']) => of_url("https", rest),
            None => Some(Translation::new("s3", rest)),
        },
        "gs" => Some(Translation::new("gs", &path())),
        "azure" => Some(Translation::new("az", &path())),
        "local" | "file" if rest.starts_with('/') => translate(rest),
        _ => None,
    }
}

fn of_url(scheme: &str, rest: &str) -> Option<Translation> {
    let (address, query) = rest.split_once('?').unwrap_or((rest, ""));
    let (host, path) = address.split_once('/').unwrap_or((address, ""));

    match scheme {
        "https" if host == "portal.azure.com" => of_azure_portal(&decode(path)),
        "abfs" | "abfss" | "wasb" | "wasbs" => {
            let (container, host) = host.split_once('@')?;
            Some(in_azure(host.split('.').next()?, &format!("{container}/{path}")))
        }
        _ if address.contains('@') => None,
        "s3a" | "s3n" => Some(Translation::new("s3", address)),
        "gcs" => Some(Translation::new("gs", address)),
        "azblob" | "azure" => Some(Translation::new("az", address)),
        "http" | "https" => of_web_address(scheme, host, &decode(path), query),
        _ => None,
    }
}

fn of_web_address(scheme: &str, host: &str, path: &str, query: &str) -> Option<Translation> {
    if host.contains("console.aws.") || host.contains("console.amazonaws") {
        let bucket = path.strip_prefix("s3/buckets/")?.split('/').next()?;
        let prefix = query.split(['&', '#']).find_map(|field| field.strip_prefix("prefix=")).map_or_default(decode);
        return Some(Translation::new("s3", &format!("{bucket}/{prefix}")));
    }
    if host == "console.cloud.google.com" {
        return Some(Translation::new("gs", path.strip_prefix("storage/browser/")?.split(';').next()?));
    }

    // In S3 and GCS, the bucket is either the beginning of the host or that of the path.
    if let Some(bucket) = host.strip_suffix("storage.googleapis.com").or(host.strip_suffix("storage.cloud.google.com"))
    {
        return Some(Translation::new("gs", &format!("{}/{path}", bucket.trim_end_matches('.'))));
    }
    if host.contains(".amazonaws.com") {
        let dotted = format!(".{host}");
        let (bucket, _) = dotted.rsplit_once(".s3.").or_else(|| dotted.rsplit_once(".s3-"))?;
        return Some(Translation::new("s3", &format!("{}/{path}", bucket.trim_start_matches('.'))));
    }

    if let Some((account, _)) = host.split_once(".blob.core.") {
        return Some(in_azure(account, path));
    }
    Some(Translation::new("s3", path).with("AWS_ENDPOINT_URL", &format!("{scheme}://{host}")))
}

/// The address of a container's page has `/storageAccounts/ACCOUNT/path/CONTAINER/`.
fn of_azure_portal(path: &str) -> Option<Translation> {
    let (account, rest) = path.split_once("/storageAccounts/")?.1.split_once("/path/")?;
    Some(in_azure(account, rest.split('/').next()?))
}

fn in_azure(account: &str, path: &str) -> Translation {
    Translation::new("az", path).with("AZURE_STORAGE_ACCOUNT", account)
}

fn decode(text: &str) -> String {
    percent_decode_str(text).decode_utf8_lossy().into_owned()
}
