//! Keys of backups.

use super::table;
use crate::config::bytes;
use crate::config::key::{Decl, Effect, Key, Section, Shape};
use crate::config::problem::Fault;
use crate::config::span;
use crate::config::store::{self, StoreUrl};
use crate::config::value;
use crate::config::{Encryption, KeyKind};
use camino::Utf8PathBuf;
use e2d_aws::{KmsArn, Sse};
use e2d_backup::store::RuleMode;
use e2d_core::retention::{Rules, Step};
use secrecy::SecretString;
use std::time::Duration;

fn sse(text: &str) -> Result<Sse, Fault> {
    text.parse::<Sse>().map_err(|error| Fault::new(error.to_string()))
}

fn rule_mode(text: &str) -> Result<RuleMode, Fault> {
    match text {
        "manage" => Ok(RuleMode::Manage),
        "check" => Ok(RuleMode::Check),
        _ => Err(Fault::new("unknown mode")),
    }
}

fn word(text: &str) -> Result<String, Fault> {
    let is_word = !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_graphic());
    if is_word { Ok(text.to_owned()) } else { Err(Fault::new("not a word")) }
}

fn secret(text: &str) -> Result<SecretString, Fault> {
    word(text).map(SecretString::from)
}

fn kms(text: &str) -> Result<KmsArn, Fault> {
    KmsArn::new(text).map_err(|error| Fault::new(error.to_string()))
}

fn encryption(text: &str) -> Result<Encryption, Fault> {
    match text {
        "file" => Ok(Encryption::By(KeyKind::File)),
        "passphrase" => Ok(Encryption::By(KeyKind::Passphrase)),
        "kms" => Ok(Encryption::By(KeyKind::Kms)),
        _ => match value::switch(text) {
            Ok(true) => Ok(Encryption::On),
            Ok(false) => Ok(Encryption::Off),
            Err(_) => Err(Fault::new("neither true nor false, nor a kind of key")),
        },
    }
}

fn interval(text: &str) -> Result<Duration, Fault> {
    span::at_least(Duration::from_secs(1), text)
}

fn interval_or_never(text: &str) -> Result<Duration, Fault> {
    if span::parse(text)?.is_zero() { Ok(Duration::ZERO) } else { interval(text) }
}

fn delta(text: &str) -> Result<Duration, Fault> {
    let gathered = span::at_least(Duration::ZERO, text)?;
    let is_short = !gathered.is_zero() && gathered < Duration::from_millis(100);
    if is_short { Err(Fault::new("too short")) } else { Ok(gathered) }
}

fn delta_size(text: &str) -> Result<u64, Fault> {
    bytes::within((4 << 10)..=(64 << 20), text)
}

fn age(text: &str) -> Result<Duration, Fault> {
    span::at_least(Duration::ZERO, text)
}

/// `24h,7d/1h`: all for a day, then one an hour for a week.
fn keep(text: &str) -> Result<Rules, Fault> {
    let step = |text: &str| {
        let (age, every) = text.trim().split_once('/').unwrap_or((text.trim(), "0"));
        Ok(Step { age: span::at_least(Duration::from_mins(1), age)?, every: self::age(every)? })
    };
    let steps = text.split(',').map(step).collect::<Result<Vec<_>, Fault>>()?;
    let rises = steps.windows(2).all(|pair| pair[0].age < pair[1].age && pair[0].every < pair[1].every);
    if rises { Ok(Rules { steps }) } else { Err(Fault::new("what is older is not kept more sparsely")) }
}

fn on(text: &str) -> Result<(), Fault> {
    if value::switch(text)? { Ok(()) } else { Err(Fault::unsupported("archives are always compressed")) }
}

table! {
    /// Where backups go.
    SNAPSHOT_URL: StoreUrl = Decl::new(Section::Snapshots, "snapshot-url", "URL", "Folder or bucket that backups are kept in")
        .old_names(&["snapshot-backup-url"])
        .found("for one node `file://<data-dir>/e2d/store/`; for 3 and 5 none")
        .old_default("none")
        .detail(
            "`file://DIR/`: what follows the two slashes is the folder, so three of them begin an absolute one; the last \
             slash may be left out. With more than one node it must be one folder that all of them mount. `s3://BUCKET/FOLDER/`: \
             on AWS, or where `AWS_ENDPOINT_URL` points; region and credentials are found as AWS's own tools find them. The server \
             must keep the conditions of writes, which is tried out. `none` means no backups. In a folder, backups leave 1 GiB of the file system free, \
             or a tenth of a small one.",
        )
        .allowed("file://DIR/, s3://BUCKET/FOLDER/ or none", "file:///mnt/backups/")
        .read_by(store::parse);

    /// Who asks for a bucket.
    AWS_ACCESS_KEY: String = Decl::new(Section::Snapshots, "aws-access-key", "ID", "AWS access key id for an S3 store")
        .found("as AWS's own tools find it")
        .old_default("none, without effect")
        .allowed("an access key id", "AKIAIOSFODNN7EXAMPLE")
        .secret()
        .read_by(word);

    /// How it shows that it is the one.
    AWS_SECRET_KEY: SecretString = Decl::new(Section::Snapshots, "aws-secret-key", "KEY", "AWS secret access key for an S3 store")
        .found("as AWS's own tools find it")
        .old_default("none, without effect")
        .detail("Prefer the machine's role, or a variable: a flag is seen by everybody on the machine.")
        .allowed("a secret access key", "EXAMPLEKEY")
        .secret()
        .read_by(secret);

    /// What a session is called.
    AWS_ROLE_SESSION_NAME: String = Decl::new(
        Section::Snapshots,
        "aws-role-session-name",
        "NAME",
        "Name of the session that a web identity opens under a role, for an S3 store",
    )
        .found("chosen by AWS's library")
        .old_default("none")
        .allowed("a word", "e2d")
        .read_by(word);

    /// How often.
    SNAPSHOT_INTERVAL: Duration = Decl::new(Section::Snapshots, "snapshot-interval", "DURATION", "Time between full backups")
        .default("1h")
        .old_default("25m (upstream 1m)")
        .detail("Nothing is written when nothing has changed.")
        .allowed("a duration from 1s to 365d", "1h")
        .read_by(interval);

    /// How often one is restored for practice.
    DRILL_INTERVAL: Duration = Decl::new(Section::Snapshots, "drill-interval", "DURATION", "Time after which a backup is restored for practice again")
        .default("24h")
        .detail(
            "One node restores the newest backup into a folder of its own, starts an etcd on it that nobody else reaches, and compares that with the cluster. \
             `e2d status` shows what came of it, and how long it took: so long a restore would take. The disk must have room for three more copies of \
             the database, and for 1 GiB at least. `0`: never.",
        )
        .allowed("0, or a duration from 1s to 365d", "7d")
        .read_by(interval_or_never);

    /// How many of which age.
    SNAPSHOT_KEEP: Rules = Decl::new(Section::Snapshots, "snapshot-keep", "AGE/EVERY,...", "How many backups are kept of which age")
        .default("24h,7d/1h,30d/1d,365d/7d")
        .detail(
            "All for a day, then one an hour for a week, one a day for 30 days, one a week for a year. What was recorded between them is kept for the first age. \
             At any age is kept what a restore would need: the newest three that were verified, and what a paused cluster will resume from. \
             Of those that are newer and could not be verified, the newest two are kept.",
        )
        .allowed("ages that rise, separated by commas, each with the time between two that are kept", "48h,30d/1d")
        .read_by(keep);

    /// How long.
    SNAPSHOT_RETENTION_TIME: Duration = Decl::new(
        Section::Snapshots,
        "snapshot-retention-time",
        "DURATION",
        "Age after which no backup is kept, whatever `snapshot-keep` says, but for what a restore would need",
    )
        .default("0")
        .old_default("24h (upstream had none)")
        .detail("`0`: as long as `snapshot-keep` says.")
        .allowed("0, or a duration up to 365d", "72h")
        .read_by(age);

    /// Whether archives are compressed: always.
    SNAPSHOT_COMPRESSION: () = Decl::new(Section::Snapshots, "snapshot-compression", "", "Compress backups, with zstd")
        .shape(Shape::Switch)
        .default("true")
        .old_default("false (gzip)")
        .allowed("true", "true")
        .effect(Effect::Gone("leave it out, or set it to true; archives are always compressed"))
        .read_by(on);

    /// Whether archives are encrypted.
    SNAPSHOT_ENCRYPTION: Encryption = Decl::new(Section::Snapshots, "snapshot-encryption", "", "Encrypt backups, and take none that is not encrypted")
        .shape(Shape::Switch)
        .found("`true` as soon as a key is given")
        .old_default("false (with a key made from the CA's)")
        .detail(
            "`false` beside a key: what is encrypted already is read, and nothing new is encrypted. Where keys of several kinds are given, a \
             file encrypts before a passphrase, and that before KMS; `file`, `passphrase` or `kms` says that another one does.",
        )
        .allowed("true, false, file, passphrase or kms", "true")
        .read_by(encryption);

    /// The master keys as files.
    SNAPSHOT_KEY_FILE: Utf8PathBuf = Decl::new(
        Section::Snapshots,
        "snapshot-key-file",
        "FILE,...",
        "Master keys of backups: the first encrypts, each one decrypts",
    )
        .shape(Shape::Commas)
        .detail(
            "At least 32 random bytes, as they are or in hex or base64: `openssl rand -base64 32`. Keep a copy where none of these \
             machines is: without it no backup can be read. To change it name the new file before the former one on all nodes, and then `e2d snapshot rewrap`.",
        )
        .allowed("files separated by commas", "/etc/e2d/backup.key")
        .read_by(value::path);

    /// The master key as a passphrase.
    SNAPSHOT_PASSPHRASE_FILE: Utf8PathBuf = Decl::new(Section::Snapshots, "snapshot-passphrase-file", "FILE,...", "Files with the passphrases of backups: the first encrypts, each one decrypts")
        .shape(Shape::Commas)
        .detail("One line with 16 characters or more. Beside a key file it only decrypts, unless `snapshot-encryption` says otherwise.")
        .allowed("files separated by commas", "/etc/e2d/backup.passphrase")
        .read_by(value::path);

    /// The master key in KMS.
    SNAPSHOT_KMS_KEY: KmsArn = Decl::new(
        Section::Snapshots,
        "snapshot-kms-key",
        "ARN,...",
        "Keys in AWS KMS that backups are encrypted with: the first encrypts, each one decrypts",
    )
        .shape(Shape::Commas)
        .detail(
            "Beside a key file or a passphrase it only decrypts, unless `snapshot-encryption` says otherwise. Nodes need `kms:Encrypt` and `kms:Decrypt`. Without KMS no backup is \
             taken or restored; a cluster that has its disks goes on.",
        )
        .allowed("ARNs of keys separated by commas", "arn:aws:kms:eu-west-1:111122223333:key/1234abcd")
        .read_by(kms);

    /// S3's server-side encryption.
    SNAPSHOT_SSE: Sse = Decl::new(Section::Snapshots, "snapshot-sse", "MODE", "Server-side encryption to request from S3")
        .found("the bucket's default encryption")
        .detail("Set it if the bucket policy requires the header. It is independent of `snapshot-encryption`.")
        .allowed("AES256, aws:kms, aws:kms:dsse, or the ARN of a KMS key", "AES256")
        .read_by(sse);

    /// Whether the bucket's lifecycle rules are written.
    SNAPSHOT_LIFECYCLE: RuleMode = Decl::new(Section::Snapshots, "snapshot-lifecycle", "MODE", "Manage the bucket's lifecycle rules, or only check them")
        .default("manage")
        .detail(
            "Both modes report rules that can expire or archive backups. `manage` also removes Go e2d's expiry rule for this prefix, and adds \
             rules that clean up incomplete uploads and deleted versions. Use `check` if another tool owns the bucket's rules.",
        )
        .allowed("manage or check", "check")
        .read_by(rule_mode);

    /// How long changes are gathered.
    DELTA_INTERVAL: Duration = Decl::new(Section::Snapshots, "delta-interval", "DURATION", "Time for which changes are gathered before they are stored")
        .default("1s")
        .detail(
            "What was written since is all that is lost when every machine and disk is gone at one moment; when they are stopped, nothing is. \
             Each interval in which something was written makes one object in the store. `0` stores no changes: then all since the last full backup are lost.",
        )
        .allowed("0, or a duration from 100ms to 365d", "1s")
        .read_by(delta);

    /// How many changes are gathered.
    DELTA_SIZE: u64 = Decl::new(Section::Snapshots, "delta-size", "SIZE", "Size at which changes are stored before that time")
        .default("1MiB")
        .allowed("a size from 4KiB to 64MiB", "1MiB")
        .read_by(delta_size);
}
