//! Creates objects that have only one writer.

use super::{Condition, Disposition, Key, Store, StoreError};

/// How often a small write whose reply was lost is looked at before that is left to the caller.
const LOOKS: usize = 3;

/// Creates a small object that nobody else creates with other bytes: after a lost reply, what is there
/// tells whether it was written.
pub(crate) async fn put_once(store: &dyn Store, key: &Key, bytes: &[u8]) -> Result<(), StoreError> {
    let mut looks = 0;
    loop {
        let Err(error) = store.put(key, bytes, Condition::Absent).await else { return Ok(()) };
        looks += 1;
        if error.disposition() != Disposition::LookAgain || looks > LOOKS {
            return Err(error);
        }
        match store.get(key, bytes.len()).await {
            Ok(Some(found)) if found.bytes == bytes => return Ok(()),
            Ok(None) => {}
            // Something else is there, or nobody can look: the first error says it best.
            Ok(Some(_)) | Err(_) => return Err(error),
        }
    }
}
