//! Predicts whether the kernel will write a short-lived file to disk.

/// The smallest page size. With larger pages the threshold is underestimated, which only starts writeback sooner.
const PAGE_BYTES: u64 = 4096;

/// Returns whether this much dirty data stays below the threshold for background writeback. `false` if unknown.
pub(crate) fn can_hold(bytes: u64) -> bool {
    threshold_bytes().is_some_and(|threshold| bytes < threshold)
}

fn threshold_bytes() -> Option<u64> {
    let vmstat = std::fs::read_to_string("/proc/vmstat").ok()?;
    let pages = vmstat.lines().find_map(|line| line.strip_prefix("nr_dirty_background_threshold "))?;
    pages.parse::<u64>().ok()?.checked_mul(PAGE_BYTES)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn writeback_threshold_is_between_a_page_and_a_petabyte() {
        assert!(can_hold(4096));
        assert!(!can_hold(1 << 50));
    }
}
