//! Configuration keys for snapshots, deltas, retention and backup encryption.

use super::table;
use crate::config::bytes;
use crate::config::duration;
use crate::config::error::ValueError;
use crate::config::key::{Decl, Key, Section, Shape, Support};
use crate::config::store::{self, Location, StoreUrl};
use crate::config::value;
use crate::config::{Encryption, KeyKind};
use camino::Utf8PathBuf;
use e2d_aws::{KmsArn, Sse};
use e2d_backup::store::RuleMode;
use e2d_core::protocol::retention::{Rules, Tier};
use secrecy::SecretString;
use std::time::Duration;

pub(super) fn sse(text: &str) -> Result<Sse, ValueError> {
    text.parse::<Sse>().map_err(|error| ValueError::new(error.to_string()))
}

fn rule_mode(text: &str) -> Result<RuleMode, ValueError> {
    match text {
        "manage" => Ok(RuleMode::Manage),
        "check" => Ok(RuleMode::Check),
        _ => Err(ValueError::new("unknown mode")),
    }
}

fn lifecycle(text: &str) -> Result<Option<RuleMode>, ValueError> {
    if text == "off" { Ok(None) } else { rule_mode(text).map(Some) }
}

/// The timeouts of the parts allow for a quarter of the lowest limit, so that a replica can share it.
fn upload_limit(text: &str) -> Result<u64, ValueError> {
    let size = text.strip_suffix("/s").unwrap_or(text);
    if size == "0" { Ok(0) } else { bytes::within((256 << 10)..=u64::MAX, size) }
}

pub(super) fn printable_ascii(text: &str) -> Result<String, ValueError> {
    let is_printable = !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_graphic());
    if is_printable { Ok(text.to_owned()) } else { Err(ValueError::new("expected printable ASCII without spaces")) }
}

fn secret(text: &str) -> Result<SecretString, ValueError> {
    printable_ascii(text).map(SecretString::from)
}

pub(super) fn kms(text: &str) -> Result<KmsArn, ValueError> {
    KmsArn::new(text).map_err(|error| ValueError::new(error.to_string()))
}

fn encryption(text: &str) -> Result<Encryption, ValueError> {
    match text {
        "file" => Ok(Encryption::By(KeyKind::File)),
        "passphrase" => Ok(Encryption::By(KeyKind::Passphrase)),
        "kms" => Ok(Encryption::By(KeyKind::Kms)),
        _ => match value::boolean(text) {
            Ok(true) => Ok(Encryption::On),
            Ok(false) => Ok(Encryption::Off),
            Err(_) => Err(ValueError::new("not a boolean or a key type")),
        },
    }
}

pub(super) fn interval(text: &str) -> Result<Duration, ValueError> {
    duration::at_least(Duration::from_secs(1), text)
}

fn interval_or_never(text: &str) -> Result<Duration, ValueError> {
    if duration::parse(text)?.is_zero() { Ok(Duration::ZERO) } else { interval(text) }
}

fn delta_interval(text: &str) -> Result<Duration, ValueError> {
    let duration = duration::at_least(Duration::ZERO, text)?;
    let is_short = !duration.is_zero() && duration < Duration::from_millis(100);
    if is_short { Err(ValueError::new("too short")) } else { Ok(duration) }
}

fn delta_size(text: &str) -> Result<u64, ValueError> {
    bytes::within((4 << 10)..=(64 << 20), text)
}

fn backlog_limit(text: &str) -> Result<u64, ValueError> {
    if text == "0" { Ok(0) } else { bytes::within((1 << 20)..=u64::MAX, text) }
}

fn age(text: &str) -> Result<Duration, ValueError> {
    duration::at_least(Duration::ZERO, text)
}

/// Parses a retention policy. `24h,7d/1h` keeps every snapshot for a day, then one per hour for a week.
pub(super) fn retention_policy(text: &str) -> Result<Rules, ValueError> {
    let step = |text: &str| {
        let (age, every) = text.trim().split_once('/').unwrap_or((text.trim(), "0"));
        Ok(Tier { age: duration::at_least(Duration::from_mins(1), age)?, every: self::age(every)? })
    };
    let steps = text.split(',').map(step).collect::<Result<Vec<_>, ValueError>>()?;
    let rises = steps.windows(2).all(|pair| pair[0].age < pair[1].age && pair[0].every < pair[1].every);
    if rises { Ok(Rules { steps }) } else { Err(ValueError::new("ages and intervals must both increase")) }
}

fn compression(text: &str) -> Result<(), ValueError> {
    if value::boolean(text)? { Ok(()) } else { Err(ValueError::unsupported("compression cannot be disabled")) }
}

// The public keys have the closed types of their release. These read the same settings into the current types.
pub(crate) static STORE: Key<Location> = Key { decl: SNAPSHOT_URL.decl, parse: Location::parse };
pub(crate) static LIFECYCLE_MODE: Key<Option<RuleMode>> = Key { decl: SNAPSHOT_LIFECYCLE.decl, parse: lifecycle };

table! {
    SNAPSHOT_URL: StoreUrl = Decl::new(Section::Snapshots, "snapshot-url", "URL", "Backup store: a directory, or a bucket in S3, Azure or GCS")
        .old_names(&["snapshot-backup-url"])
        .derived_default("`file://<data-dir>/e2d/store/` for a single node, otherwise none")
        .old_default("none")
        .detail(
            "With `file://DIR/`, an absolute path has three slashes, and the trailing slash is optional. All nodes \
             must mount the same directory. Backups leave 1 GiB of the file system free, or 10% of a small one. \
             `s3://BUCKET/PREFIX/` uses AWS S3 or the server at `AWS_ENDPOINT_URL`, with the region and credentials \
             from the AWS default provider chain. The server must support S3 conditional writes; e2d checks this. \
             `az://CONTAINER/PREFIX/` uses Azure Blob Storage, and `gs://BUCKET/PREFIX/` Google Cloud Storage, each \
             with its cloud's usual variables and identities. `none` disables backups.",
        )
        .allowed("file://DIR/, s3://BUCKET/PREFIX/, az://CONTAINER/PREFIX/, gs://BUCKET/PREFIX/ or none", "file:///mnt/backups/")
        .parse_with(store::parse);

    AWS_ACCESS_KEY: String = Decl::new(Section::Snapshots, "aws-access-key", "ID", "AWS access key ID for an S3 backup store")
        .derived_default("the AWS default credential chain")
        .old_default("none (ignored)")
        .allowed("an access key ID", "AKIAIOSFODNN7EXAMPLE")
        .secret()
        .parse_with(printable_ascii);

    AWS_SECRET_KEY: SecretString = Decl::new(Section::Snapshots, "aws-secret-key", "KEY", "AWS secret access key for an S3 backup store")
        .derived_default("the AWS default credential chain")
        .old_default("none (ignored)")
        .detail("Prefer an IAM role or the environment variable: flags are visible in the process list.")
        .allowed("a secret access key", "EXAMPLEKEY")
        .secret()
        .parse_with(secret);

    AWS_ROLE_SESSION_NAME: String = Decl::new(
        Section::Snapshots,
        "aws-role-session-name",
        "NAME",
        "Session name for assuming an IAM role with a web identity token",
    )
        .derived_default("generated by the AWS SDK")
        .old_default("none")
        .allowed("a session name", "e2d")
        .parse_with(printable_ascii);

    SNAPSHOT_INTERVAL: Duration = Decl::new(Section::Snapshots, "snapshot-interval", "DURATION", "Interval between snapshots")
        .default("1h")
        .old_default("25m (upstream 1m)")
        .detail(
            "The snapshot is skipped if the data has not changed. It is taken earlier, at most 12 times per interval, \
             once the deltas exceed both 256 MiB and the database size. Each change counts as its size plus 1 KiB.",
        )
        .allowed("a duration from 1s to 365d", "1h")
        .parse_with(interval);

    DRILL_INTERVAL: Duration = Decl::new(Section::Snapshots, "drill-interval", "DURATION", "Interval between restore drills")
        .default("24h")
        .detail(
            "In a restore drill, one node restores the latest backup into a temporary directory, starts an isolated \
             etcd on it and compares the data with the cluster. `e2d status` shows the result and the duration, an \
             estimate of the real restore time. A drill needs free disk space of 1.25 times the database size, or \
             three times with etcd 3.4, and up to 1 GiB more. `0` disables drills.",
        )
        .allowed("0, or a duration from 1s to 365d", "7d")
        .parse_with(interval_or_never);

    SNAPSHOT_KEEP: Rules = Decl::new(Section::Snapshots, "snapshot-keep", "AGE/INTERVAL,...", "Backup retention policy")
        .default("24h,7d/1h,30d/1d,365d/7d")
        .detail(
            "Each tier keeps one snapshot per INTERVAL up to AGE. The default keeps all snapshots for a day, hourly \
             ones for a week, daily ones for 30 days and weekly ones for a year. Deltas are kept for the first AGE, \
             which is the point-in-time restore window, but only if that tier has no INTERVAL. Regardless of age, e2d keeps the latest three verified \
             snapshots, the latest two unverified ones after those, and the snapshot that a paused cluster resumes \
             from.",
        )
        .allowed("comma-separated AGE[/INTERVAL] tiers in increasing order", "48h,30d/1d")
        .parse_with(retention_policy);

    SNAPSHOT_RETENTION_TIME: Duration = Decl::new(
        Section::Snapshots,
        "snapshot-retention-time",
        "DURATION",
        "Maximum backup age, overriding `snapshot-keep`",
    )
        .default("0")
        .old_default("24h (upstream had none)")
        .detail("Backups needed for a restore are kept regardless of age. With `0`, only `snapshot-keep` applies.")
        .allowed("0, or a duration up to 365d", "72h")
        .parse_with(age);

    SNAPSHOT_COMPRESSION: () = Decl::new(Section::Snapshots, "snapshot-compression", "", "Compress backups with zstd")
        .shape(Shape::Switch)
        .default("true")
        .old_default("false (gzip)")
        .allowed("true", "true")
        .effect(Support::Gone("remove this setting or set it to true; backups are always compressed"))
        .parse_with(compression);

    SNAPSHOT_ENCRYPTION: Encryption = Decl::new(Section::Snapshots, "snapshot-encryption", "", "Encrypt new backups and reject unencrypted ones")
        .shape(Shape::Switch)
        .derived_default("`true` if a master key is configured")
        .old_default("false (the key was derived from the CA key)")
        .detail(
            "With `false`, configured keys only decrypt existing backups. If several key types are configured, e2d \
             prefers a key file, then a passphrase, then KMS. Set `file`, `passphrase` or `kms` to choose the type \
             that encrypts.",
        )
        .allowed("true, false, file, passphrase or kms", "true")
        .parse_with(encryption);

    SNAPSHOT_KEY_FILE: Utf8PathBuf = Decl::new(
        Section::Snapshots,
        "snapshot-key-file",
        "FILE,...",
        "Backup master key files; the first encrypts, and all decrypt",
    )
        .shape(Shape::Commas)
        .detail(
            "Each file holds at least 32 random bytes, raw, hex or base64: `openssl rand -base64 32`. Keep a copy \
             outside the cluster: backups cannot be restored without the key. To rotate, list the new file before the \
             old one on all nodes, then run `e2d snapshot rewrap`.",
        )
        .allowed("files separated by commas", "/etc/e2d/backup.key")
        .parse_with(value::path);

    SNAPSHOT_PASSPHRASE_FILE: Utf8PathBuf = Decl::new(Section::Snapshots, "snapshot-passphrase-file", "FILE,...", "Backup passphrase files; the first encrypts, and all decrypt")
        .shape(Shape::Commas)
        .detail("Each file holds one line of at least 16 characters. If a key file is also configured, passphrases \
            only decrypt, unless `snapshot-encryption` is `passphrase`.")
        .allowed("files separated by commas", "/etc/e2d/backup.passphrase")
        .parse_with(value::path);

    SNAPSHOT_KMS_KEY: KmsArn = Decl::new(
        Section::Snapshots,
        "snapshot-kms-key",
        "ARN,...",
        "AWS KMS keys for backups; the first encrypts, and all decrypt",
    )
        .shape(Shape::Commas)
        .detail(
            "If a key file or passphrase is also configured, KMS keys only decrypt, unless `snapshot-encryption` is \
             `kms`. Nodes need `kms:Encrypt` and `kms:Decrypt`. While KMS is unavailable, backups and restores fail, \
             but a cluster with intact disks keeps serving.",
        )
        .allowed("comma-separated KMS key ARNs", "arn:aws:kms:eu-west-1:111122223333:key/1234abcd")
        .parse_with(kms);

    SNAPSHOT_SSE: Sse = Decl::new(Section::Snapshots, "snapshot-sse", "MODE", "Server-side encryption to request from S3")
        .derived_default("the bucket's default encryption")
        .detail("Set it if the bucket policy requires the header. It is independent of `snapshot-encryption`.")
        .allowed("AES256, aws:kms, aws:kms:dsse, or the ARN of a KMS key", "AES256")
        .parse_with(sse);

    SNAPSHOT_LIFECYCLE: RuleMode = Decl::new(Section::Snapshots, "snapshot-lifecycle", "MODE", "Manage the S3 bucket's lifecycle rules, only check them, or neither")
        .default("manage")
        .detail(
            "`manage` and `check` report rules that can expire or archive backups. `manage` also removes Go e2d's expiry rule for this prefix, and adds \
             rules that clean up incomplete uploads and deleted versions. Use `check` if another tool owns the bucket's rules. \
             Use `off` if the credentials cannot read them; e2d then cannot warn of a rule that deletes backups, in the replica either.",
        )
        .allowed("manage, check or off", "check")
        .parse_with(rule_mode);

    SNAPSHOT_UPLOAD_LIMIT: u64 = Decl::new(Section::Snapshots, "snapshot-upload-limit", "SIZE", "Bytes per second that uploads of snapshots may use")
        .default("0")
        .detail(
            "The limit is shared by the uploads to the backup store and to the replica. It does not apply to deltas, \
             to a snapshot that fits one request, or to a directory. `0` means no limit.",
        )
        .allowed("0, or a size from 256KiB", "20MiB")
        .parse_with(upload_limit);

    DELTA_INTERVAL: Duration = Decl::new(Section::Snapshots, "delta-interval", "DURATION", "Interval between deltas (incremental backups)")
        .default("1s")
        .detail(
            "This sets the RPO: if all nodes and disks are lost at once, writes since the last delta are lost. A \
             graceful shutdown loses none. Each interval with writes creates one object in the backup store. `0` \
             disables deltas, which puts all writes since the last snapshot at risk; a graceful shutdown then takes a \
             snapshot.",
        )
        .allowed("0, or a duration from 100ms to 365d", "1s")
        .parse_with(delta_interval);

    DELTA_SIZE: u64 = Decl::new(Section::Snapshots, "delta-size", "SIZE", "Size of buffered changes that triggers a delta before `delta-interval`")
        .default("1MiB")
        .allowed("a size from 4KiB to 64MiB", "1MiB")
        .parse_with(delta_size);

    DELTA_BACKLOG_LIMIT: u64 = Decl::new(Section::Snapshots, "delta-backlog-limit", "SIZE", "Size of changes that the deltas may fall behind, before a snapshot replaces them")
        .default("128MiB")
        .detail(
            "Catching up makes etcd read all those changes at once, while its writes wait. Beyond this limit e2d takes \
             a snapshot instead, and the revisions that it skips cannot be restored individually. `0` means no limit.",
        )
        .allowed("0, or a size from 1MiB", "1GiB")
        .parse_with(backlog_limit);
}
