//! Runs `e2d snapshot`, `e2d restore` and `e2d keys`, and reads their JSON output.

mod host;

use crate::code::Code;
use crate::error::Coded;
use crate::support::child_log;
use crate::support::progress::{self, Progress};
use anyhow::{Context as _, Result};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_core::base::id::{Epoch, Revision, SnapshotId};
use e2d_terminal::exit::Exit;
use e2d_terminal::output;
use jiff::Timestamp;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fmt;
use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt as _;
use std::pin::pin;
use std::process::{Output, Stdio};
use std::time::Duration;
use tempfile::TempDir;
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::net::UnixListener;
use tokio::process::{Child, Command};
use tokio::task::JoinSet;

const PROGRESS_INTERVAL: Duration = Duration::from_secs(1);

/// A restore point as the operator gives it. e2d parses the time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Selector {
    At(String),
    Revision(i64),
    /// A snapshot ID or a prefix of one, in hexadecimal.
    Snapshot(String),
}

impl Selector {
    pub(crate) fn argument(&self) -> String {
        match self {
            Self::At(time) => format!("--at={time}"),
            Self::Revision(revision) => format!("--revision={revision}"),
            Self::Snapshot(id) => id.clone(),
        }
    }
}

/// Formats the selector as shell arguments of `restore`.
impl fmt::Display for Selector {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::At(time) => write!(f, "--at '{time}'"),
            Self::Revision(revision) => write!(f, "--revision {revision}"),
            Self::Snapshot(id) => f.write_str(id),
        }
    }
}

/// A snapshot in the backup store. The fields are those of `--output json`.
#[derive(Debug, PartialEq, Eq, Serialize)]
pub struct Snapshot {
    pub id: SnapshotId,
    pub(crate) epoch: Epoch,
    pub revision: Revision,
    pub time: Timestamp,
    /// The size of the database.
    pub size_bytes: u64,
    /// The size in the backup store, after compression.
    pub stored_bytes: u64,
    /// `verified`, `not verified` or `damaged`.
    pub state: String,
    /// Why the snapshot may not be restorable.
    pub problem: Option<String>,
}

/// An entry of `e2d snapshot list`. One without a manifest is not a readable snapshot.
#[derive(Deserialize)]
struct Entry {
    id: Option<SnapshotId>,
    state: String,
    reason: Option<String>,
    manifest: Option<Manifest>,
    check: Option<Check>,
}

#[derive(Deserialize)]
struct Manifest {
    epoch: Epoch,
    /// A lower bound; the verification finds the exact revision.
    revision: Revision,
    created_at: Timestamp,
    plain: Size,
    stored: Size,
}

#[derive(Deserialize)]
struct Size {
    size_bytes: u64,
}

#[derive(Deserialize)]
struct Check {
    revision: Option<Revision>,
}

impl Entry {
    fn into_snapshot(self) -> Option<Snapshot> {
        let manifest = self.manifest?;
        Some(Snapshot {
            id: self.id?,
            epoch: manifest.epoch,
            revision: self.check.and_then(|check| check.revision).unwrap_or(manifest.revision),
            time: manifest.created_at,
            size_bytes: manifest.plain.size_bytes,
            stored_bytes: manifest.stored.size_bytes,
            state: self.state,
            problem: self.reason,
        })
    }
}

/// The result of `e2d restore --dry-run`.
#[derive(Debug, Deserialize)]
pub(super) struct Preview {
    #[serde(rename = "archive")]
    pub(super) snapshot: SnapshotId,
    pub(super) revision: Revision,
    /// A description of the restored data, in parts separated by semicolons.
    #[serde(rename = "holds")]
    pub(super) contents: String,
    pub(super) lost: Vec<String>,
}

/// The `e2d` binary, set up for one cluster.
pub struct E2dCli {
    binary: Utf8PathBuf,
    flags: Vec<String>,
    environment: BTreeMap<String, String>,
    socket: Option<Utf8PathBuf>,
    /// The `--epoch` of the commands that exchange revisions, unless they have their own.
    epoch: Option<String>,
    /// Replaces `e2d` in the commands that e2d's errors suggest.
    command: fn(&str) -> String,
    /// The task and the directory of a forwarded admin socket. Dropping them removes the socket.
    forwarding: Option<(JoinSet<()>, TempDir)>,
}

impl E2dCli {
    pub(super) fn new(binary: Utf8PathBuf, store_url: &str, command: fn(&str) -> String) -> Self {
        Self {
            binary,
            flags: vec![format!("--snapshot-url={store_url}")],
            environment: BTreeMap::new(),
            socket: None,
            epoch: None,
            command,
            forwarding: None,
        }
    }

    /// Returns an `e2d` that takes all its settings from these variables.
    pub(crate) fn with_environment(environment: BTreeMap<String, String>) -> Result<Self> {
        Ok(Self {
            binary: installed_binary()?,
            flags: Vec::new(),
            environment,
            socket: None,
            epoch: None,
            command: |verb| format!("e2d {verb}"),
            forwarding: None,
        })
    }

    /// Keeps to one epoch of an agent's backups, by default the latest. Another one may have the same revisions.
    pub(crate) fn with_epoch(mut self, epoch: Option<&str>) -> Self {
        self.epoch = Some(epoch.unwrap_or("latest").to_owned());
        self
    }

    pub(super) fn with_kms_key(mut self, arn: &str, region: &str) -> Self {
        self.flags.push(format!("--snapshot-kms-key={arn}"));
        self.environment.insert("AWS_REGION".into(), region.into());
        self
    }

    /// Selects the daemon on this machine that uses `data_dir`.
    pub(crate) fn with_data_dir(mut self, data_dir: &Utf8Path) -> Self {
        self.flags.push(format!("--data-dir={data_dir}"));
        self.socket = Some(e2d_etcd::datadir::state_dir(data_dir).join("e2d.sock"));
        self
    }

    /// Selects a remote daemon, to which `forward` relays the connections of a temporary socket.
    pub(super) fn with_forwarded_socket<F>(mut self, forward: impl FnOnce(UnixListener) -> F) -> Result<Self>
    where
        F: Future<Output = ()> + Send + 'static,
    {
        // The socket gives full control of etcd, so other users must not reach it.
        let directory = tempfile::Builder::new().permissions(Permissions::from_mode(0o700)).tempdir()?;
        let socket = Utf8PathBuf::try_from(directory.path().join("e2d.sock"))?;
        let listener =
            UnixListener::bind(&socket).with_context(|| format!("cannot create the socket {socket}; check TMPDIR"))?;
        let mut task = JoinSet::new();
        task.spawn(forward(listener));
        self.flags.push(format!("--socket={socket}"));
        self.socket = Some(socket);
        self.forwarding = Some((task, directory));
        Ok(self)
    }

    /// Saves and verifies a snapshot.
    pub(super) async fn save(&self) -> Result<SnapshotId> {
        #[derive(Deserialize)]
        struct Saved {
            id: SnapshotId,
        }
        progress::line("saving and verifying a snapshot of the current state");
        let output = self.run(&["snapshot", "save"], Code::SnapshotFailed, "save a snapshot").await?;
        Ok(parse::<Saved>(&output)?.id)
    }

    pub(super) async fn show(&self, id: SnapshotId) -> Result<Snapshot> {
        let output = self.run(&["snapshot", "show", &id.to_string()], Code::SnapshotFailed, "read a snapshot").await?;
        parse::<Entry>(&output)?.into_snapshot().context("e2d printed no manifest")
    }

    /// Lists the snapshots, and reports those that cannot be read.
    pub(super) async fn list(&self) -> Result<Vec<Snapshot>> {
        let output = self.run(&["snapshot", "list"], Code::SnapshotFailed, "list the snapshots").await?;
        let entries: Vec<Entry> = parse(&output)?;
        for reason in entries.iter().filter(|entry| entry.manifest.is_none()).flat_map(|entry| &entry.reason) {
            output::note(&format!("skipping an unreadable snapshot: {reason}"));
        }
        Ok(entries.into_iter().filter_map(Entry::into_snapshot).collect())
    }

    /// Resolves a restore point and runs all checks of a restore. Repeats e2d's warnings, such as about missing deltas.
    pub(super) async fn preview(&self, selector: &Selector) -> Result<Preview> {
        let arguments = ["restore", "--cluster", "--dry-run", &selector.argument()];
        let output = self.run(&arguments, Code::RestoreRefused, "restore that point").await?;
        repeat_notes(&output);
        parse(&output)
    }

    /// Requests a restore without waiting for it. An error does not prove that the request was refused: e2d also fails
    /// when it stops following an accepted one.
    pub(super) async fn request_restore(&self, selector: &Selector) -> Result<()> {
        let arguments = ["restore", "--cluster", "--yes", "--timeout=1s", &selector.argument()];
        self.run(&arguments, Code::RestoreRefused, "request the restore").await.map(drop)
    }

    /// Returns the admin socket of the selected daemon.
    pub(crate) fn socket(&self) -> Result<Utf8PathBuf> {
        self.socket.clone().context("no controller is selected")
    }

    /// Returns the revision at a point that the backups cover.
    pub(crate) async fn revision(&self, point: &Selector) -> Result<i64> {
        #[derive(Deserialize)]
        struct Found {
            revision: i64,
        }
        let output =
            self.run(&["keys", "revision", &point.argument()], Code::HistoryUnavailable, "find that point").await?;
        repeat_notes(&output);
        Ok(parse::<Found>(&output)?.revision)
    }

    /// Creates an etcd data directory with a past state.
    pub(crate) async fn restore_into(&self, revision: i64, directory: &Utf8Path, etcd_dir: &Utf8Path) -> Result<()> {
        let revision = Selector::Revision(revision).argument();
        let arguments =
            ["restore", "--yes", &revision, "--into", directory.as_str(), "--etcd-bin-dir", etcd_dir.as_str()];
        self.run(&arguments, Code::HistoryUnavailable, "restore a private copy").await.map(drop)
    }

    /// Runs an `e2d keys` command, and calls `each` with its rows as they arrive.
    pub(crate) async fn keys<T: DeserializeOwned>(
        &self,
        arguments: &[&str],
        mut each: impl FnMut(T) -> Result<()>,
    ) -> Result<Output> {
        let mut child = self.spawn(&[&["keys"], arguments].concat())?;
        let mut lines = BufReader::new(child.stdout.take().context("e2d has no output")?).lines();
        let read = async {
            while let Some(line) = lines.next_line().await? {
                // Each line but the first and the last is one element of a JSON array.
                if !line.ends_with('[') && !line.starts_with(']') {
                    each(parse_bytes(line.trim_end_matches(',').as_bytes())?)?;
                }
            }
            Ok(())
        };
        tokio::try_join!(read, self.wait(child, Code::HistoryUnavailable, "read the backups"))
            .map(|((), output)| output)
    }

    /// Runs a command that does `action`, and fails with `code` unless it succeeds. e2d has its own timeouts.
    async fn run(&self, arguments: &[&str], code: Code, action: &str) -> Result<Output> {
        self.wait(self.spawn(arguments)?, code, action).await
    }

    fn spawn(&self, arguments: &[&str]) -> Result<Child> {
        let mut command = Command::new(&self.binary);
        command.args(arguments).args(&self.flags).arg("--output=json").stdin(Stdio::null()).kill_on_drop(true);
        if let (Some(epoch), ["keys" | "restore", ..]) = (&self.epoch, arguments)
            && !arguments.contains(&"--epoch")
        {
            command.args(["--epoch", epoch]);
        }

        // The operator's settings may be for another cluster.
        for (name, _) in std::env::vars_os().filter(|(name, _)| name.as_encoded_bytes().starts_with(b"E2D_")) {
            command.env_remove(name);
        }
        command.envs(&self.environment);
        command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().with_context(|| {
            let error = Code::PackageNotFound.error(format!("cannot run {}", self.binary));
            error.hint("install e2d for this machine next to control-plane or in PATH").exit(Exit::BadConfiguration)
        })
    }

    async fn wait(&self, child: Child, code: Code, action: &str) -> Result<Output> {
        let output = wait_with_progress(child, action).await?;
        if output.status.success() { Ok(output) } else { Err(failure(&output, code, action, self.command).into()) }
    }
}

async fn wait_with_progress(child: Child, action: &str) -> Result<Output> {
    let (mut running, progress) = (pin!(child.wait_with_output()), Progress::start());
    loop {
        match tokio::time::timeout(PROGRESS_INTERVAL, &mut running).await {
            Ok(output) => return Ok(output?),
            Err(_) => progress.show(&format!("waiting for e2d to {action}"), &[]),
        }
    }
}

/// Returns the `e2d` next to this binary, or else the one in `PATH`.
pub(super) fn installed_binary() -> Result<Utf8PathBuf> {
    let sibling = Utf8PathBuf::try_from(std::env::current_exe()?)?.with_file_name("e2d");
    Ok(if sibling.is_file() { sibling } else { "e2d".into() })
}

/// Returns e2d's notes, which say which backups it used.
fn notes(output: &Output) -> Vec<String> {
    let stderr = String::from_utf8_lossy(&output.stderr);
    let notes = stderr.lines().filter_map(|line| line.strip_prefix("note: "));
    notes.filter(|note| !note.contains("--yes")).map(Into::into).collect()
}

fn repeat_notes(output: &Output) {
    for note in notes(output) {
        output::note(&note);
    }
}

fn parse<T: DeserializeOwned>(output: &Output) -> Result<T> {
    parse_bytes(&output.stdout)
}

fn parse_bytes<T: DeserializeOwned>(json: &[u8]) -> Result<T> {
    serde_json::from_slice(json).with_context(|| {
        let error = Code::E2dCommandFailed.error("cannot parse the output of e2d");
        error.hint("install the same version of e2d as of control-plane")
    })
}

/// e2d's error report.
struct Report {
    /// e2d's own reason code.
    reason: String,
    message: String,
    hint: Option<String>,
    exit: Exit,
}

impl Report {
    /// Keeps e2d's reason code unless it is `code`, and its hint and exit code. Suggests `command` instead of `e2d`.
    fn parse(output: &Output, code: Code, action: &str, command: fn(&str) -> String) -> Self {
        let mut report = child_log::failure(output);
        for verb in ["snapshot list", "snapshot save", "status"] {
            report = report.replace(&format!("`e2d {verb}`"), &format!("`{}`", command(verb)));
        }

        let (cause, hint) = report.split_once("; hint: ").unwrap_or((&report, ""));
        let (reason, _) = cause.split_once(": ").unwrap_or_default();
        let cause = cause.strip_prefix(&format!("{code}: ")).unwrap_or(cause);

        let exits = [Exit::Usage, Exit::TryAgain, Exit::BadConfiguration];
        let exit = exits.into_iter().find(|exit| output.status.code() == Some(exit.code().into()));
        Self {
            reason: reason.into(),
            message: format!("cannot {action}: {cause}"),
            hint: (!hint.is_empty()).then(|| hint.into()),
            exit: exit.unwrap_or(Exit::Failed),
        }
    }
}

fn failure(output: &Output, code: Code, action: &str, command: fn(&str) -> String) -> Coded {
    let report = Report::parse(output, code, action, command);
    let error = code.error(report.message).exit(report.exit);
    match report.hint {
        Some(hint) => error.hint(hint),
        None => error,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::deploy::backups::{AwsSite, LocalSite, Site as _};
    use e2d_terminal::exit::Failure;
    use std::os::unix::process::ExitStatusExt as _;
    use std::process::ExitStatus;
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

    #[test]
    fn an_error_keeps_its_cause_hint_and_exit_code() {
        let stderr =
            "note: skipping a\nerror: StoreUnreachable: cannot read\n  because: reset\nhint: see `e2d status`\n";
        let output = Output { status: ExitStatus::from_raw(75 << 8), stdout: Vec::new(), stderr: stderr.into() };
        let error = failure(&output, Code::RestoreRefused, "restore", LocalSite::command);
        let Failure::Other { exit, complaints } = crate::error::report(error.into()) else { panic!() };
        let message = "RestoreRefused: cannot restore: StoreUnreachable: cannot read; because: reset";
        assert_eq!((exit, complaints[0].error.to_string().as_str()), (Exit::TryAgain, message));
        assert_eq!(complaints[0].hint.as_deref(), Some("see `control-plane local status`"));
    }

    #[test]
    fn a_shared_reason_code_is_printed_once() {
        let stderr = "error: HistoryUnavailable: too old\n".into();
        let output = Output { status: ExitStatus::from_raw(1 << 8), stdout: Vec::new(), stderr };
        let error = failure(&output, Code::HistoryUnavailable, "browse", AwsSite::command);
        let Failure::Other { complaints, .. } = crate::error::report(error.into()) else { panic!() };
        assert_eq!(complaints[0].error.to_string(), "HistoryUnavailable: cannot browse: too old");
    }

    #[test]
    fn a_listed_snapshot_has_its_verified_revision() {
        let manifest = include_str!("../../../../../e2d/backup/tests/data/golden/manifest-v1.json");
        let snapshot = |check: &str| {
            let id = "4".repeat(64);
            let entry = format!(r#"{{"id": "{id}", "state": "", "manifest": {manifest}, "check": {check}}}"#);
            serde_json::from_str::<Entry>(&entry).unwrap().into_snapshot().unwrap()
        };
        let verified = snapshot(r#"{"outcome": "sound", "revision": 1000000020}"#);
        assert_eq!((verified.revision.0, verified.size_bytes, verified.stored_bytes), (1_000_000_020, 102_400, 16_384));
        assert_eq!(snapshot("null").revision.0, 1_000_000_014);
    }

    #[tokio::test]
    async fn a_forwarded_socket_is_private_and_temporary() {
        let greet = |listener: UnixListener| async move {
            listener.accept().await.unwrap().0.write_u8(7).await.unwrap();
        };
        let e2d = E2dCli::new("e2d".into(), "file:///backups/", AwsSite::command).with_forwarded_socket(greet).unwrap();
        let socket = Utf8PathBuf::from(e2d.flags[1].strip_prefix("--socket=").unwrap());
        assert_eq!(socket.parent().unwrap().metadata().unwrap().permissions().mode() & 0o777, 0o700);
        assert_eq!(tokio::net::UnixStream::connect(&socket).await.unwrap().read_u8().await.unwrap(), 7);
        drop(e2d);
        assert!(!socket.exists());
    }
}
