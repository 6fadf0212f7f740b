//! Changes to etcd's users, roles and auth setting, which only a snapshot backs up.

mod slow {
    use anyhow::{Result, ensure};
    use e2d_testkit::{EtcdVersion, LogGate};
    use e2d_tests_etcd::{PlainCluster, Setup};

    /// Runs etcdctl, and waits until the agent is healthy with exactly `snapshots` snapshots.
    fn change(cluster: &PlainCluster, command: &str, snapshots: u64) -> Result<()> {
        cluster.etcdctl(&command.split(' ').collect::<Vec<_>>())?;
        cluster.wait_for_status(1, &format!("a snapshot after `{command}`"), |status| {
            status["store"]["verified"] == snapshots && status["health"]["state"] == "healthy"
        })?;
        Ok(())
    }

    /// S25
    #[test]
    fn new_role_degrades_the_writer_until_a_snapshot_has_it() -> Result<()> {
        let mut cluster = Setup::new("agent_roles", 1).plain()?;
        cluster.enable_auth("hunter2")?;
        cluster.start_agent(1, &[])?;
        cluster.wait_healthy(1)?;

        // Without its scratch directory, the writer cannot verify a snapshot.
        fs_err::rename(cluster.agent_dir(1), cluster.agent_dir(2))?;
        cluster.etcdctl(&["role", "add", "reader"])?;
        cluster
            .wait_for_status(2, "the change to be reported", |status| status["health"]["reason"] == "BackupPending")?;

        fs_err::rename(cluster.agent_dir(2), cluster.agent_dir(1))?;
        let status = cluster.wait_healthy(1)?;
        ensure!(status["store"]["verified"] == 2, "{status}");

        let why = "the test moves the data directory";
        cluster.finish(&LogGate::new().allow("action failed", why).allow("LocalWriteFailed", why))
    }

    /// etcd accepts this agent's reads without a token, whether or not authentication is enabled.
    #[test]
    fn auth_enable_and_disable_trigger_snapshots_with_a_certificate_login() -> Result<()> {
        for version in EtcdVersion::covered()? {
            let mut cluster = Setup::new("agent_cert_auth", 1).version(version).with_tls().plain()?;
            cluster.start_members(&["--client-cert-auth"])?;
            for user in ["root", "etcd client"] {
                cluster.etcdctl(&["user", "add", &format!("{user}:hunter2")])?;
                cluster.etcdctl(&["user", "grant-role", user, "root"])?;
            }
            cluster.start_agent(1, &[])?;
            cluster.wait_healthy(1)?;

            change(&cluster, "auth enable", 2)?;
            change(&cluster, "auth disable", 3)?;
            cluster.finish(&LogGate::new())?;
        }
        Ok(())
    }
}
