//! A drill of a database that is too large for etcd's own hash, during which etcd applies no write.

use crate::machine::{Machine, log_gate};
use anyhow::{Result, ensure};
use e2d_testkit::{EtcdVersion, Parts};
use std::os::unix::fs::FileExt as _;

const PAGE_BYTES: usize = 4096;
const HASH_COUNT: &str = "etcd_mvcc_hash_rev_duration_seconds_count";

fn hash_count(machine: &Machine) -> Result<String> {
    let metrics = machine.scrape("/metrics/etcd")?;
    let line = metrics.lines().find(|line| line.starts_with(HASH_COUNT));
    line.map(str::to_owned).ok_or_else(|| anyhow::anyhow!("{HASH_COUNT} is not in {metrics}"))
}

mod slow {
    use super::*;

    /// S15
    #[test]
    fn drill_of_a_large_database_compares_its_keys_without_asking_etcd_for_a_hash() -> Result<()> {
        let machine = Machine::new("large-drill", EtcdVersion::DEFAULT)?;
        let node = machine.serve(&["--drill-interval=0"])?;

        let value = machine.dir().join("value");
        fs_err::write(&value, vec![b'x'; 1_400_000])?;
        for number in 0..50 {
            machine.etcdctl(&[], &format!("put large/{number} <{value}"))?;
        }
        machine.wait_status("the writes to be backed up", |status| {
            status["store"]["reaches_revision"] == 51 && status["database"]["bytes"].as_u64() > Some(64 << 20)
        })?;
        let before = hash_count(&machine)?;

        let binaries = Parts::locate()?.etcd(EtcdVersion::DEFAULT)?;
        let report = machine.cli_ok(&["snapshot", "verify", "--drill", "--etcd-bin-dir", binaries.as_str()])?;

        ensure!(report.contains("the restored data matches the cluster"), "{report}");
        ensure!(hash_count(&machine)? == before, "the drill asked etcd for its hash");

        corrupt_values(&machine)?;
        let drill = machine.cli(&["snapshot", "verify", "--drill", "--etcd-bin-dir", binaries.as_str()])?;
        ensure!(drill.code != 0, "{drill:#?}");
        ensure!(format!("{drill:?}").contains("the restored data differs from the cluster"), "{drill:#?}");

        Machine::stop(node)?;
        machine.passed(&log_gate())
    }
}

/// Changes the values in the running member's database.
fn corrupt_values(machine: &Machine) -> Result<()> {
    let path = machine.data.join("member/snap/db");
    let bytes = fs_err::read(&path)?;
    let database = std::fs::File::options().write(true).open(&path)?;

    let pages = (0..).step_by(PAGE_BYTES).zip(bytes.chunks(PAGE_BYTES));
    for (offset, _) in pages.filter(|(_, page)| *page == [b'x'; PAGE_BYTES]) {
        database.write_all_at(b"y", offset)?;
    }
    Ok(())
}
