//! Use of stdout, stderr and colour.

use crate::scratch;
use e2d_tests_cli::{Run, binary};
use std::fs::File;
use std::process::{Command, Stdio};

/// `CLICOLOR_FORCE` enables colour without a terminal, and `NO_COLOR` overrides it.
#[test]
fn no_color_overrides_clicolor_force() {
    let dir = scratch();
    for arguments in [&["runn"][..], &["--help"], &["run", "--help"]] {
        let forced = Run::new(dir.path(), arguments).env("CLICOLOR_FORCE", "1");
        let plain = Run::new(dir.path(), arguments).output();
        let coloured = forced.output();
        let escape =
            |output: &e2d_tests_cli::CommandOutput| format!("{}{}", output.stdout, output.stderr).contains('\u{1b}');
        assert!(escape(&coloured), "the check below would show nothing: {arguments:?}");
        assert_eq!(forced.env("NO_COLOR", "1").output(), plain, "{arguments:?}");
        assert!(!escape(&plain), "{arguments:?}");
    }
    let output = Run::new(dir.path(), ["run", "--name", "a b"]).env("CLICOLOR_FORCE", "1").output();
    assert!(!output.stderr.contains('\u{1b}'));
}

/// Piping the output into a command like `head` is not an error.
#[test]
fn broken_pipe_exits_successfully() {
    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);
    let mut command = Command::new(binary());
    let output = command.args(["completions", "bash"]).stdout(writer).stderr(Stdio::piped()).output().unwrap();
    assert_eq!((output.status.code(), output.stderr.as_slice()), (Some(0), &b""[..]));
}

#[test]
fn full_disk_on_stdout_exits_with_code_1() {
    let full = File::options().write(true).open("/dev/full").unwrap();
    let output = Command::new(binary()).args(["version"]).stdout(full).stderr(Stdio::piped()).output().unwrap();
    let stderr = String::from_utf8(output.stderr).unwrap();
    assert_eq!(output.status.code(), Some(1), "{stderr}");
    assert_eq!(
        stderr,
        "error: OutputFailed: failed to write to standard output\n  because: No space left on device (os error 28)\n"
    );
}
