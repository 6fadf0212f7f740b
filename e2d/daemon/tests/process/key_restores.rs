//! `e2d keys restore` and the admin service that it writes through.

use crate::fixture::{Cluster, WAIT_TIMEOUT, base_log_gate};
use crate::key_history::{backed_up, client, columns, keys};
use crate::listeners::{admin_channel, get};
use anyhow::{Context as _, Result, ensure};
use e2d::admin::Target;
use e2d::proto::key_write::Operation;
use e2d::proto::keys_client::KeysClient;
use e2d::proto::{KeyAccess, KeyWrite, WriteKeysRequest};
use e2d_testkit::{EtcdVersion, PkiDir};
use etcd_client::{DeleteOptions, GetOptions, LockOptions, PutOptions, ResignOptions, Txn, TxnOp, WatchOptions};
use serde_json::{Value, json};
use tonic::{Code, Request};

fn start(test: &str) -> Result<Cluster> {
    let mut cluster = Cluster::new(test, EtcdVersion::V3_6, 1)?;
    cluster.serve_with(&["--delta-interval=100ms"])?;
    cluster.wait_first_snapshot(0)?;
    Ok(cluster)
}

/// Runs etcdctl commands, which are separated by semicolons.
fn change(cluster: &Cluster, commands: &str) -> Result<()> {
    commands.split(';').try_for_each(|command| cluster.etcdctl(0, &command.split(' ').collect::<Vec<_>>()).map(drop))
}

fn ensure_state(cluster: &Cluster, expected: &str) -> Result<()> {
    let found = cluster.etcdctl(0, &["get", "/", "--prefix"])?.replace('\n', " ");
    ensure!(found.trim() == expected, "{found}");
    Ok(())
}

fn command(output: &Value, field: &str) -> Result<String> {
    Ok(output[field].as_str().with_context(|| format!("no {field} in {output}"))?.into())
}

/// Returns how many reads etcd has been asked for, apart from those in transactions.
fn read_requests(cluster: &Cluster) -> Result<u64> {
    let (_, metrics) = get(cluster.address(0), "/metrics/etcd")?;
    let counter = metrics.lines().find(|line| line.starts_with(r#"grpc_server_started_total{grpc_method="Range","#));
    let (_, count) = counter.and_then(|line| line.rsplit_once(' ')).context("etcd has no counter of reads")?;
    Ok(count.parse()?)
}

async fn put_numbered_keys(cluster: &Cluster, numbers: impl Iterator<Item = u32>, value: &str) -> Result<()> {
    let mut client = client(cluster).await?;
    let puts: Vec<_> = numbers.map(|number| TxnOp::put(format!("/{number:04}"), value, None)).collect();
    for batch in puts.chunks(128) {
        client.txn(Txn::new().and_then(batch)).await?;
    }
    Ok(())
}

/// S8: only an explicit request writes, and it never overwrites a change made after its preview.
#[tokio::test(flavor = "multi_thread")]
async fn a_restore_applies_its_preview_and_can_be_undone() -> Result<()> {
    let cluster = start("keys-restore")?;
    change(&cluster, "put /changed old;put /deleted old;put /raced old;put /same old")?;
    change(&cluster, "put /added new;put /changed new;del /deleted;del /raced;put /same old")?;
    backed_up(&cluster).await?;
    let actions = columns(&keys(&cluster, "restore / --prefix --revision 5")?["keys"], "action");
    ensure!(actions == ["keep-added", "keep-changed", "create", "create"].map(|action| json!([action])), "{actions:?}");
    let next = command(&keys(&cluster, "restore / --prefix --revision 5 --overwrite --prune")?, "next")?;
    ensure!(keys(&cluster, "restore / --prefix --revision 5 --overwrite --dry-run")?["applied"] == false);
    ensure_state(&cluster, "/added new /changed new /same old")?;
    // The cluster is younger than this.
    cluster.assert_fails(0, 1, &["keys", "list", "--at", "10m"], &["HistoryUnavailable"])?;

    change(&cluster, "put /raced theirs;put /unseen theirs")?;
    let applied: Value = serde_json::from_str(&cluster.sh(0, &format!("! {next} --output json"))?)?;
    ensure!(columns(&applied["keys"], "key action")[3] == json!(["/raced", "conflict"]), "{applied}");
    ensure_state(&cluster, "/changed old /deleted old /raced theirs /same old /unseen theirs")?;

    change(&cluster, "put /same theirs")?;
    cluster.sh(0, &format!("{} --yes", command(&applied, "undo")?))?;
    ensure_state(&cluster, "/added new /changed new /raced theirs /same theirs /unseen theirs")?;

    change(&cluster, "del / --prefix;put /a old;put /registry/a old;del / --prefix")?;
    let revision = format!("--revision={}", backed_up(&cluster).await? - 1);
    let restore = ["keys", "restore", "", "--prefix", &revision, "--yes", "--force"];
    cluster.assert_fails(0, 1, &restore[..6], &["KeyRestoreRefused", "--force"])?;
    ensure_state(&cluster, "")?;
    cluster.run_ok(0, &restore)?;
    ensure_state(&cluster, "/a old /registry/a old")?;
    cluster.finish(&base_log_gate())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_repeated_restore_finds_its_conflicts_without_a_request_for_each_key() -> Result<()> {
    let cluster = start("keys-repeated")?;
    put_numbered_keys(&cluster, 0..2000, "old").await?;
    let revision = backed_up(&cluster).await?;

    // The keys to restore are adjacent at first, then alternate with others, and are finally far apart.
    let damaged = (0..500).chain((500..1500).step_by(2)).chain((1500..2000).step_by(100));
    put_numbered_keys(&cluster, damaged, "new").await?;
    change(&cluster, "put /0100-added new;put /1850-added new;put /last new")?;
    let preview = keys(&cluster, &format!("restore / --prefix --revision {revision} --overwrite --prune"))?;
    let next = command(&preview, "next")?;
    cluster.sh(0, &next)?;

    change(&cluster, "put /0000 theirs;del /0700;put /1850-added theirs;put /1900 theirs")?;
    let reads_before = read_requests(&cluster)?;
    let repeated: Value = serde_json::from_str(&cluster.sh(0, &format!("! {next} --output json"))?)?;
    let reads = read_requests(&cluster)? - reads_before;

    let rows = repeated["keys"].as_array().context("no keys")?;
    let conflicts: Vec<_> = rows.iter().filter(|row| row["action"] == "conflict").map(|row| &row["key"]).collect();
    ensure!(conflicts == ["/0000", "/0700", "/1850-added", "/1900"], "{conflicts:?}");
    ensure!(reads < 200, "{reads} reads for {} keys", rows.len());
    cluster.finish(&base_log_gate())
}

#[tokio::test(flavor = "multi_thread")]
async fn live_leases_are_kept_and_expired_ones_reported() -> Result<()> {
    let cluster = start("keys-leases")?;
    let (mut client, mut leases) = (client(&cluster).await?, Vec::new());
    // The printed commands must survive a leading dash, a quote and a binary byte.
    let names: [&[u8]; 2] = [b"-'\0alive", b"-'\0expired"];
    for key in names {
        let lease = client.lease_grant(3600, None).await?.id();
        client.put(key, "made-up secret", Some(PutOptions::new().with_lease(lease))).await?;
        leases.push(lease);
    }
    client.delete(names[0], None).await?;
    client.lease_revoke(leases[1]).await?;
    backed_up(&cluster).await?;
    for (flag, planned, expected) in [
        ("", json!([["create", false], ["lease-expired", true]]), vec![leases[0]]),
        ("--drop-expired-leases", json!([["create", true]]), vec![leases[0], 0]),
    ] {
        let preview = keys(&cluster, &format!(r"restore '\x2d\x27\x00' --escaped --prefix --revision 3 {flag}"))?;
        ensure!(json!(columns(&preview["keys"], "action lease_expired")) == planned, "{preview}");
        let output = cluster.sh(0, &format!("{} 2>&1", command(&preview, "next")?))?;
        ensure!(!(output + &cluster.log(0)?).contains("made-up secret"));
        let restored = client.get("-", Some(GetOptions::new().with_prefix())).await?;
        ensure!(restored.kvs().iter().map(etcd_client::KeyValue::lease).eq(expected));
    }
    cluster.finish(&base_log_gate())
}

#[tokio::test(flavor = "multi_thread")]
async fn released_locks_and_resigned_elections_stay_deleted() -> Result<()> {
    let cluster = start("keys-locks")?;
    let mut client = client(&cluster).await?;
    let lease = client.lease_grant(3600, None).await?.id();
    let mut election = client.campaign("/election", "me", lease).await?;
    let lock = client.lock("/lock", Some(LockOptions::new().with_lease(lease))).await?;
    client.put("/service", "up", Some(PutOptions::new().with_lease(lease))).await?;
    let restore = format!("restore / --prefix --revision {}", backed_up(&cluster).await?);

    client.resign(Some(ResignOptions::new().with_leader(election.take_leader().context("no leader")?))).await?;
    client.unlock(lock.key()).await?;
    client.delete("/service", None).await?;

    let applied = keys(&cluster, &format!("{restore} --yes"))?;
    assert_eq!(json!(columns(&applied["keys"], "action")), json!([["lock-released"], ["lock-released"], ["create"]]));
    ensure_state(&cluster, "/service up")?;
    ensure!(cluster.sh(0, &format!("e2d keys {restore}"))?.contains("--include-locks"));

    let preview = keys(&cluster, &format!("{restore} --include-locks"))?;
    cluster.sh(0, &command(&preview, "next")?)?;
    assert_eq!(client.get(lock.key(), None).await?.count(), 1);

    // Without its lease, a lock would be held forever.
    client.lease_revoke(lease).await?;
    keys(&cluster, &format!("{restore} --drop-expired-leases --yes"))?;
    ensure_state(&cluster, "/service up")?;
    cluster.finish(&base_log_gate())
}

/// S8 S18: a write needs the operator role, a direct call, the current etcd cluster and an open client port.
#[tokio::test(flavor = "multi_thread")]
async fn only_an_operator_writes_keys_and_never_through_the_relay() -> Result<()> {
    let mut cluster = Cluster::new("keys-roles", EtcdVersion::V3_6, 1)?;
    let (pki, address) = (PkiDir::new(&cluster.path("pki"))?, cluster.address(0));
    ["read", "operate"].into_iter().try_for_each(|role| pki.issue_certs(role, address, role).map(drop))?;
    cluster.serve_with(&pki.tls_flags("operate"))?;
    let id = command(&cluster.wait_first_snapshot(0)?["lineage"], "cluster")?;
    let put = |key: &str, id: &str| WriteKeysRequest {
        access: Some(KeyAccess { cluster: id.into(), ..KeyAccess::default() }),
        writes: vec![KeyWrite { operation: Operation::Put.into(), key: key.into(), ..KeyWrite::default() }],
    };
    let send = async |role, request| {
        let reply = KeysClient::new(admin_channel(&pki, role, &pki, address).await?).write(request).await;
        anyhow::Ok(reply.map(|reply| reply.into_inner().conflicts).map_err(|status| status.code()))
    };
    assert_eq!(send("read", Request::new(put("a", &id))).await?, Err(Code::PermissionDenied));
    assert_eq!(send("operate", Target::Leader.request(put("a", &id))).await?, Err(Code::InvalidArgument));
    assert_eq!(send("operate", Request::new(put("/_e2d/a", &id))).await?, Err(Code::InvalidArgument));
    assert_eq!(send("operate", Request::new(put("a", "1"))).await?, Err(Code::FailedPrecondition));
    assert_eq!(send("operate", Request::new(put("a", &id))).await?, Ok(vec![]));
    assert_eq!(send("operate", Request::new(put("a", &id))).await?, Ok(vec![0]));
    cluster.run_ok(0, &["pause", "--yes"])?;
    assert_eq!(send("operate", Request::new(put("b", &id))).await?, Err(Code::Unavailable));
    cluster.finish(&base_log_gate())
}

mod slow {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    async fn a_killed_restore_of_50_000_keys_completes_when_run_again() -> Result<()> {
        let cluster = start("keys-killed")?;
        let mut client = client(&cluster).await?;
        // The last values are too large for one page of the comparison.
        let value = |number: i32| number.to_string().repeat(if number < 49_980 { 1 } else { 200_000 });
        let numbers: Vec<i32> = (0..50_000).collect();
        for batch in numbers[..49_980].chunks(128).chain(numbers[49_980..].chunks(1)) {
            let puts: Vec<_> =
                batch.iter().map(|number| TxnOp::put(format!("/{number:05}"), value(*number), None)).collect();
            client.txn(Txn::new().and_then(puts)).await?;
        }
        let revision = backed_up(&cluster).await?;
        client.delete("/", Some(DeleteOptions::new().with_prefix())).await?;
        let preview = format!("restore / --prefix --revision {revision}");
        let next = command(&keys(&cluster, &preview)?, "next")?;

        let mut watch = client.watch("/20000", Some(WatchOptions::new().with_start_revision(revision + 2))).await?;
        let mut first = cluster.spawn(0, &next.split(' ').skip(1).collect::<Vec<_>>())?;
        while tokio::time::timeout(WAIT_TIMEOUT, watch.message())
            .await??
            .context("the watch ended")?
            .events()
            .is_empty()
        {}
        first.kill()?;
        ensure!(client.get("/49999", None).await?.count() == 0, "the restore finished before it was killed");

        cluster.sh(0, &next)?;
        let restored = client
            .kv_client()
            .max_decoding_message_size(usize::MAX)
            .get("/", Some(GetOptions::new().with_prefix()))
            .await?;
        let expected = numbers.into_iter().map(|number| (1, value(number).into_bytes()));
        ensure!(restored.kvs().iter().map(|put| (put.version(), put.value().to_vec())).eq(expected));
        ensure!(keys(&cluster, &preview)?["keys"] == json!([]));
        cluster.finish(&base_log_gate())
    }
}
