//! Checks the file mode of private keys.
//!
//! A world-accessible key is rejected because it must be assumed compromised. A group-accessible key is used with a
//! warning, because administrators set up groups deliberately, for example to run etcd as its own user. Keys are
//! written with mode 0600.

use serde::Serialize;

/// Who can access a private key file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Exposure {
    /// Only the file's owner.
    Owner,
    /// The file's group can read or write the key.
    Group,
    /// All users can read or write the key.
    World,
}

impl Exposure {
    #[must_use]
    pub fn from_mode(mode: u32) -> Self {
        if mode & 0o007 != 0 {
            Self::World
        } else if mode & 0o070 != 0 {
            Self::Group
        } else {
            Self::Owner
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn widest_permission_determines_exposure() {
        assert_eq!([0o600, 0o400, 0o4700].map(Exposure::from_mode), [Exposure::Owner; 3]);
        assert_eq!([0o640, 0o660, 0o610].map(Exposure::from_mode), [Exposure::Group; 3]);
        assert_eq!([0o644, 0o666, 0o602, 0o604, 0o601].map(Exposure::from_mode), [Exposure::World; 5]);
    }
}
