//! Backups that were deleted or overwritten in a versioned bucket come back by the printed commands alone (S2, S33).

use crate::fixture::Cluster;
use crate::lost_backups::allowing;
use crate::replicas::{put, set_key};
use anyhow::{Context as _, Result, ensure};
use e2d_aws::{AwsOptions, Bucket, S3Store};
use e2d_backup::store::{Condition, LIST_LIMIT, Prefix, Store as _};
use e2d_testkit::{EtcdVersion, LogGate, Proxy, ProxyAction, S3Server, Scratch, ServerKind, StoreServer, wait_for};
use serde_json::Value;
use std::any::Any;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

const URL: &str = "s3://store/prod/";
const WRITES: usize = 5;

/// One node with encrypted backups in a versioned bucket. Like a controller, it cannot delete a version.
struct Site {
    cluster: Cluster,
    proxy: Proxy,
    options: AwsOptions,
    server: Box<dyn Any>,
    scratch: Scratch,
}

#[derive(Clone, Copy)]
enum Accident {
    Deletion,
    Overwrite,
}

impl Site {
    fn on_moto(test: &str) -> Result<Self> {
        let scratch = Scratch::new(&format!("{test}-s3"))?;
        let server = S3Server::moto(&scratch)?;
        server.enable_versioning()?;
        Self::new(test, server.address(), server.environment().into(), (Box::new(server), scratch))
    }

    fn on_minio(test: &str) -> Result<Self> {
        let scratch = Scratch::new(&format!("{test}-s3"))?;
        let server = StoreServer::start(ServerKind::Minio, &scratch, None)?;
        server.enable_versioning()?;
        Self::new(test, server.address(), server.environment(), (Box::new(server), scratch))
    }

    fn new(
        test: &str,
        address: SocketAddr,
        variables: Vec<(&'static str, String)>,
        (server, scratch): (Box<dyn Any>, Scratch),
    ) -> Result<Self> {
        let (mut cluster, proxy) = (Cluster::new(test, EtcdVersion::V3_6, 1)?, Proxy::start(address, None)?);
        let variables = BTreeMap::from_iter(variables);
        let key = Some((variables["AWS_ACCESS_KEY_ID"].clone(), variables["AWS_SECRET_ACCESS_KEY"].as_str().into()));
        let options = AwsOptions { endpoint: Some(proxy.endpoint()), key, session: None };

        for (name, value) in &variables {
            cluster.set_env(name, value);
        }
        cluster.set_env("AWS_ENDPOINT_URL", &proxy.endpoint());
        cluster.set_store_url(URL);
        set_key(&mut cluster, "E2D_SNAPSHOT_KEY_FILE", "backups")?;

        let site = Self { cluster, proxy, options, server, scratch };
        site.deny(&["DELETE", "versionId"]);
        Ok(site)
    }

    /// Denies the requests whose method and URL have all these words.
    fn deny(&self, words: &'static [&str]) {
        self.proxy.set_handler(move |request| {
            let line = format!("{} {}", request.method(), request.uri());
            if words.iter().all(|word| line.contains(word)) { ProxyAction::Reject(403) } else { ProxyAction::Pass }
        });
    }

    /// Runs the node, writes keys, and loses its disk.
    fn write_and_stop(&mut self, flags: &[&str], prefix: &str) -> Result<()> {
        self.cluster.serve_with(&[&["--delta-interval=100ms"], flags].concat())?;
        for number in 0..WRITES {
            self.cluster.wait_backed_up(0, put(&self.cluster, &format!("{prefix}/{number}"), "paid")?)?;
        }
        self.cluster.stop(0)?;
        self.cluster.destroy(0)
    }

    /// Applies the accident to every object, with the node's permissions.
    fn suffer(&self, accident: Accident) -> Result<()> {
        self.suffer_in("", accident)
    }

    fn suffer_in(&self, prefix: &str, accident: Accident) -> Result<()> {
        let store = S3Store::new(Bucket::new(URL.trim_start_matches("s3://"))?, self.options.clone());

        // The server dates versions in whole seconds.
        std::thread::sleep(Duration::from_secs(1));
        tokio::runtime::Runtime::new()?.block_on(async {
            for entry in store.list(&Prefix::new(prefix)?, None, LIST_LIMIT).await?.entries {
                let version = store.get(&entry.key, usize::MAX >> 1).await?.context("no object")?.version;
                match accident {
                    Accident::Deletion => store.delete(&entry.key).await?,
                    Accident::Overwrite => drop(store.put(&entry.key, b"garbage", Condition::Matches(version)).await?),
                }
            }
            Ok(())
        })
    }

    /// Returns the command or the flags with which `e2d snapshot versions` says to recover.
    fn printed_step(&self) -> Result<String> {
        let report = self.cluster.sh(0, "e2d snapshot versions")?;
        Ok(report.lines().last().context("no report")?.trim().to_owned())
    }

    /// Starts the node, and returns the text in backticks of the line of advice that has this word.
    fn wait_for_advice(&mut self, word: &str) -> Result<String> {
        let advice = |status: &Value| {
            let lines = status["advice"].as_array()?.iter().filter_map(Value::as_str);
            lines.filter_map(|line| line.split('`').nth(1)).find(|text| text.contains(word)).map(str::to_owned)
        };

        self.cluster.start(0)?;
        self.cluster.wait_health(0, "unavailable: StoreEmptied")?;
        advice(&self.cluster.wait_status(0, "the advice", |status| advice(status).is_some())?).context("no advice")
    }

    fn count(&self, prefix: &str) -> Result<usize> {
        Ok(self.cluster.etcdctl(0, &["get", prefix, "--prefix", "--keys-only"])?.split_whitespace().count())
    }

    fn finish(self, allowed: &[&'static str]) -> Result<()> {
        self.cluster.finish(&allowing(allowed))?;
        drop(self.server);
        self.scratch.passed(&LogGate::new())
    }
}

mod moto {
    use super::*;

    #[test]
    fn an_empty_cluster_starts_in_an_emptied_bucket_only_once_that_is_confirmed() -> Result<()> {
        let mut site = Site::on_moto("afresh")?;
        site.write_and_stop(&[], "order")?;
        site.suffer(Accident::Deletion)?;

        let command = site.wait_for_advice("start-afresh")?;
        ensure!(site.cluster.sh(0, &format!("! {command} 2>&1"))?.contains("add --yes"));
        site.cluster.sh(0, &format!("{command} --yes"))?;

        site.cluster.wait_serving(0)?;
        assert_eq!(site.count("order/")?, 0);
        site.finish(&["StoreEmptied"])
    }

    /// S3.
    #[test]
    fn deltas_that_were_deleted_after_a_crash_are_missed_and_recovered() -> Result<()> {
        let mut site = Site::on_moto("last-deltas")?;
        site.cluster.serve_with(&["--delta-interval=100ms"])?;
        site.cluster.wait_first_snapshot(0)?;
        site.cluster.wait_backed_up(0, put(&site.cluster, "order/1", "paid")?)?;
        site.cluster.destroy(0)?;
        site.suffer_in("segments/", Accident::Deletion)?;

        site.cluster.start(0)?;
        site.cluster.wait_health(0, "unavailable: SnapshotDamaged")?;
        ensure!(site.cluster.status(0)?["advice"].to_string().contains("e2d snapshot versions"));
        site.cluster.destroy(0)?;

        let flags = site.printed_step()?;
        site.cluster.set_store_url("");
        site.cluster.serve_with(&flags.split(' ').collect::<Vec<_>>())?;
        assert_eq!(site.count("order/")?, 1);
        site.finish(&["SnapshotDamaged"])
    }

    #[test]
    fn a_running_node_reports_its_emptied_bucket_and_nothing_advises_a_rollback_once_it_has_healed() -> Result<()> {
        let mut site = Site::on_moto("refilled")?;
        site.cluster.serve_with(&["--delta-interval=100ms"])?;
        site.cluster.wait_first_snapshot(0)?;

        site.suffer(Accident::Deletion)?;
        wait_for(Duration::from_mins(1), "the warning", || -> Result<()> {
            ensure!(site.cluster.log(0)?.contains("the lineage object was deleted"));
            Ok(())
        })?;
        site.cluster.wait_backed_up(0, put(&site.cluster, "order/1", "paid")?)?;
        site.cluster.stop(0)?;

        let report = site.cluster.sh(0, "e2d snapshot versions")?;
        ensure!(report.contains("The store needs no recovery"), "{report}");
        site.finish(&["LineageMissing"])
    }

    #[test]
    fn an_emptied_bucket_names_the_command_and_the_key_that_recover_it() -> Result<()> {
        let mut site = Site::on_moto("emptied-hints")?;
        site.write_and_stop(&[], "order")?;
        site.suffer(Accident::Deletion)?;
        ensure!(site.cluster.sh(0, "! e2d keys list 2>&1")?.contains("e2d snapshot versions"));

        let flags = site.printed_step()?;
        set_key(&mut site.cluster, "E2D_SNAPSHOT_KEY_FILE", "other")?;
        site.cluster.start_with(0, &flags.split(' ').collect::<Vec<_>>())?;

        site.cluster.wait_status(0, "the key's flag", |status| status.to_string().contains("--snapshot-key-file"))?;
        site.finish(&["ImportFailed"])
    }

    #[test]
    fn a_released_policy_starts_a_cluster_and_doctor_names_the_missing_permission() -> Result<()> {
        let mut site = Site::on_moto("released-policy")?;
        site.deny(&["versions"]);
        site.cluster.start_all()?;
        site.cluster.wait_first_snapshot(0)?;

        let report = site.cluster.sh(0, "e2d doctor")?;

        ensure!(report.contains("s3:ListBucketVersions"), "{report}");
        site.finish(&[])
    }
}

mod slow {
    mod minio {
        use super::super::*;

        #[test]
        fn an_emptied_bucket_blocks_a_new_node_whose_advice_restores_every_write() -> Result<()> {
            let mut site = Site::on_minio("emptied")?;
            site.write_and_stop(&[], "first")?;
            site.suffer(Accident::Deletion)?;

            let first_flags = site.wait_for_advice("--restore-as-of")?;
            assert_eq!(first_flags, site.printed_step()?);
            site.cluster.stop(0)?;
            let first_flags: Vec<&str> = first_flags.split(' ').collect();
            site.write_and_stop(&first_flags, "second")?;

            // After a second accident, the flag that was left in place would discard the writes since the first.
            site.suffer(Accident::Deletion)?;
            site.cluster.start_with(0, &first_flags)?;
            site.cluster
                .wait_status(0, "the refusal", |status| status.to_string().contains("was emptied once more"))?;
            site.cluster.stop(0)?;

            site.cluster.serve_with(&site.printed_step()?.split(' ').collect::<Vec<_>>())?;
            assert_eq!((site.count("first/")?, site.count("second/")?), (WRITES, WRITES));
            site.finish(&["StoreEmptied", "ImportFailed"])
        }

        #[test]
        fn an_overwritten_bucket_is_read_as_it_was_and_restored_into_a_new_store() -> Result<()> {
            let mut site = Site::on_minio("overwritten")?;
            site.write_and_stop(&[], "order")?;
            site.suffer(Accident::Overwrite)?;
            ensure!(site.cluster.sh(0, "! e2d keys list 2>&1")?.contains("e2d snapshot versions"));

            let report: Value = serde_json::from_str(&site.cluster.sh(0, "e2d snapshot versions --output json")?)?;
            let time = report["recovery"]["time"].as_str().context("no time")?;
            site.deny(&["PUT"]);
            for command in [
                "keys get order/4",
                "snapshot list",
                "snapshot show",
                "snapshot export --with-deltas --to export.db",
                "restore --into restored --yes",
                "snapshot copy --to file://store --snapshot-replica-key-file backups.key",
            ] {
                site.cluster.sh(0, &format!("e2d {command} --as-of {time}"))?;
            }
            assert_eq!(site.cluster.sh(0, "e2d keys get order/4 --snapshot-url file://store")?.trim(), "paid");

            site.deny(&["DELETE", "versionId"]);
            let flags = site.printed_step()?;
            site.cluster.set_store_url("");
            site.cluster.serve_with(&flags.split(' ').collect::<Vec<_>>())?;
            assert_eq!(site.count("order/")?, WRITES);
            site.finish(&[])
        }

        #[test]
        fn the_backups_of_an_agent_are_exported_from_an_emptied_bucket() -> Result<()> {
            let mut site = Site::on_minio("emptied-agent")?;
            site.cluster.set_store_url("none");
            site.cluster.start_all()?;
            site.cluster.set_store_url(URL);

            let endpoint = format!("http://{}:2379", site.cluster.address(0));
            let script = format!(
                "export E2D_DATA_DIR=agent; unset E2D_HOST
        e2d agent --endpoints {endpoint} 2>agent.txt & agent=$!
        etcdctl --endpoints {endpoint} put order/1 paid
        for attempt in $(seq 300); do e2d keys get order/1 && break; sleep 0.2; done
        etcdctl --endpoints {endpoint} put order/2 paid
        kill $agent; wait $agent"
            );
            site.cluster.sh(0, &script)?;
            site.suffer(Accident::Deletion)?;

            site.cluster.sh(0, &site.printed_step()?)?;
            let status: Value =
                serde_json::from_str(&site.cluster.sh(0, "etcdutl snapshot status restored.db -w json")?)?;
            assert_eq!(status["revision"], 3);
            site.finish(&[])
        }
    }
}
