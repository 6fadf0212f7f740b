//! Runs the checks of this machine's services, and announces each change of health.

use crate::announcement::{Announcement, Instance};
use crate::check::Health;
use crate::pool::Pool;
use crate::service::{Service, Services};
use std::net::{IpAddr, SocketAddr};
use std::pin::pin;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::MissedTickBehavior;

/// Time to send the withdrawal: in a large pool, each recipient may need a handshake first.
const LINGER: Duration = Duration::from_millis(300);

/// The index of a service, and the check result that changed its health.
type Change = (usize, Result<(), String>);

/// Advertises `services` until `stop` completes, then withdraws them and leaves the pool.
///
/// `report` receives each service's first check result, and each later one that changes its health.
pub async fn advertise(
    pool: &Pool,
    services: &Services,
    report: impl Fn(&Service, Result<(), String>),
    stop: impl Future<Output = ()>,
) {
    let services = services.as_slice();
    let (sender, mut changes) = mpsc::channel(services.len());
    let mut checks = JoinSet::new();
    let mut announcement = Announcement::default();
    for (index, service) in services.iter().enumerate() {
        announcement.0.push(Instance { name: service.name.clone(), port: service.port, is_healthy: false });
        checks.spawn(monitor(index, service.clone(), pool.address().ip(), sender.clone()));
    }

    let mut stop = pin!(stop);
    let mut batch = Vec::new();
    loop {
        tokio::select! {
            () = &mut stop => break,
            _ = changes.recv_many(&mut batch, services.len()) => {}
        }

        for (index, result) in batch.drain(..) {
            announcement.0[index].is_healthy = result.is_ok();
            report(&services[index], result);
        }
        pool.announce(&announcement).await;
    }

    // An empty announcement withdraws the services. Give gossip time to spread it before leaving.
    checks.shutdown().await;
    pool.announce(&Announcement::default()).await;
    tokio::time::sleep(LINGER).await;
    pool.leave().await;
}

async fn monitor(index: usize, Service { port, check, .. }: Service, ip: IpAddr, changes: mpsc::Sender<Change>) {
    let mut ticks = tokio::time::interval(check.interval);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let (mut health, mut reported) = (Health::Failing, None);
    loop {
        ticks.tick().await;
        let result = check.run(SocketAddr::new(ip, port.get())).await;
        health = health.after(&check, result.is_ok());
        let is_healthy = health != Health::Failing;
        if reported.replace(is_healthy) != Some(is_healthy) && changes.send((index, result)).await.is_err() {
            return;
        }
    }
}
