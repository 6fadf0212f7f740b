//! Backup store errors.

use rustix::io::Errno;
use std::error::Error;
use std::io;

/// A backup store request failed.
///
/// A missing object is not an error: see [`crate::store`]. Each `object` is the store's URL followed by the key, for
/// example `file:///backup/lineage`.
#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    /// The precondition did not hold. Nothing was written.
    #[error("{object}: conditional write failed its precondition")]
    Conflict { object: String },
    /// The reply to a write was lost. The write may have taken effect, or may still do so.
    #[error("{object}: write may or may not have succeeded")]
    Ambiguous { object: String, source: Box<dyn Error + Send + Sync> },
    /// The store is temporarily unreachable. Nothing was read or written.
    #[error("{object}: backup store is unreachable")]
    Unreachable { object: String, source: Box<dyn Error + Send + Sync> },
    /// The store denied access. Nothing was read or written.
    #[error("{object}: access denied")]
    Denied { object: String, source: Box<dyn Error + Send + Sync> },
    /// The store has unexpected content, such as a file in place of a directory. Nothing was read or written.
    #[error("{object}: unexpected response or content from the backup store")]
    Malformed { object: String, source: Box<dyn Error + Send + Sync> },
    /// The store is full, or only its disk reserve is left. Nothing was written.
    #[error("{object}: no space left in the backup store")]
    Full { object: String, source: Box<dyn Error + Send + Sync> },
    /// The object exceeds the caller's size limit, and was not read.
    #[error("{object}: size of {size_bytes} bytes exceeds the limit of {limit_bytes}")]
    TooLarge {
        object: String,
        /// The object's size, as far as it is known.
        size_bytes: u64,
        limit_bytes: u64,
    },
    /// Reading from the caller's source failed. Nothing was written.
    #[error("{object}: cannot read the data to upload")]
    Source { object: String, source: io::Error },
}

/// How a caller should handle an error.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Disposition {
    /// The error is transient, so the same call may succeed later.
    Retry,
    /// The object is not in the expected state. Read it again before doing anything else.
    LookAgain,
    /// An operator or an external change has to fix the cause. Report it and wait.
    Wait,
    /// The call can never succeed.
    Fatal,
}

impl StoreError {
    #[must_use]
    pub fn disposition(&self) -> Disposition {
        match self {
            Self::Conflict { .. } | Self::Ambiguous { .. } => Disposition::LookAgain,
            Self::Unreachable { .. } | Self::Source { .. } => Disposition::Retry,
            Self::Denied { .. } | Self::Malformed { .. } | Self::Full { .. } => Disposition::Wait,
            Self::TooLarge { .. } => Disposition::Fatal,
        }
    }

    /// Returns whether the error may affect only this object: access to it is denied, it is malformed or too large, or
    /// the disk cannot read it.
    #[must_use]
    pub fn is_object_specific(&self) -> bool {
        match self {
            Self::Denied { .. } | Self::Malformed { .. } | Self::TooLarge { .. } => true,
            Self::Unreachable { source, .. } => {
                let errno = source.downcast_ref::<io::Error>().and_then(Errno::from_io_error);
                matches!(errno, Some(Errno::IO | Errno::BADMSG | Errno::UCLEAN))
            }
            Self::Conflict { .. } | Self::Ambiguous { .. } | Self::Full { .. } | Self::Source { .. } => false,
        }
    }

    #[must_use]
    pub fn object(&self) -> &str {
        match self {
            Self::Conflict { object }
            | Self::Ambiguous { object, .. }
            | Self::Unreachable { object, .. }
            | Self::Denied { object, .. }
            | Self::Malformed { object, .. }
            | Self::Full { object, .. }
            | Self::TooLarge { object, .. }
            | Self::Source { object, .. } => object,
        }
    }
}
