//! Routes the Service CIDR from the VPC to healthy controllers. Runs on every controller.
//!
//! There is no leader. Each controller renews its own Lease, and points routes only at itself, right after a
//! successful renewal. A renewal needs etcd quorum, so a partitioned controller cannot take a route.

mod heartbeat;
mod plan;

use crate::code::Code;
use crate::node::controller::RouteTarget;
use crate::support::progress::Progress;
use anyhow::{Context, Result};
use camino::Utf8Path;
use control_plane_aws::{Aws, AwsError, Route};
use plan::{Hop, Liveness, Table};
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::time::{Duration, Instant};
use tokio::sync::watch;

const LOG_TARGET: &str = "control_plane::daemons::routes";

/// How often the routes are read while there is nothing to do. Shorter than failure detection.
const REFRESH_INTERVAL: Duration = Duration::from_secs(5);
/// Bounds the SDK's retries, which must not outlive the decision behind a request.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(3);

/// The route failover task of one controller.
pub struct Failover {
    pub aws: Aws,
    pub cidr: String,
    /// All controllers, in the same order on each of them.
    pub targets: Vec<RouteTarget>,
    /// This controller's index in `targets`.
    pub own: usize,
}

/// Returns the index of the controller that has `address`.
pub fn index_of(targets: &[RouteTarget], address: IpAddr) -> Option<usize> {
    targets.iter().position(|target| target.address == address)
}

impl Failover {
    /// Runs indefinitely. A slow EC2 API does not delay the heartbeats.
    pub async fn run(&self, kubeconfig: &Utf8Path) {
        let (sender, liveness) = watch::channel(Liveness::new(self.own, self.targets.len()));
        tokio::join!(heartbeat::run(kubeconfig, self.own, self.targets.len(), sender), self.converge(liveness));
    }

    async fn converge(&self, mut liveness: watch::Receiver<Liveness>) {
        let (mut tables, mut refresh_at) = (BTreeMap::new(), Instant::now());
        let (mut failures, mut conflicts) = (Progress::start(), Progress::start());
        while liveness.changed().await.is_ok() {
            let now = Instant::now();
            if now < refresh_at && !tables.values().any(|table| liveness.borrow().should_claim(*table, now)) {
                continue;
            }
            refresh_at = now + REFRESH_INTERVAL;
            if let Err(error) = Box::pin(self.reconcile(&mut tables, &liveness)).await {
                failures.warn(Code::RouteUpdateFailed, &format!("{error:#}; retrying"));
                tokio::time::sleep(plan::ROUND_INTERVAL).await;
            }
            if let Some((id, _)) = tables.iter().find(|(_, table)| table.hop == Hop::Foreign) {
                let message = format!("{id} routes {} to another target; delete that route", self.cidr);
                conflicts.warn(Code::RouteConflict, &message);
            }
        }
    }

    /// Reads the route tables and claims those that this controller should serve. A failure on one table does not block
    /// the others.
    async fn reconcile(
        &self,
        tables: &mut BTreeMap<String, Table>,
        liveness: &watch::Receiver<Liveness>,
    ) -> Result<()> {
        *tables = self.observe().await?;
        let mut outcome = Ok(());
        for (id, table) in tables {
            if liveness.borrow().should_claim(*table, Instant::now()) {
                outcome = self.claim(id, table).await.with_context(|| format!("cannot update {id}")).and(outcome);
            }
        }
        outcome
    }

    async fn observe(&self) -> Result<BTreeMap<String, Table>> {
        let ids: Vec<String> = self.targets.iter().flat_map(|target| target.tables.clone()).collect();
        let routes = request(self.aws.routes_to(&self.cidr, &ids)).await?;
        let table = |(id, route): (String, Option<Route>)| {
            let home = self.targets.iter().position(|target| target.tables.contains(&id))?;
            Some((id, Table { home, hop: route.map_or(Hop::Missing, |route| self.hop(&route)) }))
        };
        Ok(routes.into_iter().filter_map(table).collect())
    }

    fn hop(&self, route: &Route) -> Hop {
        match self.targets.iter().position(|target| route.interface.as_ref() == Some(&target.interface)) {
            Some(index) => Hop::Controller(index),
            None if route.is_blackhole => Hop::Abandoned,
            None => Hop::Foreign,
        }
    }

    async fn claim(&self, id: &str, table: &mut Table) -> Result<()> {
        let (cidr, interface) = (&self.cidr, &self.targets[self.own].interface);
        if table.hop == Hop::Missing {
            request(self.aws.create_route(id, cidr, interface)).await?;
        } else {
            request(self.aws.replace_route(id, cidr, interface)).await?;
        }
        table.hop = Hop::Controller(self.own);
        let cause = if table.home == self.own { "its own zone" } else { "failover" };
        tracing::info!(
            target: LOG_TARGET,
            %cidr,
            table = id,
            %interface,
            cause,
            "routed the Service CIDR to this controller"
        );
        Ok(())
    }
}

async fn request<T>(call: impl Future<Output = Result<T, AwsError>>) -> Result<T> {
    Ok(tokio::time::timeout(REQUEST_TIMEOUT, call).await.context("the EC2 API did not respond")??)
}
