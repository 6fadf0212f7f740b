//! Restore after the loss of all etcd disks, while API servers and watchers keep running.

use crate::components::Backends;
use anyhow::{Context, Result, ensure};
use e2d_testkit::{LogGate, wait_for};
use e2d_tests_kube::{Informer, Laptop, print_measurement};
use std::collections::BTreeSet;
use std::time::{Duration, Instant};

const TIMEOUT: Duration = Duration::from_mins(1);

/// Lists the names of the `ConfigMaps` through the API.
fn names(laptop: &Laptop) -> Result<BTreeSet<String>> {
    let output = laptop.kubectl(&["get", "configmaps", "-o", "jsonpath={.items[*].metadata.name}"])?;
    Ok(output.split_whitespace().map(str::to_owned).collect())
}

/// Returns the `resourceVersion` of a list response, which precedes those of its items.
fn revision(laptop: &Laptop) -> Result<u64> {
    let response = laptop.kubectl(&["get", "--raw", "/api/v1/namespaces/default/configmaps"])?;
    let revision = response.split("\"resourceVersion\":\"").nth(1).and_then(|rest| rest.split('"').next());
    revision.and_then(|revision| revision.parse().ok()).with_context(|| format!("no revision in {response}"))
}

/// Returns the PIDs of the controller managers and schedulers, which must restart after a restore.
fn managers_and_schedulers(laptop: &Laptop) -> Result<BTreeSet<u32>> {
    let all = laptop.status()?.controllers.into_iter().flat_map(|controller| controller.programs);
    let stale =
        all.filter(|component| ["kube-controller-manager", "kube-scheduler"].contains(&component.name.as_str()));
    Ok(stale.filter_map(|component| component.pid).collect())
}

/// S7, S9: after a restore, watchers converge on the restored state and no revision is reused. They also recover from a
/// pause. An API server that kept its old cache would report ready but serve stale data permanently.
#[test]
fn watchers_converge_after_a_restore() -> Result<()> {
    let laptop = Laptop::new("restores")?;
    laptop.up(3)?;
    let create = |name: &str| laptop.kubectl(&["create", "configmap", name]);
    create("kept")?;
    laptop.deploy()?;
    wait_for(TIMEOUT, "two Pods to be bound", || laptop.ensure_bound(2))?;

    let informer = Informer::start(&laptop)?;
    let mut watch = laptop.watch("configmaps")?;
    let ensure_cached = |name: &str| {
        let names = informer.names();
        ensure!(names.contains(name), "the informer has cached {names:?}");
        Ok(())
    };
    wait_for(TIMEOUT, "the informer to cache the existing ConfigMap", || ensure_cached("kept"))?;
    let backends = Backends::create(|arguments: &[&str]| laptop.kubectl(arguments))?;
    backends.replace("10.88.1.1")?;
    let stale = managers_and_schedulers(&laptop)?;
    laptop.run_e2d(&["snapshot", "save"])?;
    let mut before = 0;
    laptop.destroy_etcd(|| {
        create("lost")?;
        backends.replace("10.88.1.2")?;
        before = revision(&laptop)?;
        wait_for(TIMEOUT, "the informer to cache the ConfigMap that the restore will lose", || ensure_cached("lost"))
    })?;

    let started = Instant::now();
    wait_for(3 * TIMEOUT, "the API to accept a write", || create("new"))?;
    print_measurement("from the loss of all disks to a write", &started.elapsed());
    let names = names(&laptop)?;
    ensure!(names.contains("kept") && names.contains("new") && !names.contains("lost"), "{names:?}");
    wait_for(TIMEOUT, "the informer's cache to match the API", || {
        ensure!(informer.names() == names, "the informer has cached {:?}", informer.names());
        Ok(())
    })?;
    // Either `kubectl` exits because its watch was closed, or it prints the new object.
    wait_for(TIMEOUT, "the watch to close or print the new object", || {
        ensure!(watch.exit_status()?.is_some() || watch.log()?.contains("new"), "{}", watch.last_line());
        Ok(())
    })?;
    let after = revision(&laptop)?;
    ensure!(after > before, "the restored revision {after} is not above {before}");

    wait_for(TIMEOUT, "the API to accept a write", || laptop.scale(3))?;
    wait_for(TIMEOUT, "a third Pod to be bound", || laptop.ensure_bound(3))?;
    wait_for(TIMEOUT, "all API servers to appear in the kubernetes EndpointSlice", || {
        let fields = "jsonpath={.endpoints[*].addresses[0]}";
        let addresses = laptop.kubectl(&["get", "endpointslice", "kubernetes", "-o", fields])?;
        ensure!(addresses.split_whitespace().count() == 3, "{addresses}");
        Ok(())
    })?;

    backends.replace("10.88.1.3")?;
    ensure!(stale.len() == 6 && stale.is_disjoint(&managers_and_schedulers(&laptop)?), "{:?}", laptop.status()?);

    // The API servers and the informer also survive a pause.
    laptop.run_e2d(&["pause", "--yes"])?;
    ensure!(create("refused").is_err());
    laptop.run_e2d(&["resume"])?;
    wait_for(TIMEOUT, "the API to accept a write after a pause", || create("resumed"))?;
    wait_for(TIMEOUT, "the informer to cache the new ConfigMap", || ensure_cached("resumed"))?;
    laptop.local(&["down"])?;
    laptop.passed(&LogGate::new().allow("LeadershipTransferFailed", "all members stop at once"))
}
