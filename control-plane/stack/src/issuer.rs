//! The stack of a cluster's public service account issuer.
//!
//! `CloudFront` serves two documents from a private bucket, so the issuer works under account-level Block Public Access.
//! The stack outlives the cluster, because the trust policies of IAM roles name the distribution's DNS name.

use crate::policy::{allow, deny, document};
use crate::retained::private_bucket;
use crate::template::tag_list;
use crate::{Names, Template};
use serde_json::json;

/// The object key of the OIDC discovery document.
pub const DISCOVERY_KEY: &str = ".well-known/openid-configuration";
/// The object key of the public keys.
pub const JWKS_KEY: &str = "openid/v1/jwks";
/// `CloudFront`'s managed policy `CachingDisabled`, with which a new key is visible at once.
const NO_CACHING: &str = "4135ea2d-6df8-44a3-9df3-4b5a84be39ad";

/// Renders the stack of the public service account issuer: a private bucket, from which `CloudFront` serves the OIDC
/// discovery document and the public keys. Its outputs are `Bucket` and `Host`.
#[must_use]
pub fn issuer_template(names: &Names, account_id: &str) -> Template {
    let description = format!("Service account issuer of cluster {} in {}", names.cluster, names.environment);
    let mut template = Template::new(description);
    let name = names.issuer_bucket(account_id);
    let bucket = template.add("Bucket", "AWS::S3::Bucket", private_bucket(&name, names.tags("issuer")));

    let signing = json!({"Name": name, "OriginAccessControlOriginType": "s3", "SigningBehavior": "always", "SigningProtocol": "sigv4"});
    let properties = json!({"OriginAccessControlConfig": signing});
    let access = template.add("OriginAccess", "AWS::CloudFront::OriginAccessControl", properties);

    let properties = json!({
        "DistributionConfig": {
            "Enabled": true,
            "Comment": names.issuer_stack(),
            "Origins": [{
                "Id": "bucket",
                "DomainName": bucket.attribute("RegionalDomainName"),
                "OriginAccessControlId": access.attribute("Id"),
                "S3OriginConfig": {"OriginAccessIdentity": ""},
            }],
            "DefaultCacheBehavior": {"TargetOriginId": "bucket", "ViewerProtocolPolicy": "https-only", "CachePolicyId": NO_CACHING},
        },
        "Tags": tag_list(names.tags("issuer")),
    });
    let distribution = template.add("Distribution", "AWS::CloudFront::Distribution", properties);

    // The distribution may read only the two documents, and requests without TLS are denied.
    let arn = names.arn("s3", "", &name);
    let distribution_arn_prefix = format!("arn:{}:cloudfront::{account_id}:distribution/", names.partition());
    let allow_cloudfront = allow(&["s3:GetObject"])
        .principal(json!({"Service": "cloudfront.amazonaws.com"}))
        .on(format!("{arn}/{DISCOVERY_KEY}"))
        .on(format!("{arn}/{JWKS_KEY}"))
        .when(
            "StringEquals",
            "AWS:SourceArn",
            json!({"Fn::Join": ["", [distribution_arn_prefix, distribution.reference()]]}),
        );
    let deny_all = deny(&["s3:*"]).principal("*".into()).on(format!("{arn}/*")).on(arn);
    let policy = document(&[allow_cloudfront, deny_all.when("Bool", "aws:SecureTransport", "false")]);
    template.add(
        "BucketPolicy",
        "AWS::S3::BucketPolicy",
        json!({"Bucket": bucket.reference(), "PolicyDocument": policy}),
    );

    template.output("Bucket", bucket.reference());
    template.output("Host", distribution.attribute("DomainName"));
    template
}
