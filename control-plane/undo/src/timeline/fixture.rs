//! Builds timelines for tests. Each change takes one revision and one second.

use super::Timeline;
use crate::backups::{Event, Moment};
use crate::{Keyring, Name};
use jiff::Timestamp;
use serde_json::{Value, json};

pub(crate) fn name(key: &str) -> Name {
    Name::parse(&format!("/registry/{key}")).unwrap()
}

pub(crate) fn owned_by(uid: &str) -> Value {
    json!({"metadata": {"ownerReferences": [{"uid": uid, "controller": true}]}})
}

/// Makes a manager the owner of all of an object's fields.
pub(crate) fn by(manager: &str, mut object: Value) -> Value {
    let fields = all_fields(&object);
    object["metadata"]["managedFields"] = json!([{"manager": manager, "fieldsV1": fields}]);
    object
}

fn all_fields(value: &Value) -> Value {
    let fields = value.as_object().into_iter().flatten();
    Value::Object(fields.map(|(name, field)| (format!("f:{name}"), all_fields(field))).collect())
}

impl<'a> Timeline<'a> {
    /// Returns a timeline whose window has only the `changes`.
    pub(crate) fn with_changes(
        keyring: &'a Keyring,
        before: impl Fn(&mut Timeline<'_>),
        changes: impl Fn(&mut Timeline<'_>),
    ) -> Self {
        let mut timeline = Self::new(keyring, 1).unwrap();
        before(&mut timeline);
        timeline.creations.clear();
        timeline.window.after = timeline.window.until;

        changes(&mut timeline);
        timeline
    }

    /// Stores an object. Its default UID is its key.
    pub(crate) fn write(&mut self, key: &str, mut object: Value) {
        if object["metadata"]["uid"].is_null() {
            object["metadata"]["uid"] = key.into();
        }
        self.advance(Event::Put { name: name(key), is_new: true, stored: object.to_string().as_bytes() });
    }

    pub(crate) fn remove(&mut self, key: &str) {
        self.advance(Event::Delete(name(key)));
    }

    pub(crate) fn advance(&mut self, event: Event<'_>) {
        let revision = self.window.until + 1;
        self.record(Moment { revision, time: Timestamp::from_second(revision).unwrap() }, event).unwrap();
    }
}
