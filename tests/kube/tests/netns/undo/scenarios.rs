//! Runs the shell scenarios in `scenarios/`, which do what an operator would type.
//!
//! Each `test_` function is a scenario with its own namespace and directory, and those of one file share a cluster.
//! `E2D_TEST_SCENARIO` selects the ones whose names contain its value.

use super::Shop;
use anyhow::{Context as _, Result, ensure};
use e2d_testkit::{Parts, repository_path, step};
use e2d_tests_kube::Laptop;

const DIRECTORY: &str = "tests/kube/tests/netns/undo/scenarios";

impl Shop {
    /// Runs all scenarios of a file, even if some fail. `variables` has shell assignments.
    fn run_scenarios(&self, file: &str, variables: &str) -> Result<()> {
        let scripts = repository_path(DIRECTORY);
        let script = fs_err::read_to_string(format!("{scripts}/{file}.sh"))?;
        let wanted = std::env::var("E2D_TEST_SCENARIO").unwrap_or_default();
        let names = script.lines().filter_map(|line| line.strip_prefix("test_")?.strip_suffix("() {"));

        let mut failures = Vec::new();
        for (index, name) in names.enumerate().filter(|(_, name)| name.contains(&wanted)) {
            let directory = self.0.state_dir().0.with_file_name(name);
            fs_err::create_dir(&directory)?;

            let commands = format!(
                "{variables}
                source '{scripts}/common.sh'; source '{scripts}/{file}.sh'
                begin {file}-{index} '{directory}'; test_{name}"
            );
            let outcome = step(name, || self.sh(&commands));

            if let Err(error) = outcome {
                failures.push(format!("{name} failed; see {directory}/trace.txt\n{error:#}"));
            }
        }

        ensure!(failures.is_empty(), "{}", failures.join("\n"));
        Ok(())
    }
}

/// Returns a time that separates the changes so far from all later ones. Writes to `kube-public`.
pub(super) fn mark(laptop: &Laptop) -> Result<String> {
    let scripts = repository_path(DIRECTORY);
    let kubeconfig = laptop.state_dir().kubeconfig();

    let [time, _] = laptop.shell(&format!("export KUBECONFIG={kubeconfig}; source '{scripts}/common.sh'; mark"))?;
    Ok(time.trim().to_owned())
}

fn run(file: &str, variables: &str) -> Result<()> {
    let shop = Shop::empty(&format!("undo-{file}"), 1)?;
    shop.run_scenarios(file, variables)?;
    shop.finish()
}

#[test]
fn a_mistake_is_found_and_selected() -> Result<()> {
    run("selection", "")
}

#[test]
fn edited_recreated_and_terminating_objects_come_back() -> Result<()> {
    run("existing", "")
}

#[test]
fn only_the_fields_and_objects_of_a_mistake_are_undone() -> Result<()> {
    run("fields", "")
}

#[test]
fn each_kind_of_undo_completes_after_a_kill() -> Result<()> {
    run("killed", &format!("HELM='{}'", Parts::locate()?.binary("helm")?))
}

#[test]
fn one_command_undoes_helm_uninstall_under_load() -> Result<()> {
    let parts = Parts::locate()?;
    let variables = format!("HELM='{}' SEALED_SECRETS='{}'", parts.binary("helm")?, parts.sealed_secrets()?);
    let shop = Shop::empty("undo-helm", 3)?;

    let writer = shop.0.start_writing()?;
    shop.run_scenarios("helm", &variables)?;
    let acks = writer.finish()?;

    let last = acks.last().context("no write succeeded")?;
    let stored: u64 = shop.sh("kubectl get configmap/turn -o jsonpath={.data.turn}")?.parse()?;
    ensure!(stored >= last.number, "write {} was acknowledged, but the cluster has {stored}", last.number);
    shop.finish()
}
