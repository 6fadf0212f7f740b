//! What holds for every undo of a random history. `E2D_TEST_SEED` runs one seed.

use super::Outcome;
use super::mistakes::{ELSEWHERE, History, ORIGINALS};
use super::services::Services;
use crate::timeline::fixture::name;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::ops::Range;

const SEEDS_PER_TEST: u64 = 700;
/// The most hints that an operator should have to follow.
const MAX_HINTS: usize = 6;

fn seeds(first: u64) -> Range<u64> {
    match std::env::var("E2D_TEST_SEED").map(|seed| seed.parse().unwrap()) {
        Ok(seed) => seed..seed + 1,
        Err(_) => first..first + SEEDS_PER_TEST,
    }
}

struct Trial {
    services: Services,
    history: History,
    /// The seed and all output, for a failure's message.
    transcript: String,
    /// Whether an object was refused for more than having been recreated. A hint may then discard later changes.
    was_refused: bool,
}

impl Trial {
    /// Returns the trial after its mistakes, and their window.
    fn start(seed: u64) -> (Self, crate::Window) {
        let (mut history, cluster) = History::start(seed);
        let services = Services::new(cluster);

        // A window cannot be empty.
        let window = services.during(|cluster| {
            cluster.edit("colleague", ELSEWHERE, |object| object["data"]["turn"] = 0.into());
            history.make_mistakes(cluster);
        });
        (Self { services, history, transcript: format!("seed {seed}\n"), was_refused: false }, window)
    }

    fn keep_working(&mut self) {
        self.services.during(|cluster| self.history.keep_working(cluster));
    }

    /// Applies one command, and checks what must hold whether or not it succeeds.
    async fn apply(&mut self, command: &str) -> Outcome {
        let elsewhere = self.services.cluster().objects[&name(ELSEWHERE)].revision;
        self.services.cluster().new_claims.clear();

        let outcome = self.services.apply(command).await;
        let (error, hint) = (outcome.error.as_deref().unwrap_or_default(), &outcome.hint);
        writeln!(self.transcript, "$ {command}\n{}{error}\n{hint}", outcome.text).unwrap();

        let cluster = self.services.cluster();
        let transcript = &self.transcript;
        assert_eq!(cluster.objects[&name(ELSEWHERE)].revision, elsewhere, "an unselected object changed: {transcript}");
        assert_eq!(cluster.new_claims, [], "a replica started before its claim: {transcript}");
        outcome
    }

    /// Runs a command, and follows its hints until it succeeds or suggests nothing new.
    async fn undo(&mut self, command: &str) -> Outcome {
        let mut command = command.to_owned();
        let mut tried = BTreeSet::new();

        loop {
            assert!(tried.len() <= MAX_HINTS, "the hints do not end: {}", self.transcript);
            assert!(tried.insert(command.clone()), "the hints go in a circle: {}", self.transcript);

            let outcome = self.apply(&command).await;
            if outcome.is_ok() {
                self.check_second_run(&command).await;
                return outcome;
            }

            // A hint repeats the command for use once the operator has resolved a cause by other means.
            let next = outcome.remedies().into_iter().find(|remedy| !has_same_words(remedy, &command));
            self.was_refused |= next.as_ref().is_none_or(|next| !has_same_words(next, &format!("{command} --replace")));
            match next {
                Some(next) => command = next,
                None => return outcome,
            }
        }
    }

    async fn check_second_run(&self, command: &str) {
        let before = self.services.cluster().revision();
        let again = self.services.run(&format!("{command} --yes")).await;

        assert!(again.is_ok(), "the second run failed: {}{again:#?}", self.transcript);
        assert_eq!(
            self.services.cluster().revision(),
            before,
            "the second run wrote: {}{}",
            self.transcript,
            again.text
        );
    }

    fn check_result(&self, reverts: bool, removes: bool) {
        let (cluster, history, transcript) = (self.services.cluster(), &self.history, &self.transcript);

        for key in ORIGINALS {
            assert_eq!(cluster.uid(key), history.uids[key], "{key} is not the original: {transcript}");
        }
        for ((key, pointer), expected) in if reverts { &history.right } else { &history.last } {
            assert_eq!(cluster.field(key, pointer), *expected, "{key} {pointer}: {transcript}");
        }
        for key in history.added.iter().filter(|_| removes) {
            assert_eq!(cluster.get(key), None, "{key} was not removed: {transcript}");
        }
    }

    /// Returns the UID and fields of each object that a take-back can return to its state.
    fn state(&self) -> BTreeMap<String, Value> {
        let cluster = self.services.cluster();
        let is_removable = |key: &str| !crate::undo::plan::is_never_removed(&name(key));

        let keys = ORIGINALS.iter().chain(&self.history.added).filter(|key| is_removable(key));
        let uids = keys.map(|key| ((*key).to_owned(), cluster.uid(key)));
        let fields =
            self.history.last.keys().map(|(key, pointer)| (format!("{key}{pointer}"), cluster.field(key, pointer)));
        uids.chain(fields).collect()
    }
}

fn has_same_words(one: &str, other: &str) -> bool {
    one.split(' ').collect::<BTreeSet<_>>() == other.split(' ').collect()
}

/// A test that refused most histories would prove little.
fn check_coverage(checked: u64, seeds: &Range<u64>) {
    let count = seeds.end - seeds.start;
    assert!(count == 1 || checked > count / 2, "only {checked} of {count} results were checked");
}

#[tokio::test(start_paused = true)]
async fn a_windows_undo_changes_only_what_its_flags_select() {
    let mut checked = 0;
    for seed in seeds(0) {
        let (mut trial, window) = Trial::start(seed);
        trial.keep_working();
        let (reverts, removes) = (trial.history.chance(0.7), trial.history.chance(0.5));
        let existing: Vec<&str> =
            trial.history.added.iter().copied().filter(|key| trial.services.cluster().get(key).is_some()).collect();

        let mut command = format!("control-plane undo -n shop --revisions {window}");
        command.extend(reverts.then_some(" --revert"));
        command.extend(removes.then_some(" --delete-created"));
        let outcome = trial.undo(&command).await;
        if trial.was_refused {
            continue;
        }

        trial.check_result(reverts, removes);
        for key in trial.history.touched.iter().chain(&existing) {
            assert!(outcome.action(key).is_some(), "{key} is not in the report: {}", trial.transcript);
        }
        for key in existing.iter().filter(|_| !removes) {
            assert!(trial.services.cluster().get(key).is_some(), "{key} was removed: {}", trial.transcript);
        }
        checked += 1;
    }
    check_coverage(checked, &seeds(0));
}

#[tokio::test(start_paused = true)]
async fn the_summarys_commands_undo_all_mistakes_from_the_last_to_the_first() {
    let mut checked = 0;
    for seed in seeds(SEEDS_PER_TEST) {
        let (mut trial, window) = Trial::start(seed);
        let commands = trial.services.summary("shop", Some(window.after)).await;
        trial.keep_working();

        for command in commands.iter().rev() {
            trial.undo(command).await;
        }

        if !trial.was_refused {
            trial.check_result(true, true);
            checked += 1;
        }
    }
    check_coverage(checked, &seeds(SEEDS_PER_TEST));
}

#[tokio::test(start_paused = true)]
async fn taking_an_undo_back_returns_to_the_state_before_it() {
    let mut checked = 0;
    for seed in seeds(2 * SEEDS_PER_TEST) {
        let (mut trial, window) = Trial::start(seed);
        trial.keep_working();
        let before = trial.state();

        let undo = format!("control-plane undo -n shop --revisions {window} --revert --delete-created --replace --yes");
        let Some(take_back) = trial.services.run(&undo).await.command("take_back") else { continue };
        let outcome = trial.undo(&take_back).await;

        // The claims of a reverted scale-down are never removed, so scaling down again may be refused.
        if outcome.is_ok() {
            assert_eq!(trial.state(), before, "{}", trial.transcript);
            checked += 1;
        }
    }
    check_coverage(checked, &seeds(2 * SEEDS_PER_TEST));
}
