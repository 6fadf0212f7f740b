//! Translates `AWS::S3::Bucket` into S3 requests.

use crate::Element;
use crate::moto::Moto;
use crate::resource::{Resource, entries, items, scalar};
use crate::state::REGION;
use anyhow::{Result, bail, ensure};
use serde_json::Value;

/// A new bucket without a `BucketName` gets the name `generated`.
pub(super) fn apply(moto: &Moto, bucket: &mut Resource, generated: &str) -> Result<()> {
    let names = [bucket.id.as_str(), bucket.text("BucketName"), generated];
    let name = names.into_iter().find(|name| !name.is_empty()).unwrap_or_default().to_lowercase();
    if bucket.id.is_empty() {
        ensure!(moto.send("s3", &format!("HEAD /{name}"), "").is_err(), "{name} already exists");
        moto.send("s3", &format!("PUT /{name}"), "")?;
    }
    for (property, value) in entries(&bucket.properties) {
        let (subresource, children) = match property.as_str() {
            "VersioningConfiguration" => ("versioning", elements(value)),
            "PublicAccessBlockConfiguration" => ("publicAccessBlock", elements(value)),
            "LifecycleConfiguration" => ("lifecycle", items(&value["Rules"]).iter().map(rule).collect::<Result<_>>()?),
            _ => continue,
        };
        let mut body = Element::new(property, &[]);
        body.children = children;
        moto.send("s3", &format!("PUT /{name}?{subresource}"), &body.to_string())?;
    }
    // S3 requires versioning first.
    if let Some(lock) = bucket.properties.get("ObjectLockConfiguration") {
        let mut body = Element::new("ObjectLockConfiguration", &[("ObjectLockEnabled", "Enabled")]);
        for (field, value) in entries(&lock["Rule"]["DefaultRetention"]) {
            body.set(&format!("Rule/DefaultRetention/{field}"), &scalar(value));
        }
        moto.send("s3", &format!("PUT /{name}?object-lock"), &body.to_string())?;
    }

    bucket.attributes.insert("RegionalDomainName", format!("{name}.s3.{REGION}.amazonaws.com"));
    (bucket.arn, bucket.id) = (format!("arn:aws:s3:::{name}"), name);
    Ok(())
}

fn elements(fields: &Value) -> Vec<Element> {
    entries(fields).flat_map(|(name, value)| Element::member(&[(name, &scalar(value))]).children).collect()
}

fn rule(fields: &Value) -> Result<Element> {
    let mut rule = Element::new("Rule", &[("Filter/Prefix", "")]);
    for (name, value) in entries(fields) {
        match name.as_str() {
            "Id" => rule.set("ID", &scalar(value)),
            "Status" => rule.set(name, &scalar(value)),
            "Prefix" => rule.set("Filter/Prefix", &scalar(value)),
            "ExpirationInDays" => rule.set("Expiration/Days", &scalar(value)),
            "ExpiredObjectDeleteMarker" => rule.set("Expiration/ExpiredObjectDeleteMarker", &scalar(value)),
            "NoncurrentVersionExpiration" | "AbortIncompleteMultipartUpload" => {
                rule.entry(name).children = elements(value);
            }
            _ => bail!("the test cloud does not support {name} in a lifecycle rule"),
        }
    }
    Ok(rule)
}
