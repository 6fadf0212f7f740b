//! Reads the JSON output of `e2d status` and `etcdctl`.

use crate::wait_for;
use anyhow::{Context, Result, ensure};
use serde_json::Value;
use std::time::Duration;

/// `/_e2d/` in base64, as etcdctl prints it.
const E2D_PREFIX_BASE64: &str = "L19lMmQv";

/// Polls until the document that `read` returns satisfies `wanted`, and returns it. A timeout reports the last one.
pub fn wait_for_json(
    deadline: Duration,
    what: &str,
    mut read: impl FnMut() -> Result<Value>,
    mut wanted: impl FnMut(&Value) -> bool,
) -> Result<Value> {
    wait_for(deadline, what, || {
        let document = read()?;
        ensure!(wanted(&document), "{document:#}");
        Ok(document)
    })
}

/// Returns whether a status shows that the node serves, with etcd open to clients.
#[must_use]
pub fn is_serving(status: &Value) -> bool {
    status["serves"] == true && status["etcd"] == "open"
}

/// Returns whether a status lists a wait with this reason code.
#[must_use]
pub fn is_waiting(status: &Value, reason: &str) -> bool {
    status["waiting"].as_array().is_some_and(|waits| waits.iter().any(|wait| wait["reason"] == reason))
}

/// Parses the output of `etcdctl get -w json`, and returns the keys outside e2d's own prefix.
pub fn user_keys(printed: &str) -> Result<Vec<Value>> {
    let printed: Value = serde_json::from_str(printed)?;
    let kvs = printed["kvs"].as_array().context("no keys")?;
    let is_user_key = |kv: &&Value| !kv["key"].as_str().unwrap_or_default().starts_with(E2D_PREFIX_BASE64);
    Ok(kvs.iter().filter(is_user_key).cloned().collect())
}
