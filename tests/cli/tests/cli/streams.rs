//! Use of stdin, stdout, stderr and colour, and the loss of the terminal.

use crate::scratch;
use crate::store_fixture::{StoreFixture, etcd_snapshot};
use e2d_tests_cli::{CommandOutput, Run, binary};
use std::fs::File;
use std::io::{Read as _, Write as _};
use std::process::{Command, Stdio};

/// `CLICOLOR_FORCE` enables colour without a terminal, and `NO_COLOR` overrides it.
#[test]
fn no_color_overrides_clicolor_force() {
    let dir = scratch();
    for arguments in [&["runn"][..], &["--help"], &["run", "--help"]] {
        let forced = Run::new(dir.path(), arguments).env("CLICOLOR_FORCE", "1");
        let plain = Run::new(dir.path(), arguments).output();
        let coloured = forced.output();
        let escape = |output: &CommandOutput| format!("{}{}", output.stdout, output.stderr).contains('\u{1b}');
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

/// Returns `e2d snapshot` for a store, after `launcher`. Its temporary files go into the store's parent directory.
fn snapshot(store: &StoreFixture, launcher: &str, arguments: &[&str]) -> Command {
    let mut command = Command::new("/usr/bin/env");
    command.args(launcher.split_whitespace()).arg(binary()).arg("snapshot").args(arguments).current_dir(store.base());
    command.env_clear().env("AWS_EC2_METADATA_DISABLED", "true");
    command.env("E2D_SNAPSHOT_URL", store.url()).env("TMPDIR", store.base());
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    command
}

fn files_beside_store(store: &StoreFixture) -> usize {
    std::fs::read_dir(store.base()).unwrap().count() - 1
}

#[test]
fn export_to_a_dash_writes_only_the_snapshot_to_stdout() {
    let store = StoreFixture::new();
    store.write_verified(1, 1);

    let streamed = snapshot(&store, "", &["export", "--to", "-", "--output", "json"]).output().unwrap();
    assert_eq!(streamed.status.code(), Some(0), "{}", String::from_utf8_lossy(&streamed.stderr));
    assert_eq!(files_beside_store(&store), 0);

    assert!(snapshot(&store, "", &["export", "--to", "file.db"]).output().unwrap().status.success());
    assert!(streamed.stdout == std::fs::read(store.base().join("file.db")).unwrap(), "stdout differs from the file");
}

#[test]
fn export_into_a_closed_pipe_fails() {
    let store = StoreFixture::new();
    store.write_verified(1, 1);
    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);

    let output: CommandOutput = snapshot(&store, "", &["export", "--to", "-"]).stdout(writer).output().unwrap().into();

    assert!(output.failed(1, "OutputFailed"), "{output:#?}");
    assert_eq!(files_beside_store(&store), 0);
}

#[test]
fn import_of_a_dash_reads_stdin() {
    let store = StoreFixture::new();
    let mut import = snapshot(&store, "", &["import", "-"]).spawn().unwrap();

    import.stdin.take().unwrap().write_all(&etcd_snapshot()).unwrap();

    let output: CommandOutput = import.wait_with_output().unwrap().into();
    assert_eq!(output.code, 0, "{output:#?}");
    assert!(output.stdout.contains("at revision 14"), "{output:#?}");
}

/// S19: a command that SIGHUP killed would leave its unencrypted files. Drills and exports share the handler.
#[test]
fn hangup_cancels_a_command_unless_it_runs_under_nohup() {
    for (launcher, expected) in [("--default-signal=HUP", 1), ("--ignore-signal=HUP", 0)] {
        let store = StoreFixture::new();
        store.write_verified(1, 1);

        // A pipe that is already full keeps the export from ending.
        let (mut reader, mut writer) = std::io::pipe().unwrap();
        writer.write_all(&vec![0; 1 << 16]).unwrap();
        let mut export = snapshot(&store, launcher, &["export", "--to", "-"]).stdout(writer).spawn().unwrap();
        let status = format!("/proc/{}/task", export.id());
        e2d_testkit::wait_for(std::time::Duration::from_secs(30), "the export to start its threads", || {
            anyhow::ensure!(std::fs::read_dir(&status)?.count() > 1, "it has one thread");
            Ok(())
        })
        .unwrap();

        assert!(Command::new("sh").arg("-c").arg(format!("kill -HUP {}", export.id())).status().unwrap().success());
        if expected == 0 {
            reader.read_to_end(&mut Vec::new()).unwrap();
        }

        assert_eq!(export.wait().unwrap().code(), Some(expected), "{launcher}");
        assert_eq!(files_beside_store(&store), 0, "{launcher}");
    }
}
