//! Runs the `control-plane` and `e2d` blocks of the Pulumi migration runbook. Pulumi itself does not run.

mod slow {
    use anyhow::{Context, Result};
    use e2d_testkit::{EtcdVersion, Parts, blocks, run_command};
    use e2d_tests_stack::{Account, CLUSTER, Machines};
    use serde_json::{Value, json};

    const RUNBOOK: &str = include_str!("../../../../docs/runbooks/migrate-from-pulumi.md");
    const SNAPSHOT: &[u8] = include_bytes!("../../../../e2d/backup/tests/data/old-etcdctl/snap.db");
    const SNAPSHOT_KEYS: &str = include_str!("../../../../e2d/backup/tests/data/old-etcdctl/expected.json");
    const SYSENV: &str = "acme-aws-us-east-1-shop-dev";

    /// Stores the eight parameters of the Pulumi module.
    fn create_old_secrets(account: &Account) -> Result<()> {
        account.succeed(&["secrets", "old"])?;
        let pairs =
            [("pki/ca", "crt"), ("pki/proxy-ca", "crt"), ("etcd/pki/ca", "crt"), ("pki/service_account", "pem")];
        for (stem, public) in pairs {
            for (file, kind) in [(format!("{stem}.key"), "SecureString"), (format!("{stem}.{public}"), "String")] {
                let name = format!("/Infrastructure/{SYSENV}/k8s-controllers/{CLUSTER}/{file}");
                let value = fs_err::read_to_string(account.path().join("old").join(file))?;
                account.cloud.call_json("ssm:PutParameter", &json!({"Name": name, "Type": kind, "Value": value}))?;
            }
        }
        Ok(())
    }

    fn run_block(account: &Account, marker: &str) -> Result<String> {
        let block = blocks(RUNBOOK).into_iter().find(|block| block.contains(marker)).context("no such block")?;
        let script = format!("PATH=$BINARIES:$PATH\n{}", block.replace("--yes", "--yes --package package"));
        let mut shell = account.command("sh");
        shell.envs([("SYSENV", SYSENV), ("CLUSTER", CLUSTER), ("ACCOUNT", "123456789012"), ("BUCKET", "migrated")]);
        shell.env("AWS_REGION", "us-east-1").env("BINARIES", Parts::e2d()?.with_file_name(""));
        run_command(shell.env("E2D_ETCD_BIN_DIR", Parts::locate()?.etcd(EtcdVersion::DEFAULT)?).args(["-euc", &script]))
    }

    #[test]
    fn a_migrated_cluster_keeps_its_cas_and_data() -> Result<()> {
        let account = Account::start("migration", Machines::Real)?;
        account.edit_file(|file| {
            file["backups_bucket"] = "migrated".into();
            file["clusters"][0]["controller_count"] = 1.into();
        })?;
        create_old_secrets(&account)?;
        fs_err::write(account.path().join("final.db"), SNAPSHOT)?;
        for marker in ["--from $STORE", "--no-start", "--skip-addons"] {
            run_block(&account, marker)?;
        }

        let controller = &account.controllers()?[0];
        for file in ["pki/ca.crt", "etcd/pki/ca.crt", "pki/service_account.pem"] {
            let old = fs_err::read_to_string(account.path().join("old").join(file))?;
            assert_eq!(account.shell(controller, &format!("cat /etc/kubernetes/{file}"))?.trim(), old.trim());
        }
        let get = "cd /etc/kubernetes/etcd/pki; etcdctl --endpoints https://127.0.0.1:2379 \
            --cacert ca.crt --cert peer.crt --key peer.key get '' --prefix -w json";
        let found: Value = serde_json::from_str(&account.shell(controller, get)?)?;
        let expected: Value = serde_json::from_str(SNAPSHOT_KEYS)?;
        for pair in expected["kvs"].as_array().context("the snapshot has no keys")? {
            assert!(found["kvs"].as_array().is_some_and(|all| all.contains(pair)), "{pair} was not restored");
        }
        account.finish()
    }
}
