//! Development commands: `cargo xtask --help`.
//!
//! They need only Rust, and install or name anything else. Data goes to stdout, diagnostics to stderr. Exit codes: 0
//! success, 1 failure, 2 usage.

mod advisories;
mod api;
mod arch;
mod bench;
mod book;
mod build;
mod check;
mod checkout;
mod ci;
mod conformance;
mod e2e;
mod fix;
mod fuzz;
mod markdown;
mod out;
mod outdated;
mod package;
mod parts;
mod phases;
mod platforms;
mod program;
mod release;
mod sim;
mod suites;
mod tally;
mod test;
mod up;
mod workspace;

use anyhow::Result;
use clap::{Parser, Subcommand};
use parts::{EtcdVersion, Part};
use std::process::ExitCode;
use workspace::Workspace;

/// Builds, runs, tests and packages e2d.
#[derive(Parser)]
#[command(name = "cargo xtask", bin_name = "cargo xtask", arg_required_else_help = true)]
struct Arguments {
    #[command(subcommand)]
    task: Task,
}

#[derive(Subcommand)]
enum Task {
    /// Installs dependencies, builds e2d and runs it: one node, or three with a live table.
    Up {
        /// Number of nodes.
        #[arg(long, default_value = "1", value_parser = ["1", "3"])]
        nodes: String,
        /// etcd version [default: 3.6; 3.4 without Go].
        #[arg(long)]
        etcd: Option<EtcdVersion>,
        /// Reuses the data of the last run instead of starting empty.
        #[arg(long)]
        keep: bool,
        /// Runs e2d in an emulated EC2 Auto Scaling group; requires root.
        #[arg(long, conflicts_with_all = ["nodes", "etcd", "keep"])]
        aws: bool,
        /// Runs an emulated AWS account in which to try `control-plane up`; requires root.
        #[arg(long, conflicts_with_all = ["nodes", "etcd", "keep", "aws"])]
        control_plane: bool,
    },
    /// Installs build and test dependencies, and prints their paths.
    Parts {
        /// Parts to install [default: all but the older versions of Kubernetes and glibc].
        names: Vec<Part>,
    },
    /// Builds the packages and images for one architecture in target/release/packages.
    Package(package::Options),
    /// Publishes the packages of both architectures as a GitHub release and as images.
    Release(release::Options),
    /// Runs the default tier of tests, or named suites, and reports what it left out.
    Test(test::Options),
    /// Shows which suites have passed, which are carried from an earlier commit, and which have to run.
    Suites,
    /// Runs linters and other static checks.
    Check,
    /// Checks the Rust dependencies for security advisories; downloads the database.
    Advisories,
    /// Applies clippy fixes, formats, and regenerates the reference pages.
    Fix,
    /// Builds the manual as a website in target/book, and checks its links.
    Book(book::Options),
    /// Records the public Rust API of a release in tests/api.
    Api(api::Options),
    /// Lists the pinned downloads and add-on images that have a newer release; requires Go.
    Outdated,
    /// Runs the simulator, for example with `--seeds 200` or `--seed 7`.
    Sim {
        /// Passed on to the simulator.
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        arguments: Vec<String>,
    },
    /// Fuzzes one target.
    Fuzz {
        /// Name of a directory in `e2d/fuzz/corpora`.
        target: String,
        /// Duration.
        #[arg(long, default_value_t = 60)]
        seconds: u32,
    },
    /// Runs one directory of end-to-end tests, on more versions than the suites do.
    E2e {
        /// Name of a directory in `tests`, for example `etcd`.
        suite: String,
        /// Covers every version of etcd, not only the default one.
        #[arg(long)]
        all_versions: bool,
        /// Covers every supported minor version of Kubernetes: half an hour of building the first time.
        #[arg(long)]
        all_minors: bool,
    },
    /// Runs Kubernetes' conformance suite, in the test cloud or on your cluster.
    Conformance(conformance::Options),
    /// Tests a worker with its own kernel in qemu, including network policies; requires root.
    Kernel(test::SuiteOptions),
    /// Builds the packages for both architectures, and tests them under qemu-user and on glibc 2.34; requires root.
    Platforms(test::SuiteOptions),
    /// Runs benchmarks; most require root. `--help` lists them.
    Bench(bench::Options),
    /// Runs the CI steps: check, test, and 200 simulator seeds.
    Ci,
}

fn main() -> ExitCode {
    let arguments = Arguments::parse();
    match run(arguments.task) {
        Ok(code) => code,
        Err(error) => {
            out::note(&format!("error: {error:#}"));
            ExitCode::FAILURE
        }
    }
}

fn run(task: Task) -> Result<ExitCode> {
    let workspace = Workspace::find()?;
    match task {
        Task::Up { aws: true, .. } => up::aws::run(&workspace),
        Task::Up { control_plane: true, .. } => up::aws::run_control_plane(&workspace),
        Task::Up { nodes, etcd, keep, .. } => up::run(&workspace, nodes.parse()?, etcd, keep),
        Task::Parts { names } => Ok(parts::run(&workspace, &names)),
        Task::Package(options) => package::run(&workspace, &options),
        Task::Release(options) => release::run(&workspace, &options),
        Task::Test(options) => test::run(&workspace, &options),
        Task::Suites => suites::report::run(&workspace),
        Task::Check => check::run(&workspace),
        Task::Advisories => advisories::run(&workspace),
        Task::Fix => fix::run(&workspace),
        Task::Book(options) => book::run(&workspace, &options),
        Task::Api(options) => api::run(&workspace, &options),
        Task::Outdated => outdated::run(&workspace),
        Task::Sim { arguments } => sim::run(&workspace, &arguments),
        Task::Fuzz { target, seconds } => fuzz::run(&workspace, &target, seconds),
        Task::E2e { suite, all_versions, all_minors } => e2e::run(&workspace, &suite, all_versions, all_minors),
        Task::Conformance(options) => conformance::run(&workspace, &options),
        Task::Kernel(options) => test::run(&workspace, &options.of(suites::KERNEL)),
        Task::Platforms(options) => test::run(&workspace, &options.of(suites::PLATFORMS)),
        Task::Bench(options) => bench::run(&workspace, &options),
        Task::Ci => Ok(ci::run(&workspace)),
    }
}
