//! What an agent keeps in its data directory about its backup store: the last epoch, and any [`Rival`].

use crate::code::Code;
use crate::engine::Engine;
use e2d_agent::Rival;
use e2d_agent::lineage::Recorded;
use e2d_etcd::durable;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

const RIVAL_FILE: &str = "other-writer";
const EPOCH_FILE: &str = "last-epoch";

#[derive(Serialize, Deserialize)]
struct Record<T> {
    /// The store that the record is about. It says nothing about another one.
    store: String,
    #[serde(flatten)]
    value: T,
}

#[derive(Serialize, Deserialize)]
struct LastEpoch {
    /// In the store's format.
    lineage_object: String,
}

pub(super) fn load_rival(engine: &Engine) -> Option<Rival> {
    load(engine, RIVAL_FILE)
}

pub(super) fn save_rival(engine: &Engine, rival: Option<Rival>) {
    save(engine, RIVAL_FILE, rival);
}

pub(super) fn load_epoch(engine: &Engine) -> Option<Recorded> {
    let LastEpoch { lineage_object } = load(engine, EPOCH_FILE)?;
    Recorded::decode(lineage_object.as_bytes()).ok()
}

pub(super) fn save_epoch(engine: &Engine, Recorded { lineage, log }: &Recorded) {
    let lineage_object = String::from_utf8_lossy(&log.encode(lineage, "")).into_owned();
    save(engine, EPOCH_FILE, Some(LastEpoch { lineage_object }));
}

fn load<T: DeserializeOwned>(engine: &Engine, file: &str) -> Option<T> {
    let bytes = std::fs::read(engine.state_dir.join(file)).ok()?;
    let record: Record<T> = serde_json::from_slice(&bytes).ok()?;
    (record.store == engine.store.describe()).then_some(record.value)
}

fn save(engine: &Engine, file: &str, value: Option<impl Serialize>) {
    let path = engine.state_dir.join(file);
    let record = value.map(|value| Record { store: engine.store.describe(), value });

    let saved = tokio::task::block_in_place(|| match record {
        Some(record) => durable::write(&path, &serde_json::to_vec(&record).unwrap_or_default()),
        None => durable::remove(&path),
    });
    if let Err(error) = saved {
        tracing::warn!(%path, %error, reason = %Code::LocalWriteFailed, "failed to save the agent's state");
    }
}
