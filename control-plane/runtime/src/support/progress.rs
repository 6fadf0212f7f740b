//! Reports progress on standard error.
//!
//! By default every report is a plain line, which suits pipes and the journal. After [`configure`], a terminal shows the
//! current wait as live lines instead. Other output erases them, and the next report draws them again.

mod live;

use crate::code::Code;
use e2d_terminal::output;
use indicatif::ProgressDrawTarget;
use live::Live;
use std::io::{self, Write as _};
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::{Duration, Instant};

const LOG_TARGET: &str = "control_plane::support::progress";

/// Interval at which an unchanged wait is reported again as a plain line.
const REPEAT_INTERVAL: Duration = Duration::from_secs(10);
/// The length in bytes at which a plain line stops listing items.
const MAX_PLAIN_LENGTH: usize = 120;

static MODE: OnceLock<Mode> = OnceLock::new();
/// The live lines of the latest report. A nested wait replaces those of the outer one.
static LIVE: Mutex<Option<Live>> = Mutex::new(None);

/// How progress is shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mode {
    /// Live lines on a terminal.
    Live,
    /// Plain lines.
    Plain,
    /// Plain lines, with every detail.
    Verbose,
}

/// Selects the mode of a command that has `--verbose`.
pub fn configure(verbose: bool) {
    output::before_write(clear);
    // The target is hidden unless standard error is a terminal that can move its cursor.
    MODE.get_or_init(|| match (verbose, ProgressDrawTarget::stderr().is_hidden()) {
        (true, _) => Mode::Verbose,
        (false, true) => Mode::Plain,
        (false, false) => Mode::Live,
    });
}

pub fn mode() -> Mode {
    MODE.get().copied().unwrap_or(Mode::Plain)
}

/// Erases the live lines, if there are any. Call it before writing other than through [`line()`], [`output`] or the log.
pub fn clear() {
    *live() = None;
}

/// Prints a line of progress without a prefix. A closed standard error must not stop an operation.
pub fn line(text: &str) {
    clear();
    let _ = writeln!(io::stderr().lock(), "{text}");
}

fn live() -> MutexGuard<'static, Option<Live>> {
    LIVE.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The progress of one polling loop. Dropping it erases its live lines.
pub struct Progress {
    started: Instant,
    last_line: String,
    last_printed: Duration,
    repeat_interval: Duration,
}

impl Progress {
    pub fn start() -> Self {
        Self {
            started: Instant::now(),
            last_line: String::new(),
            last_printed: Duration::ZERO,
            repeat_interval: REPEAT_INTERVAL,
        }
    }

    pub(crate) fn repeating_every(mut self, interval: Duration) -> Self {
        self.repeat_interval = interval;
        self
    }

    pub(crate) fn elapsed(&self) -> Duration {
        self.started.elapsed()
    }

    /// Reports the current wait. A plain line is left out if the same one was printed recently.
    pub(crate) fn report(&mut self, code: Code, message: &str) {
        self.report_each(code, message, &[]);
    }

    /// Like [`Self::report`], for a wait on several machines or resources. Each item gets its own live line.
    pub(crate) fn report_each(&mut self, code: Code, message: &str, items: &[String]) {
        let text = match mode() {
            Mode::Live => return self.show(message, items),
            Mode::Plain => join_briefly(message, items),
            Mode::Verbose => join(message, items),
        };

        if let Some(line) = self.next_line(code, &text, self.elapsed()) {
            output::note(&line);
        }
    }

    /// Updates the live lines. Prints nothing in the other modes.
    pub fn show(&self, message: &str, items: &[String]) {
        if mode() == Mode::Live {
            live().get_or_insert_with(|| Live::new(ProgressDrawTarget::stderr())).show(self.elapsed(), message, items);
        }
    }

    /// Like [`Self::report`], but for a daemon: logs a warning.
    pub(crate) fn warn(&mut self, code: Code, message: &str) {
        if self.next_line(code, message, self.elapsed()).is_some() {
            tracing::warn!(target: LOG_TARGET, reason = %code, "{message}");
        }
    }

    fn next_line(&mut self, code: Code, message: &str, elapsed: Duration) -> Option<String> {
        let line = format!("{code}: {message}");
        if line == self.last_line && elapsed < self.last_printed + self.repeat_interval {
            return None;
        }
        (self.last_line, self.last_printed) = (line, elapsed);
        Some(format!("{} ({}s)", self.last_line, elapsed.as_secs()))
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        clear();
    }
}

/// Formats a message and its items as one line.
pub(crate) fn join(message: &str, items: &[String]) -> String {
    if items.is_empty() { message.into() } else { format!("{message}: {}", items.join("; ")) }
}

/// Like [`join`], but only counts the items that do not fit. The first item is always listed.
fn join_briefly(message: &str, items: &[String]) -> String {
    let fitting = (1..=items.len()).take_while(|count| join(message, &items[..*count]).len() <= MAX_PLAIN_LENGTH);
    let listed = fitting.count().max(1);

    if listed >= items.len() {
        return join(message, items);
    }
    format!("{}; and {} more", join(message, &items[..listed]), items.len() - listed)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_plain_line_counts_the_items_that_do_not_fit() {
        let item = "a".repeat(50);
        let items = vec![item.clone(); 200];

        assert_eq!(join_briefly("waiting", &[]), "waiting");
        assert_eq!(join_briefly("waiting", &items[..2]), format!("waiting: {item}; {item}"));
        assert_eq!(join_briefly("waiting", &items), format!("waiting: {item}; {item}; and 198 more"));
    }

    #[test]
    fn a_plain_line_keeps_a_long_first_item_whole() {
        let cause = "a".repeat(2 * MAX_PLAIN_LENGTH);

        assert_eq!(join_briefly("waiting", &[cause.clone(), "b".into()]), format!("waiting: {cause}; and 1 more"));
    }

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
