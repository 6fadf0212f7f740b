//! Builds the settings of the replica and of `--restore-from`, and checks them against the primary store.

use super::reader::{Read, Reader};
use super::sections::values;
use crate::config::key::{Decl, Key};
use crate::config::store::Location;
use crate::config::{BackupKeys, KeyKind, Replica, RestoreFrom, RestorePoint, SiteConfig, StoreAccess, keys};
use camino::Utf8PathBuf;
use e2d_aws::{AwsOptions, KmsArn};

/// The keys that describe one store.
struct StoreKeys {
    url: &'static Key<Location>,
    files: &'static Key<Utf8PathBuf>,
    passphrases: &'static Key<Utf8PathBuf>,
    kms: &'static Key<KmsArn>,
    profile: &'static Key<String>,
    /// Further keys that have no effect without the URL.
    dependents: [&'static Decl; 2],
    /// The hint if the URL is that of the primary store.
    if_primary: &'static str,
}

static REPLICA: StoreKeys = StoreKeys {
    url: &keys::REPLICA_STORE,
    files: &keys::SNAPSHOT_REPLICA_KEY_FILE,
    passphrases: &keys::SNAPSHOT_REPLICA_PASSPHRASE_FILE,
    kms: &keys::SNAPSHOT_REPLICA_KMS_KEY,
    profile: &keys::SNAPSHOT_REPLICA_PROFILE,
    dependents: [&keys::SNAPSHOT_REPLICA_SSE.decl, &keys::SNAPSHOT_REPLICA_KEEP.decl],
    if_primary: "use a different bucket, prefix or directory than --snapshot-url",
};

static SOURCE: StoreKeys = StoreKeys {
    url: &keys::SOURCE_STORE,
    files: &keys::RESTORE_FROM_KEY_FILE,
    passphrases: &keys::RESTORE_FROM_PASSPHRASE_FILE,
    kms: &keys::RESTORE_FROM_KMS_KEY,
    profile: &keys::RESTORE_FROM_PROFILE,
    dependents: [&keys::RESTORE_AT.decl, &keys::RESTORE_REVISION.decl],
    if_primary: "to roll this cluster back, start it without the --restore-* settings, and run `e2d restore --at TIME \
                 --cluster`; to start a copy of it, give the copy a --snapshot-url of its own",
};

/// Applies the primary store's choice of the encrypting key, or of no encryption, to the replica's keys.
fn follow_primary(replica: &mut BackupKeys, primary: &BackupKeys) {
    let has_keys = primary.files.len() + primary.passphrases.len() + primary.kms.len() > 0;
    let only_decrypts = has_keys && !primary.encrypts;
    replica.encrypts &= !only_decrypts;

    replica.by = primary.by.filter(|kind| match kind {
        KeyKind::File => !replica.files.is_empty(),
        KeyKind::Passphrase => !replica.passphrases.is_empty(),
        KeyKind::Kms => !replica.kms.is_empty(),
    });
}

impl Reader<'_> {
    pub(super) fn replica(&mut self, site: &SiteConfig) -> Read<Option<Replica>> {
        let (sse, keep) = (self.optional(&keys::SNAPSHOT_REPLICA_SSE), self.optional(&keys::SNAPSHOT_REPLICA_KEEP));
        let interval = self.one(&keys::SNAPSHOT_REPLICA_INTERVAL);
        let (sse, keep, (interval, _)) = (sse?.map(|(sse, _)| sse), keep?, interval?);
        let Some(mut access) = self.store_access(&REPLICA, site)? else { return Ok(None) };
        self.reject_unless_s3(&keys::SNAPSHOT_REPLICA_SSE.decl, &access.url)?;

        follow_primary(&mut access.keys, &site.archive_keys);
        match (site.archive_keys.encrypts, access.keys.encrypts) {
            (true, false) => self.reject(
                &REPLICA.url.decl,
                "the backups are encrypted, but the replica has no master key",
                "set --snapshot-replica-kms-key, --snapshot-replica-key-file or --snapshot-replica-passphrase-file",
            )?,
            (false, true) => self.reject(
                &REPLICA.url.decl,
                "the replica has a master key, but the primary store has none",
                "snapshots are copied as they are stored; set --snapshot-kms-key or --snapshot-key-file too",
            )?,
            _ => {}
        }
        let keep = keep.map_or_else(|| site.keep.clone(), |(keep, _)| keep);
        Ok(Some(Replica { access: StoreAccess { sse, ..access }, keep, interval }))
    }

    pub(super) fn restore_from(&mut self, site: &SiteConfig, replica: Option<&Replica>) -> Read<Option<RestoreFrom>> {
        let (at, revision) = (self.optional(&keys::RESTORE_AT), self.optional(&keys::RESTORE_REVISION));
        let (allows_auth_rollback, _) = self.one(&keys::RESTORE_ALLOW_AUTH_ROLLBACK)?;
        let point = match (at?, revision?) {
            (Some((at, _)), _) => {
                self.reject(&keys::RESTORE_REVISION.decl, "--restore-at is set too", "remove one of the two")?;
                RestorePoint::At(at)
            }
            (None, Some((revision, _))) => RestorePoint::Revision(revision),
            (None, None) => RestorePoint::Latest,
        };
        let as_of = self.optional(&keys::RESTORE_AS_OF)?.map(|(time, _)| time);

        let Some(access) = self.restore_source(site, as_of.is_some())? else { return Ok(None) };
        if replica.is_some_and(|replica| replica.access.url == access.url && replica.access.profile == access.profile) {
            let hint = "the new cluster has a new lineage, so set --snapshot-replica-url to an empty store, or to none";
            self.reject(&SOURCE.url.decl, "it is also this cluster's replica", hint)?;
        }
        if self.one(&keys::IMPORT)?.0 {
            self.reject(&SOURCE.url.decl, "--import is set too", "remove one of the two")?;
            self.reject(&keys::RESTORE_AS_OF.decl, "--import is set too", "remove one of the two")?;
        }
        Ok(Some(RestoreFrom { access, as_of, point, allows_auth_rollback }))
    }

    /// With `--restore-as-of`, the source may be the past of the primary store, and is that by default.
    fn restore_source(&mut self, site: &SiteConfig, is_past: bool) -> Read<Option<StoreAccess>> {
        let names_other_store = self.optional(SOURCE.url)?.is_some_and(|(url, _)| url != site.store)
            || self.optional(SOURCE.profile)?.is_some();
        let access = if is_past && !names_other_store {
            for key in [&SOURCE.files.decl, &SOURCE.passphrases.decl, &SOURCE.kms.decl] {
                self.reject(
                    key,
                    "the source is the backup store itself",
                    "pass its keys as those of the backup store",
                )?;
            }
            Some(StoreAccess { is_primary: false, ..site.store_access() })
        } else {
            self.store_access(&SOURCE, site)?
        };

        if access.as_ref().is_some_and(|access| !access.url.is_remote()) {
            let hint = "name the bucket in --snapshot-url or --restore-from, or remove this setting";
            self.reject(&keys::RESTORE_AS_OF.decl, "only a bucket keeps old versions", hint)?;
        }
        Ok(access)
    }

    /// Reads the URL, master keys and AWS profile of a secondary backup store: the replica or the `--restore-from`
    /// source. `settings` has that store's configuration keys, and `site` has the primary store.
    ///
    /// Returns `None` if the store is disabled or has no URL. Fails if its other settings are given without a URL, if
    /// there is no primary store, or if it is the primary store.
    fn store_access(&mut self, settings: &'static StoreKeys, site: &SiteConfig) -> Read<Option<StoreAccess>> {
        // Read every key before returning on an error, so that all errors are reported.
        let files = self.many(settings.files);
        let passphrases = self.many(settings.passphrases);
        let kms = self.many(settings.kms);
        let url = self.optional(settings.url);
        let profile = self.optional(settings.profile);

        let files = values(files?);
        let passphrases = values(passphrases?);
        let kms = values(kms?);
        let profile = profile?.map(|(name, _)| name);

        let url = match url? {
            Some((Location::None, _)) => return Ok(None),
            Some((url, _)) => url,
            None => {
                let reason = format!("--{} is not set", settings.url.decl.name);
                let access_keys =
                    [&settings.files.decl, &settings.passphrases.decl, &settings.kms.decl, &settings.profile.decl];
                // `reject` fails only if the key is set.
                for key in access_keys.into_iter().chain(settings.dependents) {
                    self.reject(key, &reason, "set that URL, or remove this setting")?;
                }
                return Ok(None);
            }
        };

        if site.store == Location::None {
            self.reject(&settings.url.decl, "this cluster has no backup store of its own", "set --snapshot-url")?;
        }
        // A profile also serves the KMS keys of any store.
        if kms.is_empty() {
            self.reject_unless_s3(&settings.profile.decl, &url)?;
        }
        // A profile may select another S3 server, with a bucket of the same name.
        let is_primary_store = site.store == url && (profile.is_none() || matches!(url, Location::Cloud(_)));
        if is_primary_store {
            self.reject(&settings.url.decl, "it is the primary backup store itself", settings.if_primary)?;
        }

        let encrypts = files.len() + passphrases.len() + kms.len() > 0;
        let aws = if profile.is_some() { AwsOptions::default() } else { site.aws.clone() };
        let keys = BackupKeys { files, passphrases, kms, by: None, encrypts };
        Ok(Some(StoreAccess { url, keys, aws, profile, sse: None, upload_limit: site.upload_limit, is_primary: false }))
    }
}
