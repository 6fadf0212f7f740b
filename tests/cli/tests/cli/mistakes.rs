//! Kinds of mistakes that any command can meet: `-` or a secret in place of a path, and a verb that does not exist.

use crate::{assert_error, keys, scratch};
use camino::Utf8PathBuf;
use clap::error::ContextKind;
use clap::{Arg, Command, CommandFactory as _};
use e2d_terminal::{habits, paths};
use e2d_testkit::repository_path;
use e2d_tests_cli::{CommandOutput, Run, binary};
use std::any::TypeId;
use std::ffi::OsString;
use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

const KEY: &str = "hunter2+RWeJq83vEjRWeJq8/3vEjRWeJq83vEjRWeJ=";
const PASSPHRASE: &str = "hunter2's horse # battery staple";
const PEM: &str = "-----BEGIN PRIVATE KEY-----\nhunter2\n-----END PRIVATE KEY-----";

fn roots() -> [Command; 2] {
    [e2d_cli::Cli::command(), control_plane_cli::command()]
}

/// Returns a command and all those below it, including hidden ones, each with the words that select it.
fn walk<'a>(command: &'a Command, parents: &[String]) -> Vec<(Vec<String>, &'a Command)> {
    let words = [parents, &[command.get_name().to_owned()]].concat();
    let children = command.get_subcommands().filter(|child| child.get_name() != "help");

    let mut all: Vec<_> = children.flat_map(|child| walk(child, &words)).collect();
    all.push((words, command));
    all
}

/// Goes by the type as well, so that a path with an unusual value name fails the test.
fn names_path(argument: &Arg) -> bool {
    let parsed = argument.get_value_parser().type_id();
    let value_name = argument.get_value_names().map_or_default(|names| names[0].to_string());

    let is_path_type = parsed == TypeId::of::<Utf8PathBuf>() || parsed == TypeId::of::<PathBuf>();
    is_path_type || ["FILE", "DIR", "PATH", "STORE"].iter().any(|name| value_name.contains(name))
}

#[test]
fn every_path_argument_of_both_binaries_refuses_a_dash_and_a_files_content() {
    let mut checked = 0;
    for root in roots() {
        // The lines lack their other arguments.
        let mut parser = root.ignore_errors(true);
        parser.build();

        for (words, command) in walk(&parser.clone(), &[]) {
            for argument in command.get_arguments().filter(|argument| names_path(argument)) {
                for (value, is_refused) in [("-", true), ("a\nhunter2", true), ("./-", false)] {
                    let given = argument.get_long().map_or(value.to_owned(), |long| format!("--{long}={value}"));
                    let line = [words.clone(), vec![given]].concat();

                    let matches = parser.try_get_matches_from_mut(&line).unwrap();
                    let refusal = paths::check(&parser, &matches, &[]).err().map(|error| error.to_string());

                    assert_eq!(refusal.is_some(), is_refused, "{line:?}");
                    assert!(!refusal.unwrap_or_default().contains("hunter2"), "{line:?}");
                }
                checked += 1;
            }
        }
    }
    assert!(checked > 300, "only {checked} arguments were found");
}

#[test]
fn a_time_and_a_flag_for_etcd_may_begin_with_a_dash() {
    let is_time = |argument: &Arg| argument.get_value_names().is_some_and(|names| names[0] == "TIME");
    let mut checked = 0;

    for root in roots() {
        for (words, command) in walk(&root, &[]) {
            for argument in
                command.get_arguments().filter(|argument| is_time(argument) || argument.get_id() == "etcd-arg")
            {
                assert!(argument.is_allow_hyphen_values_set(), "{words:?} {argument:?}");
                checked += 1;
            }
        }
    }
    assert!(checked > 15, "only {checked} arguments were found");
}

#[test]
fn a_list_with_spaces_is_told_to_use_commas() {
    let dir = scratch();
    let agent = Run::new(dir.path(), ["agent", "--snapshot-url", "file://./"]);

    let output = agent.env("E2D_ENDPOINTS", "http://127.0.0.1:1 http://127.0.0.1:2").output();

    assert_error(&output, 78, "ConfigInvalid", "separate them with commas");
}

#[test]
fn an_encryption_key_in_place_of_the_tls_key_is_told_its_flag() {
    let arguments = ["agent", "--endpoints=https://127.0.0.1:1", "--snapshot-url=file://./", "--key=backup.key"];

    let output = Run::new(scratch().path(), arguments).output();

    assert_error(&output, 78, "ConfigInvalid", "to encrypt the backups, use --snapshot-key-file");
}

#[test]
fn a_command_without_a_daemon_says_that_it_ignores_etcdctls_endpoints() {
    let dir = scratch();

    let output = Run::new(dir.path(), ["members"]).env("ETCDCTL_ENDPOINTS", "127.0.0.1:1").output();

    assert_error(&output, 75, "DaemonDown", "ignores ETCDCTL_ENDPOINTS");
}

#[test]
fn a_flag_without_its_command_is_told_the_command() {
    let output = Run::new(scratch().path(), ["--name", "n1"]).output();

    assert_eq!(output.code, 2);
    assert!(output.stderr.contains("`e2d run --name`"), "{output:#?}");
}

#[test]
fn snapshot_save_takes_no_url() {
    let output = Run::new(scratch().path(), ["snapshot", "save", "s3://backups/manual.db"]).output();

    assert_error(&output, 1, "SnapshotFailed", "omit it to save to the cluster's backup store");
}

#[test]
fn a_directory_url_that_lacks_its_third_slash_is_a_warning() {
    let dir = scratch();
    let list = || Run::new(dir.path(), ["snapshot", "list", "--snapshot-url", "file://var/backups/"]).output().stderr;

    assert!(list().contains("write file:///var/backups/"), "{}", list());

    std::fs::create_dir_all(dir.path().join("var/backups")).unwrap();
    assert!(!list().contains("ConfigWarning"), "{}", list());
}

#[test]
fn a_refused_dash_creates_no_file() {
    let dir = scratch();
    for line in [
        "e2d pki init --ca-cert - --ca-key ca.key",
        "e2d generate man --dir -",
        "e2d snapshot list --snapshot-key-file a.key,-",
        "control-plane secrets -",
        "control-plane config check --file -",
    ] {
        let output = run(dir.path(), line);

        assert_eq!(output.code, 2, "{line}: {output:#?}");
        assert!(output.stderr.contains("./-"), "{line}: {output:#?}");
    }

    let variable = Run::new(dir.path(), ["status"]).env("E2D_DATA_DIR", "-").output();
    assert_error(&variable, 78, "ConfigInvalid", "./-");
    assert_eq!(std::fs::read_dir(dir.path()).unwrap().count(), 0);
}

fn run(dir: &Path, line: &str) -> CommandOutput {
    let (program, arguments) = line.split_once(' ').unwrap();
    let mut command = std::process::Command::new(binary().with_file_name(program));
    command.env_clear().env("AWS_EC2_METADATA_DISABLED", "true").current_dir(dir);
    command.args(arguments.split(' ')).output().unwrap().into()
}

/// S19
#[test]
fn a_secret_in_place_of_its_file_is_never_printed() {
    let dir = scratch();
    let e2d = |line: &str| Run::new(dir.path(), line.split(' '));
    assert_eq!(e2d("pki init --ca-cert ca.crt --ca-key ca.key").output().code, 0);
    assert_eq!(e2d("pki gencerts --ca-cert ca.crt --ca-key ca.key --hosts 127.0.0.1 --output-dir .").output().code, 0);
    std::fs::create_dir(dir.path().join("store")).unwrap();

    let names = keys().into_iter().map(|key| key["name"].as_str().unwrap().to_owned());
    let is_secret_file = |name: &String| {
        let is_tls_key = ["ca-key", "peer-key", "server-key"].contains(&name.as_str());
        is_tls_key || ["key-file", "passphrase-file", "password-file"].iter().any(|ending| name.ends_with(ending))
    };
    let names: Vec<String> = names.filter(is_secret_file).collect();
    assert!(names.len() >= 11, "{names:?}");

    for name in names {
        let mut doctor = e2d("doctor --host 127.0.0.1 --snapshot-url file://store/").env("E2D_CA_CERT", "ca.crt");
        for (variable, file) in [
            ("E2D_CA_KEY", "ca.key"),
            ("E2D_PEER_CERT", "peer.crt"),
            ("E2D_PEER_KEY", "peer.key"),
            ("E2D_SERVER_CERT", "server.crt"),
            ("E2D_SERVER_KEY", "server.key"),
            ("E2D_SNAPSHOT_REPLICA_URL", "file://replica/"),
        ] {
            doctor = doctor.env(variable, file);
        }

        let variable = format!("E2D_{}", name.replace('-', "_").to_uppercase());
        for secret in [KEY, PASSPHRASE, PEM] {
            let output = doctor.clone().env(&variable, secret).output();

            assert_ne!(output.code, 0, "{name}: {output:#?}");
            assert!(!format!("{output:?}").contains("hunter2"), "{name}: {output:#?}");
        }
    }
}

/// S19
#[test]
fn a_secret_in_an_argument_is_never_printed() {
    let dir = scratch();
    for (line, secrets) in [
        ("snapshot list --snapshot-url file://./ --snapshot-key-file", &[KEY, PEM][..]),
        ("snapshot list --snapshot-url file://./ --snapshot-passphrase-file", &[PASSPHRASE]),
        ("agent --snapshot-url file://./ --password-file", &[PASSPHRASE]),
        ("agent --snapshot-url file://./ --key", &[KEY, PEM]),
        ("pki inspect", &[PEM]),
    ] {
        for secret in secrets {
            let output = Run::new(dir.path(), line.split(' ').chain([*secret])).output();

            assert_ne!(output.code, 0, "{line}: {output:#?}");
            assert!(!format!("{output:?}").contains("hunter2"), "{line}: {output:#?}");
        }
    }
}

/// Returns the commands and flags that are suggested for a command line, without the tips of a binary's habits.
fn guesses(root: &Command, words: &[String]) -> String {
    let arguments: Vec<OsString> = words.iter().map(OsString::from).collect();
    let error = root.clone().try_get_matches_from(&arguments).unwrap_err();

    let error = habits::explain(error, root.clone(), &arguments, &[]);
    let guess = error.get(ContextKind::SuggestedSubcommand).or(error.get(ContextKind::SuggestedArg));
    guess.map_or_default(ToString::to_string)
}

#[test]
fn a_disruptive_command_is_suggested_only_for_a_typo_of_its_name() {
    let mut checked = 0;
    for root in roots() {
        let is_disruptive = |command: &Command| command.get_arguments().any(|flag| flag.get_long() == Some("yes"));
        for (words, command) in walk(&root, &[]).into_iter().filter(|(_, command)| is_disruptive(command)) {
            let name = command.get_name();
            let instead = |typed: String| guesses(&root, &[&words[..words.len() - 1], &[typed]].concat());

            assert!(instead(format!("{name}x")).contains(name), "{words:?}");
            assert!(!instead(format!("{name}xy")).contains(name), "{words:?}");
            checked += 1;
        }
    }
    assert!(checked >= 15, "only {checked} commands were found");
}

#[test]
fn a_word_that_only_looks_alike_gets_no_guess() {
    let [e2d, control_plane] = roots();
    for (root, line, expected) in [
        (&e2d, "e2d restart", ""),
        (&e2d, "e2d reload", ""),
        (&e2d, "e2d forget", ""),
        (&e2d, "e2d reset", ""),
        (&e2d, "e2d pause --format", ""),
        (&e2d, "e2d run --secure", ""),
        (&control_plane, "control-plane restart", ""),
        (&control_plane, "control-plane download", ""),
        (&e2d, "e2d snap", "snapshot"),
        (&e2d, "e2d statsu", "status"),
        (&e2d, "e2d pause --froce", "--force"),
    ] {
        let words: Vec<String> = line.split(' ').map(str::to_owned).collect();

        assert_eq!(guesses(root, &words), expected, "{line}");
    }
}

fn source_files(dir: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(dir).unwrap().map(|entry| entry.unwrap().path());
    let files = entries.flat_map(|path| if path.is_dir() { source_files(&path) } else { vec![path] });
    files.filter(|path| path.extension().is_some_and(|extension| extension == "rs" || extension == "toml")).collect()
}

/// Returns the commands in backticks that would overwrite or delete a file.
fn destructive_commands(source: &str) -> Vec<&str> {
    let before_tests = source.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
    let code = before_tests.lines().filter(|line| !line.trim_start().starts_with("//"));
    let commands = code.flat_map(|line| line.split('`').skip(1).step_by(2));

    let overwrites = |command: &str| command.contains(" > ") && !command.contains("set -C");
    let deletes =
        |command: &str| command.split([' ', '(', ';']).any(|word| ["rm", "shred", "truncate"].contains(&word));
    commands.filter(|command| overwrites(command) || deletes(command)).collect()
}

#[test]
fn no_message_suggests_a_command_that_overwrites_or_deletes_a_file() {
    let sample = "\"run `openssl rand 32 > a.key`, `(set -C; date > a)` or `sudo rm -r data`\"";
    assert_eq!(destructive_commands(sample), ["openssl rand 32 > a.key", "sudo rm -r data"]);

    for dir in [
        "addons",
        "control-plane/cli",
        "control-plane/runtime",
        "control-plane/undo",
        "e2d/agent",
        "e2d/backup",
        "e2d/cli",
        "e2d/core",
        "e2d/etcd",
        "e2d/runtime",
        "e2d/terminal",
        "pki",
    ] {
        for file in source_files(repository_path(&format!("{dir}/src")).as_ref()) {
            let source = std::fs::read_to_string(&file).unwrap();

            let found = destructive_commands(&source);
            assert!(found.is_empty(), "{}: {found:?}", file.display());
        }
    }
}

#[test]
fn doctor_fails_for_a_misspelled_variable_and_other_commands_warn() {
    let dir = scratch();
    let with_typo = |line: &str| Run::new(dir.path(), line.split(' ')).env("E2D_SNAPSHOT_KEYFILE", "a.key").output();

    let doctor = with_typo("doctor --host 127.0.0.1");
    assert_error(&doctor, 1, "ChecksFailed", "failed checks: settings");

    let list = with_typo("snapshot list --snapshot-url file://./");
    assert_eq!(list.code, 0, "{list:#?}");
    assert!(list.stderr.contains("E2D_SNAPSHOT_KEY_FILE"), "{list:#?}");
}

#[test]
fn doctor_fails_for_a_scratch_directory_that_it_cannot_write() {
    let dir = scratch();
    std::fs::create_dir(dir.path().join("usable")).unwrap();
    // Unlike a mode, these also stop root.
    std::fs::write(dir.path().join("file"), "").unwrap();

    for (scratch_dir, expected) in [("usable", "ok"), ("file", "fail"), ("unmounted", "fail")] {
        let arguments = ["doctor", "--host", "127.0.0.1", "--output", "json", "--scratch-dir", scratch_dir];
        let output = Run::new(dir.path(), arguments).output();

        let report: serde_json::Value = serde_json::from_str(&output.stdout).unwrap();
        let check = report["checks"].as_array().unwrap().iter().find(|check| check["name"] == "scratch directory");
        assert_eq!(check.unwrap()["status"], expected, "{output:#?}");
    }
}

#[test]
fn a_snapshot_file_of_an_etcd_without_e2d_is_left_to_etcdctl() {
    let dir = scratch();

    let output = Run::new(dir.path(), ["snapshot", "save", "backup.db"]).output();

    assert_eq!(output.code, 75, "{output:#?}");
    assert!(output.stderr.contains("use `etcdctl snapshot save`"), "{output:#?}");
}

#[test]
fn an_ssh_key_as_the_backup_key_is_answered_with_the_command_for_a_key() {
    let dir = scratch();
    let key = dir.path().join("id_ed25519");
    std::fs::write(&key, PEM.replace("PRIVATE", "OPENSSH PRIVATE")).unwrap();
    std::fs::set_permissions(&key, Permissions::from_mode(0o600)).unwrap();

    let output = run(dir.path(), "e2d snapshot list --snapshot-url file://./ --snapshot-key-file id_ed25519");

    assert_eq!(output.code, 78, "{output:#?}");
    assert!(output.stderr.contains("as in an SSH or TLS key"), "{output:#?}");
    assert!(output.stderr.contains("openssl rand -base64 32"), "{output:#?}");
}

#[test]
fn only_a_file_that_etcdutl_can_read_is_left_to_it() {
    let dir = scratch();

    for (file, is_readable) in [("backup.db", true), ("0001-ab.db.zst", false), ("0001-ab.db.zst.enc", false)] {
        let output = run(dir.path(), &format!("e2d snapshot verify {file}"));

        assert_eq!(output.stderr.contains("`etcdutl snapshot status FILE`"), is_readable, "{output:#?}");
        assert_eq!(output.stderr.contains("`e2d snapshot list`"), !is_readable, "{output:#?}");
    }
}

#[test]
fn an_availability_zone_is_answered_with_its_region() {
    let dir = scratch();

    let output = run(dir.path(), "control-plane init --region eu-west-2b --allow 203.0.113.7");

    assert_ne!(output.code, 0, "{output:#?}");
    assert!(output.stderr.contains("use eu-west-2"), "{output:#?}");
}
