//! Polls the installed etcd binaries, and the versions that the running etcd reports.

use super::Activity;
use crate::supervisor::apply::Executor;
use crate::supervisor::context::Context;
use crate::supervisor::event::{Event, VersionEvent};
use e2d_core::base::code::Code;
use e2d_core::base::version::{Release, Server};
use e2d_etcd::scrape;
use e2d_support::error::chain;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::{mpsc, watch};

const ACTIVE_INTERVAL: Duration = Duration::from_millis(500);
const IDLE_INTERVAL: Duration = Duration::from_secs(2);
const TIMEOUT: Duration = Duration::from_secs(2);
/// The interval between checks of an unusable binary.
const RECHECK_INTERVAL: Duration = Duration::from_secs(10);

/// Polls until the reconciler exits.
pub(super) async fn run(
    context: Arc<Context>,
    executor: Arc<Executor>,
    events: mpsc::Sender<Event>,
    activity: watch::Receiver<(Activity, u64)>,
) {
    let poll = async {
        let mut checks = Checks::default();
        loop {
            let interval = if activity.borrow().0 == Activity::Idle { IDLE_INTERVAL } else { ACTIVE_INTERVAL };
            tokio::time::sleep(interval).await;
            let installed = context.binaries.scan().await;
            let usable = checks.usable(&context, &installed).await;
            let at = context.now();
            let server = Box::pin(server(&context, &executor)).await;
            let _ = events.send(Event::Versions(VersionEvent::Polled { installed, usable, server, at })).await;
        }
    };
    tokio::select! {
        () = poll => {}
        () = events.closed() => {}
    }
}

async fn server(context: &Context, executor: &Executor) -> Option<Server> {
    let release = Release::from(executor.child()?.record().version);
    let (cluster, storage) = scrape::versions(&context.data_dir, TIMEOUT).await.ok()?;
    let is_ahead = release.minor >= 6 && cluster.is_some_and(|cluster| cluster < release.minor);
    let downgrading = is_ahead && executor.client().await.ok()?.is_downgrading().await.ok()?;
    let legacy_auth = release.minor == 4 && executor.client().await.ok()?.is_auth_enabled().await.ok()?;
    Some(Server { release, cluster, storage, downgrading, legacy_auth })
}

/// When each installed release was last checked, and why it is unusable, if it is.
#[derive(Default)]
struct Checks(BTreeMap<Release, (Instant, Option<String>)>);

impl Checks {
    async fn usable(&mut self, context: &Context, installed: &[Release]) -> Vec<Release> {
        self.0.retain(|release, _| installed.contains(release));
        for &release in installed {
            let last = self.0.get(&release);
            if last.is_some_and(|(at, defect)| defect.is_none() || at.elapsed() < RECHECK_INTERVAL) {
                continue;
            }
            let defect = check(context, release).await.err();
            if let Some(error) = defect.as_ref().filter(|_| last.is_none_or(|(_, before)| *before != defect)) {
                tracing::info!(%release, error, reason = %Code::EtcdVersionMissing, "cannot upgrade to this etcd");
            }
            self.0.insert(release, (Instant::now(), defect));
        }
        self.0.iter().filter(|(_, (_, defect))| defect.is_none()).map(|(release, _)| *release).collect()
    }
}

async fn check(context: &Context, release: Release) -> Result<(), String> {
    let installed = context.binaries.get(release).ok_or("the binary was removed")?;
    installed.restore().await.map_err(|error| chain(&error))?;
    installed.last_checked().check_arguments(&context.config.etcd.extra).await.map_err(|error| chain(&error))
}
