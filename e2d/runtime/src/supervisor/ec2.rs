//! Background tasks for `--peer-discovery`. Nothing waits for them, so a node with data starts while AWS is down (S17).

mod discovery;
mod hooks;
mod instances;

use super::context::Context;
use super::event::{Event, Lifecycle};
use crate::node::ec2::Session;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, watch};
use tokio::time::Instant;
use tokio_util::task::TaskTracker;

/// State shared by the EC2 tasks.
struct Shared {
    context: Arc<Context>,
    session: Session,
    events: mpsc::Sender<Event>,
}

impl Shared {
    async fn report(&self, event: Event) {
        // The receiver is dropped only while the process exits.
        let _ = self.events.send(event).await;
    }
}

/// Starts the tasks, if discovery is configured.
pub(super) fn start(
    context: &Arc<Context>,
    events: &mpsc::Sender<Event>,
    suspects: watch::Receiver<BTreeSet<String>>,
    lifecycle: watch::Receiver<Lifecycle>,
    tasks: &TaskTracker,
) {
    let Some(method) = context.config.cluster.discovery().cloned() else { return };
    let session = Session::new(&context.config.site.aws);
    let shared = Arc::new(Shared { context: context.clone(), session, events: events.clone() });
    tasks.spawn(discovery::run(shared.clone(), method));
    tasks.spawn(instances::run(shared.clone(), suspects));
    tasks.spawn(hooks::run(shared, lifecycle));
}

/// Returns a jittered polling interval that grows from one second to `max` with the time since `changed_at`.
fn backoff(changed_at: Instant, max: Duration) -> Duration {
    (changed_at.elapsed() / 16).clamp(Duration::from_secs(1), max).mul_f64(rand::random_range(0.8..1.0))
}
