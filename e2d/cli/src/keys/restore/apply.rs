//! Writes a restore's keys in conditional transactions.

use super::plan::{Action, Step};
use crate::exit::Failure;
use crate::keys::live::{Live, failure};
use e2d_history::sort::Sorted;
use e2d_history::{HistoryError, State};
use e2d_runtime::proto::key_write::Operation;
use e2d_runtime::proto::{KeyWrite, StoredKey};

/// etcd's default limits are 128 operations and 1.5 MiB.
const BATCH_KEYS: usize = 128;
const BATCH_BYTES: u64 = 512 << 10;
/// A page of current keys may have this many for each conflict that the page before it settled.
const KEYS_PER_CONFLICT: usize = 4;

/// Takes the steps for one transaction. Returns none at the end of the plan.
pub(super) fn next_batch(plan: &mut Sorted<Step>) -> Result<Vec<Step>, HistoryError> {
    let (mut batch, mut bytes) = (Vec::new(), 0);
    while let Some(step) = plan.peek() {
        bytes += step.key.len() as u64 + step.past.as_ref().map_or(0, |put| put.value_bytes);
        if batch.len() == BATCH_KEYS || (bytes > BATCH_BYTES && !batch.is_empty()) {
            break;
        }
        batch.extend(plan.next()?);
    }
    Ok(batch)
}

/// Writes a batch of restored keys to etcd, with their values from `past`. Steps that write nothing are ignored.
///
/// A transaction writes all of its keys or none, so a rejected one is retried with fewer. A step that cannot be applied
/// is not an error: its action becomes `Conflict` or `LeaseExpired`.
pub(super) async fn apply(live: &Live, past: &mut State, batch: &mut [Step]) -> Result<(), Failure> {
    // A stack of transactions to try, at first one for the whole batch.
    let mut pending: Vec<Vec<&mut Step>> = vec![batch.iter_mut().filter(|step| step.action().is_write()).collect()];
    while let Some(mut steps) = pending.pop() {
        if steps.is_empty() {
            continue;
        }

        let writes = steps.iter().map(|step| to_write(step, past)).collect::<Result<Vec<_>, _>>()?;
        match live.write(&writes).await {
            Ok(conflicts) if conflicts.is_empty() => {}
            Ok(conflicts) => {
                // `conflicts` has the indexes of the keys that changed since the plan. Retry without them.
                let mut rejected = Vec::new();
                let mut remaining = Vec::new();
                for (index, (step, write)) in (0..).zip(steps.into_iter().zip(writes)) {
                    if conflicts.contains(&index) {
                        rejected.push((step, write));
                    } else {
                        remaining.push(step);
                    }
                }

                mark_conflicts(live, rejected).await?;
                pending.push(remaining);
            }
            Err(status) if status.code() != tonic::Code::Aborted => return Err(failure(status)),
            // Only `Aborted` is left: a lease has just expired, or the transaction exceeds this etcd's limits. Bisect
            // to isolate the cause.
            Err(_) if steps.len() > 1 => {
                let second_half = steps.split_off(steps.len() / 2);
                pending.extend([second_half, steps]);
            }
            // A single write was rejected. That is fatal unless an expired lease explains it.
            Err(status) if live.is_alive_now(writes[0].lease).await? => return Err(failure(status)),
            Err(_) => {
                steps[0].set_action(Action::LeaseExpired);
                steps[0].is_lease_expired = true;
            }
        }
    }

    Ok(())
}

fn to_write(step: &Step, past: &mut State) -> Result<KeyWrite, HistoryError> {
    let (operation, value, lease) = match &step.past {
        Some(put) => (Operation::Put, past.value(put)?, if step.is_lease_expired { 0 } else { put.lease }),
        None => (Operation::Delete, Vec::new(), 0),
    };
    Ok(KeyWrite {
        operation: operation.into(),
        key: step.key.clone(),
        expected_revision: step.expected_revision,
        value,
        lease,
    })
}

/// Marks rejected steps, which are in key order, as conflicts. A key that already has the wanted value counts as
/// restored instead.
///
/// After an interrupted run, that is every key which it wrote, so the keys are read in pages. The pages shrink where
/// many other keys lie between them.
async fn mark_conflicts(live: &Live, mut rejected: Vec<(&mut Step, KeyWrite)>) -> Result<(), Failure> {
    let mut limit = rejected.len();
    while let (Some((_, first)), Some((_, last))) = (rejected.first(), rejected.last()) {
        let page = live.page(&first.key, &last.key, limit as u32).await?;
        let settled = match page.keys.last() {
            Some(end) if page.more => rejected.partition_point(|(_, write)| write.key <= end.key),
            _ => rejected.len(),
        };

        for (step, write) in rejected.drain(..settled) {
            let current = page.keys.iter().find(|current| current.key == write.key);
            if !is_applied(&write, current) {
                step.set_action(Action::Conflict);
            }
        }
        limit = settled * KEYS_PER_CONFLICT;
    }

    Ok(())
}

/// Returns whether a key is already as the write would leave it.
fn is_applied(write: &KeyWrite, current: Option<&StoredKey>) -> bool {
    let wanted = (write.operation() == Operation::Put).then_some((&write.value, write.lease));
    current.map(|current| (&current.value, current.lease)) == wanted
}
