//! The simulator's command line: runs a range of seeds, traces one seed, or runs the soak test.

use e2d_sim::faults::scenarios::{self, Scenario};
use e2d_sim::invariants::self_healing::Verdict;
use e2d_sim::mutants::Mutant;
use e2d_sim::run::{Outcome, run_setup};
use e2d_sim::setup::Setup;
use e2d_sim::soak::soak;
use std::io::{self, Write};
use std::ops::Range;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc;
use std::time::{Duration, Instant};

const USAGE: &str = "\
Simulate e2d clusters under faults and check their invariants

Usage: e2d-sim [OPTIONS]

Options:
      --seeds <N>      Number of seeds to run [default: 200]
      --from <SEED>    First seed [default: 0]
      --seed <SEED>    Run one seed and print its trace
      --story <NAME>   Run a scenario instead of random faults
      --mutant <NAME>  Inject a deliberate bug
      --soak <HOURS>   Run the soak test for this many simulated hours
  -h, --help           Print help";

struct Arguments(Vec<String>);

impl Arguments {
    fn value(&self, name: &str) -> Option<&str> {
        let at = self.0.iter().position(|argument| argument == name)?;
        self.0.get(at + 1).map(String::as_str)
    }

    fn number(&self, name: &str) -> Option<u64> {
        self.value(name)?.parse().ok()
    }

    fn mutant(&self) -> Option<Mutant> {
        self.value("--mutant").and_then(Mutant::from_name)
    }

    fn scenario(&self) -> Option<Scenario> {
        let name = self.value("--story")?;
        scenarios::ALL.into_iter().find(|story| format!("{story:?}") == name)
    }

    fn run(&self, seed: u64, traced: bool) -> Outcome {
        let setup = Setup::new(seed, self.mutant());
        run_setup(self.scenario().map_or(setup, |story| story.configure(setup)), traced)
    }

    /// Returns the command that reproduces one seed of this run.
    fn replay_command(&self, seed: u64) -> String {
        let given = |name| self.value(name).map(|value| format!(" {name} {value}")).unwrap_or_default();
        format!("cargo xtask sim --seed {seed}{}{}", given("--story"), given("--mutant"))
    }
}

fn main() -> io::Result<()> {
    let arguments = Arguments(std::env::args().skip(1).collect());
    let mut out = io::stdout().lock();
    if arguments.0.iter().any(|argument| argument == "--help" || argument == "-h") {
        let mutants = Mutant::ALL.map(|(mutant, _)| mutant);
        return writeln!(out, "{USAGE}\n\nScenarios: {:?}\n\nMutants: {mutants:?}", scenarios::ALL);
    }
    for (flag, is_known) in [("--story", arguments.scenario().is_some()), ("--mutant", arguments.mutant().is_some())] {
        if let Some(name) = arguments.value(flag).filter(|_| !is_known) {
            return Err(io::Error::other(format!("unknown {flag} {name}; see --help")));
        }
    }
    let failed = if let Some(hours) = arguments.number("--soak") {
        run_soak(&mut out, hours)?
    } else if let Some(seed) = arguments.number("--seed") {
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
fn on_all_cores(
    seeds: Range<u64>,
    run: impl Fn(u64) -> Outcome + Sync,
    mut take: impl FnMut(u64, Outcome) -> io::Result<()>,
) -> io::Result<()> {
    let (next, run) = (AtomicU64::new(seeds.start), &run);
    let (sender, receiver) = mpsc::channel();
    let work = |sender: mpsc::Sender<(u64, Outcome)>| {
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
    let (from, seeds) = (arguments.number("--from").unwrap_or(0), arguments.number("--seeds").unwrap_or(200));
    let begun = Instant::now();
    let (mut failed, mut need_operator, mut acks, mut restores, mut evictions) = (0, 0, 0, 0, 0);
    let run = |seed| arguments.run(seed, false);
    on_all_cores(from..from + seeds, run, |seed, outcome| {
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
    let seconds = begun.elapsed().as_secs_f64();
    let rate = seeds as f64 / seconds;
    writeln!(out, "{seeds} seeds in {seconds:.1} s ({rate:.0} per second): {need_operator} require operator action")?;
    writeln!(out, "{acks} writes acknowledged, {restores} restores, {evictions} removals")?;
    writeln!(out, "{} passed, {failed} failed", seeds - failed)?;
    Ok(failed)
}
