//! The lifecycle test, which runs the steps in order on one cluster.

mod emptied_bucket;
mod kernel;
mod procedures;
mod region_loss;
mod rotation;
mod scale;
mod serving;
mod stock;

use super::{deployment, first_boot, operations, routes, shutdown};
use anyhow::{Result, anyhow, ensure};
use e2d_tests_stack::{Account, Machines, iam};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

/// If set, a failed step keeps the cluster running for inspection.
const KEEP: &str = "E2D_TEST_KEEP";
/// How long the write gap of an undisturbed cluster is measured.
const BASELINE: Duration = Duration::from_secs(20);

struct Steps<'a> {
    account: &'a Account,
    failed: Vec<&'static str>,
}

impl Steps<'_> {
    fn run(&mut self, name: &'static str, step: impl FnOnce(&Account) -> Result<()>) -> Result<()> {
        let result = e2d_testkit::step(name, || {
            let outcome = catch_unwind(AssertUnwindSafe(|| step(self.account)));
            outcome.unwrap_or_else(|_| Err(anyhow!("an assertion failed")))
        });

        match result {
            Ok(()) => {}
            Err(error) if std::env::var_os(KEEP).is_some() => {
                let marker = self.account.path().join("keep");
                fs_err::write(&marker, "")?;
                println!("{error:#}\nRemove {marker} to continue with the next step.");
                while marker.exists() {
                    std::thread::sleep(Duration::from_secs(1));
                }
                self.failed.push(name);
            }
            Err(error) => return Err(error),
        }
        Ok(())
    }

    /// Runs a step under write load, then checks every write that has been acknowledged since `up`.
    fn run_under_load(&mut self, name: &'static str, step: fn(&Account) -> Result<()>) -> Result<()> {
        self.run(name, |account| {
            let writes = account.under_load(|| step(account))?;
            println!("{name}: {} writes, longest write gap {:.2?}", writes.acknowledged, writes.longest_gap);
            account.verify_writes()?;
            deployment::verify_secret(account)
        })
    }
}

#[test]
fn no_acknowledged_write_is_lost_from_up_to_down() -> Result<()> {
    let account = Account::start("lifecycle", Machines::Real)?;
    println!("the account is in {}", account.path());
    let mut steps = Steps { account: &account, failed: Vec::new() };
    first_boot::configure(&account)?;
    steps.run("up", deployment::up)?;
    steps.run("first boot", first_boot::settings_take_effect)?;
    steps.run("second up", deployment::second_up_changes_nothing)?;
    steps.run("kubectl apply", deployment::apply)?;
    steps.run_under_load("baseline", |_| {
        std::thread::sleep(BASELINE);
        Ok(())
    })?;
    steps.run("zone outage", operations::status_during_a_zone_outage)?;
    steps.run_under_load("roll", |account| shutdown::pods_stop_gracefully(account, operations::roll))?;
    steps.run("termination order", first_boot::api_servers_stopped_before_etcd)?;
    steps.run_under_load("routes: partition", routes::partition)?;
    steps.run_under_load("routes: dead controller", routes::controller_failure)?;
    steps.run_under_load("pause and resume", operations::pause_and_resume)?;
    steps.run_under_load("scale to zero and back", operations::scale_manually)?;
    let resources = account.cloud.resources();
    steps.run("down", deployment::down)?;
    steps.run("IAM", |account| {
        let denied = iam::denied_calls(&resources, &account.cloud.calls())?;
        ensure!(denied.is_empty(), "the controller role does not allow {denied:#?}");
        Ok(())
    })?;
    ensure!(steps.failed.is_empty(), "failed steps: {:?}", steps.failed);
    account.finish()
}
