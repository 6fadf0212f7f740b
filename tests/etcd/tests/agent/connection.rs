//! The agent's settings, credentials and connection errors, and writes through its socket.

use anyhow::{Result, ensure};
use e2d_testkit::{EtcdVersion, LogGate, PkiDir, capture, wait_for_text};
use e2d_tests_etcd::{PlainCluster, Setup, WAIT_TIMEOUT};

/// Starts agent 1 with the store, and with no other connection settings than `flags`.
fn start(cluster: &mut PlainCluster, flags: &str) -> Result<()> {
    let mut agent = cluster.bare_agent_command(1)?;
    cluster.spawn_agent(1, agent.args(cluster.store_flags()).args(flags.split_whitespace()))
}

/// Checks that an agent exits with 78, and names the reason code and the cause.
fn assert_refused(cluster: &mut PlainCluster, flags: &str, code: &str, cause: &str) -> Result<()> {
    start(cluster, flags)?;
    let exit = cluster.agent(1)?.wait(WAIT_TIMEOUT)?;
    let log = take_log(cluster)?;

    let names_cause = log.contains(&format!("error: {code}: ")) && log.contains(cause);
    ensure!(exit.code() == Some(78) && names_cause, "{flags}: {exit}\n{log}");
    ensure!(!log.contains("hunter"), "a password leaked: {log}");
    Ok(())
}

fn take_log(cluster: &mut PlainCluster) -> Result<String> {
    cluster.kill_agent(1);
    let log = cluster.agent_log(1)?;
    fs_err::write(cluster.base.dir().join("agent1.log"), "")?;
    Ok(log)
}

#[test]
fn data_directory_of_etcd_or_the_supervisor_is_refused() -> Result<()> {
    let cluster = Setup::new("agent_data_dir", 1).plain()?;
    let etcd = cluster.base.data_dir(1);
    let link = cluster.base.dir().join("link");
    std::os::unix::fs::symlink(etcd.join("member"), &link)?;

    let supervisor = cluster.base.dir().join("supervisor");
    fs_err::create_dir_all(supervisor.join("e2d"))?;
    fs_err::write(supervisor.join("e2d/identity"), "")?;

    for dir in [etcd, &link.join("new"), &supervisor] {
        let mut agent = cluster.e2d_command(1)?;
        agent.args(["agent", "--endpoints", &cluster.endpoint(1), "--data-dir", dir.as_str()]);
        let output = agent.args(cluster.store_flags()).output()?;

        assert_eq!(output.status.code(), Some(78), "{output:?}");
        assert!(String::from_utf8(output.stderr)?.contains("DataDirWrongOwner"));
        assert!(!dir.join("e2d/lock").exists());
    }
    cluster.finish(&LogGate::new())
}

mod slow {
    use super::*;
    use std::os::unix::fs::PermissionsExt as _;
    use std::time::Duration;

    #[test]
    fn tls_errors_name_the_cause() -> Result<()> {
        let mut cluster = Setup::new("agent_tls_errors", 1).with_tls().plain()?;
        cluster.start_members(&["--listen-client-urls=https://0.0.0.0:2379"])?;
        let other = PkiDir::new(&cluster.base.dir().join("other"))?;
        other.issue_certs("n1", "10.77.0.1", "none")?;

        let url = cluster.endpoint(1);
        let ca = cluster.pki()?.file("ca.crt");
        let ours = cluster.pki()?.file("n1/client");
        let theirs = other.file("n1/client");
        for (flags, cause) in [
            (format!("{url} --cacert {}", other.file("ca.crt")), "other/ca.crt did not sign"),
            (url.clone(), "--cacert is not set"),
            (format!("{url} --cacert missing.crt"), "cannot read the CA certificate missing.crt"),
            (format!("{url} --cacert {ca}"), "--cert is not set"),
            (format!("{url} --cacert {ca} --cert {theirs}.crt --key {theirs}.key"), "does not trust the issuer"),
            (format!("{url} --cacert {ca} --cert {ours}.crt --key {theirs}.key"), "with the key"),
            (format!("127.0.0.9 --cacert {ca}"), "not valid for name"),
        ] {
            assert_refused(&mut cluster, &format!("--endpoints {flags}"), "SourceTlsFailed", cause)?;
        }

        start(&mut cluster, "--endpoints http://localhost")?;
        wait_for_text(WAIT_TIMEOUT, "use https://", || cluster.agent_log(1))?;
        take_log(&mut cluster)?;
        cluster.finish(&LogGate::new())
    }

    #[test]
    fn wrong_endpoints_name_the_cause() -> Result<()> {
        let mut cluster = Setup::new("agent_endpoints", 1).spares(1).plain()?;
        let second =
            ["--name=b", "--initial-cluster=b=http://10.77.0.2:2380", "--listen-metrics-urls=http://10.77.0.2:2381"];
        cluster.start_member(2, &second)?;
        cluster.etcdctl_on(2, &["get", "health"])?;

        assert_refused(&mut cluster, "--endpoints 10.77.0.1,10.77.0.2", "SourceClustersDiffer", "10.77.0.2:2379")?;
        assert_refused(&mut cluster, "--endpoints 10.77.0.2:2381", "SourceUnsupported", "not an etcd client URL")?;

        for (endpoint, cause) in [("10.77.0.1:1", "Connection refused"), ("https://10.77.0.1", "use http://")] {
            start(&mut cluster, &format!("--endpoints {endpoint}"))?;
            wait_for_text(WAIT_TIMEOUT, cause, || cluster.agent_log(1))?;
            take_log(&mut cluster)?;
        }
        cluster.finish(&LogGate::new())
    }

    #[test]
    fn wrong_password_or_role_is_named_on_every_version() -> Result<()> {
        for version in EtcdVersion::covered()? {
            let mut cluster = Setup::new("agent_auth_errors", 1).version(version).plain()?;
            cluster.etcdctl(&["user", "add", "nobody:hunter1"])?;
            cluster.etcdctl(&["user", "add", "reader:hunter1"])?;
            cluster.etcdctl(&["role", "add", "reader"])?;
            cluster.etcdctl(&["role", "grant-permission", "reader", "read", "", "--prefix"])?;
            cluster.etcdctl(&["user", "grant-role", "reader", "reader"])?;
            cluster.enable_auth("hunter2")?;

            for (flags, code, cause) in [
                ("", "SourceAuthFailed", "--user is not set"),
                ("--user root:hunter1", "SourceAuthFailed", "invalid user ID or password"),
                ("--user root --password-file ./missing", "SourceAuthFailed", "--password-file ./missing"),
                ("--user root --password-file hunter2", "SourceAuthFailed", "--password-file <hidden"),
                ("--user nobody:hunter1", "SourcePermissionDenied", "root role"),
                ("--user reader --password hunter1", "SourcePermissionDenied", "root role"),
            ] {
                assert_refused(&mut cluster, &format!("--endpoints 10.77.0.1 {flags}"), code, cause)?;
            }
            cluster.finish(&LogGate::new())?;
        }
        Ok(())
    }

    #[test]
    fn expired_token_and_changed_password_need_no_reconnect() -> Result<()> {
        let mut cluster = Setup::new("agent_tokens", 1).plain()?;
        let secret = cluster.base.dir().join("jwt");
        fs_err::write(&secret, "0123456789abcdef0123456789abcdef")?;
        let tokens = format!("--auth-token=jwt,priv-key={secret},sign-method=HS256,ttl=2s");
        cluster.start_members(&[&tokens, "--listen-client-urls=http://0.0.0.0:2379"])?;
        cluster.etcdctl(&["user", "add", "agent:hunter1"])?;
        cluster.enable_auth("root")?;
        cluster.etcdctl(&["user", "grant-role", "agent", "root"])?;

        let file = cluster.base.dir().join("password");
        fs_err::write(&file, "hunter1\n")?;
        fs_err::set_permissions(&file, std::fs::Permissions::from_mode(0o600))?;
        start(&mut cluster, &format!("--endpoints localhost --user agent --password-file {file}"))?;
        cluster.wait_healthy(1)?;

        crate::oracle::request(&cluster, &cluster.endpoint(1), async |_| {
            let root = etcd_client::ConnectOptions::new().with_user("root", "root");
            let mut client = etcd_client::Client::connect(["10.77.0.1:2379"], Some(root)).await?;
            Ok(client.user_change_password("agent", "hunter2").await?)
        })?;
        fs_err::write(&file, "hunter2\n")?;

        // Several tokens expire meanwhile.
        std::thread::sleep(Duration::from_secs(7));
        cluster.put("key", "later")?;
        cluster.wait_for_backup_of("key", "later")?;
        cluster.via_agent(1, &["snapshot", "save"])?;
        cluster.finish(&LogGate::new())
    }

    #[test]
    fn kubeadm_certificates_are_found_and_reloaded() -> Result<()> {
        let mut cluster = Setup::new("agent_reload", 1).with_tls().plain()?;
        let pki = cluster.pki()?.0.clone();
        let dir = cluster.base.dir().join("kubernetes");
        fs_err::create_dir_all(dir.join("manifests"))?;
        fs_err::create_dir_all(dir.join("pki/etcd"))?;
        fs_err::write(dir.join("manifests/etcd.yaml"), "    - --advertise-client-urls=https://10.77.0.1:2379\n")?;
        let install = || {
            fs_err::copy(pki.join("ca.crt"), dir.join("pki/etcd/ca.crt"))?;
            fs_err::copy(pki.join("n1/client.crt"), dir.join("pki/etcd/healthcheck-client.crt"))?;
            fs_err::copy(pki.join("n1/client.key"), dir.join("pki/etcd/healthcheck-client.key"))
        };

        install()?;
        start(&mut cluster, &format!("--kubeadm --kubeadm-dir {dir}"))?;
        cluster.wait_healthy(1)?;

        fs_err::remove_dir_all(&pki)?;
        PkiDir::new(&pki)?.issue_certs("n1", "10.77.0.1", "none")?;
        cluster.start_members(&[])?;
        cluster.wait_for_status(1, "the old CA to fail", |status| status["health"]["reason"] == "SourceTlsFailed")?;

        install()?;
        cluster.put("key", "renewed")?;
        cluster.wait_for_backup_of("key", "renewed")?;
        assert_eq!(cluster.wait_healthy(1)?["lineage"]["epoch"], 1);
        cluster.finish(&crate::continuity::outages().allow("SourceTlsFailed", "the CA was replaced"))
    }

    #[test]
    fn keys_are_restored_only_with_allow_writes() -> Result<()> {
        let mut cluster = Setup::new("agent_writes", 1).plain()?;
        cluster.enable_auth("hunter2")?;
        let revision = cluster.put("key", "value")?;
        cluster.start_agent(1, &[])?;
        cluster.wait_healthy(1)?;
        cluster.etcdctl(&["del", "key"])?;

        let restore = |cluster: &PlainCluster, mode| {
            let revision = revision.to_string();
            cluster.via_agent(1, &["keys", "restore", "key", "--revision", &revision, mode])
        };
        let warns_in_preview = |cluster: &PlainCluster| -> Result<bool> {
            let mut preview = cluster.e2d_command(1)?;
            preview.args(["keys", "restore", "key", "--revision", &revision.to_string()]);
            let [_, stderr] = capture(preview.arg("--data-dir").arg(cluster.agent_dir(1)))?;
            Ok(stderr.contains("--allow-writes"))
        };
        assert!(warns_in_preview(&cluster)?, "the preview hid that the agent is read-only");
        let refusal = format!("{:#}", restore(&cluster, "--yes").unwrap_err());
        assert!(refusal.contains("WritesNotAllowed"), "{refusal}");
        assert!(refusal.contains(&format!("and run `e2d keys restore key --revision {revision}")), "{refusal}");
        assert_eq!(cluster.revision()?, revision + 1);

        cluster.stop_agent(1)?;
        cluster.start_agent(1, &["--allow-writes"])?;
        cluster.wait_healthy(1)?;
        assert!(!warns_in_preview(&cluster)?, "the preview called a writable agent read-only");
        restore(&cluster, "--yes")?;
        assert_eq!(cluster.etcdctl(&["get", "key", "--print-value-only"])?.trim(), "value");
        cluster.finish(&LogGate::new())
    }
}
