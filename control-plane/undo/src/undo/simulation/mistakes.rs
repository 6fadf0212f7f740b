//! Makes random histories, and remembers who wrote each field, so that the result of an undo can be predicted.

use super::cluster::{CONTROLLERS, Cluster, PERSON, crd, deployment, stateful_set};
use rand::seq::IndexedRandom as _;
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

const NAMESPACE: &str = "namespaces/shop";
const WEB: &str = "deployments/shop/web";
const DB: &str = "statefulsets/shop/db";
const SETTINGS: &str = "configmaps/shop/settings";
const WIDGET: &str = "example.com/widgets/shop/app";
/// The widget owns it.
const LOGIN: &str = "secrets/shop/login";
const CLAIMS: [&str; 2] = ["persistentvolumeclaims/shop/data-db-0", "persistentvolumeclaims/shop/data-db-1"];
/// No undo selects it.
pub(super) const ELSEWHERE: &str = "configmaps/kube-system/elsewhere";
pub(super) const ORIGINALS: [&str; 8] = [NAMESPACE, WEB, DB, SETTINGS, WIDGET, LOGIN, CLAIMS[0], CLAIMS[1]];
const ADDITIONS: [&str; 2] = ["configmaps/shop/added", "deployments/shop/added"];

/// An object, and the JSON pointer of a field in it.
pub(super) type Field = (&'static str, &'static str);

const REPLICAS: Field = (WEB, "/spec/replicas");
const DB_REPLICAS: Field = (DB, "/spec/replicas");
const PROGRAM_STATE: Field = (SETTINGS, "/data/state");
const COLLEAGUES_FIELDS: [Field; 3] =
    [(WEB, "/metadata/labels/colleague"), (SETTINGS, "/data/colleague"), (WIDGET, "/spec/colleague")];
const EDITED_FIELDS: [Field; 6] = [
    REPLICAS,
    (WEB, "/spec/containers/0/image"),
    (WEB, "/metadata/labels/team"),
    (SETTINGS, "/data/mode"),
    (LOGIN, "/data/password"),
    (WIDGET, "/spec/size"),
];

pub(super) struct History {
    random: ChaCha8Rng,
    /// The UIDs of the objects before the mistakes.
    pub(super) uids: BTreeMap<&'static str, Value>,
    /// The last value of each field of those objects.
    pub(super) last: BTreeMap<Field, Value>,
    /// The last value that was no mistake.
    pub(super) right: BTreeMap<Field, Value>,
    /// The objects that the mistakes have added.
    pub(super) added: BTreeSet<&'static str>,
    /// All objects that the mistakes have touched.
    pub(super) touched: BTreeSet<&'static str>,
    /// Makes each written value unique.
    writes: u64,
}

impl History {
    pub(super) fn start(seed: u64) -> (Self, Cluster) {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let mut cluster = Cluster::new();
        cluster.create(PERSON, ELSEWHERE, json!({}));
        cluster.create(PERSON, "apiextensions.k8s.io/customresourcedefinitions/widgets.example.com", crd("Widget"));
        cluster.create(PERSON, NAMESPACE, json!({}));
        cluster.create(PERSON, WEB, deployment("first"));
        cluster.create(PERSON, DB, stateful_set(["Delete", "Retain"].choose(&mut random).unwrap()));
        cluster.create(PERSON, SETTINGS, json!({"data": {"mode": "first"}}));
        cluster.create(PERSON, WIDGET, json!({"spec": {"size": "first"}}));

        let owners = json!([cluster.owner_reference(WIDGET)]);
        cluster.create(PERSON, LOGIN, json!({"metadata": {"ownerReferences": owners}, "data": {"password": "first"}}));

        let fields = EDITED_FIELDS.into_iter().chain(COLLEAGUES_FIELDS).chain([DB_REPLICAS, PROGRAM_STATE]);
        let last: BTreeMap<Field, Value> = fields.map(|field| (field, cluster.field(field.0, field.1))).collect();
        let uids = ORIGINALS.into_iter().map(|key| (key, cluster.uid(key))).collect();

        let (added, touched) = Default::default();
        (Self { random, uids, right: last.clone(), last, added, touched, writes: 10 }, cluster)
    }

    pub(super) fn chance(&mut self, probability: f64) -> bool {
        self.random.random_bool(probability)
    }

    /// Makes mistakes in one or more bursts, while an autoscaler, a program and a colleague elsewhere keep writing.
    pub(super) fn make_mistakes(&mut self, cluster: &mut Cluster) {
        let has_program = self.chance(0.2);
        if has_program {
            (0..11).for_each(|_| self.write(cluster, "program", PROGRAM_STATE));
        }

        for _ in 0..self.random.random_range(1..=6) {
            self.make_mistake(cluster);

            if self.chance(0.3) {
                self.write(cluster, CONTROLLERS, REPLICAS);
            }
            if has_program {
                self.write(cluster, "program", PROGRAM_STATE);
            }
            if self.chance(0.2) {
                let value = self.unique_value();
                cluster.edit("colleague", ELSEWHERE, |object| object["data"]["turn"] = value.into());
            }
            if self.chance(0.3) {
                cluster.pause();
            }
        }
    }

    /// Writes to the same objects after the mistakes, and rarely to the same field.
    pub(super) fn keep_working(&mut self, cluster: &mut Cluster) {
        for _ in 0..self.random.random_range(0..3) {
            let fields = if self.chance(0.2) { &EDITED_FIELDS[..] } else { &COLLEAGUES_FIELDS };
            let field = *fields.choose(&mut self.random).unwrap();
            self.write(cluster, "colleague", field);
        }

        if self.chance(0.3) {
            self.write(cluster, CONTROLLERS, REPLICAS);
        }
    }

    fn make_mistake(&mut self, cluster: &mut Cluster) {
        let original = *ORIGINALS[1..].choose(&mut self.random).unwrap();
        let field = *EDITED_FIELDS.choose(&mut self.random).unwrap();
        let addition = *ADDITIONS.choose(&mut self.random).unwrap();

        match self.random.random_range(0..20) {
            0..6 => self.write(cluster, PERSON, field),
            6 if field.1.starts_with("/data") => self.store(cluster, PERSON, field, Value::Null),
            7..10 => {
                let replicas = self.random.random_range(0..=2);
                self.store(cluster, PERSON, DB_REPLICAS, replicas.into());
            }
            10..14 => self.delete(cluster, original),
            14 => self.delete(cluster, addition),
            15 => self.delete(cluster, NAMESPACE),
            16..18 => self.add(cluster, addition),
            _ => {
                let recreated = *[WEB, SETTINGS].choose(&mut self.random).unwrap();
                self.delete(cluster, recreated);
                self.add(cluster, recreated);
            }
        }
    }

    fn delete(&mut self, cluster: &mut Cluster, key: &'static str) {
        // Its protection finalizer would keep a claim that is in use.
        let is_in_use = CLAIMS.contains(&key)
            && cluster.get(&key.replace("persistentvolumeclaims/shop/data-", "pods/shop/")).is_some();
        if cluster.get(key).is_some() && !is_in_use {
            cluster.delete(key);
            self.touch(key);
        }
    }

    fn add(&mut self, cluster: &mut Cluster, key: &'static str) {
        if cluster.get(key).is_some() || cluster.get(NAMESPACE).is_none() {
            return;
        }

        let object =
            if key.starts_with("deployments/") { deployment("added") } else { json!({"data": {"mode": "added"}}) };
        cluster.create(PERSON, key, object);
        if ADDITIONS.contains(&key) {
            self.added.insert(key);
        }
    }

    fn touch(&mut self, key: &'static str) {
        if !ADDITIONS.contains(&key) {
            self.touched.insert(key);
        }
    }

    fn unique_value(&mut self) -> u64 {
        self.writes += 1;
        self.writes
    }

    fn write(&mut self, cluster: &mut Cluster, manager: &str, field: Field) {
        let number = self.unique_value();
        let value = if field == REPLICAS { number.into() } else { format!("v{number}").into() };
        self.store(cluster, manager, field, value);
    }

    /// Sets a field of an original object, if that still exists. Null removes it.
    fn store(&mut self, cluster: &mut Cluster, manager: &str, field: Field, value: Value) {
        let (key, pointer) = field;
        if cluster.uid(key) != self.uids[key] || self.last[&field] == value {
            return;
        }

        cluster.edit(manager, key, |object| {
            let (parent, name) = pointer.rsplit_once('/').unwrap();
            let parent = parent.split('/').skip(1).fold(object, |value, step| match step.parse::<usize>() {
                Ok(index) => &mut value[index],
                Err(_) => &mut value[step],
            });
            parent[name] = value.clone();
            parent.as_object_mut().unwrap().retain(|_, value| !value.is_null());
        });

        if manager == PERSON {
            self.touch(key);
        } else {
            self.right.insert(field, value.clone());
        }
        self.last.insert(field, value);
    }
}
