//! Reports waits on standard error as plain lines, so that progress also shows in pipes and in the journal.

use crate::code::Code;
use e2d_terminal::output;
use std::io::{self, Write as _};
use std::time::{Duration, Instant};

/// Interval at which an unchanged wait is reported again.
const REPEAT_INTERVAL: Duration = Duration::from_secs(10);

/// Prints a line of progress without a prefix. A closed standard error must not stop an operation.
pub(crate) fn line(text: &str) {
    let _ = writeln!(io::stderr().lock(), "{text}");
}

/// The progress of one polling loop.
pub(crate) struct Progress {
    started: Instant,
    last_line: String,
    last_printed: Duration,
}

impl Progress {
    pub(crate) fn start() -> Self {
        Self { started: Instant::now(), last_line: String::new(), last_printed: Duration::ZERO }
    }

    pub(crate) fn elapsed(&self) -> Duration {
        self.started.elapsed()
    }

    /// Reports the current wait, unless the same one was reported recently.
    pub(crate) fn report(&mut self, code: Code, message: &str) {
        if let Some(line) = self.next_line(code, message, self.elapsed()) {
            output::note(&line);
        }
    }

    /// Like [`Self::report`], but for a daemon: logs a warning.
    pub(crate) fn warn(&mut self, code: Code, message: &str) {
        if self.next_line(code, message, self.elapsed()).is_some() {
            tracing::warn!(reason = %code, "{message}");
        }
    }

    fn next_line(&mut self, code: Code, message: &str, elapsed: Duration) -> Option<String> {
        let line = format!("{code}: {message}");
        if line == self.last_line && elapsed < self.last_printed + REPEAT_INTERVAL {
            return None;
        }
        (self.last_line, self.last_printed) = (line, elapsed);
        Some(format!("{} ({}s)", self.last_line, elapsed.as_secs()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wait_is_reported_when_it_changes_and_every_ten_seconds() {
        let mut progress = Progress::start();
        let lines: Vec<String> = [("a", 0), ("a", 1), ("b", 2), ("b", 11), ("b", 12)]
            .into_iter()
            .filter_map(|(message, at)| progress.next_line(Code::EtcdPausing, message, Duration::from_secs(at)))
            .collect();
        assert_eq!(lines, ["EtcdPausing: a (0s)", "EtcdPausing: b (2s)", "EtcdPausing: b (12s)"]);
    }
}
