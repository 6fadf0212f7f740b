//! The conformance test of a store's old versions. It complements [`e2d_backup::contract`].

use super::{AsOf, Versions};
use e2d_backup::store::{Condition, Key, Prefix, Span, Store};
use jiff::Timestamp;
use std::collections::BTreeMap;
use std::error::Error;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::sync::Arc;
use std::time::Duration;
use tokio::io::AsyncReadExt as _;

const KEYS: [&str; 6] = ["a", "a-b", "dir/a", "dir/b c", "lineage", "z"];
const ROUNDS: u64 = 4;
const MAX_BYTES: usize = 1024;
/// S3 reports whole seconds.
const CLOCK_TICK: Duration = Duration::from_millis(1050);

type Model = BTreeMap<Key, Vec<u8>>;
type Result<T> = std::result::Result<T, Box<dyn Error + Send + Sync>>;

/// Makes seeded changes to an empty, versioned store whose server has this machine's clock. Then compares the view of
/// each earlier time with a model.
pub async fn check<S: Store + Versions + 'static>(store: Arc<S>, seed: u64) -> Result<()> {
    let mut model = Model::new();
    let mut states = Vec::new();

    for round in 0..ROUNDS {
        for name in KEYS {
            let (key, choice) = (Key::new(name)?, draw((seed, round, name)));
            let content = format!("version {round} of {name}, for seed {seed}").into_bytes();

            match choice % 6 {
                0 => {}
                1 => write(&*store, &mut model, key, Vec::new()).await?,
                2 | 3 => {
                    store.delete(&key).await?;
                    model.remove(&key);
                }
                _ => {
                    write(&*store, &mut model, key.clone(), b"replaced within the second".into()).await?;
                    write(&*store, &mut model, key, content).await?;
                }
            }
        }
        states.push((pause().await, model.clone()));
    }

    for (time, expected) in states {
        let view = AsOf::new(store.clone(), time, |_| {});
        compare(&view, &expected).await.map_err(|error| format!("seed {seed}, {view:?}: {error}"))?;
    }
    Ok(())
}

fn draw(position: (u64, u64, &str)) -> u64 {
    let mut hasher = DefaultHasher::new();
    position.hash(&mut hasher);
    hasher.finish()
}

/// Returns a time at which the server's clock shows no change.
async fn pause() -> Timestamp {
    tokio::time::sleep(CLOCK_TICK).await;
    let time = Timestamp::now();
    tokio::time::sleep(CLOCK_TICK).await;
    time
}

async fn write(store: &dyn Store, model: &mut Model, key: Key, bytes: Vec<u8>) -> Result<()> {
    let stored = store.get(&key, MAX_BYTES).await?;
    let condition = stored.map_or(Condition::Absent, |object| Condition::Matches(object.version));

    store.put(&key, &bytes, condition).await?;
    model.insert(key, bytes);
    Ok(())
}

async fn compare(view: &AsOf, expected: &Model) -> Result<()> {
    for name in KEYS {
        let key = Key::new(name)?;
        let found = view.get(&key, MAX_BYTES).await?.map(|object| object.bytes);
        if found.as_ref() != expected.get(&key) {
            return Err(format!("{key} is {:?}", found.as_deref().map(String::from_utf8_lossy)).into());
        }
    }

    let listed = list(view).await?;
    if !listed.iter().eq(expected.keys()) {
        return Err(format!("the listing is {listed:?}").into());
    }

    for (key, bytes) in expected {
        let download = view.get_stream(key, Span { start_bytes: 10, length_bytes: Some(5) }).await?;
        let mut range = Vec::new();
        download.ok_or("a listed object cannot be streamed")?.body.read_to_end(&mut range).await?;

        if range != bytes.get(10..15).unwrap_or_default() {
            return Err(format!("a range of {key} is {range:?}").into());
        }
    }
    Ok(())
}

async fn list(view: &AsOf) -> Result<Vec<Key>> {
    let mut keys = Vec::new();
    loop {
        let page = view.list(&Prefix::default(), keys.last(), 2).await?;
        keys.extend(page.entries.into_iter().map(|entry| entry.key));
        if !page.more {
            return Ok(keys);
        }
    }
}
