//! Scripted scenarios, with each node's actions and waits in golden files.
//!
//! `NAME.txt` is the script (see [`interpreter`]) and `NAME.golden` its output. After an intended change, regenerate with
//! `UPDATE_GOLDEN=1 cargo test -p e2d-core --test scenarios` and review the diff.

#[cfg(test)]
mod etcd;
#[cfg(test)]
mod host;
#[cfg(test)]
mod interpreter;
#[cfg(test)]
mod store;

#[cfg(test)]
mod tests {
    use crate::interpreter::Scenario;
    use std::collections::BTreeSet;
    use std::path::PathBuf;

    fn scenario_dir() -> PathBuf {
        PathBuf::from("tests/scenarios")
    }

    #[expect(clippy::disallowed_methods, reason = "only this test writes the golden files")]
    fn check(name: &str) {
        let script = std::fs::read_to_string(scenario_dir().join(name).with_extension("txt")).unwrap();
        let output = Scenario::run(&script);
        let golden = scenario_dir().join(name).with_extension("golden");
        if std::env::var_os("UPDATE_GOLDEN").is_some() {
            std::fs::write(&golden, &output).unwrap();
        }
        let expected = std::fs::read_to_string(&golden).unwrap_or_default();
        let differs = output.lines().zip(expected.lines()).find(|(output, expected)| output != expected);
        assert!(
            output == expected,
            "{name} differs from its golden file, first at {differs:?}:\n{output}\n\
             if intended: UPDATE_GOLDEN=1 cargo test -p e2d-core --test scenarios"
        );
    }

    macro_rules! scenarios {
        ($($test:ident: $name:literal,)*) => {
            $(
                #[test]
                fn $test() {
                    check($name);
                }
            )*

            #[test]
            fn every_script_has_a_test() {
                let listed: BTreeSet<String> = [$($name.to_owned()),*].into();
                let names = std::fs::read_dir(scenario_dir()).unwrap().map(|entry| entry.unwrap().path());
                let scripts = names.filter(|path| path.extension().is_some_and(|extension| extension == "txt"));
                let found: BTreeSet<String> =
                    scripts.map(|path| path.file_stem().unwrap().to_string_lossy().into_owned()).collect();
                assert_eq!(listed, found);
            }
        };
    }

    scenarios! {
        adopting_plain_etcd: "adopting-plain-etcd",
        all_wiped: "all-wiped",
        bootstrap_by_vote: "bootstrap-by-vote",
        bootstrap_of_three: "bootstrap-of-three",
        damaged_data: "damaged-data",
        damaged_single_node: "damaged-single-node",
        dead_voter_by_silence: "dead-voter-by-silence",
        dead_voter_by_successor: "dead-voter-by-successor",
        disk_copied: "disk-copied",
        disk_not_readable: "disk-not-readable",
        disk_rolled_back: "disk-rolled-back",
        drill: "drill",
        hold: "hold",
        startup_check_unanswered: "startup-check-unanswered",
        late_initial_member: "late-initial-member",
        removed_initial_member: "removed-initial-member",
        learner_catches_up: "learner-catches-up",
        newer_epoch: "newer-epoch",
        unshared_directories: "unshared-directories",
        restart_of_all: "restart-of-all",
        store_denied: "store-denied",
        two_of_three: "two-of-three",
        two_of_three_wiped: "two-of-three-wiped",
    }
}
