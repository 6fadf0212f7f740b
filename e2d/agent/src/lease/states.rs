//! The three small state machines of an election.

/// Whether this agent writes the backups. A term outlasts a late renewal, and ends only if another agent may write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Role {
    Standby { last_term: u64 },
    Writer { term: u64 },
}

impl Role {
    pub(super) fn term(self) -> Option<u64> {
        match self {
            Self::Standby { .. } => None,
            Self::Writer { term } => Some(term),
        }
    }

    pub(super) fn is_writer(self) -> bool {
        self.term().is_some()
    }

    /// This agent has acquired or renewed the lease.
    pub(super) fn on_lease_held(&mut self) {
        if let Self::Standby { last_term } = *self {
            *self = Self::Writer { term: last_term + 1 };
        }
    }

    pub(super) fn step_down(&mut self) {
        if let Self::Writer { term } = *self {
            *self = Self::Standby { last_term: term };
        }
    }
}

/// How this agent knows the version of the lease that its next write has to replace.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Basis {
    /// It has not read the lease since it sent a write.
    Unknown,
    Read,
    /// Its last request wrote the lease as the holder.
    Renewal,
}

impl Basis {
    /// Returns whether a write may be sent without another read.
    pub(super) fn allows_write(self, is_last_request_recent: bool) -> bool {
        match self {
            Self::Unknown => false,
            Self::Read => is_last_request_recent,
            Self::Renewal => true,
        }
    }
}

/// Whether the store reads and writes the lease. A failure has the latest error.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Access {
    Working,
    ReadFailed(String),
    /// A full or read-only store still answers reads, so those do not end this state.
    WriteFailed(String),
}

impl Access {
    pub(super) fn error(&self) -> Option<&str> {
        match self {
            Self::Working => None,
            Self::ReadFailed(error) | Self::WriteFailed(error) => Some(error),
        }
    }

    pub(super) fn has_write_failed(&self) -> bool {
        matches!(self, Self::WriteFailed(_))
    }

    pub(super) fn on_read_failed(&mut self, error: String) {
        *self = if self.has_write_failed() { Self::WriteFailed(error) } else { Self::ReadFailed(error) };
    }

    pub(super) fn on_write_failed(&mut self, error: String) {
        *self = Self::WriteFailed(error);
    }

    /// `needs_write` is false once another agent holds the lease, or this one no longer wants it.
    pub(super) fn on_read(&mut self, needs_write: bool) {
        let is_still_failing = self.has_write_failed() && needs_write;
        if !is_still_failing {
            *self = Self::Working;
        }
    }

    pub(super) fn on_written(&mut self) {
        *self = Self::Working;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_term_changes_only_after_stepping_down() {
        type Transition = fn(&mut Role);
        let steps: [(Transition, Option<u64>); 6] = [
            (Role::step_down, None),
            (Role::on_lease_held, Some(1)),
            (Role::on_lease_held, Some(1)),
            (Role::step_down, None),
            (Role::step_down, None),
            (Role::on_lease_held, Some(2)),
        ];

        let mut role = Role::Standby { last_term: 0 };
        for (number, (transition, term)) in steps.into_iter().enumerate() {
            transition(&mut role);
            assert_eq!(role.term(), term, "step {number}");
        }
    }

    #[test]
    fn a_write_needs_a_recent_read_unless_it_follows_a_renewal() {
        // The basis, and whether it allows a write after a recent request and after an old one.
        let cases = [(Basis::Unknown, [false, false]), (Basis::Read, [true, false]), (Basis::Renewal, [true, true])];

        for (basis, is_allowed) in cases {
            assert_eq!([true, false].map(|is_recent| basis.allows_write(is_recent)), is_allowed, "{basis:?}");
        }
    }

    #[test]
    fn a_failed_write_is_reported_until_one_succeeds_or_none_is_needed() {
        type Transition = fn(&mut Access);
        let read_failed = |error: &str| Access::ReadFailed(error.into());
        let write_failed = |error: &str| Access::WriteFailed(error.into());
        let cases: [(Access, Transition, Access); 7] = [
            (Access::Working, |access| access.on_read_failed("down".into()), read_failed("down")),
            (read_failed("down"), |access| access.on_read(true), Access::Working),
            (read_failed("down"), |access| access.on_write_failed("full".into()), write_failed("full")),
            (write_failed("full"), |access| access.on_read_failed("down".into()), write_failed("down")),
            (write_failed("full"), |access| access.on_read(true), write_failed("full")),
            (write_failed("full"), |access| access.on_read(false), Access::Working),
            (write_failed("full"), Access::on_written, Access::Working),
        ];

        for (number, (mut access, transition, expected)) in cases.into_iter().enumerate() {
            transition(&mut access);
            assert_eq!(access, expected, "case {number}");
        }
    }
}
