//! Parses the kernel's mount table. See `proc_pid_mountinfo(5)`.

use camino::Utf8PathBuf;

/// The mount table of this process.
pub const MOUNTINFO: &str = "/proc/self/mountinfo";

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mount {
    /// Mount ID, as `statx` reports it.
    pub id: u64,
    /// Major and minor device number.
    pub device: (u32, u32),
    pub point: Utf8PathBuf,
    /// Mount source, such as a device path or an NFS export.
    pub source: String,
}

/// Iterates over the mounts in `table`, skipping malformed lines.
pub fn parse(table: &str) -> impl Iterator<Item = Mount> {
    table.lines().filter_map(|line| {
        let (mount, file_system) = line.split_once(" - ")?;
        let mut fields = mount.split(' ');
        let id = fields.next()?.parse().ok()?;
        let device = device_numbers(fields.nth(1)?)?;
        let point = unescape(fields.nth(1)?).into();
        let source = unescape(file_system.split(' ').nth(1)?);
        Some(Mount { id, device, point, source })
    })
}

/// Parses `MAJOR:MINOR`.
#[must_use]
pub fn device_numbers(text: &str) -> Option<(u32, u32)> {
    let (major, minor) = text.trim().split_once(':')?;
    Some((major.parse().ok()?, minor.parse().ok()?))
}

/// Decodes the octal escapes, such as `\040`, that mountinfo and fstab use for whitespace and backslashes.
#[must_use]
pub fn unescape(text: &str) -> String {
    let mut parts = text.split('\\');
    let mut plain = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        if let Some(byte) = part.get(..3).and_then(|digits| u8::from_str_radix(digits, 8).ok()) {
            plain.push(char::from(byte));
            plain.push_str(&part[3..]);
        } else {
            plain.push('\\');
            plain.push_str(part);
        }
    }
    plain
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn optional_fields_and_malformed_lines_are_skipped() {
        let table = "garbage\n41 27 0:44 /@etcd /srv/a\\040b rw shared:2 master:1 - btrfs /dev/nvme2n1 rw\n";
        let mount = Mount { id: 41, device: (0, 44), point: "/srv/a b".into(), source: "/dev/nvme2n1".into() };
        assert_eq!(parse(table).collect::<Vec<_>>(), [mount]);
    }

    #[test]
    fn escapes_are_decoded_once() {
        assert_eq!(unescape(r"a\011b\012\134040\x"), "a\tb\n\\040\\x");
    }
}
