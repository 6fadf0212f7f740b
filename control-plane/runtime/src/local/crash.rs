//! Explains why a component of a local control plane exited.

use crate::support::child_log::exit_cause;
use camino::Utf8Path;
use std::io::{self, Read as _, Seek as _, SeekFrom};

/// Starts the line that the supervisor appends to a component's log after each exit.
pub(super) const EXIT_MARKER: &str = "control-plane: the process exited with ";
const TAIL_BYTES: u64 = 1024 * 1024;

/// Describes the last finished run in a component's log.
pub(super) fn describe(log: &Utf8Path) -> io::Result<String> {
    let mut file = fs_err::File::open(log)?;
    file.seek(SeekFrom::Start(file.metadata()?.len().saturating_sub(TAIL_BYTES)))?;
    let mut tail = Vec::new();
    file.take(TAIL_BYTES).read_to_end(&mut tail)?;
    let tail = String::from_utf8_lossy(&tail);
    let Some((runs, rest)) = tail.rsplit_once(EXIT_MARKER) else { return Ok(exit_cause(&tail)) };
    let run = runs.rsplit_once(EXIT_MARKER).map_or(runs, |(_, run)| run.split_once('\n').unwrap_or_default().1);
    Ok(format!("{}; {}", rest.lines().next().unwrap_or_default(), exit_cause(run)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_last_finished_run_is_described() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let describe = |log: &str| {
            fs_err::write(&file, log).unwrap();
            describe(Utf8Path::from_path(file.path()).unwrap()).unwrap()
        };
        let first = format!("Error: port in use\n\n{EXIT_MARKER}exit status: 1\nI1226 09:00:00.0 7 a.go:1] starting\n");
        assert_eq!(describe(&first), "exit status: 1; Error: port in use");
        assert_eq!(describe(&format!("{first}\n{EXIT_MARKER}signal: 9\n")), "signal: 9; it logged no error");
    }
}
