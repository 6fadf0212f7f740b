//! Replays every corpus file against its target as a regression test (S22).

use e2d_fuzz::TARGETS;
use std::path::Path;

#[test]
fn no_corpus_input_panics_its_target() {
    let corpora = Path::new("corpora");
    for (name, target) in TARGETS {
        let mut replayed = 0;
        for entry in std::fs::read_dir(corpora.join(name)).unwrap_or_else(|error| panic!("{name}: {error}")) {
            let path = entry.unwrap().path();
            let bytes = std::fs::read(&path).unwrap();
            let outcome = std::panic::catch_unwind(|| target(&bytes));
            assert!(outcome.is_ok(), "the target {name} fails on {}", path.display());
            replayed += 1;
        }
        assert!(replayed > 0, "the corpus of {name} is empty");
    }
}

/// A corpus needs a valid input, or the fuzzer would rarely get past the parser's first checks.
#[test]
fn corpora_contain_valid_inputs() {
    let file = |path: &str| std::fs::read(Path::new("corpora").join(path)).unwrap();
    assert!(e2d_backup::snapshot::Manifest::decode(&file("manifest/golden")).is_ok());
    assert!(e2d_core::state::lineage::Lineage::decode(&file("lineage/restored")).is_ok());
    assert!(e2d_core::state::node_state::NodeState::decode(&file("word/member")).is_ok());
    assert!(e2d_pki::Ca::from_pem(&file("pem/authority"), &file("pem/authority")).is_ok());
    assert!(e2d_pki::Certificate::parse(file("certificate/server").into()).is_ok());
    assert!(e2d_gossip::fuzz::payload(&file("payload/hello")).is_some());
}
