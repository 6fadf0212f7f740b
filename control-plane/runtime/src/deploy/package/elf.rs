//! Reads what a Linux binary requires of a machine.

use control_plane_stack::components::Architecture;

/// Linkers put the dynamic string table, with the symbol versions, at the start of the file.
pub(super) const HEAD_BYTES: u64 = 256 * 1024;

/// Decodes `e_machine`.
pub(super) fn architecture(head: &[u8]) -> Option<Architecture> {
    match head.get(18..20).filter(|_| head.starts_with(b"\x7fELF"))? {
        [62, 0] => Some(Architecture::Amd64),
        [183, 0] => Some(Architecture::Arm64),
        _ => None,
    }
}

/// Returns the highest N of the required `GLIBC_2.N` versions; 0 for a static binary.
pub(super) fn glibc_minor(head: &[u8]) -> u32 {
    let minor = |text: &[u8]| str::from_utf8(text.strip_prefix(b"GLIBC_2.")?).ok()?.parse().ok();
    head.split(|byte| *byte == 0).filter_map(minor).max().unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_newest_required_glibc_version_is_returned() {
        assert_eq!(glibc_minor(b"libc.so.6\0GLIBC_2.2.5\0GLIBC_2.39\0GLIBC_2.4\0"), 39);
        assert_eq!(glibc_minor(b"\x7fELF\0"), 0);
    }
}
