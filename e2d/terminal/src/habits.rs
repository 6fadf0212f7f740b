//! Points from the spellings of etcdctl, kubectl and kops to ours, in usage errors.
//!
//! clap's own guesses go by spelling alone, so those that could lead to a disruptive command are dropped.

use crate::{paths, spelling};
use clap::Command;
use clap::error::{ContextKind, ContextValue, ErrorKind};
use std::ffi::OsString;

/// Something that people type, and what to tell them.
#[derive(Clone, Copy, Debug)]
pub struct Habit {
    /// Unknown commands, with their parent command, or unknown flags. `VALUE` stands for any unexpected value.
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
    Habit::new(&["--json"], "use `--output json`").only_with("output"),
    Habit::new(&["--format", "-w", "--write-out"], "use `--output json`, or leave the flag out for a table")
        .only_with("output"),
    Habit::new(&["--auto-approve", "--confirm", "--force"], "to confirm, use `--yes`").only_with("yes"),
    Habit::new(&["--plan", "--preview"], "use `--dry-run`").only_with("dry-run"),
    Habit::new(&["--debug"], "use `--verbose`"),
];

/// The beginnings of the flags that confirm a change, delete something or turn a safeguard off.
const RISKY_FLAGS: [&str; 8] =
    ["--yes", "--force", "--delete", "--allow-", "--insecure", "--quarantine", "--replace", "--lost"];

/// Replaces clap's guess with the tip of the first habit that applies, and drops a guess that is not safe to follow.
#[must_use]
pub fn explain(mut error: clap::Error, mut root: Command, arguments: &[OsString], habits: &[Habit]) -> clap::Error {
    drop_unlike_value(&mut error);

    let unknown = match error.kind() {
        ErrorKind::InvalidSubcommand => error.get(ContextKind::InvalidSubcommand),
        ErrorKind::UnknownArgument => error.get(ContextKind::InvalidArg),
        _ => None,
    };
    let Some(unknown) = unknown.map(ToString::to_string) else { return error };
    // A key in PEM begins with dashes, so clap takes it for a flag.
    if paths::is_content(&unknown) {
        return paths::refusal("an argument is the content of a file; pass the file's path");
    }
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
    let typed = match error.kind() {
        _ if is_flag => unknown.clone(),
        ErrorKind::UnknownArgument => "VALUE".to_owned(),
        _ => path.join(" "),
    };
    let habit = habits.iter().chain(SHARED).find(|habit| habit.applies(&typed, command));
    let lacks_command = path.len() == 1;
    let tip = habit.map(|habit| habit.tip.to_owned());
    let Some(tip) = tip.or_else(|| missing_command_tip(&root, &unknown).filter(|_| lacks_command)) else {
        drop_unsafe_guesses(&mut error, command, &unknown);
        return error;
    };

    for guess in [ContextKind::SuggestedSubcommand, ContextKind::SuggestedArg] {
        error.remove(guess);
    }
    // clap's usage line includes the flag that it guessed.
    error.insert(ContextKind::Usage, ContextValue::StyledStr(command.clone().render_usage()));
    error.insert(ContextKind::Suggested, ContextValue::StyledStrs(vec![tip.into()]));
    error
}

/// Recognizes a flag of the program's first command. Only that one is suggested, because others may change something.
fn missing_command_tip(root: &Command, unknown: &str) -> Option<String> {
    let first = root.get_subcommands().next()?;
    let flag = unknown.strip_prefix("--")?;

    let has_flag = first.get_arguments().any(|argument| argument.get_long() == Some(flag));
    has_flag
        .then(|| format!("name a command before its flags, as in `{} {} {unknown}`", root.get_name(), first.get_name()))
}

/// The error lists all values anyway, and a wrong one can select something else to change.
fn drop_unlike_value(error: &mut clap::Error) {
    let [typed, guess] =
        [ContextKind::InvalidValue, ContextKind::SuggestedValue].map(|kind| error.get(kind).map(ToString::to_string));

    if let Some((typed, guess)) = typed.zip(guess)
        && !spelling::is_typo(&typed, &guess)
        && !guess.starts_with(&typed)
    {
        error.remove(ContextKind::SuggestedValue);
    }
}

fn drop_unsafe_guesses(error: &mut clap::Error, command: &Command, typed: &str) {
    if let Some(ContextValue::Strings(mut guesses)) = error.remove(ContextKind::SuggestedSubcommand) {
        guesses.retain(|guess| command.find_subcommand(guess).is_some_and(|child| is_meant(typed, guess, child)));
        if guesses.is_empty() {
            // clap would print an empty line in place of the tips.
            error.remove(ContextKind::Suggested);
        } else {
            error.insert(ContextKind::SuggestedSubcommand, ContextValue::Strings(guesses));
        }
    }

    let Some(guess) = error.get(ContextKind::SuggestedArg).map(ToString::to_string) else { return };
    let is_risky = RISKY_FLAGS.iter().any(|flag| guess.starts_with(flag));
    if is_risky && !spelling::is_typo(typed, &guess) {
        error.remove(ContextKind::SuggestedArg);
        error.insert(ContextKind::Usage, ContextValue::StyledStr(command.clone().render_usage()));
    }
}

/// Words that look alike, such as `restart` and `restore`, mean different things. So a command that asks for `--yes`
/// is suggested only for a typo, and any other also for its abbreviation, its plural or a second typo.
fn is_meant(typed: &str, guess: &str, command: &Command) -> bool {
    let is_disruptive = command.get_arguments().any(|argument| argument.get_long() == Some("yes"));
    let is_close = guess.starts_with(typed) || typed.starts_with(guess) || strsim::osa_distance(typed, guess) <= 2;
    spelling::is_typo(typed, guess) || (is_close && !is_disruptive)
}
