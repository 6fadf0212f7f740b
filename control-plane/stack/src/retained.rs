//! The two stacks that outlive a cluster: its backup bucket, and the KMS key that encrypts its secrets and backups.

use crate::policy::{allow, deny, document};
use crate::template::{Resource, tag_list};
use crate::{Config, OPERATIONS_PREFIX, Template};
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// Renders the environment's backup bucket. The result is the same for all its clusters.
#[must_use]
pub fn backups_template(config: &Config, account_id: &str) -> Template {
    let names = &config.names;
    let mut template = Template::new(format!("etcd backups of environment {}", names.environment));

    let name = names.bucket(account_id);
    let mut properties = private_bucket(&name, names.tags_in_group("bucket", &name));
    properties["VersioningConfiguration"] = json!({"Status": "Enabled"});
    // Current objects never expire, because a paused cluster needs them. e2d prunes backups itself.
    properties["LifecycleConfiguration"] = json!({"Rules": [{
        "Id": "cleanup",
        "Status": "Enabled",
        "AbortIncompleteMultipartUpload": {"DaysAfterInitiation": 7},
        "NoncurrentVersionExpiration": {"NoncurrentDays": 30},
        "ExpiredObjectDeleteMarker": true,
    }, {
        "Id": "lock-renewals",
        "Status": "Enabled",
        "Prefix": OPERATIONS_PREFIX,
        "NoncurrentVersionExpiration": {"NoncurrentDays": 1},
    }]});
    let bucket = template.add_retained("Bucket", "AWS::S3::Bucket", properties);

    // Deny all requests without TLS.
    let arn = names.bucket_arn(account_id);
    let deny_all = deny(&["s3:*"]).principal("*".into()).on(format!("{arn}/*")).on(arn);
    let policy = document(&[deny_all.when("Bool", "aws:SecureTransport", "false")]);
    let properties = json!({"Bucket": bucket.reference(), "PolicyDocument": policy});
    template.add_retained("BucketPolicy", "AWS::S3::BucketPolicy", properties);

    template.output("Bucket", bucket.reference());
    template
}

impl Template {
    /// Turns on Object Lock in a [`backups_template`]. Each new version is locked for `days`, unless that is 0. `mode` is
    /// `GOVERNANCE` or `COMPLIANCE`.
    ///
    /// The lifecycle rules need no change, because they delete a version only once its lock has ended.
    #[must_use]
    pub fn with_object_lock(mut self, mode: &str, days: u32) -> Self {
        let mut configuration = json!({"ObjectLockEnabled": "Enabled"});
        if days > 0 {
            configuration["Rule"] = json!({"DefaultRetention": {"Mode": mode, "Days": days}});
        }

        let bucket = Resource::named("Bucket");
        self.set_property(&bucket, "ObjectLockEnabled", true.into());
        self.set_property(&bucket, "ObjectLockConfiguration", configuration);
        self.output("LockDays", days.to_string());
        self
    }
}

/// Renders the cluster's KMS key. Unlike with `aws/ssm`, permission to read a parameter is not enough to decrypt it.
#[must_use]
pub fn key_template(config: &Config, account_id: &str) -> Template {
    let names = &config.names;
    let description = format!("Key for the secrets and backups of cluster {} in {}", names.cluster, names.environment);
    let account = json!({"AWS": names.arn("iam", account_id, "root")});
    let properties = json!({
        "Description": description,
        "EnableKeyRotation": true,
        // Delegates to IAM policies: the controller role is recreated with its stack, so it cannot be named here.
        "KeyPolicy": document(&[allow(&["kms:*"]).principal(account).on("*")]),
        "Tags": tag_list(names.tags("pki")),
    });
    let mut template = Template::new(description);
    let key = template.add_retained("Key", "AWS::KMS::Key", properties);
    let properties = json!({"AliasName": names.key_alias(), "TargetKeyId": key.reference()});
    template.add_retained("Alias", "AWS::KMS::Alias", properties);
    template.output("KeyArn", key.arn());
    template
}

/// Returns the properties of an encrypted bucket that cannot be made public.
pub(crate) fn private_bucket(name: &str, tags: BTreeMap<String, String>) -> Value {
    json!({
        "BucketName": name,
        "BucketEncryption": {
            "ServerSideEncryptionConfiguration": [{"ServerSideEncryptionByDefault": {"SSEAlgorithm": "AES256"}}],
        },
        "OwnershipControls": {"Rules": [{"ObjectOwnership": "BucketOwnerEnforced"}]},
        "PublicAccessBlockConfiguration": {
            "BlockPublicAcls": true,
            "BlockPublicPolicy": true,
            "IgnorePublicAcls": true,
            "RestrictPublicBuckets": true,
        },
        "Tags": tag_list(tags),
    })
}
