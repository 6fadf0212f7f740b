//! Generates the least-privilege IAM policy for a configuration.

use super::discovery::{Discovery, Hooks};
use super::store::Location;
use super::{DraftConfig, StoreAccess};
use e2d_backup::store::RuleMode;
use serde_json::{Value, json};

/// Returns the policy document; `None` if the configuration does not use AWS.
///
/// Lifecycle actions are limited to `groups`, else to the groups of `--peer-discovery`, else allowed on any group.
#[must_use]
pub fn policy(config: &DraftConfig, partition: &str, groups: &[String]) -> Option<Value> {
    let statements = [backups(config, partition), discovery(config, partition, groups)].concat();
    (!statements.is_empty()).then(|| json!({"Version": "2012-10-17", "Statement": statements}))
}

fn backups(config: &DraftConfig, partition: &str) -> Vec<Value> {
    let lifecycle = config.snapshots.lifecycle;
    let mut statements = store("Backup", &config.site.store_access(), Use::Write { lifecycle }, partition);

    let copies = Use::Write { lifecycle: lifecycle.map(|_| RuleMode::Check) };
    let replica = config.cluster.replica.as_ref().map(|replica| ("Replica", &replica.access, copies));
    let source = config.cluster.restore_from.as_ref().map(|source| ("RestoreSource", &source.access, Use::Read));
    let source = source.filter(|(_, access, _)| access.url != config.site.store);
    // A store with its own profile is accessed by another identity.
    for (name, access, usage) in replica.into_iter().chain(source).filter(|(_, access, _)| access.profile.is_none()) {
        statements.extend(store(name, access, usage, partition));
    }
    statements
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Use {
    Read,
    Write { lifecycle: Option<RuleMode> },
}

/// Returns the IAM policy statements for one backup store: its S3 bucket, if it is one, and its KMS keys.
///
/// `name` prefixes the statement IDs.
fn store(name: &str, access: &StoreAccess, usage: Use, partition: &str) -> Vec<Value> {
    let mut statements = Vec::new();

    if let Location::S3(bucket) = &access.url {
        let arn = format!("arn:{partition}:s3:::{}", bucket.name());
        // No s3:prefix condition: S3 reports a missing object as 403 unless the caller may list the bucket.
        let mut on_bucket = vec!["s3:ListBucket", "s3:ListBucketVersions"];
        let mut on_objects = vec!["s3:GetObject", "s3:GetObjectVersion"];
        if let Use::Write { lifecycle } = usage {
            on_objects.extend(["s3:PutObject", "s3:DeleteObject", "s3:AbortMultipartUpload"]);
            on_bucket.extend(lifecycle.map(|_| "s3:GetLifecycleConfiguration"));
            on_bucket.extend((lifecycle == Some(RuleMode::Manage)).then_some("s3:PutLifecycleConfiguration"));
        }

        let objects_arn = format!("{arn}/{}*", literal(bucket.prefix()));
        statements.push(allow(&format!("{name}Objects"), &on_objects, &[objects_arn]));
        statements.push(allow(&format!("{name}Bucket"), &on_bucket, &[arn]));

        if let Some(key) = access.sse.as_ref().and_then(e2d_aws::Sse::kms_key) {
            let sid = format!("{}ServerSideEncryption", name.trim_start_matches("Backup"));
            statements.push(kms(&sid, &["kms:GenerateDataKey", "kms:Decrypt"], key));
        }
    }

    for (index, key) in access.keys.kms.iter().enumerate() {
        // Only the first key encrypts new backups. The others decrypt older ones.
        let encrypts = index == 0 && usage != Use::Read && access.keys.encrypts_with_kms();
        let actions: &[&str] = if encrypts { &["kms:Encrypt", "kms:Decrypt"] } else { &["kms:Decrypt"] };
        statements.push(kms(&format!("{name}Key{}", index + 1), actions, &key.to_string()));
    }

    statements
}

/// Returns the IAM policy statements for EC2 peer discovery and Auto Scaling lifecycle hooks; none without discovery.
///
/// The hook permissions are limited to the Auto Scaling `groups`, or else to the groups that discovery names. If there
/// are neither, they cover all groups.
fn discovery(config: &DraftConfig, partition: &str, groups: &[String]) -> Vec<Value> {
    let Some(method) = config.cluster.discovery() else { return vec![] };
    let has_hooks = config.health.hooks != Hooks::None;
    let uses_tags = matches!(method, Discovery::Tags(_));

    let actions = [
        ("ec2:DescribeInstances", true),
        ("ec2:DescribeTags", uses_tags),
        ("autoscaling:DescribeAutoScalingGroups", !uses_tags),
        ("autoscaling:DescribeAutoScalingInstances", has_hooks || *method == Discovery::OwnGroup),
        ("autoscaling:DescribeLifecycleHooks", has_hooks),
    ];
    let actions: Vec<&str> = actions.into_iter().filter_map(|(action, needed)| needed.then_some(action)).collect();

    // Describe actions have no resource-level permissions.
    let mut statements = vec![allow("Discovery", &actions, &["*".to_owned()])];

    if has_hooks {
        let names = match method {
            Discovery::Groups(names) if groups.is_empty() => names,
            _ => groups,
        };
        let arn =
            |name: &str| format!("arn:{partition}:autoscaling:*:*:autoScalingGroup:*:autoScalingGroupName/{name}");
        let resources =
            if names.is_empty() { vec![arn("*")] } else { names.iter().map(|name| arn(&literal(name))).collect() };

        let actions = ["autoscaling:CompleteLifecycleAction", "autoscaling:RecordLifecycleActionHeartbeat"];
        statements.push(allow("LifecycleHooks", &actions, &resources));
    }

    statements
}

/// Builds the statement for a KMS key. An alias ARN as the resource grants nothing on the key behind it, so an alias
/// becomes a `kms:ResourceAliases` condition.
fn kms(sid: &str, actions: &[&str], arn: &str) -> Value {
    let Some((account, alias)) = arn.split_once(":alias/") else { return allow(sid, actions, &[literal(arn)]) };
    let mut statement = allow(sid, actions, &[format!("{}:key/*", literal(account))]);
    statement["Condition"] =
        json!({"ForAnyValue:StringEquals": {"kms:ResourceAliases": format!("alias/{}", literal(alias))}});
    statement
}

fn allow(sid: &str, actions: &[&str], resources: &[String]) -> Value {
    json!({"Sid": sid, "Effect": "Allow", "Action": actions, "Resource": resources})
}

/// Escapes IAM's wildcards and variables.
fn literal(text: &str) -> String {
    text.replace('$', "${$}").replace('*', "${*}").replace('?', "${?}")
}
