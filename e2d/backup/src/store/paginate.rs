//! Paginates listings of any length.

use super::{Entry, Key, LIST_LIMIT, Page, Prefix, Store, StoreError};

/// Calls `then` for every object with a key prefix, starting after `after`.
pub(crate) async fn for_each_entry(
    store: &dyn Store,
    prefix: &str,
    mut after: Option<Key>,
    mut then: impl FnMut(Entry),
) -> Result<(), StoreError> {
    let prefix = Prefix::trusted(prefix);
    loop {
        let page = next_page(store, &prefix, &mut after).await?;
        page.entries.into_iter().for_each(&mut then);
        if !page.more {
            return Ok(());
        }
    }
}

/// Lists the page that follows `after`, and moves `after` to its end.
pub(crate) async fn next_page(store: &dyn Store, prefix: &Prefix, after: &mut Option<Key>) -> Result<Page, StoreError> {
    let page = store.list(prefix, after.as_ref(), LIST_LIMIT).await?;
    let last = page.entries.last().map(|entry| entry.key.clone());
    if page.more && last <= *after {
        let source = "list pagination did not advance".into();
        return Err(StoreError::Malformed { object: store.describe() + prefix.as_str(), source });
    }
    *after = last;
    Ok(page)
}
