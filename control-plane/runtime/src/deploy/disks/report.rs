//! Describes disks for `disks`, `status` and `down`. Pure.

use super::plan::{Decision, ReleasedDisk, Verdict, original_claim};
use control_plane_aws::EbsVolume;
use e2d_terminal::output::Table;
use jiff::Timestamp;

const NONE: &str = "No disk is released.\n";

pub fn disks(released: &[ReleasedDisk]) -> String {
    table("PERSISTENT VOLUME", released.iter().map(|disk| (disk, disk.persistent_volume.clone().unwrap_or_default())))
}

pub fn decisions(decisions: &[Decision]) -> String {
    let action = |verdict: Verdict| match verdict {
        Verdict::Keep(reason) => format!("keep: {reason}"),
        Verdict::Delete => "delete".into(),
        Verdict::Deleted => "deleted".into(),
    };
    table("ACTION", decisions.iter().map(|decision| (&decision.disk, action(decision.verdict))))
}

/// Describes a disk that outlives its cluster. `released` was listed while the cluster still ran.
pub(crate) fn leftover(disk: &EbsVolume, released: &[ReleasedDisk], now: Timestamp) -> String {
    let mut details = vec![format!("{} GiB", disk.size_gib)];
    if let Some(created) = disk.created_seconds {
        details.push(format!("created {} ago", age(now.as_second() - created)));
    }

    let released_at = released.iter().find(|one| one.id == disk.id).and_then(|one| one.released_at);
    if let Some(time) = released_at {
        details.push(format!("released {} ago", age(now.duration_since(time).as_secs())));
    }
    if let Some(claim) = original_claim(disk) {
        details.push(format!("claim {}", claim.escape_debug()));
    }

    format!("{} ({})", disk.id, details.join(", "))
}

fn table<'a>(last_heading: &str, rows: impl ExactSizeIterator<Item = (&'a ReleasedDisk, String)>) -> String {
    if rows.len() == 0 {
        return NONE.into();
    }

    let mut table = Table::new(&["RELEASED DISK", "SIZE", "AGE", "CLAIM", last_heading]);
    for (disk, last_cell) in rows {
        table.row([
            disk.id.clone(),
            disk.size_gib.map_or_default(|size| format!("{size} GiB")),
            disk.age_seconds.map_or_else(|| "unknown".into(), age),
            disk.claim.clone().unwrap_or_default(),
            last_cell,
        ]);
    }
    table.text()
}

fn age(seconds: i64) -> String {
    let minutes = seconds.max(0) / 60;
    match minutes / 60 {
        0..2 => format!("{minutes}m"),
        hours @ 2..48 => format!("{hours}h"),
        hours => format!("{}d", hours / 24),
    }
}
