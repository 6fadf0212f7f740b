//! Keeps an emulated AWS account running, to try `control-plane` by hand or for `cargo xtask conformance`.

use anyhow::{Result, bail};
use e2d_tests_stack::{Account, CLUSTER, Machines};
use tokio::signal::unix::{SignalKind, signal};

fn main() -> Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    // With these handlers, a signal does not end the process before it has removed its machines.
    let (mut interrupt, mut terminate) = {
        let _context = runtime.enter();
        (signal(SignalKind::interrupt())?, signal(SignalKind::terminate())?)
    };
    match std::env::args().skip(1).collect::<Vec<_>>().join(" ").as_str() {
        "" => {}
        "--conformance" => return serve_conformance(false),
        "--conformance --after-pause" => return serve_conformance(true),
        _ => bail!("this command takes no arguments; see docs/design/test-cloud.md"),
    }
    let account = Account::start("playground", Machines::Real)?;
    println!(
        "The test cloud is running, with a VPC and a cluster file. Ctrl-C deletes everything.
Run this as root in another terminal:

  cd {}
  ./run control-plane up --no-wait-addons
  ./run kubectl --kubeconfig {CLUSTER}-admin.kubeconfig get nodes
  ./run control-plane status
  ./ssh INSTANCE_ID journalctl --unit control-plane-boot
  ./run control-plane roll --force
  ./run control-plane pause
  ./run control-plane resume
  ./run control-plane down",
        account.path()
    );
    runtime.block_on(async {
        tokio::select! {
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
        }
    });
    account.finish()
}

/// Creates a cluster, prints the path of its kubeconfig, and runs it until standard input closes. Keeps the logs unless
/// the input is `passed`.
fn serve_conformance(after_pause: bool) -> Result<()> {
    let account = Account::start_with_two_workers("conformance")?;
    account.succeed(&["up", "--yes"])?;
    if after_pause {
        account.succeed(&["pause", "--yes"])?;
        account.succeed(&["resume"])?;
    }
    println!("{}", account.kubeconfig());
    if std::io::read_to_string(std::io::stdin())?.trim() == "passed" { account.finish() } else { Ok(()) }
}
