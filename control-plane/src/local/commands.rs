//! What people do with a local control plane. Each verb writes or reads files of its folder; the supervisor does the rest.

use super::place::{ControllerPicture, ORDER, Order, PICTURE, Picture, Place, SETTING, Setting};
use super::supervisor::{PROGRAMS, find_one, named};
use anyhow::{Context, Result, bail};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_pki::cluster::{Trust, administrator};
use e2d_pki::kubeconfig::{Authority as Trusted, Credential, Kubeconfig};
use e2d_pki::{Authority, issue};
use jiff::Timestamp;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

/// How often a program must have ended before nobody waits for it any more.
const HOPELESS: u32 = 5;
const TICK: Duration = Duration::from_millis(200);
/// How long a control plane may take to be ready.
const READY_WITHIN: Duration = Duration::from_mins(3);
/// How long e2d may take to do what it is told.
const TOLD_WITHIN: Duration = Duration::from_mins(1);
/// How long it may take to stop in order.
const GONE_WITHIN: Duration = Duration::from_mins(2);

/// Starts what `setting` asks for, or what is there and does not run, and waits until all of it is ready.
pub fn up(place: &Place, setting: Option<&Setting>) -> Result<()> {
    match (setting, place.read::<Setting>(SETTING)?) {
        (None, _) => drop(place.setting()?),
        // All of the folder is deleted one day.
        (Some(_), None) if place.0.read_dir().is_ok_and(|mut entries| entries.next().is_some()) => {
            bail!("{} holds other things: a control plane takes a folder of its own", place.0)
        }
        (Some(setting), Some(former)) if *setting != former && is_running(place)? => {
            bail!("another control plane runs in {}: end it first with `control-plane local down`", place.0)
        }
        (Some(setting), Some(former)) if setting.controllers != former.controllers && place.has_disks() => {
            let number = former.controllers;
            bail!(
                "{} holds disks of {number} controllers: start {number}, and then `control-plane local down`",
                place.0
            )
        }
        (Some(setting), _) => {
            fs_err::create_dir_all(&place.0)?;
            place.write(SETTING, setting)?;
        }
    }
    for folder in [place.vault(), place.backups(), place.0.join("logs")] {
        fs_err::create_dir_all(folder)?;
    }
    place.write(ORDER, &Order::Up)?;
    if is_running(place)? {
        // After a pause that was broken off it would wait for ever. A cluster that is not paused says so, which is as well.
        let _ = tell_e2d(place, &["resume"]);
    } else {
        // That of the last supervisor says nothing of the next.
        place.write(PICTURE, &Picture::default())?;
        start_supervisor(place)?;
    }
    wait_until_ready(place)?;
    write_kubeconfig(place)
}

/// Whether a supervisor looks after it.
pub fn is_running(place: &Place) -> Result<bool> {
    match fs_err::File::open(place.lock()) {
        Ok(file) => Ok(file.file().try_lock().is_err()),
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(false),
        Err(error) => Err(error.into()),
    }
}

fn supervisor_log(place: &Place) -> Utf8PathBuf {
    place.0.join("logs/supervisor.log")
}

/// The supervisor lives on when this command ends, and when its terminal does.
fn start_supervisor(place: &Place) -> Result<()> {
    // Of the last one nothing is repeated.
    let log = fs_err::File::create(supervisor_log(place))?.into_parts().0;
    let mut supervisor = Command::new("setsid");
    supervisor.arg(std::env::current_exe()?).args(["local", "tend", "--folder", place.0.as_str()]);
    supervisor.stdin(Stdio::null()).stdout(log.try_clone()?).stderr(log).process_group(0);
    supervisor.spawn().context("cannot start the supervisor: setsid comes with util-linux")?;
    Ok(())
}

fn wait_until_ready(place: &Place) -> Result<()> {
    let begun = Instant::now();
    // What ended before does not count.
    let former: Picture = place.read(PICTURE)?.unwrap_or_default();
    loop {
        std::thread::sleep(TICK);
        let picture: Picture = place.read(PICTURE)?.unwrap_or_default();
        let is_running = is_running(place)?;
        if is_running && picture.is_ready() {
            return Ok(());
        }
        if !is_running && begun.elapsed() > 10 * TICK {
            let log = fs_err::read_to_string(supervisor_log(place))?;
            let said = if log.is_empty() { "it said nothing" } else { log.trim_start_matches("error: ").trim_end() };
            bail!("the supervisor ended: {said}");
        }
        if let Some((number, program)) = hopeless(&picture, &former) {
            let log = place.log(number, program);
            let text = fs_err::read_to_string(&log)?;
            let last = text.lines().next_back().unwrap_or("it said nothing");
            bail!("{program} of controller {number} ends again and again, and is still tried; {log} ends with: {last}");
        }
        if begun.elapsed() > READY_WITHIN {
            bail!(
                "it is not ready after {READY_WITHIN:?}; see `control-plane local status` and {}",
                place.0.join("logs")
            );
        }
    }
}

/// A program that has ended again and again since `former`.
fn hopeless<'a>(picture: &'a Picture, former: &Picture) -> Option<(u8, &'a str)> {
    let before = |number: u8, name: &str| {
        let known = former.programs().find(|(of, program)| *of == number && program.name == name);
        known.map_or(0, |(_, program)| program.restarts)
    };
    let (number, program) = picture
        .programs()
        .find(|(number, program)| !program.is_ready && program.restarts >= before(*number, &program.name) + HOPELESS)?;
    Some((number, &program.name))
}

/// Makes the kubeconfig of an administrator, whose certificate is renewed with a new key in the last quarter of its year.
pub fn write_kubeconfig(place: &Place) -> Result<()> {
    let setting = place.setting()?;
    let (name, cluster) = named(&setting)?;
    let authority = Authority::load(&Trust::Kubernetes.files(&place.vault()))?;
    let leaf = administrator("local", cluster.key_type.into());
    issue::run(&place.0, &[leaf], &authority, None, Timestamp::now())?;
    let [certificate, key] = ["admin.crt", "admin.key"].map(|file| fs_err::read_to_string(place.0.join(file)));
    let key = zeroize::Zeroizing::new(key?);
    let text = Kubeconfig {
        cluster: &name,
        server: &format!("https://127.0.0.1:{}", setting.port),
        authority: Trusted::Inline(&authority.certificate_pem()),
        user: "kubernetes-admin",
        credential: Credential::Inline { certificate: &certificate?, key: &key },
    }
    .to_yaml();
    Ok(e2d_pki::write_file(&place.kubeconfig(), text.as_bytes(), 0o600, None)?)
}

/// Has the machine of a controller die with its disk, as a cloud may have it; another one takes its place.
pub fn kill(place: &Place, number: u8) -> Result<()> {
    let setting = place.setting()?;
    if !(1..=setting.controllers).contains(&number) {
        bail!("there is no controller {number}: there are {}", setting.controllers);
    }
    if !is_running(place)? {
        bail!("the control plane does not run: start it with `control-plane local up`");
    }
    let death = place.death(number);
    fs_err::File::create(&death)?;
    wait(GONE_WITHIN, "the machine to be gone", || Ok(!death.exists()))
}

/// Has e2d gather everything in one archive, and ends all machines with their disks.
pub fn pause(place: &Place) -> Result<()> {
    place.setting()?;
    if !is_running(place)? {
        bail!("the control plane does not run");
    }
    // Who comes while the others are paused would have them go on.
    wait_until_ready(place)?;
    tell_e2d(place, &["pause", "--yes"])?;
    end(place, Order::Gone)
}

/// Ends all machines. Where everything is in an archive then, their disks go too, and the next start may be with others; else the disks are kept for
/// it. Returns whether they are.
pub fn down(place: &Place) -> Result<bool> {
    let picture: Picture = place.read(PICTURE)?.unwrap_or_default();
    let has_e2d =
        |one: &ControllerPicture| one.programs.iter().any(|program| program.name == "e2d" && program.is_ready);
    // Who comes while the others are paused would have them go on.
    let may_pause = is_running(place)? && !picture.controllers.is_empty() && picture.controllers.iter().all(has_e2d);
    let is_paused = may_pause && tell_e2d(place, &["pause", "--yes"]).is_ok();
    end(place, if is_paused { Order::Gone } else { Order::Off })?;
    Ok(place.has_disks())
}

/// Tells the e2d of the first controller something.
fn tell_e2d(place: &Place, arguments: &[&str]) -> Result<()> {
    let data = place.disk(1).join("var/lib/etcd/data");
    let mut e2d = Command::new("timeout");
    e2d.arg(TOLD_WITHIN.as_secs().to_string()).arg(find_one(&place.setting()?.programs, "e2d")?);
    let output = e2d.args(arguments).args(["--data-dir", data.as_str()]).stdin(Stdio::null()).output()?;
    if !output.status.success() {
        bail!("`e2d {}` failed: {}", arguments.join(" "), String::from_utf8_lossy(&output.stderr).trim());
    }
    Ok(())
}

/// Ends all machines, and with `Order::Gone` their disks.
fn end(place: &Place, order: Order) -> Result<()> {
    place.setting()?;
    place.write(ORDER, &order)?;
    let disks = place.disks();
    wait(GONE_WITHIN, "all machines to be gone", || Ok(!is_running(place)? && !is_used(&disks)))?;
    // Those of a supervisor that died are still there.
    if order == Order::Gone && disks.exists() { Ok(fs_err::remove_dir_all(disks)?) } else { Ok(()) }
}

/// Whether one of the programs runs that was told of something in a folder.
fn is_used(folder: &Utf8Path) -> bool {
    let folder = format!("{folder}/");
    let names_it = |file: PathBuf| {
        std::fs::read(file).is_ok_and(|text| text.windows(folder.len()).any(|part| part == folder.as_bytes()))
    };
    let is_ours = |process: &Path| {
        let program = std::fs::read_link(process.join("exe")).unwrap_or_default();
        program.file_name().is_some_and(|name| PROGRAMS.iter().chain(&["etcd"]).any(|known| name == *known))
    };
    let mut processes = std::fs::read_dir("/proc").into_iter().flatten().flatten().map(|entry| entry.path());
    processes.any(|one| is_ours(&one) && (names_it(one.join("cmdline")) || names_it(one.join("environ"))))
}

/// Ends everything, and deletes it.
pub fn delete(place: &Place) -> Result<()> {
    end(place, Order::Gone)?;
    Ok(fs_err::remove_dir_all(&place.0)?)
}

fn wait(within: Duration, what: &str, is_so: impl Fn() -> Result<bool>) -> Result<()> {
    let begun = Instant::now();
    while !is_so()? {
        if begun.elapsed() > within {
            bail!("gave up waiting for {what} after {within:?}");
        }
        std::thread::sleep(TICK);
    }
    Ok(())
}
