//! The lines at the bottom of a terminal that are redrawn in place.

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};
use std::time::Duration;

const TEMPLATE: &str = "{spinner} {elapsed_precise} {msg}";
const TICK_INTERVAL: Duration = Duration::from_millis(200);
/// Keeps the status visible on a small terminal.
const MAX_ITEMS: usize = 10;

/// A status and its items. Dropping it erases them.
pub(super) struct Live(ProgressBar);

impl Live {
    pub(super) fn new(target: ProgressDrawTarget) -> Self {
        let bar = ProgressBar::with_draw_target(None, target);
        if let Ok(style) = ProgressStyle::with_template(TEMPLATE) {
            bar.set_style(style.tick_chars("-\\|/ "));
        }
        Self(bar)
    }

    pub(super) fn show(&self, elapsed: Duration, status: &str, items: &[String]) {
        let mut lines = vec![one_line(status)];
        lines.extend(items.iter().take(MAX_ITEMS).map(|item| format!("  {}", one_line(item))));
        lines.extend((items.len() > MAX_ITEMS).then(|| format!("  and {} more", items.len() - MAX_ITEMS)));
        self.0.set_elapsed(elapsed);
        self.0.set_message(lines.join("\n"));
        self.0.enable_steady_tick(TICK_INTERVAL);
    }
}

impl Drop for Live {
    fn drop(&mut self) {
        self.0.finish_and_clear();
    }
}

/// Messages quote remote text, whose control characters could move the cursor.
fn one_line(text: &str) -> String {
    text.replace(char::is_control, " ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use indicatif::TermLike;
    use std::io;
    use std::sync::{Arc, Mutex};

    const WIDTH: u16 = 40;

    /// The rows of a terminal, and the row of its cursor.
    #[derive(Clone, Debug, Default)]
    struct Screen(Arc<Mutex<(Vec<String>, usize)>>);

    impl Screen {
        fn edit(&self, edit: impl FnOnce(&mut Vec<String>, &mut usize)) {
            let (rows, cursor) = &mut *self.0.lock().unwrap();
            rows.resize(20, String::new());
            edit(rows, cursor);
        }

        fn rows(&self) -> Vec<String> {
            let rows = self.0.lock().unwrap().0.clone();
            rows.iter().map(|row| row.trim_end().to_owned()).filter(|row| !row.is_empty()).collect()
        }
    }

    impl TermLike for Screen {
        fn width(&self) -> u16 {
            WIDTH
        }

        fn move_cursor_up(&self, n: usize) -> io::Result<()> {
            self.edit(|_, cursor| *cursor -= n);
            Ok(())
        }

        fn move_cursor_down(&self, n: usize) -> io::Result<()> {
            self.edit(|_, cursor| *cursor += n);
            Ok(())
        }

        fn move_cursor_right(&self, _: usize) -> io::Result<()> {
            Err(io::ErrorKind::Unsupported.into())
        }

        fn move_cursor_left(&self, _: usize) -> io::Result<()> {
            Err(io::ErrorKind::Unsupported.into())
        }

        fn write_line(&self, text: &str) -> io::Result<()> {
            self.write_str(text)?;
            self.move_cursor_down(1)
        }

        fn write_str(&self, text: &str) -> io::Result<()> {
            self.edit(|rows, cursor| {
                for character in text.chars() {
                    *cursor += usize::from(rows[*cursor].len() == usize::from(WIDTH));
                    rows[*cursor].push(character);
                }
            });
            Ok(())
        }

        fn clear_line(&self) -> io::Result<()> {
            self.edit(|rows, cursor| rows[*cursor].clear());
            Ok(())
        }

        fn flush(&self) -> io::Result<()> {
            Ok(())
        }
    }

    /// Returns the rows after an update, without the spinner and the time.
    fn show(live: &Live, screen: &Screen, status: &str, items: &[String]) -> Vec<String> {
        live.show(Duration::ZERO, status, items);
        live.0.disable_steady_tick();
        let mut rows = screen.rows();
        rows[1].replace_range(.."- 00:00:00 ".len(), "");
        rows
    }

    #[test]
    fn an_update_replaces_the_live_lines_and_the_end_erases_them() {
        let screen = Screen::default();
        screen.write_line("==> step").unwrap();
        let live = Live::new(ProgressDrawTarget::term_like(Box::new(screen.clone())));

        let items = ["i-1: booting".into(), "i-2: a\n\u{1b}[2Jb".into()];
        let expected = ["==> step", "waiting for 2", "  i-1: booting", "  i-2: a  [2Jb"];
        assert_eq!(show(&live, &screen, "waiting for 2", &items), expected);

        let many: Vec<String> = (1..=13).map(|number| number.to_string()).collect();
        assert_eq!(show(&live, &screen, "waiting for 13", &many)[11..], ["  10", "  and 3 more"]);
        assert_eq!(show(&live, &screen, "waiting for 1", &["x".repeat(50)]).len(), 4);
        assert_eq!(show(&live, &screen, "soaking", &[]), ["==> step", "soaking"]);

        drop(live);
        screen.write_line("Apply? [y/N]").unwrap();
        assert_eq!(screen.rows(), ["==> step", "Apply? [y/N]"]);
    }
}
