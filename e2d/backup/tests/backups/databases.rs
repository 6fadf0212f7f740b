//! Compares parsed etcd databases with etcd's own responses, and tests corrupted copies.

mod old;
mod packed;

use base64ct::{Base64, Encoding};
use e2d_backup::bolt::BoltError;
use e2d_backup::database::{AlarmKind, Database, DatabaseError, Facts, KeyValue};
use e2d_core::base::id::{MemberId, Revision};
use proptest::prelude::*;
use std::collections::BTreeMap;
use std::io::Cursor;

fn data(path: &str) -> Vec<u8> {
    std::fs::read(format!("tests/data/{path}")).unwrap()
}

fn expected(dir: &str) -> serde_json::Value {
    serde_json::from_slice(&data(&format!("{dir}/expected.json"))).unwrap()
}

fn open(path: &str) -> Database<Cursor<Vec<u8>>> {
    Database::open(Cursor::new(data(path))).unwrap()
}

fn base64(text: &str) -> Vec<u8> {
    Base64::decode_vec(text).unwrap()
}

fn keys(of: &serde_json::Value) -> BTreeMap<Vec<u8>, KeyValue> {
    let text = |kv: &serde_json::Value, field: &str| base64(kv[field].as_str().unwrap_or_default());
    let number = |kv: &serde_json::Value, field: &str| kv[field].as_i64().unwrap_or_default();
    of.as_array()
        .unwrap()
        .iter()
        .map(|kv| {
            let read = KeyValue {
                key: text(kv, "key"),
                value: text(kv, "value"),
                create_revision: number(kv, "create_revision"),
                mod_revision: number(kv, "mod_revision"),
                version: number(kv, "version"),
                lease: number(kv, "lease"),
            };
            (read.key.clone(), read)
        })
        .collect()
}

fn latest(database: &mut Database<Cursor<Vec<u8>>>, at: Option<Revision>) -> BTreeMap<Vec<u8>, KeyValue> {
    let all: Vec<KeyValue> = database.latest(at).unwrap().map(Result::unwrap).collect();
    let by_key: BTreeMap<_, _> = all.iter().map(|kv| (kv.key.clone(), kv.clone())).collect();
    assert_eq!(by_key.len(), all.len(), "a key was returned twice");
    by_key
}

#[test]
fn parsed_keys_match_etcds_responses() {
    for (dir, file) in [
        ("old-plain", "etcd.snapshot.1795339717"),
        ("old-etcdctl", "snap.db"),
        ("etcd-3.4", "snap.db"),
        ("etcd-3.6", "snap.db"),
    ] {
        let (expected, mut database) = (expected(dir), open(&format!("{dir}/{file}")));
        let kvs = keys(&expected["kvs"]);
        let facts = database.facts().unwrap();
        assert_eq!(facts.revision.0, expected["revision"].as_i64().unwrap(), "{dir}");
        assert_eq!(facts.keys, kvs.len() as u64, "{dir}");
        assert!(latest(&mut database, None) == kvs, "{dir}");
        assert!(facts.changes >= facts.keys && facts.in_use_bytes <= facts.size_bytes, "{dir}: {facts:?}");
    }
}

fn facts_of(dir: &str) -> (Facts, serde_json::Value) {
    (open(&format!("{dir}/snap.db")).facts().unwrap(), expected(dir))
}

#[test]
fn parsed_members_leases_and_metadata_match_etcds_responses() {
    for dir in ["etcd-3.4", "etcd-3.6"] {
        let (facts, expected) = facts_of(dir);
        assert_eq!(facts.compact_revision.0, expected["compact_revision"].as_i64().unwrap());
        assert!(facts.raft_index > 1 && facts.raft_index <= expected["raft_index"].as_u64().unwrap(), "{facts:?}");
        let members = expected["members"].as_array().unwrap();
        assert_eq!(facts.members.len(), members.len());
        for member in members {
            let id = MemberId(member["ID"].as_u64().unwrap());
            let found = facts.members.iter().find(|found| found.id == id).unwrap();
            assert_eq!(found.name, member["name"].as_str().unwrap_or_default());
            assert_eq!(serde_json::json!(found.peer_urls), member["peerURLs"]);
            assert_eq!(found.is_learner, member["isLearner"].as_bool().unwrap_or_default());
        }
        let leases = open(&format!("{dir}/snap.db")).leases().unwrap();
        let mut leases: Vec<i64> = leases.iter().map(|lease| lease.id).collect();
        leases.sort_unstable();
        assert_eq!(serde_json::json!(leases), expected["leases"]);
        assert_eq!(facts.leases, leases.len() as u64);
        assert!(!facts.auth_enabled);
    }
}

#[test]
fn version_specific_fields_are_read_only_where_stored() {
    let (old, expected) = facts_of("etcd-3.4");
    assert_eq!((old.raft_term, old.storage_version, old.voters), (None, None, vec![]));
    assert_eq!(old.cluster_version.as_deref(), Some("3.4.0"));
    assert_eq!(old.alarms.len(), 1);
    assert_eq!(serde_json::json!(old.alarms[0].member.0), expected["alarms"][0]["memberID"]);
    assert_eq!(old.alarms[0].kind, AlarmKind::NoSpace);

    let (new, expected) = facts_of("etcd-3.6");
    assert_eq!(new.raft_term, expected["raft_term"].as_u64());
    assert_eq!((new.storage_version.as_deref(), new.cluster_version.as_deref()), (Some("3.6.0"), Some("3.6.0")));
    let ids = |learner| new.members.iter().filter(move |m| m.is_learner == learner).map(|m| m.id).collect::<Vec<_>>();
    assert_eq!((&new.voters, &new.learners), (&ids(false), &ids(true)));
    assert_eq!(new.alarms, vec![]);
}

#[test]
fn keys_can_be_read_at_an_older_revision() {
    for dir in ["etcd-3.4", "etcd-3.6"] {
        let (expected, mut database) = (expected(dir), open(&format!("{dir}/snap.db")));
        let at = Revision(expected["older_revision"].as_i64().unwrap());
        let older = expected["older_kvs"].as_array().unwrap().iter();
        let older: BTreeMap<_, _> =
            older.map(|kv| (base64(kv[0].as_str().unwrap()), kv[1].as_i64().unwrap())).collect();
        let found: BTreeMap<_, _> =
            latest(&mut database, Some(at)).into_iter().map(|(key, kv)| (key, kv.mod_revision)).collect();
        assert_eq!(found, older, "{dir}");
        assert_ne!(found.len(), 0);
    }
}

#[test]
fn compacted_or_future_revision_is_rejected() {
    let (facts, _) = facts_of("etcd-3.6");
    let mut database = open("etcd-3.6/snap.db");
    assert!(database.latest(Some(facts.compact_revision)).is_ok());
    for at in [Revision(facts.compact_revision.0 - 1), Revision(facts.revision.0 + 1), Revision(-1)] {
        let Err(DatabaseError::NotHeld { asked, oldest, newest }) = database.latest(Some(at)) else { panic!("{at}") };
        assert_eq!((asked, oldest, newest), (at, facts.compact_revision, facts.revision));
    }
}

/// S9: after a restore with a revision bump, the database has the bumped revision, and everything earlier is compacted.
/// The bump marker does not count as a key.
#[test]
fn database_reports_the_revision_bumped_by_a_restore() {
    let (before, expected) = facts_of("etcd-3.6");
    let mut database = open("etcd-3.6-raised/db");
    let facts = database.facts().unwrap();
    assert_eq!(facts.revision.0, before.revision.0 + 1_000_000_000);
    assert_eq!(facts.compact_revision, facts.revision);
    assert_eq!((facts.keys, facts.changes), (before.keys, before.changes + 1));
    assert_eq!(latest(&mut database, None), keys(&expected["kvs"]));
}

/// As in etcd, the compacted revision is the current one if compaction removed the latest records.
#[test]
fn revision_is_at_least_the_compacted_revision() {
    for name in ["scheduledCompactRev", "finishedCompactRev"] {
        let mut bytes = data("etcd-3.6/snap.db");
        // A value directly follows its key in a page. Other matches are stale copies in free pages.
        let key = [name.as_bytes(), &0_i64.to_be_bytes()[..4]].concat();
        let offsets: Vec<usize> = (0..bytes.len() - key.len()).filter(|at| bytes[*at..].starts_with(&key)).collect();
        for offset in offsets {
            bytes[offset + name.len()..offset + name.len() + 8].copy_from_slice(&99_i64.to_be_bytes());
        }
        let facts = read(bytes.clone()).unwrap();
        assert_eq!((facts.revision, facts.compact_revision), (Revision(99), Revision(99)), "{name}");
        assert_eq!(latest(&mut Database::open(Cursor::new(bytes)).unwrap(), None).len(), 135);
    }
}

#[test]
fn truncated_database_is_rejected() {
    let bytes = data("etcd-3.6/snap.db");
    let open = |length: usize| Database::open(Cursor::new(bytes[..length].to_vec()));
    open(bytes.len() - 32).unwrap();
    for length in [bytes.len() - 33, bytes.len() / 2, 8192, 4096] {
        let error = open(length).unwrap_err();
        assert!(matches!(error, DatabaseError::Bolt(BoltError::Truncated { .. })), "{length}: {error:?}");
    }
    for length in [0, 1, 79] {
        let error = open(length).unwrap_err();
        assert!(matches!(error, DatabaseError::Bolt(BoltError::NotBolt(_))), "{length}: {error:?}");
    }
}

const PAGE: usize = 4096;

/// Returns the ID of the first page of this type that is in use.
fn page_of_kind(bytes: &[u8], kind: u16) -> usize {
    let is = |page: &usize| {
        let header = &bytes[page * PAGE..];
        header[..8] == (*page as u64).to_le_bytes() && header[8..10] == kind.to_le_bytes()
    };
    // Skip free pages, because corrupting them has no effect.
    (2..bytes.len() / PAGE).filter(is).find(|page| reading_fails_without(bytes, *page)).unwrap()
}

fn reading_fails_without(bytes: &[u8], page: usize) -> bool {
    let mut bytes = bytes.to_vec();
    bytes[page * PAGE..page * PAGE + 16].fill(0xff);
    read(bytes).is_err()
}

fn read(bytes: Vec<u8>) -> Result<Facts, DatabaseError> {
    Database::open(Cursor::new(bytes))?.facts()
}

fn violated_rule(bytes: Vec<u8>) -> &'static str {
    match read(bytes).unwrap_err() {
        DatabaseError::Bolt(BoltError::Page { what, .. }) => what,
        other => panic!("{other:?}"),
    }
}

/// S22: violates each page invariant in turn.
#[test]
fn each_kind_of_page_corruption_has_its_own_error() {
    let good = data("etcd-3.6/snap.db");
    read(good.clone()).unwrap();
    let branch = page_of_kind(&good, 1) * PAGE;
    let leaf = page_of_kind(&good, 2) * PAGE;
    let with = |at: usize, new: &[u8]| {
        let mut bytes = good.clone();
        bytes[at..at + new.len()].copy_from_slice(new);
        bytes
    };
    assert_eq!(violated_rule(with(leaf, &[0xff])), "page ID mismatch");
    assert_eq!(violated_rule(with(leaf + 8, &[16])), "invalid page type");
    assert_eq!(violated_rule(with(leaf + 10, &[0xff, 0xff])), "element count exceeds the page size");
    assert_eq!(violated_rule(with(branch + 10, &[0, 0])), "branch page has no children");
    assert_eq!(violated_rule(with(leaf + 12, &[0xff, 0xff])), "overflow pages extend past the end of the file");
    assert_eq!(violated_rule(with(leaf + 16 + 4, &[0, 0, 0, 1])), "key is out of bounds");
    assert_eq!(violated_rule(with(leaf + 16 + 12, &[0, 0, 0, 1])), "value is out of bounds");
    // Point the branch's second child at its first child, and then its first child at the branch itself.
    let first_child: [u8; 8] = good[branch + 24..branch + 32].try_into().unwrap();
    assert_eq!(violated_rule(with(branch + 40, &first_child)), "page is referenced twice");
    assert_eq!(violated_rule(with(branch + 24, &((branch / PAGE) as u64).to_le_bytes())), "page is referenced twice");
    assert_eq!(violated_rule(with(branch + 24, &u64::MAX.to_le_bytes())), "page is out of bounds");
    assert_eq!(violated_rule(with(branch + 24, &1_u64.to_le_bytes())), "page is out of bounds");
    // Swap the first two children.
    let mut swapped = with(branch + 24, &good[branch + 40..branch + 48]);
    swapped[branch + 40..branch + 48].copy_from_slice(&first_child);
    assert_eq!(violated_rule(swapped), "keys out of order");
    // Raise the separator above the second child's first key. The keys are still sorted, but a lookup would miss them.
    let second = branch + 32;
    let key = second + u32::from_le_bytes(good[second..second + 4].try_into().unwrap()) as usize;
    assert_eq!(violated_rule(with(key + 16, &[good[key + 16] + 1])), "keys out of order");
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 200, ..ProptestConfig::default() })]

    /// S22: reading a corrupt database always terminates without a panic.
    #[test]
    fn damaged_databases_never_panic(
        which in 0_usize..4,
        damage in prop::collection::vec((any::<prop::sample::Index>(), any::<u8>()), 1..20),
        headers in any::<bool>(),
        cut in prop::option::of(any::<prop::sample::Index>()),
    ) {
        let files = ["etcd-3.4/snap.db", "etcd-3.6/snap.db", "etcd-3.6-raised/db", "old-plain/etcd.snapshot.1795339717"];
        let mut bytes = data(files[which]);
        for (index, byte) in damage {
            let at = index.index(bytes.len());
            // Target page headers and first elements, where corruption misleads the parser. Skip the meta pages, which
            // have checksums.
            let at = if headers { (at / PAGE).max(2) * PAGE + at % 64 } else { at };
            if let Some(target) = bytes.get_mut(at) {
                *target = byte;
            }
        }
        if let Some(cut) = cut {
            bytes.truncate(cut.index(bytes.len()));
        }
        if let Ok(mut database) = Database::open(Cursor::new(bytes)) {
            let _ = database.facts();
            let _ = database.leases();
            if let Ok(latest) = database.latest(None) {
                let _ = latest.flatten().count();
            }
        }
    }

    #[test]
    fn arbitrary_wal_bytes_never_cause_a_panic(bytes in prop::collection::vec(any::<u8>(), 0..20_000)) {
        prop_assert!(Database::open(Cursor::new(bytes)).is_err());
    }
}
