//! Builds timelines for tests. Each change takes one revision and one second.

use super::Timeline;
use crate::Name;
use crate::backups::{Event, Moment};
use jiff::Timestamp;
use serde_json::{Value, json};

pub(crate) fn name(key: &str) -> Name {
    Name::parse(&format!("/registry/{key}")).unwrap()
}

pub(crate) fn owned_by(uid: &str) -> Value {
    json!({"metadata": {"ownerReferences": [{"uid": uid, "controller": true}]}})
}

impl Timeline<'_> {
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
