//! The output of `--binary`, which `control-plane` reads. JSON would take several times as long as the scan itself.
//!
//! A record is a kind byte and five little-endian 64-bit integers: the revision, a number that depends on the kind, the
//! Unix time in milliseconds, and the lengths of the key and the value, which follow.

use crate::exit::Failure;
use crate::output::print_bytes;
use e2d_core::base::id::Revision;
use e2d_history::Event;
use jiff::Timestamp;

const BUFFER_BYTES: usize = 64 << 10;

#[derive(Default)]
pub(super) struct Records {
    buffer: Vec<u8>,
    failure: Option<Failure>,
}

impl Records {
    pub(super) fn push(&mut self, time: Timestamp, event: &Event) {
        let time = time.as_millisecond();
        match event {
            Event::Restore { revision, restored } => self.write(b'R', [revision.0, restored.0, time], &[], &[]),
            Event::Change(change, value) => {
                let kind = if change.is_delete { b'D' } else { b'P' };
                let value = value.as_deref().unwrap_or_default();
                self.write(kind, [change.revision, change.version, time], &change.key, value);
            }
        }
    }

    /// Tells the reader that the log has reached a revision. A log starts and ends with this record.
    pub(super) fn mark(&mut self, revision: Revision) {
        self.write(b'M', [revision.0, 0, 0], &[], &[]);
        self.flush();
    }

    pub(super) fn finish(mut self) -> Result<(), Failure> {
        self.flush();
        self.failure.map_or(Ok(()), Err)
    }

    fn write(&mut self, kind: u8, numbers: [i64; 3], key: &[u8], value: &[u8]) {
        self.buffer.push(kind);
        for number in numbers {
            self.buffer.extend(number.to_le_bytes());
        }
        for bytes in [key, value] {
            self.buffer.extend((bytes.len() as u64).to_le_bytes());
        }
        self.buffer.extend(key);
        self.buffer.extend(value);

        if self.buffer.len() >= BUFFER_BYTES {
            self.flush();
        }
    }

    pub(super) fn flush(&mut self) {
        if self.failure.is_none() {
            self.failure = print_bytes(&self.buffer).err();
        }
        self.buffer.clear();
    }
}
