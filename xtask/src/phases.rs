//! Times the phases of a long command.

use crate::out;
use std::time::{Duration, Instant};

#[derive(Default)]
pub(crate) struct Phases {
    finished: Vec<(String, Duration)>,
}

impl Phases {
    /// Announces a phase, and runs it.
    pub(crate) fn run<T>(&mut self, name: &str, work: impl FnOnce() -> T) -> T {
        out::note(&format!("== {name}"));

        let started = Instant::now();
        let outcome = work();
        self.finished.push((name.into(), started.elapsed()));
        outcome
    }

    /// Returns a line for each phase, and one for their sum.
    pub(crate) fn summary(&self) -> String {
        let total = ("total".to_owned(), self.finished.iter().map(|(_, time)| time).sum());

        let rows = self.finished.iter().chain([&total]);
        rows.map(|(name, time)| format!("{:>5} s  {name}", time.as_secs())).collect::<Vec<_>>().join("\n")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_summary_lists_the_phases_in_order_and_adds_them_up() {
        let phase = |name: &str, millis| (name.to_owned(), Duration::from_millis(millis));
        let phases = Phases { finished: vec![phase("install", 61_500), phase("compile", 600_700)] };

        assert_eq!(phases.summary(), "   61 s  install\n  600 s  compile\n  662 s  total");
    }
}
