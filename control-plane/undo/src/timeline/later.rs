//! Follows some objects beyond the window, because a controller may react to a mistake much later.

use super::{Edit, State, Timeline, Version};
use crate::backups::{Backups, Event, LogQuery, Moment};
use crate::document::quick;
use crate::name::common_prefix;
use crate::{Name, Point};
use anyhow::Result;
use std::collections::BTreeMap;

/// The latest version of each object that is still followed.
type Followed = BTreeMap<Name, Version>;

impl Timeline<'_> {
    /// Adds the objects' edits after the window, up to a revision or to their deletion. The window stays as it is.
    pub(crate) async fn read_later_edits(
        &mut self,
        backups: &Backups,
        names: impl Iterator<Item = &Name>,
        until: i64,
    ) -> Result<()> {
        let end = self.window.until;
        let mut followed: Followed =
            names.filter_map(|name| Some((name.clone(), self.intact_at(name, end)?.clone()))).collect();
        if followed.is_empty() || until <= end {
            return Ok(());
        }

        let scope = common_prefix(followed.keys());
        let after = Some(Point::Revision(end));
        let query =
            LogQuery { scope: Some(&scope), after, until: Some(until), with_values: true, ..LogQuery::default() };
        backups.log(query, &mut |moment, event| self.follow(&mut followed, moment, event)).await.map(drop)
    }

    fn follow(&mut self, followed: &mut Followed, moment: Moment, event: Event<'_>) -> Result<()> {
        match event {
            // A restore of the whole cluster has taken these back.
            Event::Restore(restored) => followed.retain(|_, version| version.revision <= restored),
            Event::Delete(name) => self.later_deletions.extend(followed.remove(&name).map(|last| (name, last.uid))),
            Event::Put { name, .. } if !followed.contains_key(&name) && !self.later_deletions.contains_key(&name) => {}
            Event::Put { name, stored, .. } => {
                let plain = self.keyring.decrypt(&name, stored).unwrap_or_default();
                let version = Version::new(moment.revision, self.spool.push(stored)?, &plain);

                let Some(previous) = followed.remove(&name) else {
                    let is_restored = version.state == State::Live && self.later_deletions[&name] == version.uid;
                    if is_restored {
                        self.later_deletions.remove(&name);
                    }
                    return Ok(());
                };
                if version.uid != previous.uid || version.state != State::Live {
                    self.later_deletions.insert(name, previous.uid);
                    return Ok(());
                }

                if !quick::have_same_content(&self.plain(&name, previous.span)?, &plain) {
                    self.edits.entry(name.clone()).or_default().push(Edit::new(moment, &previous, &version));
                }
                followed.insert(name, version);
            }
        }
        Ok(())
    }
}
