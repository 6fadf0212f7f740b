//! Use of stdout, stderr and colour.

use crate::scratch;
use e2d_tests_cli::{Run, program};
use std::fs::File;
use std::process::{Command, Stdio};

/// `CLICOLOR_FORCE` enables colour without a terminal, and `NO_COLOR` overrides it.
#[test]
fn no_color_overrides_clicolor_force() {
    let folder = scratch();
    for arguments in [&["runn"][..], &["--help"], &["run", "--help"]] {
        let forced = Run::new(folder.path(), arguments).variable("CLICOLOR_FORCE", "1");
        let plain = Run::new(folder.path(), arguments).end();
        let coloured = forced.end();
        let escape = |ended: &e2d_tests_cli::Ended| format!("{}{}", ended.stdout, ended.stderr).contains('\u{1b}');
        assert!(escape(&coloured), "the check below would show nothing: {arguments:?}");
        assert_eq!(forced.variable("NO_COLOR", "1").end(), plain, "{arguments:?}");
        assert!(!escape(&plain), "{arguments:?}");
    }
    let ended = Run::new(folder.path(), ["run", "--name", "a b"]).variable("CLICOLOR_FORCE", "1").end();
    assert!(!ended.stderr.contains('\u{1b}'));
}

/// Piping the output into a command like `head` is not an error.
#[test]
fn broken_pipe_exits_successfully() {
    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);
    let mut command = Command::new(program());
    let output = command.args(["completions", "bash"]).stdout(writer).stderr(Stdio::piped()).output().unwrap();
    assert_eq!((output.status.code(), output.stderr.as_slice()), (Some(0), &b""[..]));
}

#[test]
fn full_disk_on_stdout_exits_with_code_1() {
    let full = File::options().write(true).open("/dev/full").unwrap();
    let output = Command::new(program()).args(["version"]).stdout(full).stderr(Stdio::piped()).output().unwrap();
    let stderr = String::from_utf8(output.stderr).unwrap();
    assert_eq!(output.status.code(), Some(1), "{stderr}");
    assert_eq!(
        stderr,
        "error: OutputFailed: failed to write to standard output\n  because: No space left on device (os error 28)\n"
    );
}
