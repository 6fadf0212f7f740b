//! Counts the machines that a task has finished with, for its progress lines. Pure.

use super::world::World;
use super::{Task, health, roll_order, workers_to_replace};
use crate::deploy::operation::Record;

/// Covers one run, so a rerun counts only what was left.
#[derive(Debug, Default)]
pub(super) struct Tally {
    remaining: usize,
    total: usize,
}

impl Tally {
    pub(super) fn update(&mut self, task: Task<'_>, world: &World, record: &Record) {
        self.remaining = match task {
            Task::Roll { options, .. } => {
                roll_order(world, record, options).len() + workers_to_replace(world, record, options).len()
            }
            Task::Pause { .. } => world.groups().iter().chain(&world.agents).map(|group| group.instances.len()).sum(),
            Task::Resume { .. } => left_to_resume(world, record),
            Task::FinalSnapshot => 0,
        };
        self.total = self.total.max(self.remaining);
    }

    pub(super) fn label(&self, message: &str) -> String {
        let message = message.split(' ').map(abbreviate).collect::<Vec<_>>().join(" ");
        if self.total < 2 {
            return message;
        }
        format!("{} of {} machines done; {message}", self.total - self.remaining, self.total)
    }
}

/// Shortens a snapshot's ID, as `e2d snapshot list` does.
fn abbreviate(word: &str) -> &str {
    let is_snapshot_id = word.len() == 64 && word.bytes().all(|byte| byte.is_ascii_hexdigit());
    if is_snapshot_id { &word[..12] } else { word }
}

fn left_to_resume(world: &World, record: &Record) -> usize {
    let controllers = world.controllers.iter().filter(|controller| health::controller(world, controller).is_err());

    let mut wanted = 0;
    for group in world.agents.iter().filter(|group| world.is_node_group(group)) {
        let paused_size = record.pause.as_ref().and_then(|pause| pause.agents.get(&group.name));
        wanted += usize::try_from(paused_size.unwrap_or(&group.size).desired).unwrap_or_default();
    }

    let ready = world.workers().filter(|worker| health::worker(world, worker).is_ok());
    controllers.count() + wanted.saturating_sub(ready.count())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_has_the_count_and_a_short_snapshot_id() {
        let line = Tally { remaining: 3, total: 4 }.label(&format!("restore {} now", "ab".repeat(32)));

        assert_eq!(line, "1 of 4 machines done; restore abababababab now");
    }
}
