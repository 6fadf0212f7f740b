//! The `e2d` binary: parses the command line and dispatches the command.

use e2d::cli::exit::{self, Failure};
use e2d::cli::{self, Command, logging};
use e2d::config;
use std::process::ExitCode;

fn main() -> ExitCode {
    #[cfg(target_env = "gnu")]
    share_heaps();
    e2d_terminal::version::set_commit(e2d_commit::commit!());
    exit::conclude(cli::parse(std::env::args_os()).and_then(carry_out))
}

fn carry_out(cli: cli::Cli) -> Result<(), Failure> {
    match cli.command {
        Command::Run(args) => {
            let given = args.given(cli.verbose, std::env::vars_os()).read_file().map_err(config::Refused::from)?;
            let draft = config::parse(&given)?;
            logging::start(draft.log());
            cli::log_warnings(&draft);
            e2d::run::run(draft.settle(config::default_route_address)?)
        }
        Command::Status(args) => args.carry_out(),
        Command::Doctor(args) => args.carry_out(),
        Command::Members(args) => args.carry_out(),
        Command::Plan(args) => args.carry_out(),
        Command::Why(args) => args.carry_out(),
        Command::Ui(args) => args.carry_out(),
        Command::Report(args) => args.carry_out(),
        Command::Hold(args) => args.carry_out(),
        Command::Release(args) => args.carry_out(),
        Command::Resize(args) => args.carry_out(),
        Command::Drain(args) => args.carry_out(),
        Command::StepDown(args) => args.carry_out(),
        Command::TakeOver(args) => args.carry_out(),
        Command::Upgrade(args) => args.carry_out(),
        Command::Defrag(args) => args.carry_out(),
        Command::Env(args) => args.carry_out(),
        Command::Snapshot(args) => args.carry_out(),
        Command::Restore(args) => args.carry_out(),
        Command::Pause(args) => args.carry_out(),
        Command::Resume(args) => args.carry_out(),
        Command::Recover(args) => args.carry_out(),
        Command::Version(args) => args.carry_out(),
        Command::Completions(args) => args.carry_out(),
        Command::Generate(args) => args.carry_out(),
        Command::Pki(args) => args.carry_out(),
    }
}

/// Limits glibc's malloc arenas and returns freed memory to the OS. With one arena per thread, the daemon retains 70 MB
/// after a few backups.
#[cfg(target_env = "gnu")]
#[expect(unsafe_code, reason = "mallopt has no safe wrapper")]
fn share_heaps() {
    use nix::libc::{M_ARENA_MAX, M_MMAP_THRESHOLD, M_TRIM_THRESHOLD, mallopt};
    for (what, value) in [(M_ARENA_MAX, 2), (M_MMAP_THRESHOLD, 4 << 20), (M_TRIM_THRESHOLD, 1 << 20)] {
        // SAFETY: mallopt takes two integers, and no other thread is running yet. A rejected option has no effect.
        unsafe { mallopt(what, value) };
    }
}
