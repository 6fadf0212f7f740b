//! The `Proofs` service of a node, and its client.

use super::client::connect_endpoint;
use camino::Utf8Path;
use e2d_core::observe::World;
use e2d_core::protocol::branches;
use messages::proofs_client::ProofsClient;
use messages::proofs_server::{Proofs, ProofsServer};
use messages::{LatestReply, LatestRequest};
use std::time::Duration;
use tokio::sync::watch;
use tonic::transport::{Endpoint, Uri};
use tonic::{Request, Response, Status};

pub(crate) use messages::Proof;

#[expect(clippy::pedantic, unreachable_pub, reason = "generated from proto/proofs.proto, documented there")]
mod messages {
    tonic::include_proto!("e2d.proofs.v1");
}

const TIMEOUT: Duration = Duration::from_secs(2);

impl Proof {
    pub(crate) fn of(world: &World) -> Option<Self> {
        let proof = branches::proof(world).filter(|_| !branches::is_unproved(world))?;
        Some(Self {
            revision: proof.value.0,
            age_seconds: world.now.since(proof.at).as_secs(),
            quorum_revision: branches::quorum_revision(world).map(|revision| revision.0),
        })
    }
}

pub(super) struct ProofsService(watch::Receiver<Option<Proof>>);

pub(super) fn server(proof: watch::Receiver<Option<Proof>>) -> ProofsServer<ProofsService> {
    ProofsServer::new(ProofsService(proof))
}

#[tonic::async_trait]
impl Proofs for ProofsService {
    async fn latest(&self, _: Request<LatestRequest>) -> Result<Response<LatestReply>, Status> {
        Ok(Response::new(LatestReply { proof: *self.0.borrow() }))
    }
}

/// Returns `None` for an agent and for an older release too, which lack the service.
pub(crate) async fn fetch_proof(socket: &Utf8Path) -> Option<Proof> {
    let endpoint = Endpoint::from(Uri::from_static("http://e2d")).timeout(TIMEOUT);
    let mut client = ProofsClient::new(connect_endpoint(socket, endpoint).await.ok()?);
    client.latest(LatestRequest {}).await.ok()?.into_inner().proof
}
