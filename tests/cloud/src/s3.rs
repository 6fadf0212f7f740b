//! Maps a path-style S3 request to its operation, IAM action and resource.

use crate::Element;
use crate::iam::Access;
use crate::query::Query;
use hyper::http::request::Parts;

pub(crate) fn access(head: &Parts, body: &[u8]) -> Access {
    let query = Query::parse("s3", head.uri.query().unwrap_or_default().as_bytes());
    let subresources = [
        "lifecycle",
        "versioning",
        "versions",
        "location",
        "list-type",
        "delete",
        "uploads",
        "uploadId",
        "policy",
        "publicAccessBlock",
        "object-lock",
        "versionId",
    ];
    let subresource = subresources.into_iter().find(|name| query.params.contains_key(*name)).unwrap_or_default();
    let mut path = head.uri.path().trim_matches('/').to_owned();
    let (operation, action) = match (head.method.as_str(), subresource) {
        ("GET", "lifecycle") => ("GetBucketLifecycleConfiguration", "GetLifecycleConfiguration"),
        ("PUT", "lifecycle") => ("PutBucketLifecycleConfiguration", "PutLifecycleConfiguration"),
        ("DELETE", "lifecycle") => ("DeleteBucketLifecycle", "PutLifecycleConfiguration"),
        ("GET", "versioning") => ("GetBucketVersioning", "GetBucketVersioning"),
        ("GET", "object-lock") => ("GetObjectLockConfiguration", "GetBucketObjectLockConfiguration"),
        ("GET", "policy") => ("GetBucketPolicy", "GetBucketPolicy"),
        ("GET", "publicAccessBlock") => ("GetPublicAccessBlock", "GetBucketPublicAccessBlock"),
        ("GET", "versionId") => ("GetObject", "GetObjectVersion"),
        ("DELETE", "versionId") => ("DeleteObject", "DeleteObjectVersion"),
        ("GET", "versions") => ("ListObjectVersions", "ListBucketVersions"),
        ("GET", "location") => ("GetBucketLocation", "GetBucketLocation"),
        ("GET", "list-type") => ("ListObjectsV2", "ListBucket"),
        ("GET", "uploads") => ("ListMultipartUploads", "ListBucketMultipartUploads"),
        ("GET", "uploadId") => ("ListParts", "ListMultipartUploadParts"),
        ("POST", "uploads") => ("CreateMultipartUpload", "PutObject"),
        ("PUT", "uploadId") => ("UploadPart", "PutObject"),
        ("POST", "uploadId") => ("CompleteMultipartUpload", "PutObject"),
        ("DELETE", "uploadId") => ("AbortMultipartUpload", "AbortMultipartUpload"),
        ("POST", "delete") => {
            // The first key represents the whole batch.
            let batch = Element::parse(&String::from_utf8_lossy(body)).unwrap_or_default();
            path = format!("{path}/{}", batch.text("Object/Key"));
            (
                "DeleteObjects",
                if batch.text("Object/VersionId").is_empty() { "DeleteObject" } else { "DeleteObjectVersion" },
            )
        }
        ("HEAD", "") if !path.contains('/') => ("HeadBucket", "ListBucket"),
        ("HEAD", "") => ("HeadObject", "GetObject"),
        ("GET", "") => ("GetObject", "GetObject"),
        ("PUT", "") => ("PutObject", "PutObject"),
        ("DELETE", "") if !path.contains('/') => ("DeleteBucket", "DeleteBucket"),
        ("DELETE", "") => ("DeleteObject", "DeleteObject"),
        _ => ("Unknown", "Unknown"),
    };
    Access {
        operation: format!("s3:{operation}"),
        action: format!("s3:{action}"),
        resource: format!("arn:aws:s3:::{path}"),
        context: query.params.get("prefix").map(|prefix| ("s3:prefix".into(), prefix.clone())).into_iter().collect(),
    }
}
