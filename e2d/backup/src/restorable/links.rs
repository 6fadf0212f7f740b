//! Follows the checksums from a snapshot through its deltas, to find out whether they are one history.

use crate::checksum::Checksum;
use e2d_core::base::id::Revision;

/// What the checksums of a restore point show.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Links {
    /// The snapshot and each delta after it agree, and state this checksum for their last revision.
    Whole { revision: Revision, checksum: Checksum },
    /// The backups that have checksums agree, but an older release wrote some.
    Unproved,
    /// Two backups state different checksums for this revision.
    Broken { revision: Revision },
}

/// The end of a chain, while it is followed.
pub(super) struct Walk {
    pub(super) revision: Revision,
    checksum: Option<Checksum>,
    is_proved: bool,
}

impl Walk {
    pub(super) fn from_snapshot(revision: Revision, checksum: Option<Checksum>) -> Self {
        Self { revision, checksum, is_proved: checksum.is_some() }
    }

    /// Continues with a delta that ends at `last`. It states `here` for the current revision, and `after` for its last.
    /// Returns `false` if it is of another history.
    pub(super) fn extend(&mut self, here: Option<Checksum>, last: Revision, after: Option<Checksum>) -> bool {
        if here.zip(self.checksum).is_some_and(|(stated, known)| stated != known) {
            return false;
        }

        *self = Self { revision: last, checksum: after, is_proved: self.is_proved && after.is_some() };
        true
    }

    pub(super) fn finish(self) -> Links {
        match self.checksum {
            Some(checksum) if self.is_proved => Links::Whole { revision: self.revision, checksum },
            _ => Links::Unproved,
        }
    }
}
