//! Reads and writes the state object.

use super::holder::Holder;
use super::record::Record;
use crate::code::Code;
use anyhow::{Context as _, Result, ensure};
use control_plane_aws::Aws;
use control_plane_stack::OPERATIONS_PREFIX;
use serde::{Deserialize, Serialize};

const FORMAT: u32 = 1;

/// Returns the bucket prefix of a cluster's state object.
pub(crate) fn prefix(cluster: &str) -> String {
    format!("{OPERATIONS_PREFIX}{cluster}/")
}

/// The content of the state object.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct State {
    format: u32,
    /// Incremented by every write, so that a renewal changes the `ETag`.
    serial: u64,
    pub holder: Option<Holder>,
    pub record: Record,
    /// `None` if the object does not exist.
    #[serde(skip)]
    pub(super) etag: Option<String>,
}

/// The location of a cluster's state object.
#[derive(Clone)]
pub struct Store {
    aws: Aws,
    bucket: String,
    key: String,
}

impl Store {
    pub(crate) fn new(aws: &Aws, bucket: &str, cluster: &str) -> Self {
        Self { aws: aws.clone(), bucket: bucket.into(), key: format!("{}state.json", prefix(cluster)) }
    }

    /// Reads the state without locking it. A missing object or bucket gives the default.
    pub async fn read(&self) -> Result<State> {
        let Some((content, etag)) = self.aws.get_with_etag(&self.bucket, &self.key).await? else {
            return Ok(State::default());
        };
        let state = parse(&content).with_context(|| {
            Code::InvalidOperationRecord
                .error(format!("cannot parse s3://{}/{}", self.bucket, self.key))
                .hint("upgrade control-plane; if the object was edited, restore its previous version")
        })?;
        Ok(State { etag: Some(etag), ..state })
    }

    /// Replaces `previous`. Returns `None` if the object has changed since it was read.
    pub(super) async fn swap(&self, previous: &State, holder: Option<Holder>, record: Record) -> Result<Option<State>> {
        let state = State { format: FORMAT, serial: previous.serial.wrapping_add(1), holder, record, etag: None };
        let content = serde_json::to_vec_pretty(&state)?;
        let etag = self.aws.put_if_unchanged(&self.bucket, &self.key, content, previous.etag.as_deref()).await?;
        Ok(etag.map(|etag| State { etag: Some(etag), ..state }))
    }
}

fn parse(content: &[u8]) -> Result<State> {
    let state: State = serde_json::from_slice(content)?;
    ensure!(state.format == FORMAT, "format {} is not supported; expected {FORMAT}", state.format);
    Ok(state)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn format_1_round_trips_and_other_formats_are_refused() {
        let mut stored = json!({
            "format": 1,
            "serial": 7,
            "holder": {"command": "roll", "host": "a", "pid": 9, "pid_scope": null, "started": "2026-01-02T03:04:05Z"},
            "record": {
                "started": true,
                "roll": {"forced": ["i-2"], "current": {"group": "a", "instance": "i-1", "is_retry": false}},
                "pause": {
                    "phase": "paused",
                    "agents": {"web": {"min": 1, "max": 9, "desired": 4}},
                    "api_versions": {"a": "v1.36.3"},
                    "snapshot": {"lineage": "l", "id": "s", "revision": 5},
                },
            },
        });
        assert_eq!(json!(parse(stored.to_string().as_bytes()).unwrap()), stored);
        // Optional fields extend the format, because readers ignore those that they do not know.
        let mut extended = stored.clone();
        extended["record"]["roll"]["surges"] = json!({"web": {"desired": 1, "max": 1, "instance": "i-3", "is_terminated": false,
 "outer": null, "volume_zones": ["a"], "is_abandoned": false}});
        extended["record"]["pause"]["node_groups"] = json!(["web"]);
        let mut newer = extended.clone();
        newer["record"]["roll"]["unknown"] = true.into();
        assert_eq!(json!(parse(newer.to_string().as_bytes()).unwrap()), extended);
        stored["format"] = 2.into();
        assert!(parse(stored.to_string().as_bytes()).unwrap_err().to_string().contains("format 2"));
    }
}
