//! Watches for termination notices and root volume replacements, and completes lifecycle hooks.

use super::{Shared, backoff};
use crate::code::Code;
use crate::config::discovery::Hooks;
use crate::supervisor::event::{Event, Lifecycle};
use e2d_core::protocol::lifecycle::Readiness;
use e2d_ec2::{Error, Transition};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::Instant;

const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// A third of the shortest heartbeat timeout that a lifecycle hook can have.
const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(10);
/// How long a member may wait for its turn to drain during a termination hook. Up to four others go first, at up to 5
/// minutes each.
const HOOK_GRACE: Duration = Duration::from_mins(30);
/// Half of the two minutes of a spot interruption notice.
const SPOT_GRACE: Duration = Duration::from_mins(1);
/// How long `--drain-wait-file` may delay the drain.
const CLIENT_GRACE: Duration = Duration::from_mins(1);
/// How long Auto Scaling may take to list a new instance.
const LISTING_TIMEOUT: Duration = Duration::from_mins(5);
/// How often Auto Scaling is polled for a root volume replacement. Below the shortest timeout that a hook can have.
const REPLACEMENT_INTERVAL: Duration = Duration::from_secs(20);
/// The lifecycle state in which termination hooks delay the replacement of the root volume.
const REPLACEMENT_WAIT: &str = "ReplacingRootVolume:Wait";

/// The lifecycle transition that Auto Scaling has announced for this instance.
#[derive(Default)]
struct Target {
    /// The target lifecycle state from IMDS.
    state: Option<String>,
    replaces_root_volume: bool,
}

impl Target {
    fn requires_drain(&self) -> bool {
        self.replaces_root_volume || is_termination(self.state.as_deref())
    }
}

pub(super) async fn run(shared: Arc<Shared>, lifecycle: watch::Receiver<Lifecycle>) {
    let (sender, target) = watch::channel(Target::default());
    tokio::join!(
        Box::pin(watch_notices(&shared, &sender)),
        Box::pin(watch_root_volume(&shared, &sender)),
        Box::pin(serve_hooks(&shared, target, lifecycle))
    );
}

fn is_termination(target: Option<&str>) -> bool {
    target.is_some_and(|state| state.ends_with("Terminated"))
}

/// Polls IMDS forever for an Auto Scaling termination or a spot interruption, and tells the reconciler to drain the
/// node, once per notice. A failed poll is ignored.
///
/// Each new target lifecycle state is also published in `target`, for the task that handles lifecycle hooks.
async fn watch_notices(shared: &Shared, target: &watch::Sender<Target>) {
    let imds = shared.session.imds().await;
    let mut was_interrupted = false;

    loop {
        if let Ok(state @ Some(_)) = imds.target_state().await
            && state != target.borrow().state
        {
            // Publish the target first, so that hook heartbeats run during the wait for clients.
            target.send_modify(|target| target.state.clone_from(&state));
            if is_termination(state.as_deref()) {
                wait_for_clients(shared).await;
                shared.report(Event::Terminating { cause: "Auto Scaling termination", grace: HOOK_GRACE }).await;
            }
        }

        match imds.is_interrupted().await {
            Ok(true) if !was_interrupted => {
                was_interrupted = true;
                shared.report(Event::Terminating { cause: "spot interruption", grace: SPOT_GRACE }).await;
            }
            // The instance was hibernated, and has resumed.
            Ok(false) if was_interrupted && !target.borrow().requires_drain() => {
                was_interrupted = false;
                shared.report(Event::TerminationCancelled).await;
            }
            _ => {}
        }

        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Drains the node before an instance refresh replaces its root volume, and cancels the drain if the replacement is
/// cancelled. Runs forever, unless lifecycle hooks are disabled.
///
/// Polls the instance's lifecycle state in Auto Scaling, because IMDS is not documented to announce a replacement.
async fn watch_root_volume(shared: &Shared, target: &watch::Sender<Target>) {
    if shared.context.config.health.hooks == Hooks::None {
        return;
    }

    let started = Instant::now();
    loop {
        let interval = backoff(started, REPLACEMENT_INTERVAL).max(REPLACEMENT_INTERVAL / 4);
        tokio::time::sleep(interval).await;

        let state = match shared.session.membership().await {
            Ok(Some(member)) => member.state,
            // A missing IAM permission is unlikely to be granted soon.
            Err(Error::Denied(_)) => {
                tokio::time::sleep(LISTING_TIMEOUT).await;
                continue;
            }
            Ok(None) | Err(_) => continue,
        };

        let was_replacing = target.borrow().replaces_root_volume;
        if state == REPLACEMENT_WAIT && !was_replacing {
            // Publish the target first, so that hook heartbeats run during the wait for clients.
            target.send_modify(|target| target.replaces_root_volume = true);
            wait_for_clients(shared).await;
            shared.report(Event::Terminating { cause: "root volume replacement", grace: HOOK_GRACE }).await;
        } else if was_replacing && matches!(state.as_str(), "InService" | "Pending:Wait") {
            // The instance did not reboot, so the replacement was cancelled.
            target.send_modify(|target| target.replaces_root_volume = false);
            if !target.borrow().requires_drain() {
                shared.report(Event::TerminationCancelled).await;
            }
        }
    }
}

async fn wait_for_clients(shared: &Shared) {
    let Some(path) = &shared.context.config.health.drain_wait_file else { return };
    tracing::info!(%path, "instance is terminating; waiting for local clients to stop");
    let started = Instant::now();
    while path.exists() && started.elapsed() < CLIENT_GRACE {
        tokio::time::sleep(POLL_INTERVAL / 10).await;
    }
}

/// Handles the lifecycle hooks of each transition. A launch hook fires again when an instance returns from standby.
async fn serve_hooks(shared: &Shared, mut target: watch::Receiver<Target>, mut lifecycle: watch::Receiver<Lifecycle>) {
    if shared.context.config.health.hooks == Hooks::None {
        return;
    }
    loop {
        let terminates = target.borrow_and_update().requires_drain();
        let transition = if terminates { Transition::Termination } else { Transition::Launch };
        let served = async {
            serve(shared, transition, &mut lifecycle).await;
            std::future::pending::<()>().await;
        };
        tokio::select! {
            () = served => {}
            _ = target.changed() => {}
        }
    }
}

/// What to do with a lifecycle hook, given the node's state.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Step {
    /// Let the hook time out, so that an instance refresh to a broken image fails.
    Ignore,
    Heartbeat,
    Complete,
}

/// Extends the Auto Scaling lifecycle hooks of a launch or termination with heartbeats, and completes them once the
/// node is ready or drained, respectively.
///
/// Returns when the transition needs nothing more from e2d, or the reconciler has exited. AWS errors mark the node as
/// degraded, and are retried.
async fn serve(shared: &Shared, transition: Transition, lifecycle: &mut watch::Receiver<Lifecycle>) {
    let started = Instant::now();
    loop {
        let step = match (transition, *lifecycle.borrow_and_update()) {
            (Transition::Launch, Lifecycle::Running(Readiness::Ready))
            | (Transition::Termination, Lifecycle::Drained) => Step::Complete,
            (Transition::Launch, Lifecycle::Running(Readiness::Starting)) | (Transition::Termination, _) => {
                Step::Heartbeat
            }
            // Let the hook time out, so that an instance refresh to a broken image fails.
            (Transition::Launch, _) => Step::Ignore,
        };
        let mut interval =
            if step == Step::Complete { backoff(started, HEARTBEAT_INTERVAL) } else { HEARTBEAT_INTERVAL };

        if step != Step::Ignore {
            let is_finished = Box::pin(update_hooks(shared, transition, step, started)).await;
            let problem = is_finished.as_ref().err().map(|error| {
                format!("lifecycle hooks: {error}. Next: `e2d doctor`, or set --lifecycle-hooks none if there are none")
            });
            shared.context.degraded.set(Code::LifecycleHookFailed, problem);

            match is_finished {
                Ok(true) => return,
                Err(Error::Denied(_)) => interval = backoff(started, Duration::from_mins(5)),
                _ => {}
            }
        }

        let changed = tokio::time::timeout(interval, lifecycle.changed()).await;
        let has_reconciler_exited = matches!(changed, Ok(Err(_)));
        if has_reconciler_exited {
            return;
        }
    }
}

/// Heartbeats or completes the transition's hooks. Returns whether the transition needs nothing more from e2d.
async fn update_hooks(shared: &Shared, transition: Transition, step: Step, started: Instant) -> Result<bool, Error> {
    let Some(member) = shared.session.membership().await? else { return Ok(started.elapsed() > LISTING_TIMEOUT) };
    match (transition, member.state.as_str()) {
        (Transition::Launch, "Pending:Wait") | (Transition::Termination, "Terminating:Wait" | REPLACEMENT_WAIT) => {}
        // IMDS announces the target before the hook starts, for example while a load balancer drains.
        // After a root volume replacement, e2d can start before the launch hook does.
        (Transition::Launch, "Pending" | "ReplacingRootVolume:Proceed" | "RootVolumeReplaced")
        | (Transition::Termination, _) => return Ok(false),
        (Transition::Launch, _) => return Ok(true),
    }
    let client = shared.session.client().await?;
    let mut hooks = client.hooks(&member.group).await?;
    hooks.retain(|hook| hook.transition == transition && shared.context.config.health.hooks.includes(&hook.name));
    let mut completed = 0;
    for hook in &hooks {
        if step == Step::Heartbeat {
            client.heartbeat(&member, &hook.name).await?;
        } else if client.complete(&member, &hook.name).await? {
            tracing::info!(hook = hook.name, group = member.group, "completed lifecycle hook");
            completed += 1;
        }
    }
    Ok(completed == hooks.len())
}
