//! The `Proofs` service of a node, and its client.

use super::client::connect_endpoint;
use crate::status::proof::Proof;
use crate::status::proof::messages::proofs_client::ProofsClient;
use crate::status::proof::messages::proofs_server::{Proofs, ProofsServer};
use crate::status::proof::messages::{LatestReply, LatestRequest};
use camino::Utf8Path;
use std::time::Duration;
use tokio::sync::watch;
use tonic::transport::{Endpoint, Uri};
use tonic::{Request, Response, Status};

const TIMEOUT: Duration = Duration::from_secs(2);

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

/// Returns `None` for an older release too, which lacks the service.
pub async fn fetch_proof(socket: &Utf8Path) -> Option<Proof> {
    let endpoint = Endpoint::from(Uri::from_static("http://e2d")).timeout(TIMEOUT);
    let mut client = ProofsClient::new(connect_endpoint(socket, endpoint).await.ok()?);
    client.latest(LatestRequest {}).await.ok()?.into_inner().proof
}
