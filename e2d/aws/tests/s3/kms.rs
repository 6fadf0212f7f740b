//! Tests snapshots encrypted with a KMS master key.

use crate::fixture::Fixture;
use crate::test_options;
use anyhow::{Result, ensure};
use e2d_aws::{KmsArn, KmsKey};
use e2d_backup::keys::{Keys, MasterKey as _, MasterKeyError, Rewrapped, Secret, Wrapped};
use e2d_backup::secrets::{self, Secrets};
use e2d_backup::store::{MemoryStore, Prefix, Store as _};
use e2d_core::base::id::Nonce;
use e2d_testkit::ProxyAction;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

/// S15, S19: only the key that wrapped a data key can unwrap it. A KMS outage is reported as unreachable, not as a
/// wrong key.
#[tokio::test]
async fn kms_key_wraps_and_unwraps_with_moto() -> Result<()> {
    let mut bucket = Fixture::moto("kms")?;
    let server = &mut bucket.server;
    let key = || Ok::<_, anyhow::Error>(KmsKey::new(KmsArn::new(&server.kms_key()?)?, test_options(server.endpoint())));
    let (key, other) = (key()?, key()?);
    let secret = Secret::new([7; 32]);
    let Wrapped { wrapping, bytes, .. } = key.wrap(&secret).await?;
    ensure!(!bytes.windows(8).any(|part| part == [7; 8]), "the wrapped key contains the plaintext key");
    ensure!(key.unwrap(&wrapping, &bytes).await? == secret);
    // KMS and moto return different error codes for a wrong key and for invalid ciphertext, so check only that both
    // fail.
    ensure!(other.unwrap(&wrapping, &bytes).await.is_err(), "a different KMS key unwrapped the data key");
    ensure!(key.unwrap(&wrapping, &[1; 99]).await.is_err(), "invalid ciphertext was unwrapped");
    ensure!(matches!(key.unwrap("aes-256-kw", &bytes).await, Err(MasterKeyError::Unfit)));
    server.process.kill()?;
    for outcome in [key.wrap(&secret).await.map(drop), key.unwrap(&wrapping, &bytes).await.map(drop)] {
        ensure!(matches!(outcome, Err(MasterKeyError::Unreachable(_))), "{outcome:?}");
    }
    bucket.passed()
}

#[tokio::test]
async fn backups_decrypt_with_the_previous_key_after_an_alias_moves() -> Result<()> {
    let bucket = Fixture::moto("kms-alias")?;
    let (old, new) = (bucket.server.kms_key()?, bucket.server.kms_key()?);
    let keys = |arns: &[&str]| {
        let key =
            |arn: &&str| Arc::new(KmsKey::new(KmsArn::new(arn).unwrap(), test_options(bucket.server.endpoint()))) as _;
        Keys::new(arns.iter().map(key).collect())
    };
    for (name, is_resolved) in [("alias/resolved", true), ("alias/unresolved", false)] {
        let alias = format!("{}:{name}", old.rsplit_once(':').unwrap().0);
        let target = |key: &str| format!(r#"{{"AliasName":"{name}","TargetKeyId":"{key}"}}"#);
        bucket.server.kms("CreateAlias", &target(&old))?;
        let store = MemoryStore::new();
        secrets::save(&store, &keys(&[&alias]), &Secrets::default(), Nonce(1), jiff::Timestamp::UNIX_EPOCH).await?;
        let object = store.list(&Prefix::default(), None, 10).await?.entries.pop().unwrap().key;
        let text = String::from_utf8(store.get(&object, 9999).await?.unwrap().bytes)?;
        let field = format!("\"resolved_key_id\": \"{old}\",");
        ensure!(text.contains(&field) && text.contains(&alias), "{text}");
        if !is_resolved {
            // Earlier releases record only the alias.
            store.insert(object, text.replace(&field, ""));
        }
        ensure!(secrets::newest(&store, &keys(&[&alias])).await?.is_some());

        bucket.server.kms("UpdateAlias", &target(&new))?;
        let error = format!("{:?}", secrets::newest(&store, &keys(&[&alias])).await.err());
        ensure!(error.contains(if is_resolved { &old } else { &alias }), "{error}");
        ensure!(secrets::newest(&store, &keys(&[&old])).await?.is_some());
        let location = secrets::key_locations(&store).await?.remove(0);
        ensure!(keys(&[&alias, &old]).rewrap_data_key(&store, &location).await? == Rewrapped::Done);
        ensure!(secrets::newest(&store, &keys(&[&new])).await?.is_some());
    }
    bucket.passed()
}

#[tokio::test]
async fn throttling_is_retried_and_permanent_errors_name_the_fix() -> Result<()> {
    let bucket = Fixture::moto("kms-errors")?;
    let key = KmsKey::new(KmsArn::new(&bucket.server.kms_key()?)?, test_options(bucket.proxy.endpoint()));
    let requests = AtomicUsize::new(0);
    bucket.proxy.set_handler(move |_| match requests.fetch_add(1, Ordering::Relaxed) % 3 {
        0 => ProxyAction::Respond(400, &[], r#"{"__type":"ThrottlingException"}"#),
        1 => ProxyAction::DropResponse,
        _ => ProxyAction::Pass,
    });
    let secret = Secret::new([7; 32]);
    let Wrapped { wrapping, bytes, .. } = key.wrap(&secret).await?;
    ensure!(key.unwrap(&wrapping, &bytes).await? == secret);
    for (body, fix) in [
        (r#"{"__type":"DisabledException"}"#, "enable-key"),
        (r#"{"__type":"KMSInvalidStateException"}"#, "pending deletion"),
        (r#"{"__type":"AccessDeniedException"}"#, "allow kms:Decrypt"),
    ] {
        bucket.proxy.set_handler(move |_| ProxyAction::Respond(400, &[], body));
        let error = key.unwrap(&wrapping, &bytes).await.err();
        ensure!(matches!(&error, Some(MasterKeyError::Refused(why)) if why.contains(fix)), "{error:?}");
    }
    bucket.passed()
}
