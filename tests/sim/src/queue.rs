//! The event queue, ordered by virtual time and then by insertion.

use e2d_core::base::time::Moment;
use std::collections::BTreeMap;
use std::time::Duration;

/// Pending events, and the current virtual time.
#[derive(Debug)]
pub struct Queue<E> {
    now: Moment,
    count: u64,
    events: BTreeMap<(Moment, u64), E>,
}

impl<E> Default for Queue<E> {
    fn default() -> Self {
        // Start one hour after zero, so that subtracting a duration from the current time works from the start.
        Self { now: Moment(3_600_000_000), count: 0, events: BTreeMap::new() }
    }
}

impl<E> Queue<E> {
    /// Returns the current virtual time.
    #[must_use]
    pub fn now(&self) -> Moment {
        self.now
    }

    /// Schedules `event` after `delay`.
    pub fn after(&mut self, delay: Duration, event: E) {
        self.count += 1;
        self.events.insert((self.now + delay, self.count), event);
    }

    /// Schedules `event` at `moment`, or immediately if that time has passed.
    pub fn at(&mut self, moment: Moment, event: E) {
        self.count += 1;
        self.events.insert((moment.max(self.now), self.count), event);
    }

    /// Pops the next event and advances the clock to it. If that event is after `end`, advances to `end` and returns
    /// `None`.
    pub fn next(&mut self, end: Moment) -> Option<E> {
        let entry = self.events.first_entry()?;
        if entry.key().0 > end {
            self.now = end;
            return None;
        }
        self.now = entry.key().0;
        Some(entry.remove())
    }
}
