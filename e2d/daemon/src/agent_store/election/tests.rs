//! Tests of the election and the fence, in virtual time.

use super::*;
use e2d_backup::store::{Fault, MemoryStore};
use tokio::time::sleep;
use tokio_util::task::AbortOnDropHandle;

/// Dropping the task kills or freezes the agent.
async fn start(store: &MemoryStore, number: u64) -> (Arc<Election>, AbortOnDropHandle<()>) {
    let election = Election::new(Arc::new(store.clone()), NodeId(number), format!("agent{number}"), true);
    election.set_report(number.into(), false);
    election.set_eligible(true);

    let task = resume(&election);
    sleep(Duration::from_millis(300)).await;
    (election, task)
}

fn resume(election: &Arc<Election>) -> AbortOnDropHandle<()> {
    AbortOnDropHandle::new(tokio::spawn(election.clone().run()))
}

async fn wait_for_lease(election: &Election, seconds: u64) {
    timeout(Duration::from_secs(seconds), election.subscribe().wait_for(Standing::holds_lease)).await.unwrap().unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_standby_takes_over_within_18_seconds_and_never_overlaps() {
    for killed_after in 0..100 {
        let store = MemoryStore::new();
        let (first, task) = start(&store, 1).await;
        let (second, _task) = start(&store, 2).await;
        sleep(Duration::from_millis(700) * killed_after).await;
        assert!(first.holds_lease() && !second.holds_lease());

        drop(task);
        wait_for_lease(&second, 18).await;
        assert!(!first.holds_lease());
    }
}

#[tokio::test(start_paused = true)]
async fn an_urgent_report_does_not_delay_a_takeover() {
    for reported_after in 0..100 {
        let store = MemoryStore::new();
        let (first, task) = start(&store, 1).await;
        let (second, _task) = start(&store, 2).await;
        sleep(Duration::from_millis(700) * reported_after).await;
        first.set_report("urgent".into(), true);
        sleep(Duration::from_millis(10)).await;

        drop(task);
        wait_for_lease(&second, 17).await;
        assert!(!first.holds_lease());
    }
}

#[tokio::test(start_paused = true)]
async fn urgent_reports_do_not_postpone_a_renewal() {
    let store = MemoryStore::new();
    let (first, _task) = start(&store, 1).await;
    let (second, _task) = start(&store, 2).await;

    for pause in 1..=12 {
        first.set_report(pause.into(), true);
        for _ in 0..pause {
            sleep(Duration::from_secs(1)).await;
            assert!(first.holds_lease() && !second.holds_lease());
        }
    }
    assert_eq!(second.standing.borrow().report, 12);
}

#[tokio::test(start_paused = true)]
async fn a_writer_that_wakes_after_a_takeover_changes_nothing() {
    let store = MemoryStore::new();
    let (first, task) = start(&store, 1).await;
    let (second, _task) = start(&store, 2).await;
    let fenced = first.fence(Arc::new(store.clone()));
    let [old, new] = ["old", "new"].map(|name| key(name).unwrap());
    fenced.put(&old, b"x", Condition::Absent).await.unwrap();

    drop(task);
    wait_for_lease(&second, 18).await;

    // The writes run before the election has noticed the takeover.
    fenced.put(&new, b"x", Condition::Absent).await.unwrap_err();
    fenced.put_stream(&new, &mut &b"x"[..]).await.unwrap_err();
    fenced.delete_batch(std::slice::from_ref(&old)).await.unwrap_err();
    let _resumed = resume(&first);
    fenced.delete(&old).await.unwrap_err();
    assert!(store.get(&old, 1).await.unwrap().is_some() && store.get(&new, 1).await.unwrap().is_none());

    second.resign().await;
    wait_for_lease(&first, 2).await;
    assert_eq!(first.standing.borrow().term, Some(2));
}

#[tokio::test(start_paused = true)]
async fn a_lone_writer_keeps_its_term_through_an_outage() {
    let store = MemoryStore::new();
    let (election, _task) = start(&store, 1).await;

    store.fail(Fault::Silent, 2);
    sleep(Duration::from_secs(30)).await;
    assert!(!election.holds_lease() && election.standing.borrow().error.is_some());

    wait_for_lease(&election, 10).await;
    assert_eq!(election.standing.borrow().term, Some(1));
}

#[tokio::test(start_paused = true)]
async fn a_standby_trusts_a_report_only_after_a_renewal() {
    let store = MemoryStore::new();
    let _first = start(&store, 1).await;
    let (second, _task) = start(&store, 2).await;
    assert_eq!(second.standing.borrow().report, Value::Null);

    sleep(RENEW_INTERVAL + POLL_INTERVAL).await;
    assert_eq!(second.standing.borrow().report, 1);
}

#[tokio::test(start_paused = true)]
async fn a_damaged_lease_expires() {
    let store = MemoryStore::new();
    store.insert(key(LEASE_KEY).unwrap(), "{");

    let (election, _task) = start(&store, 1).await;
    assert!(!election.holds_lease());
    wait_for_lease(&election, 18).await;
}
