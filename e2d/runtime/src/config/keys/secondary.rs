//! Configuration keys for the backup replica, and for the store that a new cluster is restored from.

use super::snapshots::{interval, kms, printable_ascii, retention_policy, sse};
use super::table;
use crate::config::error::ValueError;
use crate::config::key::{Decl, Key, Section, Shape};
use crate::config::store::{self, Location, StoreUrl};
use crate::config::value;
use camino::Utf8PathBuf;
use e2d_aws::{KmsArn, Sse};
use e2d_core::base::id::Revision;
use e2d_core::protocol::retention::Rules;
use jiff::Timestamp;
use std::time::Duration;

fn time(text: &str) -> Result<Timestamp, ValueError> {
    text.parse().map_err(|_| ValueError::new("not an RFC 3339 time with a UTC offset"))
}

fn revision(text: &str) -> Result<Revision, ValueError> {
    text.parse()
        .ok()
        .filter(|number| *number > 0)
        .map(Revision)
        .ok_or_else(|| ValueError::new("not a positive integer"))
}

// The public keys have the closed type of their release. These read the same settings into the current type.
pub(crate) static REPLICA_STORE: Key<Location> = Key { decl: SNAPSHOT_REPLICA_URL.decl, parse: Location::parse };
pub(crate) static SOURCE_STORE: Key<Location> = Key { decl: RESTORE_FROM.decl, parse: Location::parse };

table! {
    SNAPSHOT_REPLICA_URL: StoreUrl = Decl::new(Section::Snapshots, "snapshot-replica-url", "URL", "Second store that receives a verified copy of the backups")
        .detail(
            "Use another cloud, region, account, S3 server or disk. A slow or failing replica delays neither etcd nor the \
             primary backups, and deletions in the primary do not propagate. If backups are encrypted, the replica \
             needs a master key too. A new cluster does not bootstrap while the replica has backups or cannot be read.",
        )
        .allowed("file://DIR/, s3://BUCKET/PREFIX/, az://CONTAINER/PREFIX/, gs://BUCKET/PREFIX/ or none", "s3://backups-dr/prod/")
        .parse_with(store::parse);

    SNAPSHOT_REPLICA_KEY_FILE: Utf8PathBuf = Decl::new(Section::Snapshots, "snapshot-replica-key-file", "FILE,...", "Master key files of the replica; the first encrypts, and all decrypt")
        .shape(Shape::Commas)
        .allowed("files separated by commas", "/etc/e2d/replica.key")
        .parse_with(value::path);

    SNAPSHOT_REPLICA_PASSPHRASE_FILE: Utf8PathBuf = Decl::new(Section::Snapshots, "snapshot-replica-passphrase-file", "FILE,...", "Passphrase files of the replica; the first encrypts unless there is a key file")
        .shape(Shape::Commas)
        .allowed("files separated by commas", "/etc/e2d/replica.passphrase")
        .parse_with(value::path);

    SNAPSHOT_REPLICA_KMS_KEY: KmsArn = Decl::new(Section::Snapshots, "snapshot-replica-kms-key", "ARN,...", "AWS KMS keys of the replica; the first encrypts unless there is a key file or passphrase")
        .shape(Shape::Commas)
        .allowed("comma-separated KMS key ARNs", "arn:aws:kms:eu-central-1:111122223333:key/5678efgh")
        .parse_with(kms);

    SNAPSHOT_REPLICA_PROFILE: String = Decl::new(Section::Snapshots, "snapshot-replica-profile", "NAME", "AWS profile with the replica's credentials, region and endpoints")
        .derived_default("the credentials and endpoints of the primary store")
        .detail("Credentials and endpoints in the environment do not apply to this profile.")
        .allowed("a profile in the AWS configuration files", "replica")
        .parse_with(printable_ascii);

    SNAPSHOT_REPLICA_SSE: Sse = Decl::new(Section::Snapshots, "snapshot-replica-sse", "MODE", "Server-side encryption to request from the replica's bucket")
        .derived_default("the bucket's default encryption")
        .allowed("AES256, aws:kms, aws:kms:dsse, or the ARN of a KMS key", "AES256")
        .parse_with(sse);

    SNAPSHOT_REPLICA_KEEP: Rules = Decl::new(Section::Snapshots, "snapshot-replica-keep", "AGE/INTERVAL,...", "Retention policy of the replica")
        .derived_default("that of the primary store")
        .detail("If the credentials cannot delete objects, the replica keeps everything.")
        .allowed("the format of snapshot-keep", "48h,30d/1d")
        .parse_with(retention_policy);

    SNAPSHOT_REPLICA_INTERVAL: Duration = Decl::new(Section::Snapshots, "snapshot-replica-interval", "DURATION", "Interval between copies of new deltas to the replica")
        .default("30s")
        .detail("This sets the RPO for the loss of the primary store together with all nodes.")
        .allowed("a duration from 1s to 365d", "30s")
        .parse_with(interval);

    RESTORE_FROM: StoreUrl = Decl::new(Section::Snapshots, "restore-from", "URL", "Bootstrap a new cluster from the backups in another store")
        .detail(
            "The other store may be a replica or a running cluster's primary store, and is only read. `snapshot-url` \
             must be empty. Set this on every node. It is ignored once `snapshot-url` has a lineage. The URL may also \
             name a snapshot file, such as that of `etcdctl snapshot save`. While the source cannot be read, the nodes \
             wait, and `e2d snapshot import` can give them another.",
        )
        .allowed("file://DIR/, s3://BUCKET/PREFIX/, az://CONTAINER/PREFIX/, gs://BUCKET/PREFIX/ or none", "s3://backups-dr/prod/")
        .parse_with(store::parse);

    RESTORE_FROM_KEY_FILE: Utf8PathBuf = Decl::new(Section::Snapshots, "restore-from-key-file", "FILE,...", "Master key files of the `restore-from` store")
        .shape(Shape::Commas)
        .allowed("files separated by commas", "/etc/e2d/replica.key")
        .parse_with(value::path);

    RESTORE_FROM_PASSPHRASE_FILE: Utf8PathBuf = Decl::new(Section::Snapshots, "restore-from-passphrase-file", "FILE,...", "Passphrase files of the `restore-from` store")
        .shape(Shape::Commas)
        .allowed("files separated by commas", "/etc/e2d/replica.passphrase")
        .parse_with(value::path);

    RESTORE_FROM_KMS_KEY: KmsArn = Decl::new(Section::Snapshots, "restore-from-kms-key", "ARN,...", "AWS KMS keys of the `restore-from` store")
        .shape(Shape::Commas)
        .allowed("comma-separated KMS key ARNs", "arn:aws:kms:eu-central-1:111122223333:key/5678efgh")
        .parse_with(kms);

    RESTORE_FROM_PROFILE: String = Decl::new(Section::Snapshots, "restore-from-profile", "NAME", "AWS profile for reading the `restore-from` store")
        .derived_default("the credentials and endpoints of the primary store")
        .allowed("a profile in the AWS configuration files", "read-only")
        .parse_with(printable_ascii);

    RESTORE_AS_OF: Timestamp = Decl::new(Section::Snapshots, "restore-as-of", "TIME", "Bootstrap a new cluster from the backups that a versioned bucket had at this time")
        .derived_default("the current objects")
        .detail(
            "This reads the old versions of the `restore-from` store, or without that setting, those of `snapshot-url` \
             after it was emptied. `e2d snapshot versions` finds the time. Set this on every node. It is ignored once \
             `snapshot-url` has a lineage.",
        )
        .allowed("an RFC 3339 time", "2026-11-22T03:00:00Z")
        .parse_with(time);

    RESTORE_AT: Timestamp = Decl::new(Section::Snapshots, "restore-at", "TIME", "Point in time for `restore-from`")
        .derived_default("the latest backup")
        .allowed("an RFC 3339 time", "2026-11-22T03:00:00Z")
        .parse_with(time);

    RESTORE_REVISION: Revision = Decl::new(Section::Snapshots, "restore-revision", "NUMBER", "etcd revision for `restore-from`, instead of `restore-at`")
        .derived_default("the latest backup")
        .allowed("a positive integer", "41250")
        .parse_with(revision);

    RESTORE_ALLOW_AUTH_ROLLBACK: bool = Decl::new(Section::Snapshots, "restore-allow-auth-rollback", "", "Let `restore-from` use a snapshot from before `etcdctl auth enable`")
        .shape(Shape::Switch)
        .default("false")
        .detail("etcd then serves the data without authentication.")
        .allowed("true or false", "true")
        .parse_with(value::boolean);
}
