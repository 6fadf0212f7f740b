//! Packs save requests, and never change a result.

use super::*;
use crate::spy_store::SpyStore;
use e2d_backup::delta::{Summary, SummaryReader};
use e2d_backup::store::{Condition, Prefix};

/// One full pack, and four deltas after it.
const DELTAS: i64 = 260;

async fn packed_store(keys: &Keys) -> Arc<SpyStore> {
    let (base, spy) = (base(), SpyStore::new(MemoryStore::new(), None));
    let records = history(base.last, DELTAS);
    let mut writer = Writer::new(spy.clone(), keys, STREAM, Nonce(1)).await.unwrap();
    for follows in base.last.0..base.last.0 + DELTAS {
        let delta = make_delta(&base, &records, (Revision(follows), Revision(follows + 1)));
        let encoded = writer.pack(Delta::clone(&delta), Timestamp::UNIX_EPOCH).await.unwrap();
        writer.put(&encoded).await.unwrap();
        if let Some(pack) = writer.add_to_pack(encoded) {
            pack.upload().await.unwrap();
        }
    }
    spy
}

/// Returns the replayed database and the summaries, and the number of objects that were read for them.
async fn read_all(spy: &Arc<SpyStore>, keys: &Keys) -> ((Vec<u8>, Vec<Summary>), usize) {
    let (base, store): (_, Arc<dyn Store>) = (base(), spy.clone());
    replay_to(&store, keys, &base, base.last.0 + DELTAS).await.unwrap();
    let deltas = Vec::from_iter(delta::list_usable(&*store, keys, STREAM, base.last).await.unwrap());
    let (mut reader, mut summaries) = (SummaryReader::new(&store, keys, &deltas).await, Vec::new());
    while let Some((_, summary)) = reader.next().await.unwrap() {
        summaries.push(summary);
    }
    let reads = spy.reads.lock().unwrap().drain(..).filter(|key| key.as_str().starts_with(delta::PREFIX)).count();
    ((std::fs::read(&base.path).unwrap(), summaries), reads)
}

#[tokio::test]
async fn results_are_identical_with_intact_corrupt_and_deleted_packs() {
    for keys in [keys(1), Keys::new(Vec::new())] {
        let store = packed_store(&keys).await;
        let (expected, reads) = read_all(&store, &keys).await;
        assert_eq!(reads, 2 * 5);
        let packs = store.list(&Prefix::new("segments/packs/").unwrap(), None, 9).await.unwrap().entries;
        let damages: [fn(&mut Vec<u8>); 3] = [|bytes| bytes[100] ^= 1, |bytes| bytes.truncate(999), Vec::clear];
        for damage in damages {
            for pack in &packs {
                let mut bytes = store.memory.get(&pack.key, usize::MAX).await.unwrap().unwrap().bytes;
                assert!(!keys.encrypts() || !bytes.windows(7).any(|window| window == b"/later/"));
                damage(&mut bytes);
                store.delete(&pack.key).await.unwrap();
                if !bytes.is_empty() {
                    store.put(&pack.key, &bytes, Condition::Absent).await.unwrap();
                }
            }
            let (found, reads) = read_all(&store, &keys).await;
            assert!(found == expected && reads > DELTAS as usize, "{reads} reads");
        }
    }
}

#[tokio::test]
async fn a_pack_does_not_hide_a_missing_delta() {
    let (base, store): (_, Arc<dyn Store>) = (base(), packed_store(&keys(1)).await);
    let lost = delta::all_deltas(&*store).await.unwrap()[100];
    store.delete(&lost.key()).await.unwrap();
    let error = replay_to(&store, &keys(1), &base, base.last.0 + DELTAS).await.unwrap_err();
    assert!(matches!(error, ReplayError::Gap { reaches, .. } if reaches == lost.follows), "{error}");
}
