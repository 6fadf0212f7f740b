//! The simulator's command line: runs a range of seeds, traces one seed, or runs the soak test.

use clap::error::ErrorKind;
use clap::{Args, CommandFactory, Parser, Subcommand, value_parser};
use e2d_sim::agent;
use e2d_sim::faults::scenarios::{self, Scenario};
use e2d_sim::invariants::self_healing::Verdict;
use e2d_sim::mutants::Mutant;
use e2d_sim::run::{Outcome, run_setup};
use e2d_sim::setup::Setup;
use e2d_sim::soak::soak;
use std::fmt::Debug;
use std::io::{self, Write};
use std::ops::Range;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc;
use std::time::{Duration, Instant};

/// Simulate e2d clusters under faults and check their invariants
#[derive(Debug, Parser)]
#[command(after_help = format!("Scenarios: {:?}\n\nMutants: {:?}", scenarios::ALL, mutants()))]
#[command(args_conflicts_with_subcommands = true)]
struct Arguments {
    #[command(subcommand)]
    subject: Option<Subject>,
    #[command(flatten)]
    range: SeedRange,
    /// Run a scenario instead of random faults
    #[arg(long, value_name = "NAME", value_parser = |name: &str| by_name(&scenarios::ALL, name))]
    scenario: Option<Scenario>,
    /// Inject a deliberate bug
    #[arg(long, value_name = "NAME", value_parser = |name: &str| by_name(&mutants(), name))]
    mutant: Option<Mutant>,
    /// Run the soak test for this many simulated hours
    #[arg(long, value_name = "HOURS", value_parser = value_parser!(u64).range(1..=100_000))]
    #[arg(conflicts_with_all = ["seeds", "from", "seed", "scenario", "mutant"])]
    soak: Option<u64>,
}

#[derive(Debug, Args)]
struct SeedRange {
    /// Number of seeds to run
    #[arg(long, value_name = "N", default_value_t = 200, value_parser = value_parser!(u64).range(1..))]
    seeds: u64,
    /// First seed
    #[arg(long, value_name = "SEED", default_value_t = 0)]
    from: u64,
    /// Run one seed and print its trace
    #[arg(long, conflicts_with_all = ["seeds", "from"])]
    seed: Option<u64>,
}

#[derive(Debug, Subcommand)]
enum Subject {
    /// Simulate `e2d agent`
    #[command(after_help = format!("Scenarios: {:?}\n\nMutants: {:?}", agent::Scenario::ALL, agent_mutants()))]
    Agent(AgentArguments),
}

#[derive(Debug, Args)]
struct AgentArguments {
    #[command(flatten)]
    range: SeedRange,
    /// Run only this scenario
    #[arg(long, value_name = "NAME", value_parser = |name: &str| by_name(&agent::Scenario::ALL, name))]
    scenario: Option<agent::Scenario>,
    /// Inject a deliberate bug
    #[arg(long, value_name = "NAME", value_parser = |name: &str| by_name(&agent_mutants(), name))]
    mutant: Option<agent::Mutant>,
    /// Repeat the faults for this many simulated days
    #[arg(long, value_name = "DAYS", value_parser = value_parser!(u64).range(1..=1_000))]
    days: Option<u64>,
}

impl SeedRange {
    fn seeds(&self) -> Range<u64> {
        let Some(end) = self.from.checked_add(self.seeds) else {
            Arguments::command().error(ErrorKind::ValueValidation, "--from plus --seeds must fit in 64 bits").exit();
        };
        self.from..end
    }
}

fn agent_mutants() -> Vec<agent::Mutant> {
    agent::Mutant::ALL.into_iter().map(|(mutant, _)| mutant).collect()
}

fn mutants() -> Vec<Mutant> {
    Mutant::ALL.into_iter().map(|(mutant, _)| mutant).collect()
}

/// Looks up an enum variant by its name.
fn by_name<T: Copy + Debug>(all: &[T], name: &str) -> Result<T, String> {
    all.iter().copied().find(|variant| format!("{variant:?}") == name).ok_or_else(|| format!("expected one of {all:?}"))
}

impl Arguments {
    fn run(&self, seed: u64, traced: bool) -> Outcome {
        let setup = Setup::new(seed, self.mutant);
        run_setup(self.scenario.map_or(setup, |scenario| scenario.configure(setup)), traced)
    }

    /// Returns the command that reproduces one seed of this run.
    fn replay_command(&self, seed: u64) -> String {
        format!("cargo xtask sim --seed {seed}{}{}", flag("scenario", self.scenario), flag("mutant", self.mutant))
    }
}

impl AgentArguments {
    fn run(&self, seed: u64, traced: bool) -> agent::Outcome {
        let mut setup = agent::Setup::new(seed, self.scenario, self.mutant);
        if let Some(days) = self.days {
            setup = setup.lasting(days);
        }
        agent::run(setup, traced)
    }

    fn replay_command(&self, seed: u64) -> String {
        let flags = [flag("scenario", self.scenario), flag("mutant", self.mutant), flag("days", self.days)];
        format!("cargo xtask sim agent --seed {seed}{}", flags.concat())
    }
}

fn flag(name: &str, value: Option<impl Debug>) -> String {
    value.map_or_default(|value| format!(" --{name} {value:?}"))
}

fn main() -> io::Result<()> {
    let arguments = Arguments::parse();
    let mut out = io::stdout().lock();
    let failed = if let Some(Subject::Agent(arguments)) = &arguments.subject {
        run_agents(&mut out, arguments)?
    } else if let Some(hours) = arguments.soak {
        run_soak(&mut out, hours)?
    } else if let Some(seed) = arguments.range.seed {
        trace_seed(&mut out, &arguments, seed)?
    } else {
        run_many(&mut out, &arguments)?
    };
    if failed > 0 {
        std::process::exit(1);
    }
    Ok(())
}

fn trace_seed(out: &mut impl Write, arguments: &Arguments, seed: u64) -> io::Result<u64> {
    let outcome = arguments.run(seed, true);
    for line in &outcome.trace {
        writeln!(out, "{line}")?;
    }
    let failed = u64::from(matches!(outcome.verdict, Verdict::Violated(_)));
    let result = match outcome.verdict {
        Verdict::Healed => "healed".to_owned(),
        Verdict::NeedsOperator(why) => format!("operator action required: {why}"),
        Verdict::Violated(why) => format!("FAILED: {why}"),
    };
    writeln!(out, "{result}; {} writes acknowledged", outcome.acks)?;
    writeln!(out, "{} passed, {failed} failed", 1 - failed)?;
    Ok(failed)
}

fn run_soak(out: &mut impl Write, hours: u64) -> io::Result<u64> {
    let soaked = soak(1, Duration::from_secs(hours * 3600));
    writeln!(
        out,
        "{hours} simulated hours, 3 nodes, 10 % loss, {} freezes of 5 s, 10 s failure timeout: \
         {} false suspicions, {} live members removed",
        soaked.freezes, soaked.false_suspicions, soaked.evictions
    )?;
    if let Some(broken) = &soaked.violation {
        writeln!(out, "{broken}\n  reproduce: cargo xtask sim --soak {hours}")?;
    }
    let failed = u64::from(soaked.violation.is_some() || soaked.evictions > 0);
    writeln!(out, "{} passed, {failed} failed", 1 - failed)?;
    Ok(failed)
}

/// Runs seeds in parallel, one thread per core, and passes each outcome to `take` in order of completion.
fn on_all_cores<T: Send>(
    seeds: Range<u64>,
    run: impl Fn(u64) -> T + Sync,
    mut take: impl FnMut(u64, T) -> io::Result<()>,
) -> io::Result<()> {
    let (next, run) = (AtomicU64::new(seeds.start), &run);
    let (sender, receiver) = mpsc::channel();
    let work = |sender: mpsc::Sender<(u64, T)>| {
        let mine = std::iter::repeat_with(|| next.fetch_add(1, Ordering::Relaxed)).take_while(|seed| *seed < seeds.end);
        mine.map(|seed| sender.send((seed, run(seed)))).take_while(Result::is_ok).for_each(drop);
    };
    std::thread::scope(|scope| {
        for _ in 0..std::thread::available_parallelism().map_or(1, usize::from) {
            let (work, sender) = (&work, sender.clone());
            scope.spawn(move || work(sender));
        }
        drop(sender);
        receiver.into_iter().try_for_each(|(seed, outcome)| take(seed, outcome))
    })
}

fn run_many(out: &mut impl Write, arguments: &Arguments) -> io::Result<u64> {
    let seeds = arguments.range.seeds;
    let started = Instant::now();
    let (mut failed, mut need_operator, mut acks, mut restores, mut evictions) = (0, 0, 0, 0, 0);
    let run = |seed| arguments.run(seed, false);
    on_all_cores(arguments.range.seeds(), run, |seed, outcome| {
        (acks, restores, evictions) = (acks + outcome.acks, restores + outcome.restores, evictions + outcome.evictions);
        match outcome.verdict {
            Verdict::Healed => {}
            Verdict::NeedsOperator(_) => need_operator += 1,
            Verdict::Violated(why) => {
                failed += 1;
                writeln!(out, "seed {seed}: {why}\n  reproduce: {}", arguments.replay_command(seed))?;
            }
        }
        Ok(())
    })?;
    let seconds = started.elapsed().as_secs_f64();
    let rate = seeds as f64 / seconds;
    writeln!(out, "{seeds} seeds in {seconds:.1} s ({rate:.0} per second): {need_operator} require operator action")?;
    writeln!(out, "{acks} writes acknowledged, {restores} restores, {evictions} removals")?;
    writeln!(out, "{} passed, {failed} failed", seeds - failed)?;
    Ok(failed)
}

fn run_agents(out: &mut impl Write, arguments: &AgentArguments) -> io::Result<u64> {
    let traced_seed = arguments.range.seed;
    let seeds = traced_seed.map_or_else(|| arguments.range.seeds(), |seed| seed..seed.saturating_add(1));
    let started = Instant::now();
    let (mut passed, mut failed, mut epochs, mut replacements) = (0, 0, 0, 0);

    on_all_cores(
        seeds,
        |seed| arguments.run(seed, traced_seed.is_some()),
        |seed, outcome| {
            outcome.trace.iter().try_for_each(|line| writeln!(out, "{line}"))?;
            epochs += outcome.epochs;
            replacements += outcome.replacements;

            let Some(why) = outcome.violation else {
                passed += 1;
                return Ok(());
            };
            failed += 1;
            writeln!(out, "seed {seed}: {why}\n  reproduce: {}", arguments.replay_command(seed))
        },
    )?;

    let seconds = started.elapsed().as_secs_f64();
    writeln!(out, "{seconds:.1} s: {epochs} epochs, of which {replacements} needed --replace-epoch")?;
    writeln!(out, "{passed} passed, {failed} failed")?;
    Ok(failed)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(line: &str) -> Result<Arguments, clap::Error> {
        Arguments::try_parse_from(std::iter::once("e2d-sim").chain(line.split_whitespace()))
    }

    #[test]
    fn bad_arguments_are_refused() {
        for line in ["--seeds x", "--seeds 0", "--seeds", "--sed 1", "--scenario x", "--mutant x", "--seed 1 --from 2"]
        {
            assert!(parse(line).is_err(), "{line}");
        }
        assert!(parse("--soak 1 --seed 1").is_err() && parse("--soak 1").is_ok());
    }

    #[test]
    fn replay_command_repeats_the_scenario_and_mutant() {
        let line = "--seed 7 --scenario Resize --mutant NoBump";
        assert_eq!(parse(line).unwrap().replay_command(7), format!("cargo xtask sim {line}"));
    }
}
