//! The data and backups of a released member with a name, and of released nodes on Azure and GCS.

use super::{LOCAL_STORE, start_on_store, unpack_archive};
use crate::machine::{Machine, log_gate};
use anyhow::{Result, ensure};
use e2d_testkit::{ServerKind, StoreServer, run_command};

/// The releases that have these fixtures.
const RELEASES: [&str; 1] = ["4c4a6602"];
const NAME: &str = "etcd-0.etcd.example";
/// The epoch in which each fixture's node stopped.
const EPOCH: u64 = 2;

/// What the node has when it starts.
#[derive(Clone, Copy)]
enum Disk {
    Released,
    Empty,
}

/// Checks the fixture's keys, adds one, and checks that a restore has the backups of both versions.
fn continue_backups(machine: &Machine, disk: Disk, setup: &str, flags: &[&str]) -> Result<()> {
    let expected_epoch = match disk {
        Disk::Released => EPOCH,
        Disk::Empty => {
            fs_err::remove_dir_all(&machine.data)?;
            EPOCH + 1
        }
    };

    let (node, _) = start_on_store(machine, setup, flags)?;
    let status = machine.json(&["status"])?;
    ensure!(status["lineage"]["epoch"] == expected_epoch, "expected epoch {expected_epoch}: {status}");
    machine.etcdctl(&[], "put after upgrade")?;
    Machine::stop(node)?;

    fs_err::remove_dir_all(&machine.data)?;
    let (node, _) = start_on_store(machine, setup, flags)?;
    let value = machine.etcdctl(&[], "get after --print-value-only")?;
    ensure!(value == "upgrade\n", "the restore lacks the new write");
    Machine::stop(node)
}

#[test]
fn a_released_member_with_a_name_starts_and_restores_at_another_address() -> Result<()> {
    for release in RELEASES {
        for disk in [Disk::Released, Disk::Empty] {
            let machine = unpack_archive("named", release, "named")?;
            let address = machine.address();
            fs_err::create_dir(machine.dir().join("etc"))?;
            fs_err::write(machine.dir().join("etc/hosts"), format!("127.0.0.1 localhost\n{address} {NAME}\n"))?;

            let (mount, store) = LOCAL_STORE;
            let flags = [store, "--insecure", "--host", &address, "--advertise-host", NAME, "--gossip-pool=shop/etcd"];
            continue_backups(&machine, disk, mount, &flags)?;
            machine.passed(&log_gate())?;
        }
    }
    Ok(())
}

fn continue_on_server(kind: ServerKind, archive: &str) -> Result<()> {
    for release in RELEASES {
        for disk in [Disk::Released, Disk::Empty] {
            let machine = unpack_archive(archive, release, archive)?;
            let server = StoreServer::start(kind, &machine.scratch, Some(machine.namespace()))?;

            let names = run_command(machine.command("find").args(["store", "-type", "f", "-printf", "%P\n"]))?;
            for name in names.lines() {
                server.put(machine.namespace(), name, &fs_err::read(machine.dir().join("store").join(name))?)?;
            }

            let exports: Vec<String> =
                server.environment().iter().map(|(name, value)| format!("export {name}='{value}'")).collect();
            let store = format!("--snapshot-url={}prod/etcd/", server.url());
            continue_backups(&machine, disk, &exports.join("; "), &[&store])?;

            drop(server);
            machine.passed(&log_gate())?;
        }
    }
    Ok(())
}

mod slow {
    use super::*;

    #[test]
    fn a_released_store_on_azurite_is_continued_and_restored() -> Result<()> {
        continue_on_server(ServerKind::Azurite, "azure")
    }

    #[test]
    fn a_released_store_on_fake_gcs_is_continued_and_restored() -> Result<()> {
        continue_on_server(ServerKind::FakeGcs, "gcs")
    }
}
