//! Prints a status once, or again whenever it changes.
//!
//! On a terminal each frame replaces the previous one. A file or a pipe gets every frame, without escape sequences.

use super::proof::Proof;
use crate::proto::StatusReply;
use e2d_terminal::exit::Failure;
use e2d_terminal::output;
use std::io::IsTerminal as _;
use std::time::Duration;

const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// Moves the cursor home and clears the screen (ECMA-48 CUP and ED).
const CLEAR: &str = "\x1b[H\x1b[2J";

/// The result of one poll.
pub struct View {
    pub reply: StatusReply,
    pub proof: Option<Proof>,
    /// Where the member list is from, if not from etcd.
    pub source: &'static str,
    /// Why the daemon did not reply, if this is an offline status.
    pub failure: Option<Failure>,
}

/// Polls and prints once, or with `repeat` until stdout is closed. Returns the last view, or its failure.
pub async fn show(
    repeat: bool,
    poll: impl AsyncFn() -> Result<View, Failure>,
    render: impl Fn(&View) -> Result<String, Failure>,
) -> Result<View, Failure> {
    let clears = repeat && std::io::stdout().is_terminal();
    let mut previous = String::new();
    loop {
        let mut view = poll().await?;
        let text = render(&view)?;
        let is_open = text == previous || output::try_print(&frame(&text, clears))?;
        if !repeat || !is_open {
            return view.failure.take().map_or(Ok(view), Err);
        }
        previous = text;
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

fn frame(text: &str, clears: bool) -> String {
    if clears { format!("{CLEAR}{text}") } else { text.to_owned() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_terminal_is_cleared() {
        assert_eq!(frame("a\nb\n", false), "a\nb\n");
        assert_eq!(frame("a\nb\n", true), "\u{1b}[H\u{1b}[2Ja\nb\n");
    }
}
