//! Points from the spellings of etcdctl, kubectl and kops to ours, in usage errors.

use clap::Command;
use clap::error::{ContextKind, ContextValue, ErrorKind};
use std::ffi::OsString;

/// Something that people type, and what to tell them.
#[derive(Clone, Copy, Debug)]
pub struct Habit {
    /// Unknown commands, with their parent command, or unknown flags.
    typed: &'static [&'static str],
    /// A flag without which the tip does not apply to a command.
    only_with: Option<&'static str>,
    tip: &'static str,
}

impl Habit {
    #[must_use]
    pub const fn new(typed: &'static [&'static str], tip: &'static str) -> Self {
        Self { typed, only_with: None, tip }
    }

    /// Limits the tip to the commands that have this long flag.
    #[must_use]
    pub const fn only_with(self, flag: &'static str) -> Self {
        Self { only_with: Some(flag), ..self }
    }

    fn applies(&self, typed: &str, command: &Command) -> bool {
        let has_flag = |flag| command.get_arguments().any(|argument| argument.get_long() == Some(flag));
        self.typed.contains(&typed) && self.only_with.is_none_or(has_flag)
    }
}

const SHARED: &[Habit] = &[
    Habit::new(&["--json", "--format", "-w", "--write-out"], "use `--output json`").only_with("output"),
    Habit::new(&["--auto-approve", "--confirm", "--force"], "to confirm, use `--yes`").only_with("yes"),
    Habit::new(&["--plan", "--preview"], "use `--dry-run`").only_with("dry-run"),
    Habit::new(&["--debug"], "use `--verbose`"),
];

/// Replaces clap's guess, which goes by spelling alone, with the tip of the first habit that applies.
#[must_use]
pub fn explain(mut error: clap::Error, mut root: Command, arguments: &[OsString], habits: &[Habit]) -> clap::Error {
    let unknown = match error.kind() {
        ErrorKind::InvalidSubcommand => error.get(ContextKind::InvalidSubcommand),
        ErrorKind::UnknownArgument => error.get(ContextKind::InvalidArg),
        _ => None,
    };
    let Some(unknown) = unknown.map(ToString::to_string) else { return error };
    let is_flag = unknown.starts_with('-');

    // This copies the global flags into the subcommands.
    root.build();
    let mut command = &root;
    let mut path = Vec::new();
    for argument in arguments.iter().skip(1).take_while(|argument| is_flag || **argument != *unknown) {
        if let Some(child) = command.find_subcommand(argument) {
            command = child;
            path.push(child.get_name());
        }
    }

    path.push(&unknown);
    let typed = if is_flag { unknown.clone() } else { path.join(" ") };
    let Some(habit) = habits.iter().chain(SHARED).find(|habit| habit.applies(&typed, command)) else { return error };

    for guess in [ContextKind::SuggestedSubcommand, ContextKind::SuggestedArg] {
        error.remove(guess);
    }
    // clap's usage line includes the flag that it guessed.
    error.insert(ContextKind::Usage, ContextValue::StyledStr(command.clone().render_usage()));
    error.insert(ContextKind::Suggested, ContextValue::StyledStrs(vec![habit.tip.into()]));
    error
}
