//! Checks that the disks have space for e2d's own work, now and once the database has reached its quota.

use super::Checks;
use crate::config::{AgentConfig, RunConfig, SiteConfig};
use crate::node::disk::scratch::{self, SUBDIRECTORY};
use crate::proto::StatusReply;
use crate::status::space::{Database, Disks, Need, Work};
use indicatif::BinaryBytes;

const NAME: &str = "disk space";

pub(super) fn of_node(checks: &mut Checks, config: &RunConfig, status: Option<&StatusReply>) {
    scratch_dir(checks, &config.site);

    let disks = Disks::of_node(config).like_daemon(&config.site);
    let database = status.and_then(Database::of).unwrap_or_else(|| Database::on_disk(&config.site.data_dir));
    let needs = disks.needs(database);

    // A running etcd has the quota that it started with.
    let running_quota = status.and_then(|status| status.database.as_ref()).map(|database| database.quota_bytes);
    let quota_bytes = running_quota.filter(|bytes| *bytes > 0).unwrap_or(config.etcd.quota_bytes);

    // A volume is sized for a drill with one copy. The status reports when the second one would not fit.
    let full = Database { file_bytes: quota_bytes, used_bytes: quota_bytes, is_near_quota: false, ..database };
    match too_small_for(&disks.needs(full), full).filter(|_| needs.iter().all(Need::is_met)) {
        Some((Work::Defragmentation, detail)) => {
            checks.warn(NAME, detail, "enlarge the volume, or lower --etcd-quota-bytes");
        }
        Some((Work::Snapshot | Work::Drill, detail)) => {
            let fix = "enlarge the volume, set --scratch-dir to another disk, or lower --etcd-quota-bytes";
            checks.warn(NAME, detail, fix);
        }
        None => free_space(checks, &needs),
    }
}

/// Only a running agent knows the size of the database.
pub(super) fn of_agent(checks: &mut Checks, config: &AgentConfig, status: &StatusReply) {
    free_space(checks, &Disks::of_agent(config).like_daemon(&config.site).current_needs(status));
}

/// Checks that a file can be created in `--scratch-dir`, if that is set.
pub(super) fn scratch_dir(checks: &mut Checks, site: &SiteConfig) {
    let Some(configured) = scratch::inherit(site).scratch_dir else { return };
    let private = configured.join(SUBDIRECTORY);
    let dir = if private.exists() { private } else { configured };

    match tempfile::tempfile_in(&dir) {
        Ok(_) => checks.ok("scratch directory", format!("{dir} is writable")),
        Err(error) => {
            let fix = "mount or create that directory, and let e2d's user write to it";
            checks.fail("scratch directory", format!("cannot write to {dir}: {error}"), fix);
        }
    }
}

fn free_space(checks: &mut Checks, needs: &[Need]) {
    let margin = |need: &&Need| i128::from(need.file_system.free_bytes) - i128::from(need.needed_bytes);
    let Some(tightest) = needs.iter().min_by_key(margin) else { return };

    if tightest.is_met() {
        return checks.ok(NAME, tightest.describe());
    }
    let fix = match tightest.work {
        Work::Defragmentation => "free space, or enlarge the volume",
        Work::Snapshot | Work::Drill => "free space, enlarge the volume, or set --scratch-dir to another disk",
    };
    checks.warn(NAME, tightest.describe(), fix);
}

/// Describes a volume that cannot hold a `full` database and the work on it, even if nothing else is there.
fn too_small_for(needs: &[Need], full: Database) -> Option<(Work, String)> {
    let data_device = needs.iter().find(|need| need.work == Work::Defragmentation)?.file_system.device;
    let volume_bytes = |need: &Need| need.volume_bytes(full, data_device);

    let too_small = needs.iter().filter(|need| need.file_system.size_bytes < volume_bytes(need));
    let need = too_small.max_by_key(|need| volume_bytes(need))?;
    let detail = format!(
        "the volume of {} has {}, but a {} needs one of {} once the database reaches its quota of {}",
        need.dir,
        BinaryBytes(need.file_system.size_bytes),
        need.work.label(),
        BinaryBytes(volume_bytes(need)),
        BinaryBytes(full.file_bytes),
    );
    Some((need.work, detail))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::status::space::FileSystem;

    const GIB: u64 = 1 << 30;
    const FULL: Database =
        Database { file_bytes: 8 * GIB, used_bytes: 8 * GIB, etcd_minor: Some(6), is_near_quota: false };

    fn need(work: Work, needed_gib: u64, device: u64, size_gib: u64) -> Need {
        let file_system = FileSystem { device, size_bytes: size_gib * GIB, free_bytes: size_gib * GIB };
        Need { work, dir: format!("/disk{device}").into(), needed_bytes: needed_gib * GIB, file_system }
    }

    #[test]
    fn a_volume_must_hold_the_database_only_where_the_data_is() {
        let shared = [need(Work::Drill, 11, 1, 18), need(Work::Defragmentation, 9, 1, 18)];
        let separate = [need(Work::Drill, 11, 2, 12), need(Work::Defragmentation, 9, 1, 18)];

        let expected = "the volume of /disk1 has 18.00 GiB, but a drill needs one of 19.50 GiB once the database reaches \
                        its quota of 8.00 GiB";
        assert_eq!(too_small_for(&shared, FULL), Some((Work::Drill, expected.to_owned())));
        assert_eq!(too_small_for(&separate, FULL), None);
    }
}
