//! Runs subprocesses and prints their command lines.

use crate::out;
use anyhow::{Context, Result, bail};
use camino::{Utf8Path, Utf8PathBuf};
use std::io::{BufRead, BufReader, Read, Write};
use std::process::{Command, Stdio};

/// Longer arguments, such as generated test filters, are left out of a printed command line.
const MAX_SHOWN_ARGUMENT: usize = 500;

/// Returns a command for the cargo that started xtask.
pub(crate) fn cargo() -> Command {
    Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()))
}

/// The variable by which git also finds the objects of another repository.
pub(crate) const GIT_OBJECTS: &str = "GIT_ALTERNATE_OBJECT_DIRECTORIES";

pub(crate) fn git(directory: &Utf8Path, arguments: &[&str]) -> Command {
    let mut git = Command::new("git");
    git.current_dir(directory).args(arguments);
    leave_git_hook(&mut git);
    git
}

/// Returns a repository's value for [`GIT_OBJECTS`].
pub(crate) fn git_objects(repository: &Utf8Path) -> Result<String> {
    let path = read(&mut git(repository, &["rev-parse", "--path-format=absolute", "--git-path", "objects"]))?;
    Ok(path.trim().into())
}

/// Removes the variables that git sets for a hook. They would direct each git command to the hook's repository.
pub(crate) fn leave_git_hook(command: &mut Command) {
    for variable in ["GIT_DIR", "GIT_INDEX_FILE", "GIT_WORK_TREE"] {
        command.env_remove(variable);
    }
}

/// Searches `PATH`, `/usr/sbin` and `/sbin` for a binary.
pub(crate) fn find(name: &str) -> Option<Utf8PathBuf> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let dirs = std::env::split_paths(&path).chain(["/usr/sbin".into(), "/sbin".into()]);
    dirs.map(|dir| dir.join(name)).find(|file| file.is_file()).and_then(|file| file.try_into().ok())
}

/// Prints a command line and runs it, with its output going to the terminal. Fails if the command does.
pub(crate) fn run(command: &mut Command) -> Result<()> {
    out::note(&format!("$ {}", command_line(command)));
    let status = command.status().with_context(|| format!("cannot start `{}`", command_line(command)))?;
    if !status.success() {
        bail!("`{}` failed: {status}", command_line(command));
    }
    Ok(())
}

/// Runs a command and returns its stdout, which must be UTF-8. If the command fails, the error includes its stderr.
pub(crate) fn read(command: &mut Command) -> Result<String> {
    let output =
        command.stdin(Stdio::null()).output().with_context(|| format!("cannot start `{}`", command_line(command)))?;
    if !output.status.success() {
        let stderr = String::from_utf8_lossy(&output.stderr);
        bail!("`{}` failed: {}\n{}", command_line(command), output.status, stderr.trim());
    }
    String::from_utf8(output.stdout).with_context(|| format!("`{}` printed invalid UTF-8", command_line(command)))
}

/// Prints a command line and runs it, both showing and capturing its output. Returns whether it succeeded, and its
/// stdout followed by its stderr. A non-zero exit status is not an error.
pub(crate) fn run_and_capture(command: &mut Command) -> Result<(bool, String)> {
    run_and_observe(command, |_| {})
}

/// Like [`run_and_capture`], and passes each line of stderr to `observe` as it arrives.
pub(crate) fn run_and_observe(command: &mut Command, observe: impl FnMut(&str)) -> Result<(bool, String)> {
    out::note(&format!("$ {}", command_line(command)));
    let mut child = command
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .with_context(|| format!("cannot start `{}`", command_line(command)))?;

    let stdout = child.stdout.take();
    let stderr = child.stderr.take();
    let (first, second) = std::thread::scope(|scope| {
        let reader = scope.spawn(|| stdout.map(|stream| tee(stream, std::io::stdout(), |_| {})));
        let second = stderr.map(|stream| tee(stream, std::io::stderr(), observe));
        (reader.join().unwrap_or_default(), second)
    });

    let status = child.wait()?;
    Ok((status.success(), first.unwrap_or_default() + &second.unwrap_or_default()))
}

/// Copies `from` to `to` line by line, and returns the copied text.
fn tee(from: impl Read, mut to: impl Write, mut observe: impl FnMut(&str)) -> String {
    let mut all = String::new();
    for line in BufReader::new(from).split(b'\n').map_while(Result::ok) {
        let line = String::from_utf8_lossy(&line);
        observe(&line);
        let _ = writeln!(to, "{line}");
        all.push_str(&line);
        all.push('\n');
    }
    all
}

/// Formats a command as it would be typed in a shell.
pub(crate) fn command_line(command: &Command) -> String {
    let words = std::iter::once(command.get_program()).chain(command.get_args());
    let words = words.map(|word| word.to_string_lossy()).enumerate().map(|(index, word)| match word.rsplit_once('/') {
        Some((_, name)) if index == 0 => name.to_owned(),
        _ if word.len() > MAX_SHOWN_ARGUMENT => "…".to_owned(),
        _ if word.is_empty() || word.contains([' ', '"', '$', '*', '(']) => format!("'{word}'"),
        _ => word.into_owned(),
    });
    words.collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_command_is_shown_as_it_would_be_typed() {
        let mut command = Command::new("/usr/bin/go");
        command.args(["build", "-ldflags", "-s -w"]);
        assert_eq!(command_line(&command), "go build -ldflags '-s -w'");
    }

    #[test]
    fn a_failed_command_yields_its_output_and_status() {
        let (ok, text) = run_and_capture(Command::new("sh").args(["-c", "echo one; echo two >&2; exit 3"])).unwrap();
        assert_eq!((ok, text.as_str()), (false, "one\ntwo\n"));
        let error = read(Command::new("sh").args(["-c", "echo why >&2; exit 3"])).unwrap_err().to_string();
        assert!(error.ends_with("exit status: 3\nwhy"), "{error}");
    }
}
