//! `e2d ui`, `e2d report` and `e2d why` on a three-node cluster, with headless Chromium as the browser.

mod slow {
    use anyhow::{Context as _, Result, ensure};
    use e2d_testkit::{EtcdVersion, Parts, Process, capture, wait_for};
    use e2d_tests_etcd::{Cluster, Setup, WAIT_TIMEOUT};
    use serde_json::Value;
    use std::process::Command;

    const URL: &str = "http://127.0.0.1:7987/";
    const HTML_NAME: &str = "<script>alert(1)</script><i>x";
    const ESCAPED_NAME: &str = ">&lt;script&gt;alert(1)&lt;/script&gt;&lt;i&gt;x</th>";
    const SECRET: &str = "planted7f3a9c41d2e8";

    #[test]
    fn status_page_follows_a_cluster_through_an_outage() -> Result<()> {
        let mut cluster =
            Setup::new("status_page", 3).with_tls().health_check_timeout("5m").snapshot_interval("1h").build()?;
        let key = cluster.dir().join("backup.key");
        for n in cluster.all() {
            cluster.set_flags(n, &["--name", &format!("etcd-{n}"), "--snapshot-key-file", key.as_str()]);
        }
        cluster.start_all()?;
        wait_for(WAIT_TIMEOUT, "a backup lag of 0 before the first write", || -> Result<()> {
            let status = cluster.status(cluster.leader()?)?;
            ensure!(status["revision"] == 1 && status["store"]["lag_seconds"] == 0.0, "{status}");
            Ok(())
        })?;
        let ui = Process::spawn("ui", &mut e2d(&cluster, &["ui"])?, &cluster.dir().join("ui.out"))?;
        cluster.wait_healthy("after bootstrap")?;
        cluster.etcdctl(&["put", SECRET, SECRET])?;
        wait_for(WAIT_TIMEOUT, "node 1 to be a follower", || cluster.run_e2d(1, &["step-down"]))?;
        wait_for_page(&cluster, URL, &["Healthy</h1>", "3 of 3", "every write is backed up", "earliest"])?;
        why_covers_every_node(&cluster)?;

        cluster.run_e2d(2, &["hold", "--for", "1h", "--reason", &format!("rotating password={SECRET}")])?;
        let learner = add_member_with_html_name(&cluster)?;
        report_has_no_secrets(&cluster)?;
        drop(learner);

        // Node 2 stays in gossip, but its etcd is cut off.
        cluster.power_off(3)?;
        cluster.network().cut_port(1, 2, 2380)?;
        let page =
            wait_for_page(&cluster, URL, &["Unavailable <small>", "<b>Next</b>", "Missing: etcd-3", "earliest"])?;
        let (_, timeline) = page.split_once("id=\"timeline\"").context("no timeline")?;
        ensure!(timeline.contains(">etcd-2</th>"), "{timeline}");
        wait_for_page(&cluster, URL, &[">ongoing for ", "<b>QuorumLost</b> linearizable"])?;
        why_reports(&cluster, "etcd-3: PeerUnreachable")?;

        cluster.set_e2d_binary(3, Some(Parts::locate()?.released_e2d()?));
        cluster.start(3)?;
        why_reports(&cluster, "etcd-3: PeerTooOld")?;

        cluster.all().try_for_each(|n| cluster.ensure_off(n))?;
        wait_for_page(&cluster, URL, &["<small>DaemonDown", "earliest", "Missing: https://", "class=\"event\""])?;
        why_reports(&cluster, "DaemonDown")?;
        drop(ui);
        cluster.finish(&crate::log_gate())
    }

    /// Builds an e2d command that runs on node 1.
    fn e2d(cluster: &Cluster, arguments: &[&str]) -> Result<Command> {
        let mut command = cluster.network().node(1).command(Parts::e2d()?);
        command.args(arguments).args(["--data-dir", cluster.data_dir(1).as_str()]);
        command.env("E2D_SNAPSHOT_URL", format!("file://{}/store/", cluster.dir()));
        command.env("E2D_SNAPSHOT_KEY_FILE", cluster.dir().join("backup.key"));
        command.env("AWS_SECRET_ACCESS_KEY", SECRET);
        Ok(command)
    }

    /// Waits until the DOM has all `expected` strings. Chromium runs in node 1's namespace, which has no route out.
    fn wait_for_page(cluster: &Cluster, url: &str, expected: &[&str]) -> Result<String> {
        wait_for(WAIT_TIMEOUT, &format!("{expected:?} at {url}"), || -> Result<String> {
            let mut chromium = cluster.network().node(1).command("timeout");
            chromium.args(["60", "chromium", "--headless", "--no-sandbox", "--disable-gpu", "--no-proxy-server"]);
            chromium.args(["--enable-logging=stderr", "--dump-dom", url]).env("HOME", cluster.dir().join("browser"));
            let [dom, console] = capture(&mut chromium)?;
            ensure!(!console.contains("Content Security Policy"), "{console}");
            ensure!(!dom.contains("<script") && expected.iter().all(|text| dom.contains(text)), "{dom}");
            Ok(dom)
        })
    }

    fn why_covers_every_node(cluster: &Cluster) -> Result<()> {
        let json = |scope: &[&str]| -> Result<Vec<Value>> {
            Ok(serde_json::from_str(&cluster.run_e2d(1, &[&["why", "--last", "999", "-o", "json"], scope].concat())?)?)
        };
        let (local, all, table) = (json(&[])?, json(&["--cluster"])?, cluster.run_e2d(1, &["why", "--last", "999"])?);
        for name in ["etcd-1", "etcd-2", "etcd-3"] {
            ensure!(
                table.contains(&format!("Z  {name}  ")) && all.iter().any(|entry| entry["name"] == name),
                "{table}"
            );
        }
        ensure!(all.iter().all(|entry| entry["decision"] != "note"), "{all:?}");

        let is_local = |entry: &Value| all.iter().any(|other| other["at"] == entry["at"] && other["name"] == "etcd-1");
        ensure!(!local.is_empty() && local.iter().all(is_local), "{local:?}");
        Ok(())
    }

    fn why_reports(cluster: &Cluster, gap: &str) -> Result<()> {
        wait_for(WAIT_TIMEOUT, gap, || -> Result<()> {
            let [table, notes] = capture(&mut e2d(cluster, &["why"])?)?;
            ensure!(table.lines().count() > 1 && notes.contains(gap), "{table}{notes}");
            Ok(())
        })
    }

    /// Adds a learner whose name is HTML. e2d rejects such a name, so the learner is a plain etcd. The hold keeps e2d
    /// from removing it.
    fn add_member_with_html_name(cluster: &Cluster) -> Result<Process> {
        let node = cluster.network().node(1);
        let url = format!("https://{}:2390", node.address());
        let add = || cluster.etcdctl(&["member", "add", HTML_NAME, "--learner", "--peer-urls", &url]);
        let settings = wait_for(WAIT_TIMEOUT, "a learner to be added", add)?;
        let settings = settings.lines().filter_map(|line| line.split_once('='));
        let mut etcd = node.command(Parts::locate()?.etcd(EtcdVersion::DEFAULT)?.join("etcd"));
        etcd.current_dir(cluster.dir()).envs(settings.map(|(name, value)| (name, value.trim_matches('"'))));
        etcd.args(["--data-dir=learner", "--listen-peer-urls", &url, "--peer-trusted-ca-file=pki/ca.crt"]);
        etcd.args(["--peer-cert-file=pki/n1/peer.crt", "--peer-key-file=pki/n1/peer.key"]);
        etcd.args(["--listen-client-urls=http://127.0.0.1:2389", "--advertise-client-urls=http://127.0.0.1:2389"]);
        let process = Process::spawn("learner", &mut etcd, &cluster.dir().join("learner.out"))?;
        wait_for_page(cluster, URL, &[ESCAPED_NAME, "HoldActive"])?;
        Ok(process)
    }

    fn report_has_no_secrets(cluster: &Cluster) -> Result<()> {
        let file = cluster.dir().join("report.html");
        capture(&mut e2d(cluster, &["report", file.as_str()])?)?;
        let dom = wait_for_page(cluster, &format!("file://{file}"), &[ESCAPED_NAME, "rotating password=[redacted]"])?;
        ensure!(!dom.contains(SECRET) && !dom.contains("href=") && !dom.contains("src="), "{dom}");
        for key in ["backup.key", "pki/ca.key", "pki/n1/peer.key", "pki/n1/server.key"] {
            let bytes = fs_err::read(cluster.dir().join(key))?;
            let text = String::from_utf8_lossy(&bytes);
            ensure!(!dom.contains(text.lines().max_by_key(|line| line.len()).context("empty key")?), "{key} leaked");
        }
        let again =
            capture(&mut e2d(cluster, &["report", file.as_str()])?).err().context("the report was overwritten")?;
        ensure!(again.to_string().contains("DestinationExists"), "{again}");
        Ok(())
    }
}
