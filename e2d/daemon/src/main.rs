//! The `e2d` binary: parses the command line and dispatches the command.

use e2d::cli::exit::{self, Failure};
use e2d::cli::{self, Command, logging};
use e2d::config;
use std::process::ExitCode;

fn main() -> ExitCode {
    #[cfg(target_env = "gnu")]
    limit_malloc_arenas();
    e2d_terminal::version::set_commit(e2d_commit::commit!());
    exit::report_outcome(cli::parse(std::env::args_os()).and_then(dispatch))
}

fn dispatch(cli: cli::Cli) -> Result<(), Failure> {
    match cli.command {
        Command::Run(args) => {
            let given = args
                .raw_config(cli.verbose, std::env::vars_os())
                .read_file()
                .map_err(config::InvalidConfigError::from)?;
            let draft = config::parse(&given)?;
            logging::start(draft.log());
            cli::log_warnings(&draft);
            e2d::run::run(draft.resolve_host(config::default_route_address)?)
        }
        Command::Status(args) => args.execute(),
        Command::Doctor(args) => args.execute(),
        Command::Members(args) => args.execute(),
        Command::Plan(args) => args.execute(),
        Command::Why(args) => args.execute(),
        Command::Ui(args) => args.execute(),
        Command::Report(args) => args.execute(),
        Command::Hold(args) => args.execute(),
        Command::Release(args) => args.execute(),
        Command::Resize(args) => args.execute(),
        Command::Drain(args) => args.execute(),
        Command::StepDown(args) => args.execute(),
        Command::TakeOver(args) => args.execute(),
        Command::Upgrade(args) => args.execute(),
        Command::Defrag(args) => args.execute(),
        Command::Env(args) => args.execute(),
        Command::Snapshot(args) => args.execute(),
        Command::Restore(args) => args.execute(),
        Command::Keys(args) => args.execute(),
        Command::Pause(args) => args.execute(),
        Command::Resume(args) => args.execute(),
        Command::Recover(args) => args.execute(),
        Command::Version(args) => args.execute(),
        Command::Completions(args) => args.execute(),
        Command::Generate(args) => args.execute(),
        Command::Pki(args) => args.execute(),
    }
}

/// Limits glibc's malloc arenas and returns freed memory to the OS. With one arena per thread, the daemon retains 70 MB
/// after a few backups.
#[cfg(target_env = "gnu")]
#[expect(unsafe_code, reason = "mallopt has no safe wrapper")]
fn limit_malloc_arenas() {
    use nix::libc::{M_ARENA_MAX, M_MMAP_THRESHOLD, M_TRIM_THRESHOLD, mallopt};
    for (what, value) in [(M_ARENA_MAX, 2), (M_MMAP_THRESHOLD, 4 << 20), (M_TRIM_THRESHOLD, 1 << 20)] {
        // SAFETY: mallopt takes two integers, and no other thread is running yet. A rejected option has no effect.
        unsafe { mallopt(what, value) };
    }
}
