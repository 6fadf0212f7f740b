//! The `e2d keys` commands that read the backup store, compared with etcd's own reads and watches.

use crate::fixture::{Cluster, base_log_gate};
use anyhow::{Context as _, Result, ensure};
use base64ct::{Base64, Encoding as _};
use e2d_core::base::id::Digest;
use e2d_testkit::{EtcdVersion, write_private};
use etcd_client::{
    Client, CompactionOptions, DeleteOptions, EventType, GetOptions, KeyValue, PutOptions, Txn, TxnOp, WatchOptions,
};
use rand::rngs::StdRng;
use rand::seq::{IndexedRandom as _, IteratorRandom as _};
use rand::{RngExt as _, SeedableRng as _};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

const KEYS: [&[u8]; 8] = [b"k", b"k/a", b"k/a/1", b"k/a/2", b"k/b", b"k/\0\xff", b"k\x1b[2J", b"k\\x"];

pub(crate) async fn client(cluster: &Cluster) -> Result<Client> {
    Ok(Client::connect([format!("http://{}:2379", cluster.address(0))], None).await?)
}

/// Waits until every write is backed up, and returns the revision.
pub(crate) async fn backed_up(cluster: &Cluster) -> Result<i64> {
    let revision = client(cluster).await?.get("k", None).await?.header().context("no header")?.revision();
    cluster.wait_backed_up(0, revision).map(|()| revision)
}

/// Runs an `e2d keys` command, and returns its JSON output.
pub(crate) fn keys(cluster: &Cluster, arguments: &str) -> Result<Value> {
    Ok(serde_json::from_str(&cluster.sh(0, &format!("e2d keys {arguments} --output json"))?)?)
}

/// Returns these fields of each row.
pub(crate) fn columns(rows: &Value, fields: &str) -> Vec<Value> {
    rows.as_array()
        .into_iter()
        .flatten()
        .map(|row| fields.split(' ').map(|field| row[field].clone()).collect())
        .collect()
}

const PUT_FIELDS: &str = "key_base64 value_base64 create_revision mod_revision version lease";

fn put_fields(put: &KeyValue) -> Value {
    let lease = (put.lease() != 0).then(|| format!("{:016x}", put.lease()));
    let [key, value] = [put.key(), put.value()].map(Base64::encode_string);
    json!([key, value, put.create_revision(), put.mod_revision(), put.version(), lease])
}

fn start_encrypted(test: &str) -> Result<Cluster> {
    let mut cluster = Cluster::new(test, EtcdVersion::V3_6, 1)?;
    let file = cluster.path("backup.key");
    write_private(&file, Digest::of(b"made-up key").to_string())?;
    cluster.set_env("E2D_SNAPSHOT_KEY_FILE", file.as_str());
    cluster.serve_with(&["--delta-size=4KiB", "--delta-interval=100ms"])?;
    cluster.wait_first_snapshot(0)?;
    Ok(cluster)
}

/// What etcd itself has reported.
#[derive(Default)]
struct Oracle {
    states: BTreeMap<i64, BTreeMap<Vec<u8>, KeyValue>>,
    /// The revision, type and key of each watch event.
    events: Vec<Value>,
    puts: Vec<Value>,
}

impl Oracle {
    async fn write_randomly(&mut self, cluster: &Cluster, random: &mut StdRng, steps: usize) -> Result<()> {
        let (mut client, all) = (client(cluster).await?, GetOptions::new().with_prefix());
        let mut revision = client.get("k", None).await?.header().context("no header")?.revision();
        let mut watch =
            client.watch("k", Some(WatchOptions::new().with_prefix().with_start_revision(revision + 1))).await?;
        let mut lease = client.lease_grant(3600, None).await?.id();
        for _ in 0..steps {
            match random.random_range(0..20) {
                0 => drop(client.delete("k/a", Some(DeleteOptions::new().with_prefix())).await?),
                1 => {
                    client.lease_revoke(lease).await?;
                    lease = client.lease_grant(3600, None).await?.id();
                }
                _ => drop(client.txn(transaction(random, lease)).await?),
            }
            let now = client.get("k", None).await?.header().context("no header")?.revision();
            while revision < now {
                for event in watch.message().await?.context("the watch ended")?.events() {
                    let (changed, is_put) = (event.kv().context("no key")?, event.event_type() == EventType::Put);
                    revision = changed.mod_revision();
                    self.events.push(json!([
                        revision,
                        if is_put { "put" } else { "delete" },
                        Base64::encode_string(changed.key())
                    ]));
                    self.puts.extend(is_put.then(|| put_fields(changed)));
                }
            }
            let state = client.get("k", Some(all.clone().with_revision(now))).await?.take_kvs();
            self.states.insert(now, state.into_iter().map(|put| (put.key().to_vec(), put)).collect());
        }
        backed_up(cluster).await?;
        client.compact(revision - random.random_range(0..9), Some(CompactionOptions::new().with_physical())).await?;
        cluster.sh(0, "e2d snapshot save").map(drop)
    }

    fn check(&self, cluster: &Cluster, random: &mut StdRng) -> Result<()> {
        for flag in ["", "--values"] {
            let mut log = keys(cluster, &format!("log k --prefix --revision 1 {flag}"))?["events"].take();
            let events = columns(&log, "revision event key_base64").into_iter();
            let (restores, changes): (Vec<_>, Vec<_>) = events.partition(|event| event[1] == "restore");
            ensure!(restores.len() == 1 && changes == self.events, "log {flag}: {restores:?}, {changes:?}");
            log.as_array_mut().context("no events")?.retain(|event| event["event"] == "put");
            ensure!(flag.is_empty() || columns(&log, PUT_FIELDS) == self.puts, "the logged values differ");
        }
        let mut sample = self.states.iter().sample(random, 6);
        sample.extend(self.states.last_key_value());
        for ((from, old), (to, new)) in sample.iter().zip(&sample[1..]) {
            let listed = columns(&keys(cluster, &format!("list k --values --revision {to}"))?["keys"], PUT_FIELDS);
            ensure!(listed == new.values().map(put_fields).collect::<Vec<_>>(), "list at {to}");

            let (key, mut escaped) = (*KEYS.choose(random).context("no key")?, String::new());
            key.iter().try_for_each(|byte| write!(escaped, r"\x{byte:02x}"))?;
            let got =
                cluster.shell(0, "/".into(), &format!("e2d keys get '{escaped}' --escaped --at {to} --revision"))?;
            ensure!(
                got.status.success().then_some(&got.stdout[..]) == new.get(key).map(KeyValue::value),
                "get {escaped} at {to}"
            );

            let difference = |key: &Vec<u8>| {
                let change = match [old, new].map(|state| state.get(key).map(|put| (put.value(), put.lease()))) {
                    [None, _] => "added",
                    [_, None] => "deleted",
                    [before, after] => (before != after).then_some("changed")?,
                };
                Some(json!([change, Base64::encode_string(key)]))
            };
            let expected: Vec<_> =
                old.keys().chain(new.keys()).collect::<BTreeSet<_>>().into_iter().filter_map(difference).collect();
            let diff = keys(cluster, &format!("diff k --from {from} --to {to} --revision"))?;
            ensure!(columns(&diff["keys"], "change key_base64") == expected, "{diff}");
        }
        Ok(())
    }
}

/// Most transactions are large enough to end a delta, so that a few hundred fill a pack.
fn transaction(random: &mut StdRng, lease: i64) -> Txn {
    let chosen = KEYS.into_iter().sample(random, 3);
    let operation = |key| match random.random_range(0..6) {
        0 => TxnOp::delete(key, None),
        1 => TxnOp::put(key, "", None),
        2 => TxnOp::put(key, "", Some(PutOptions::new().with_lease(lease))),
        _ => TxnOp::put(key, [random.random::<u8>(); 4096], None),
    };
    Txn::new().and_then(chosen.into_iter().map(operation).collect::<Vec<_>>())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_point_that_the_backups_lack_is_refused_with_the_nearest_one() -> Result<()> {
    let cluster = start_encrypted("history-gaps")?;
    for revision in 2..=5 {
        cluster.etcdctl(0, &["put", "/app/a/key", &format!("value-{revision}")])?;
        cluster.wait_backed_up(0, revision)?;
    }
    let time = keys(&cluster, "log /app/a/key")?["events"][3]["time"].take();
    ensure!(cluster.sh(0, &format!("e2d keys get /app/a/key --at {time}"))? == "value-5");
    ensure!(
        columns(&keys(&cluster, "usage")?["prefixes"], "prefix keys bytes writes") == [json!(["/app/a/", 1, 17, 4])]
    );
    let report = cluster.sh(0, "e2d report -")?;
    ensure!(report.contains("Puts: 4") && report.contains("Deletes: 0") && !report.contains("/app/"), "{report}");
    let all = cluster
        .sh(0, "for c in list 'log / --prefix' 'diff --revision 2'; do e2d keys $c; e2d keys $c -o json; done 2>&1")?;
    ensure!(!all.contains("value-") && !all.contains("value_base64"), "{all}");

    for (command, cause) in [
        ("list '/app/*'", "`*` is not a wildcard"),
        ("log '/app/*'", "`*` is not a wildcard"),
        ("restore '/app/*' --revision 3", "`*` is not a wildcard"),
        ("restore '/app/*' --prefix --revision 3", "`*` is not a wildcard"),
        ("restore /app/b --revision 3", "the key did not exist then"),
        ("restore /app/a/key --revision 5", "already as they were"),
    ] {
        let note = cluster.sh(0, &format!("e2d keys {command} 2>&1"))?;
        ensure!(note.contains(cause), "{command}: {note}");
    }

    let refused = |command: &str, hint: &str| {
        let error = cluster.sh(0, &format!("! {command} 2>&1"))?;
        ensure!(error.contains("HistoryUnavailable") && error.contains(hint), "{command}: {error}");
        Ok(())
    };
    refused("e2d keys list --at '1h ago'", "`--revision 1`")?;
    refused("e2d keys list --at 2999-01-01T00:00:00Z", "`--revision 5`")?;
    refused("e2d keys log / --prefix --revision 6", "`--revision 5`")?;
    refused("env -u E2D_SNAPSHOT_KEY_FILE e2d keys list", "--snapshot-key-file")?;
    for damage in ["truncate --size=99", "rm"] {
        cluster.sh(0, &format!("{damage} store/segments/*/*/{:020}-*", 4))?;
        refused("e2d keys get /app/a/key --revision 5", "`--revision 3`")?;
        refused("e2d keys log /app/a/key --revision 2", "`--revision 4`")?;
    }
    cluster.finish(&base_log_gate())
}

mod slow {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    async fn history_matches_etcd_across_compactions_snapshots_and_a_restore() -> Result<()> {
        let seed = std::env::var("PROPTEST_RNG_SEED").map_or(Ok(rand::random()), |seed| seed.parse())?;
        println!("PROPTEST_RNG_SEED={seed}");
        let (mut cluster, mut oracle, random) =
            (start_encrypted("history")?, Oracle::default(), &mut StdRng::seed_from_u64(seed));
        for _ in 0..2 {
            oracle.write_randomly(&cluster, random, 200).await?;
        }
        let restored = oracle.states.keys().choose(random).context("no revision")?;
        cluster.sh(0, &format!("e2d restore --cluster --yes --revision {restored}"))?;
        cluster.wait_serving(0)?;
        oracle.write_randomly(&cluster, random, 100).await?;
        ensure!(cluster.stop(0)?.success());

        oracle.check(&cluster, random)?;
        fs_err::remove_dir_all(cluster.path("store/segments/packs"))?;
        oracle.check(&cluster, random)?;
        let table = cluster.sh(0, "e2d keys log k --prefix --values")?;
        ensure!(table.contains(r"k\x1b[2J") && !table.replace('\n', "").contains(char::is_control));
        cluster.finish(&base_log_gate().allow("quarantined etcd data", "a restore quarantines the data"))
    }
}
