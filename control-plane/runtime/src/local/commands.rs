//! The local control plane commands. Each writes a request to the state directory and waits for the supervisor,
//! reporting progress on standard error. [`Code::of`] gives the reason code of their errors.

use super::crash;
use super::state_dir::{
    ClusterStatus, ControllerStatus, DESIRED_STATE_FILE, DesiredState, OPTIONS_FILE, Options, STATUS_FILE, StateDir,
};
use super::supervisor::{BINARIES, find_binary, load_cluster};
use crate::code::Code;
use crate::node::systemd::CRASH_LOOP_RESTARTS;
use crate::support::child_log;
use crate::support::progress::Progress;
use anyhow::{Context, Result, bail};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_pki::cluster::{ClusterCa, administrator};
use e2d_pki::kubeconfig::{CaBundle as Trusted, Credential, Kubeconfig};
use e2d_pki::{Ca, issue};
use e2d_terminal::exit::Exit;
use e2d_terminal::output;
use jiff::Timestamp;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// How long a control plane may take to be ready.
const READY_TIMEOUT: Duration = Duration::from_mins(3);
/// How long an `e2d` command may take.
const COMMAND_TIMEOUT: Duration = Duration::from_mins(1);
/// The exit code of `timeout` when it stops the command.
const TIMED_OUT: i32 = 124;
/// How long a graceful stop may take.
const STOP_TIMEOUT: Duration = Duration::from_mins(2);

/// Starts a control plane with `options`, or with its saved options, and waits until it is ready.
pub fn up(dir: &StateDir, options: Option<&Options>) -> Result<()> {
    let has_files = || dir.0.read_dir().is_ok_and(|mut entries| entries.next().is_some());
    let saved = dir.read::<Options>(OPTIONS_FILE)?;
    match (options, saved) {
        // Resuming: only check that there are saved options.
        (None, _) => drop(dir.options()?),
        // Do not adopt a directory with unrelated files, because `down --delete` would remove them.
        (Some(_), None) if has_files() => {
            let message = format!("{} contains other files; pass a new or empty directory as --state-dir", dir.0);
            bail!(Code::StateDirectoryNotEmpty.error(message))
        }
        (Some(options), Some(previous)) if *options != previous && is_running(dir)? => {
            bail!(Code::LocalClusterAlreadyRunning.error(format!(
                "a control plane with different options is running in {}; stop it with `control-plane local down`",
                dir.0
            )))
        }
        (Some(options), Some(previous)) if options.controllers != previous.controllers && dir.has_disks() => {
            bail!(Code::ControllerCountMismatch.error(format!(
                "{} has the disks of a {}-controller cluster; before resizing, save a final snapshot with \
                 `control-plane local resume` and `control-plane local down`",
                dir.0, previous.controllers
            )))
        }
        (Some(options), _) => {
            fs_err::create_dir_all(&dir.0)?;
            dir.write(OPTIONS_FILE, options)?;
        }
    }

    for directory in [dir.secret_store(), dir.backups(), dir.0.join("logs")] {
        fs_err::create_dir_all(directory)?;
    }

    output::note(&format!("starting the control plane in {}", dir.0));
    dir.write(DESIRED_STATE_FILE, &DesiredState::Up)?;
    if is_running(dir)? {
        // An interrupted pause leaves etcd paused. If it is not paused, the command fails harmlessly.
        let _ = run_e2d(dir, &["resume"]);
    } else {
        // Discard the previous supervisor's status.
        dir.write(STATUS_FILE, &ClusterStatus::default())?;
        start_supervisor(dir)?;
    }

    wait_until_ready(dir)?;
    write_kubeconfig(dir)?;
    output::note(&format!("control plane is ready; use it with: export KUBECONFIG={}", dir.kubeconfig()));
    Ok(())
}

/// Returns whether the supervisor is running.
pub fn is_running(dir: &StateDir) -> Result<bool> {
    match fs_err::File::open(dir.lock()) {
        Ok(file) => Ok(file.file().try_lock().is_err()),
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(false),
        Err(error) => Err(error.into()),
    }
}

pub(crate) fn require_running(dir: &StateDir) -> Result<()> {
    if !is_running(dir)? {
        let message = "the control plane is not running; start it with `control-plane local resume`";
        bail!(Code::LocalClusterNotRunning.error(message));
    }
    Ok(())
}

/// Excludes other pauses and restores until the returned file is closed.
pub(crate) fn lock_operations(dir: &StateDir) -> Result<fs_err::File> {
    let file = fs_err::File::create(dir.0.join("operation.lock"))?;
    if file.file().try_lock().is_err() {
        let error = Code::OperationInProgress.error(format!("another pause or restore is running in {}", dir.0));
        bail!(error.hint("wait for that run or stop it, then retry").exit(Exit::TryAgain));
    }
    Ok(file)
}

fn supervisor_log(dir: &StateDir) -> Utf8PathBuf {
    dir.0.join("logs/supervisor.log")
}

/// Starts the supervisor in its own session, so that it outlives this command and its terminal.
fn start_supervisor(dir: &StateDir) -> Result<()> {
    // Truncate the log, so that old errors are not reported again.
    let log = fs_err::File::create(supervisor_log(dir))?.into_parts().0;
    let mut supervisor = Command::new("setsid");
    supervisor.arg(std::env::current_exe()?).args(["local", "supervise", "--state-dir", dir.0.as_str()]);
    supervisor.stdin(Stdio::null()).stdout(log.try_clone()?).stderr(log).process_group(0);
    supervisor.spawn().context(Code::LocalSupervisorFailed.error("cannot run setsid; install util-linux"))?;
    Ok(())
}

/// Polls the status file of the background supervisor until the local control plane is ready.
///
/// Fails if the supervisor exits, a component crash-loops, or `READY_TIMEOUT` passes. Stops nothing on failure.
fn wait_until_ready(dir: &StateDir) -> Result<()> {
    let mut progress = Progress::start();
    // Earlier restarts do not count towards a crash loop.
    let initial_status: ClusterStatus = dir.read(STATUS_FILE)?.unwrap_or_default();

    loop {
        std::thread::sleep(POLL_INTERVAL);
        let status: ClusterStatus = dir.read(STATUS_FILE)?.unwrap_or_default();
        let is_running = is_running(dir)?;
        if is_running && status.is_ready() {
            return Ok(());
        }

        let had_time_to_start = progress.elapsed() > 10 * POLL_INTERVAL;
        if !is_running && had_time_to_start {
            let log = fs_err::read_to_string(supervisor_log(dir))?;
            let cause = child_log::exit_cause(&log);
            bail!(Code::LocalSupervisorFailed.error(format!("the supervisor exited: {cause}")));
        }

        if let Some((number, program)) = crash_looping(&status, &initial_status) {
            let log = dir.log(number, program);
            let cause = crash::describe(&log)?;
            bail!(Code::ComponentCrashLooping.error(format!(
                "{program} on controller {number} is crash-looping and will be retried (see {log}): {cause}"
            )));
        }

        let waiting = format!("waiting for {}", pending(&status));
        if progress.elapsed() > READY_TIMEOUT {
            bail!(Code::ComponentNotReady.error(format!(
                "timed out after {READY_TIMEOUT:?} {waiting}; see `control-plane local status` and {}",
                dir.0.join("logs")
            )));
        }
        progress.report(Code::ComponentNotReady, &waiting);
    }
}

/// Names the next startup stage of the first controller that is not ready.
pub(crate) fn pending(status: &ClusterStatus) -> String {
    let stage = status.controllers.iter().find_map(|controller| {
        let stage = match controller.programs.iter().find(|program| !program.is_ready) {
            Some(program) => program.name.as_str(),
            None if controller.programs.is_empty() => "certificates and configuration",
            None if !controller.has_rights => "RBAC setup",
            None => return None,
        };
        let error = controller.trouble.as_ref().map_or_default(|error| format!(": {error}"));
        Some(format!("{stage} on controller {}{error}", controller.number))
    });
    stage.unwrap_or_else(|| "the supervisor to start".into())
}

/// Finds a component that has been crash-looping since `previous`.
fn crash_looping<'a>(status: &'a ClusterStatus, previous: &ClusterStatus) -> Option<(u8, &'a str)> {
    let before = |number: u8, name: &str| {
        let known = previous.components().find(|(of, program)| *of == number && program.name == name);
        known.map_or(0, |(_, program)| program.restarts)
    };
    let (number, program) = status.components().find(|(number, program)| {
        !program.is_ready && program.restarts >= before(*number, &program.name) + CRASH_LOOP_RESTARTS
    })?;
    Some((number, &program.name))
}

/// Writes the admin kubeconfig. Its one-year certificate is reissued with a new key in its last quarter.
pub fn write_kubeconfig(dir: &StateDir) -> Result<()> {
    let options = dir.options()?;
    let (name, cluster) = load_cluster(&options)?;
    let ca = Ca::load(&ClusterCa::Kubernetes.files(&dir.secret_store()))?;
    let leaf = administrator("local", cluster.key_type.into());
    issue::run(&dir.0, &[leaf], &ca, None, Timestamp::now())?;
    let [certificate, key] = ["admin.crt", "admin.key"].map(|file| fs_err::read_to_string(dir.0.join(file)));
    let key = zeroize::Zeroizing::new(key?);
    let text = Kubeconfig {
        cluster: &name,
        server: &format!("https://127.0.0.1:{}", options.port),
        authority: Trusted::Inline(&ca.certificate_pem()),
        user: "kubernetes-admin",
        credential: Credential::Inline { certificate: &certificate?, key: &key },
    }
    .to_yaml();
    Ok(e2d_pki::write_file(&dir.kubeconfig(), text.as_bytes(), 0o600, None)?)
}

/// Kills a controller and deletes its disk, like an instance termination. The supervisor replaces it.
pub fn kill(dir: &StateDir, number: u8) -> Result<()> {
    let options = dir.options()?;
    if !(1..=options.controllers).contains(&number) {
        let message = format!("controller {number} does not exist; the cluster size is {}", options.controllers);
        bail!(Code::ControllerNotFound.error(message));
    }
    require_running(dir)?;
    let kill_request = dir.kill_request(number);
    fs_err::File::create(&kill_request)?;
    wait_until_stopped(&format!("controller {number}"), || Ok(!kill_request.exists()))
}

/// Saves a final snapshot, stops all controllers and deletes their disks.
pub fn pause(dir: &StateDir) -> Result<()> {
    dir.options()?;
    require_running(dir)?;
    let _lock = lock_operations(dir)?;
    // A controller that starts during the pause would resume the cluster.
    wait_until_ready(dir)?;
    pause_etcd(dir)?;
    stop(dir, DesiredState::Gone)?;
    output::note("control plane is paused; start it again with `control-plane local resume`");
    Ok(())
}

/// Stops all controllers, and returns whether their disks were kept.
///
/// The disks are deleted only after a final snapshot. The next start may then use a different number of controllers.
pub fn down(dir: &StateDir) -> Result<bool> {
    let status: ClusterStatus = dir.read(STATUS_FILE)?.unwrap_or_default();
    let has_e2d = |one: &ControllerStatus| one.programs.iter().any(|program| program.name == "e2d" && program.is_ready);
    // A controller that starts during the pause would resume the cluster.
    let may_pause = is_running(dir)? && !status.controllers.is_empty() && status.controllers.iter().all(has_e2d);
    let is_paused = may_pause && pause_etcd(dir).is_ok();
    stop(dir, if is_paused { DesiredState::Gone } else { DesiredState::Off })?;
    Ok(dir.has_disks())
}

fn pause_etcd(dir: &StateDir) -> Result<()> {
    output::note(&format!("{}: waiting for e2d to save the final snapshot", Code::EtcdPausing));
    run_e2d(dir, &["pause", "--yes"])
}

pub(crate) fn e2d_binary(dir: &StateDir) -> Result<Utf8PathBuf> {
    find_binary(&dir.options()?.programs, "e2d")
}

/// Runs an `e2d` command against the first controller.
fn run_e2d(dir: &StateDir, arguments: &[&str]) -> Result<()> {
    let data = dir.etcd_data(1);
    let mut e2d = Command::new("timeout");
    e2d.arg(COMMAND_TIMEOUT.as_secs().to_string()).arg(e2d_binary(dir)?);
    let output = e2d.args(arguments).args(["--data-dir", data.as_str()]).stdin(Stdio::null()).output()?;
    if !output.status.success() {
        let cause = match output.status.code() {
            Some(TIMED_OUT) => format!("timed out after {COMMAND_TIMEOUT:?}"),
            _ => child_log::failure(&output),
        };
        let message = format!("`e2d {}` failed: {cause}", arguments.join(" "));
        bail!(Code::E2dCommandFailed.error(message));
    }
    Ok(())
}

/// Stops all controllers. `DesiredState::Gone` also deletes their disks.
fn stop(dir: &StateDir, desired: DesiredState) -> Result<()> {
    dir.options()?;
    dir.write(DESIRED_STATE_FILE, &desired)?;
    let disks = dir.disks();
    wait_until_stopped("all controllers", || Ok(!is_running(dir)? && !is_used(&disks)))?;
    // A supervisor that crashed leaves the disks behind.
    if desired == DesiredState::Gone && disks.exists() { Ok(fs_err::remove_dir_all(disks)?) } else { Ok(()) }
}

/// Whether a running component has a path under `directory` in its arguments or environment.
fn is_used(directory: &Utf8Path) -> bool {
    let directory = format!("{directory}/");
    let mentions_directory = |file: PathBuf| {
        std::fs::read(file).is_ok_and(|text| text.windows(directory.len()).any(|part| part == directory.as_bytes()))
    };
    let is_ours = |process: &Path| {
        let program = std::fs::read_link(process.join("exe")).unwrap_or_default();
        program.file_name().is_some_and(|name| BINARIES.iter().chain(&["etcd"]).any(|known| name == *known))
    };
    let mut processes = std::fs::read_dir("/proc").into_iter().flatten().flatten().map(|entry| entry.path());
    processes.any(|one| {
        is_ours(&one) && (mentions_directory(one.join("cmdline")) || mentions_directory(one.join("environ")))
    })
}

/// Stops all controllers and deletes the state directory.
pub fn delete(dir: &StateDir) -> Result<()> {
    stop(dir, DesiredState::Gone)?;
    Ok(fs_err::remove_dir_all(&dir.0)?)
}

fn wait_until_stopped(what: &str, is_stopped: impl Fn() -> Result<bool>) -> Result<()> {
    let mut progress = Progress::start();
    let waiting = format!("waiting for {what} to stop");
    loop {
        progress.report(Code::ControllersStopping, &waiting);
        if is_stopped()? {
            return Ok(());
        }
        if progress.elapsed() > STOP_TIMEOUT {
            bail!(Code::ControllersStopping.error(format!("timed out after {STOP_TIMEOUT:?} {waiting}")));
        }
        std::thread::sleep(POLL_INTERVAL);
    }
}
