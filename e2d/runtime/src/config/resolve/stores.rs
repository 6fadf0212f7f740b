//! Refuses the settings that the chosen kind of backup store does not have.

use super::reader::{Read, Reader};
use crate::config::key::Decl;
use crate::config::store::Location;
use crate::config::{Replica, SiteConfig, keys};

impl Reader<'_> {
    pub(super) fn check_store_settings(&mut self, site: &SiteConfig, replica: Option<&Replica>) -> Read<()> {
        self.reject_unless_s3(&keys::SNAPSHOT_SSE.decl, &site.store)?;

        // `off` is also what any other store does, and it applies to a replica in S3.
        if !matches!(self.optional(&keys::LIFECYCLE_MODE)?, Some((None, _))) {
            self.reject_unless_s3(&keys::SNAPSHOT_LIFECYCLE.decl, &site.store)?;
        }

        let has_remote_store = site.store.is_remote() || replica.is_some_and(|replica| replica.access.url.is_remote());
        if site.upload_limit.is_some() && !has_remote_store {
            let reason = "it applies only to a store in S3, Azure or GCS";
            self.reject(&keys::SNAPSHOT_UPLOAD_LIMIT.decl, reason, "remove this setting")?;
        }
        Ok(())
    }

    /// A directory has always accepted and ignored these settings, and still does.
    pub(super) fn reject_unless_s3(&mut self, key: &'static Decl, store: &Location) -> Read<()> {
        let Location::Cloud(url) = store else { return Ok(()) };

        let reason = format!("it applies only to S3, and {url} is in {}", url.provider());
        self.reject(key, &reason, "remove this setting")
    }
}

#[cfg(test)]
mod tests {
    use crate::config::{RawConfig, parse, parse_agent};

    fn raw(flags: &[(&str, &str)]) -> RawConfig {
        RawConfig::new(flags.iter().map(|&(name, value)| (name.into(), value.into())), [])
    }

    #[test]
    fn settings_of_s3_are_refused_by_name_in_another_cloud() {
        let stores = [("snapshot-url", "az://backups/"), ("snapshot-replica-url", "gs://backups/")];

        for flag in [
            ("snapshot-sse", "AES256"),
            ("snapshot-lifecycle", "check"),
            ("snapshot-replica-sse", "AES256"),
            ("snapshot-replica-profile", "other"),
        ] {
            let given = raw(&[stores[0], stores[1], flag]);

            for error in [parse(&given).unwrap_err(), parse_agent(&given).unwrap_err()] {
                let message = error.problems[0].to_string();
                assert!(message.starts_with(flag.0), "{message}");
                assert!(message.contains("applies only to S3"), "{message}");
            }
        }
    }

    #[test]
    fn each_store_keeps_the_settings_of_its_own_cloud() {
        let flags = [
            ("snapshot-url", "gs://backups/"),
            ("snapshot-lifecycle", "off"),
            ("snapshot-replica-url", "s3://backups/"),
            ("snapshot-replica-sse", "AES256"),
            ("snapshot-replica-profile", "other"),
        ];

        parse(&raw(&flags)).unwrap();
    }

    #[test]
    fn an_upload_limit_needs_a_remote_store() {
        let flags = [("snapshot-url", "file:///backups/"), ("snapshot-upload-limit", "10MiB/s")];
        assert!(parse(&raw(&flags)).is_err());

        let config = parse(&raw(&[flags[0], flags[1], ("snapshot-replica-url", "az://backups/")])).unwrap();

        assert_eq!(config.cluster.replica.unwrap().access.upload_limit.unwrap().get(), 10 << 20);
    }
}
