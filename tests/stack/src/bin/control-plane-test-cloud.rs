//! Keeps an emulated AWS account running, to try `control-plane` by hand.

#![expect(clippy::print_stdout, reason = "this binary's output is for the terminal")]

use e2d_tests_stack::{Account, CLUSTER, Machines};
use tokio::signal::unix::{SignalKind, signal};

fn main() -> anyhow::Result<()> {
    anyhow::ensure!(std::env::args().len() == 1, "this command takes no arguments; see docs/design/test-cloud.md");
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let (mut interrupt, mut terminate) = {
        let _context = runtime.enter();
        (signal(SignalKind::interrupt())?, signal(SignalKind::terminate())?)
    };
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
