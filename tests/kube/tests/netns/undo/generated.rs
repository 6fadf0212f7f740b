//! Makes random mistakes in an application's manifests, and follows only the printed commands.
//!
//! Afterwards each object is as a person wrote it, or the output has named it, and a bystander's edit stands.
//! `E2D_TEST_SEED` selects other mistakes, and `E2D_TEST_ROUNDS` their number.

mod mutations;

use super::{Random, Shop, TIMEOUT};
use anyhow::{Context as _, Result, bail, ensure};
use e2d_testkit::{step, wait_for};
use serde_json::{Value, json};
use std::ops::RangeInclusive;
use std::time::Duration;

const ROUNDS: usize = 12;
const FIXED_ROUNDS: usize = 3;
const FIXED_SEED: u64 = 1;
/// Separates two bursts of the summary.
const PAUSE: Duration = Duration::from_secs(7);
const MAX_COMMANDS: usize = 4;
const KUBECTL: &str = "kubectl -n shop";
const STALE_SLICES: &str =
    "kubernetes.io/service-name=legacy,endpointslice.kubernetes.io/managed-by=endpointslice-controller.k8s.io";
const SPEC_SCHEMA: &str = "/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties";
/// The rows of a plan that leave nothing of their object to the operator.
const COMPLETE_ACTIONS: [&str; 7] = ["restore", "replace", "rescue", "revert", "remove", "gone", "exists"];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Mistake {
    Apply,
    Replace,
    Delete,
    Recreate,
    OlderCrd,
}

struct Application {
    shop: Shop,
    manifests: Vec<Value>,
}

#[test]
fn random_mistakes_are_undone_or_named() -> Result<()> {
    let rounds = std::env::var("E2D_TEST_ROUNDS").map_or(Ok(ROUNDS), |rounds| rounds.parse())?;
    play_rounds("undo-generated", Random::from_environment()?, rounds)
}

#[test]
fn the_mistakes_of_a_fixed_seed_are_undone_or_named() -> Result<()> {
    play_rounds("undo-generated-fixed", Random(FIXED_SEED), FIXED_ROUNDS)
}

fn play_rounds(test: &str, mut random: Random, rounds: usize) -> Result<()> {
    let manifests = serde_saphyr::from_multiple(include_str!("generated/application.yaml"))?;
    let application = Application { shop: Shop::empty(test, 1)?, manifests };
    application.install()?;

    for round in 0..rounds {
        step(&format!("round {round}"), || application.play(round, &mut random))
            .with_context(|| format!("round {round}"))?;
    }
    application.shop.finish()
}

fn reference(manifest: &Value) -> String {
    let text = |value: &Value| value.as_str().unwrap_or_default().to_lowercase();
    format!("{}/{}", text(&manifest["kind"]), text(&manifest["metadata"]["name"]))
}

/// Returns what a person can write to an object, and its UID unless an undo keeps the newer object of its kind.
fn content(mut object: Value) -> Value {
    let mut metadata = object["metadata"].take();
    object["status"] = Value::Null;

    let is_bookkeeping = |key: &str| key == "bystander" || key.contains("kubernetes.io/");
    let mut annotations = metadata["annotations"].as_object().cloned().unwrap_or_default();
    annotations.retain(|key, _| !is_bookkeeping(key));
    mutations::remove(&mut object, "/spec/claimRef/resourceVersion");

    if let Some(Value::Array(taints)) = object.pointer_mut("/spec/taints") {
        taints.retain(|taint| !is_bookkeeping(taint["key"].as_str().unwrap_or_default()));
    }
    if object["kind"] == "Node" {
        object["spec"] = object["spec"]["taints"].take();
    }
    if object["kind"] == "Node" || object["kind"] == "CustomResourceDefinition" {
        metadata["uid"] = Value::Null;
    }
    object["metadata"] = json!({"uid": metadata["uid"], "labels": metadata["labels"], "annotations": annotations});
    object
}

/// Returns the kubectl command that a refusal asks for first.
fn remedy_of_refusal(output: &str) -> Option<&str> {
    let mut refusals = output.lines().filter(|line| line.starts_with("refuse") && line.contains(", first "));
    refusals.find_map(|line| super::suggested(line, "kubectl").ok())
}

impl Application {
    fn kubectl(&self, arguments: &str, manifest: &Value) -> Result<String> {
        self.shop.sh(&format!("{KUBECTL} {arguments} -f - <<'END'\n{manifest}\nEND"))
    }

    fn install(&self) -> Result<()> {
        self.shop.sh(&format!("kubectl create namespace shop; {KUBECTL} create configmap diary"))?;
        self.register_node()?;
        for manifest in &self.manifests {
            wait_for(TIMEOUT, &reference(manifest), || self.kubectl("apply", manifest))?;
        }
        self.shop.wait(super::PHASES, "Bound Bound")
    }

    fn register_node(&self) -> Result<()> {
        let node = json!({"apiVersion": "v1", "kind": "Node", "metadata": {"name": "worker"}});
        self.kubectl("create --field-manager=kubelet", &node).map(drop)
    }

    /// Returns the content of each manifest's object, or null.
    fn state(&self) -> Result<Vec<Value>> {
        // A missing CRD fails the whole command, so its resources are listed apart.
        let (custom, built_in): (Vec<_>, Vec<_>) =
            self.manifests.iter().map(reference).partition(|name| name.starts_with("database/"));
        let get = format!("{KUBECTL} get --ignore-not-found -o json");
        let script = format!("{get} {}; {get} {} 2>/dev/null || true", built_in.join(" "), custom.join(" "));

        let mut objects = Vec::new();
        for reply in serde_json::Deserializer::from_str(&self.shop.sh(&script)?).into_iter::<Value>() {
            let reply = reply?;
            objects.extend(reply["items"].as_array().cloned().unwrap_or_else(|| vec![reply]));
        }

        let find = |manifest| objects.iter().find(|object| reference(object) == reference(manifest)).cloned();
        Ok(self.manifests.iter().map(|manifest| find(manifest).map_or_default(content)).collect())
    }

    fn revision(&self) -> Result<i64> {
        let reply: Value = serde_json::from_str(&self.shop.sh("etcdctl get none -w json")?)?;
        reply["header"]["revision"].as_i64().context("no revision")
    }

    fn play(&self, round: usize, random: &mut Random) -> Result<()> {
        std::thread::sleep(PAUSE);
        let before = self.state()?;
        let first = self.revision()? + 1;

        let (mistake, victim) = self.make_mistake(&before, random)?;
        println!("round {round}: {mistake:?} of {}", reference(victim));
        // The damage comes within the mistake's burst, or after it.
        std::thread::sleep(random.pick(&[Duration::from_secs(1), PAUSE]));
        self.run_operator(round)?;
        let revisions = first..=self.revision()?;

        // A replacement overwrites the newer object whole, as its preview says.
        std::thread::sleep(PAUSE);
        let keeps_object = !matches!(mistake, Mistake::Delete | Mistake::Recreate);
        let annotated = if keeps_object { reference(victim) } else { "configmap/diary".into() };
        self.shop.sh(&format!("{KUBECTL} annotate --overwrite {annotated} bystander={round}"))?;

        let output = self.follow_summary(&revisions)?;

        ensure!(self.shop.field(&annotated, ".metadata.annotations.bystander")? == round.to_string(), "{output}");
        self.check(&before, &output)
    }

    /// Tries mistakes until the API server accepts one that changes something.
    fn make_mistake(&self, before: &[Value], random: &mut Random) -> Result<(Mistake, &Value)> {
        use Mistake::{Apply, Delete, OlderCrd, Recreate, Replace};

        loop {
            let mistake = random.pick(&[Apply, Apply, Apply, Replace, Replace, Delete, Recreate, OlderCrd]);
            let index = if mistake == OlderCrd { 0 } else { random.below(self.manifests.len()) };
            let manifest = &self.manifests[index];
            let mutated = mutations::mutate(manifest, &self.manifests, random);

            let is_accepted = match mistake {
                Apply => self.kubectl("apply", &mutated).is_ok(),
                Replace => self.kubectl("replace", &mutated).is_ok(),
                Delete => self.delete(manifest).is_ok(),
                // It is a deletion at least.
                Recreate => self.delete(manifest).map(|()| self.kubectl("create", &mutated)).is_ok(),
                OlderCrd => {
                    let mut older = manifest.clone();
                    mutations::remove(
                        &mut older,
                        &format!("{SPEC_SCHEMA}/{}", random.pick(&["size", "retention", "tier"])),
                    );
                    self.kubectl("apply", &older).is_ok()
                }
            };

            let is_deletion = matches!(mistake, Delete | Recreate);
            if is_accepted && (is_deletion || self.state()?[index] != before[index]) {
                if matches!(mistake, Apply | Replace | Recreate) {
                    println!("{mutated}");
                }
                return Ok((mistake, manifest));
            }
        }
    }

    fn delete(&self, manifest: &Value) -> Result<()> {
        // A bound volume stays terminating.
        let waits = manifest["kind"] != "PersistentVolume";
        self.shop.sh(&format!("{KUBECTL} delete {} --wait={waits}", reference(manifest)))?;

        if manifest["kind"] == "Node" { self.register_node() } else { Ok(()) }
    }

    /// The mistake may have taken the resource or its status away.
    fn run_operator(&self, turn: usize) -> Result<()> {
        let patch = json!({"status": {"turn": turn}});
        let flags = "--subresource=status --type=merge --field-manager=operator";
        self.shop.sh(&format!("{KUBECTL} patch database/orders {flags} -p '{patch}' || true")).map(drop)
    }

    /// Undoes the bursts that began in these revisions, latest first. Returns the output of the last command of each.
    fn follow_summary(&self, revisions: &RangeInclusive<i64>) -> Result<String> {
        let items: Vec<Value> =
            serde_json::from_str(&self.shop.sh("control-plane history --local --summary -o json")?)?;
        let is_in_round =
            |item: &&Value| item["first_revision"].as_i64().is_some_and(|first| revisions.contains(&first));
        let mut commands: Vec<&str> =
            items.iter().filter(is_in_round).filter_map(|item| item["command"].as_str()).collect();
        commands.dedup();

        commands.into_iter().rev().map(|command| self.follow(command)).collect()
    }

    fn follow(&self, first: &str) -> Result<String> {
        let mut command = first.to_owned();
        let mut transcript = String::new();

        for _ in 0..MAX_COMMANDS {
            let output = self.shop.sh(&format!("{command} 2>&1 && echo SUCCEEDED || true"))?;
            transcript = format!("{transcript}$ {command}\n{output}");

            let has_succeeded = output.ends_with("SUCCEEDED\n");
            if !has_succeeded && let Some(remedy) = remedy_of_refusal(&output) {
                self.shop.sh(remedy)?;
                transcript = format!("{transcript}$ {remedy}\n");
                continue;
            }

            let mut offers = output.lines().filter(|line| !line.starts_with("To take this back")).rev();
            let offer = offers
                .find_map(|line| super::suggested(line, "control-plane undo").ok().filter(|next| *next != command));
            match offer {
                Some(next) if !has_succeeded || next.contains("--yes") => next.clone_into(&mut command),
                _ if has_succeeded => {
                    println!("{transcript}");
                    return Ok(output);
                }
                _ => break,
            }
        }
        bail!("the printed commands lead nowhere:\n{transcript}")
    }

    /// Fails if an object differs without being named. Repairs the named ones for the next round.
    fn check(&self, before: &[Value], output: &str) -> Result<()> {
        let is_caveat = |line: &&str| {
            let is_row = ["skip", "refuse", "leave out", "Warning"].iter().any(|start| line.starts_with(start));
            is_row || (line.contains('`') && COMPLETE_ACTIONS.iter().any(|action| line.starts_with(action)))
        };
        let is_named = |manifest: &Value| {
            let (kind, name) = reference(manifest)
                .split_once('/')
                .map_or_default(|(kind, name)| (kind.to_owned(), format!("/{name}")));
            output
                .lines()
                .filter(is_caveat)
                .flat_map(str::split_whitespace)
                .any(|word| word.starts_with(&kind) && word.trim_end_matches(':').ends_with(&name))
        };

        let mut named = Vec::new();
        wait_for(Duration::from_secs(20), "each object to be as before, or named", || {
            named.clear();
            for ((manifest, before), after) in self.manifests.iter().zip(before).zip(self.state()?) {
                ensure!(after == *before || is_named(manifest), "{before}\nis now\n{after}\nafter\n{output}");
                named.extend((after != *before).then_some(manifest));
            }
            Ok(())
        })?;

        let stale = self.shop.sh(&format!("{KUBECTL} get endpointslices --output name --selector {STALE_SLICES}"))?;
        ensure!(stale.is_empty(), "the Service without a selector still routes through {stale}after\n{output}");

        for manifest in named {
            println!("named, and not restored: {}", reference(manifest));
            self.kubectl("apply", manifest)?;
        }
        Ok(())
    }
}
