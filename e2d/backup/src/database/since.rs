//! Reads the most recent revisions without scanning the whole database.

use super::record::{Position, Record};
use super::{Database, DatabaseError, MAX_VALUE_BYTES};
use crate::bolt::{Cursor, ReachedPages};
use std::io::{Read, Seek};

/// An iterator over the records from one revision on, in order. See [`Database::since`]. It ends after the first error.
pub struct Since<'a, R> {
    database: &'a mut Database<R>,
    reached: ReachedPages,
    /// `None` once the iterator has ended.
    cursor: Option<Cursor>,
}

pub(super) fn open<'a, R: Read + Seek>(
    database: &'a mut Database<R>,
    first: &[u8],
) -> Result<Since<'a, R>, DatabaseError> {
    let mut reached = database.reached.clone();
    let cursor = Cursor::seek(&mut database.bolt, database.keyspace.clone(), &mut reached, first)?;
    Ok(Since { database, reached, cursor: Some(cursor) })
}

impl<R: Read + Seek> Since<'_, R> {
    fn step(&mut self) -> Result<Option<Record>, DatabaseError> {
        let Some(cursor) = &mut self.cursor else { return Ok(None) };
        if !cursor.advance(&mut self.database.bolt, &mut self.reached)? {
            return Ok(None);
        }
        let Some((position, deletion)) = Position::parse(cursor.key()).filter(|_| !cursor.is_bucket()) else {
            return Err(DatabaseError::Entry { bucket: "key", what: "invalid revision key".to_owned() });
        };
        let mut value = Vec::new();
        cursor.value(&mut self.database.bolt, MAX_VALUE_BYTES, &mut value)?;
        Ok(Some(Record { position, deletion, value }))
    }
}

impl<R: Read + Seek> Iterator for Since<'_, R> {
    type Item = Result<Record, DatabaseError>;

    fn next(&mut self) -> Option<Self::Item> {
        let step = self.step();
        if !matches!(step, Ok(Some(_))) {
            self.cursor = None;
        }
        step.transpose()
    }
}
