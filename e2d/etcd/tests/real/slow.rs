//! Slow tests: sessions across token expiry and auth changes, and watches with large responses.

use crate::fixtures::{Binaries, Node, until};
use e2d_core::base::id::Revision;
use e2d_etcd::client::{Consistency, Credentials, Login, Session};
use e2d_etcd::launch::Extra;
use e2d_etcd::version::Minor;
use etcd_client::{Txn, TxnOp};
use rustix::process::{Pid, Signal, kill_process};
use std::time::{Duration, Instant};

on_each_version!(a_session_survives_token_expiry_and_auth_changes);

async fn a_session_survives_token_expiry_and_auth_changes(binaries: Binaries) {
    let mut node = Node::new(&binaries, "auth");
    node.launch.extra = Extra::parse(["--auth-token-ttl=1", "--bcrypt-cost=4"]).unwrap();
    let credentials = |password: &str| Credentials { user: "root".into(), password: password.into() };
    let session = Session::new(Login::Passwords(Box::new(move || Ok(["new", "old"].map(credentials).into()))));
    let client = node.serve().await.with_session(Some(session)).await.unwrap();
    let mut raw = client.raw();
    raw.user_add("root", "old", None).await.unwrap();
    raw.user_grant_role("root", "root").await.unwrap();
    raw.auth_enable().await.unwrap();
    assert!(client.is_auth_enabled().await.unwrap());
    client.hash_kv(Revision(0)).await.unwrap();
    until("the token to expire", async || {
        // Each use extends the token's life.
        tokio::time::sleep(Duration::from_millis(2200)).await;
        client.raw().get("a", None).await.map_or(Ok(()), |_| Err("still valid".to_owned()))
    })
    .await;
    client.mark_restored(b"after expiry").await.unwrap();
    raw.user_change_password("root", "new").await.unwrap();
    client.members(Consistency::Linearizable).await.unwrap();
    raw.auth_disable().await.unwrap();
    assert_eq!(client.revision(Consistency::Linearizable).await.unwrap(), Revision(2));
    assert!(!client.is_auth_enabled().await.unwrap());
}

/// Unlike etcd's default token, a JWT expires while it is in use, and so between the session's check and the call.
#[tokio::test]
async fn no_call_fails_because_its_token_has_just_expired() {
    let dir = tempfile::tempdir().unwrap();
    let key = dir.path().join("jwt");
    std::fs::write(&key, "0123456789abcdef0123456789abcdef").unwrap();
    let tokens = format!("--auth-token=jwt,priv-key={},sign-method=HS256,ttl=2s", key.display());
    let mut node = Node::new(&Binaries::of(Minor::V3_6).await, "jwt");
    node.launch.extra = Extra::parse([tokens.as_str(), "--bcrypt-cost=4"]).unwrap();

    let credentials = || Ok(vec![Credentials { user: "root".into(), password: "secret".into() }]);
    let session = Session::new(Login::Passwords(Box::new(credentials)));
    let client = node.serve().await.with_session(Some(session)).await.unwrap();
    let mut raw = client.raw();
    raw.put("first", "", None).await.unwrap();
    raw.user_add("root", "secret", None).await.unwrap();
    raw.user_grant_role("root", "root").await.unwrap();
    raw.auth_enable().await.unwrap();

    let end = Instant::now() + Duration::from_secs(15);
    let write = async {
        let mut acknowledged = 0;
        while Instant::now() < end {
            client.transaction(Txn::new().and_then([TxnOp::put("count", "", None)])).await.unwrap();
            acknowledged += 1;
        }
        acknowledged
    };
    let watch = async {
        while Instant::now() < end {
            client.follow(Revision(2)).await.unwrap().next().await.unwrap();
        }
    };
    let snapshot = async {
        while Instant::now() < end {
            client.snapshot().await.unwrap().next().await.unwrap();
        }
    };
    let (acknowledged, (), ()) = tokio::join!(write, watch, snapshot);

    let revision = client.revision(Consistency::Linearizable).await.unwrap();
    assert_eq!(revision, Revision(2 + acknowledged), "a repeated write was applied twice");
}

#[tokio::test]
async fn a_login_that_takes_longer_than_a_call_is_not_given_up() {
    let mut node = Node::new(&Binaries::of(Minor::V3_6).await, "slow-login");
    let anonymous = node.serve().await;
    let mut raw = anonymous.raw();
    raw.user_add("root", "secret", None).await.unwrap();
    raw.user_grant_role("root", "root").await.unwrap();
    raw.auth_enable().await.unwrap();

    // Each login loads the password, so each finds etcd frozen for longer than the client's timeout.
    let etcd = Pid::from_raw(node.child().pid()).unwrap();
    let load_password = move || {
        kill_process(etcd, Signal::STOP).unwrap();
        std::thread::spawn(move || {
            std::thread::sleep(Duration::from_secs(6));
            kill_process(etcd, Signal::CONT)
        });
        Ok(vec![Credentials { user: "root".into(), password: "secret".into() }])
    };
    let session = Session::new(Login::Passwords(Box::new(load_password)));
    let client = anonymous.with_session(Some(session)).await.unwrap();

    let read = async || client.revision(Consistency::Linearizable).await.map_err(|error| error.to_string());
    assert_eq!(until("a read with the token", read).await, Revision(1));
}

/// Returns how many watch responses etcd has sent.
async fn responses(node: &Node) -> u64 {
    let metrics = e2d_etcd::scrape::all_metrics(&node.launch.data_dir, Duration::from_mins(1)).await.unwrap();
    let line = metrics.lines().find(|line| line.starts_with(r#"grpc_server_msg_sent_total{grpc_method="Watch""#));
    line.unwrap().rsplit(' ').next().unwrap().parse().unwrap()
}

#[tokio::test]
async fn only_an_oversized_watch_response_is_fragmented() {
    let mut node = Node::new(&Binaries::of(Minor::V3_6).await, "watch");
    let client = node.serve().await.with_timeout(Duration::from_mins(1));
    let mut raw = client.raw();
    for key in 0..70 {
        raw.put(vec![key + 1; 128 << 10], vec![0; 896 << 10], None).await.unwrap();
    }
    let mut changes = client.follow(Revision(2)).await.unwrap();
    for revision in 2..72 {
        assert_eq!(changes.next().await.unwrap()[0].revision, Revision(revision));
    }
    let before = responses(&node).await;
    assert!(before > 30, "70 MiB came in {before} responses");
    raw.delete("", Some(etcd_client::DeleteOptions::new().with_all_keys())).await.unwrap();
    assert_eq!(changes.next().await.unwrap().len(), 70);
    // The metric may count the previous response's last fragment late. The other two responses confirm the new watch
    // and carry the 9 MiB of deletions, which are below the limit for a whole response.
    assert!(responses(&node).await - before <= 3);
}
