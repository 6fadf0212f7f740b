//! The Prometheus configuration, alert rules and Grafana dashboard in `deploy/`.

mod prometheus;

use anyhow::{Context as _, Result, ensure};
use e2d_testkit::repository_path;

fn read(path: &str) -> Result<String> {
    Ok(fs_err::read_to_string(repository_path(path))?)
}

mod slow {
    use super::prometheus::{Prometheus, promtool};
    use super::{read, repository_path};
    use anyhow::{Context as _, Result, ensure};
    use e2d_tests_etcd::Setup;
    use serde_json::Value;

    #[test]
    fn promtool_accepts_the_rules_and_the_agent_configuration() -> Result<()> {
        promtool(&["test", "rules", repository_path("deploy/prometheus/e2d.rules.test.yml").as_str()])?;
        promtool(&["check", "config", "--agent", repository_path("deploy/prometheus/agent.yml").as_str()])
    }

    #[test]
    fn prometheus_fills_the_dashboard_and_alerts_on_a_killed_member() -> Result<()> {
        let mut cluster =
            Setup::new("monitoring", 3).with_tls().health_check_timeout("5m").snapshot_interval("1h").build()?;
        for n in cluster.all() {
            let address = format!("{}:7982", cluster.network().node(n).address());
            cluster.set_flags(n, &["--metrics-addr", &address, "--drill-interval", "10s"]);
        }
        cluster.start_all()?;
        let prometheus = Prometheus::start(&cluster, &repository_path("deploy/prometheus"))?;
        cluster.wait_healthy("after bootstrap")?;
        prometheus.wait_for("sum(up) == 6 and sum(e2d_ready) == 3")?;
        // The latency histograms need a write after the first scrape.
        prometheus.wait_for("e2d_backup_lag_seconds == 0")?;
        cluster.wait_serving("while Prometheus scrapes it")?;
        for query in dashboard_queries()? {
            prometheus.wait_for(&query)?;
        }
        // promtool's input is synthetic, so check the names that the rules use against real series.
        for selector in rule_selectors(&read("deploy/prometheus/e2d.rules.yml")?) {
            prometheus.wait_for(selector)?;
        }
        prometheus.wait_for("absent(ALERTS)")?;

        let leader = cluster.leader()?;
        cluster.power_off(leader)?;
        let address = cluster.network().node(leader).address();
        prometheus.wait_for(r#"ALERTS{alertname="E2dMemberDown",alertstate="firing",cluster="test"}"#)?;
        prometheus.wait_for(r#"ALERTS{alertname="E2dQuorumAtRisk"}"#)?;
        prometheus.wait_for(&format!(r#"ALERTS{{alertname="E2dScrapeFailed",instance="{address}:7982"}}"#))?;
        prometheus.wait_for(r#"absent(ALERTS{alertname="E2dClusterUnavailable"})"#)?;
        drop(prometheus);
        cluster.finish(&crate::log_gate())
    }

    /// Returns the query of every panel, with Grafana's variables expanded.
    fn dashboard_queries() -> Result<Vec<String>> {
        let text = read("deploy/grafana/e2d.json")?.replace("$cluster", "test").replace("$__rate_interval", "5m");
        let dashboard: Value = serde_json::from_str(&text)?;
        let mut queries = Vec::new();
        for panel in dashboard["panels"].as_array().context("the dashboard has no panels")? {
            for target in panel["targets"].as_array().context("a panel has no targets")? {
                queries.push(target["expr"].as_str().context("a target has no query")?.to_owned());
            }
        }
        ensure!(!queries.is_empty(), "the dashboard has no queries");
        Ok(queries)
    }

    /// Returns the selectors of e2d metrics, except for the quota forecast, which a new cluster does not report.
    fn rule_selectors(rules: &str) -> impl Iterator<Item = &str> {
        // The agent's tests check the names in its group.
        let supervisor_rules = rules.split("- name: e2d-agent").next().unwrap_or_default();
        let tokens = supervisor_rules.split([' ', '\n', '(', ')', '[']);
        tokens.filter(|token| token.starts_with("e2d_") && *token != "e2d_database_full_seconds")
    }
}

mod smoke {
    use super::*;

    #[test]
    fn every_alert_has_a_runbook_a_test_and_documentation() -> Result<()> {
        let rules = read("deploy/prometheus/e2d.rules.yml")?;
        let alerts: Vec<&str> = rules.split("- alert: ").skip(1).collect();
        ensure!(!alerts.is_empty(), "no alerts found");
        for alert in alerts {
            let name = alert.lines().next().context("an alert has no name")?;
            let link = alert.lines().find_map(|line| line.trim().strip_prefix("runbook_url: "));
            let link = link.with_context(|| format!("{name} has no runbook_url"))?;
            let (page, anchor) = link.split_once('#').unwrap_or((link, ""));
            let page = read(page)?.to_lowercase().replace(' ', "-");
            ensure!(anchor.is_empty() || page.contains(&format!("#-{anchor}\n")), "{name}: no heading for {link}");
            for file in ["deploy/prometheus/e2d.rules.test.yml", "docs/e2d/monitoring.md"] {
                ensure!(read(file)?.contains(name), "{name} is missing from {file}");
            }
        }
        Ok(())
    }
}
