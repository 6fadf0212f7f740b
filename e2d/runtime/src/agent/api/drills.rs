//! The `Drills` service of an agent, and its client.

use crate::admin::{Caller, connect_endpoint};
use crate::agent::source::Connection;
use crate::engine::restore::drill::ClusterHash;
use camino::Utf8Path;
use e2d_core::base::id::{ClusterId, Digest, Revision};
use e2d_etcd::client::KvHash;
use e2d_pki::Role;
use e2d_support::error::chain;
use messages::drills_client::DrillsClient;
use messages::drills_server::{Drills, DrillsServer};
use messages::{HashReply, HashRequest};
use tokio::sync::watch;
use tonic::transport::{Endpoint, Uri};
use tonic::{Request, Response, Status};

#[expect(clippy::pedantic, unreachable_pub, reason = "generated from proto/agent.proto, documented there")]
mod messages {
    tonic::include_proto!("e2d.agent.v1");
}

pub(super) struct DrillsService(watch::Receiver<Option<Connection>>);

pub(super) fn server(connection: watch::Receiver<Option<Connection>>) -> DrillsServer<DrillsService> {
    DrillsServer::new(DrillsService(connection))
}

#[tonic::async_trait]
impl Drills for DrillsService {
    async fn hash(&self, call: Request<HashRequest>) -> Result<Response<HashReply>, Status> {
        Caller::authorize(&call, Role::Operate).map_err(|refused| *refused)?;
        let HashRequest { cluster, revision, etcd_version } = call.into_inner();

        let connection = self.0.borrow().clone();
        let connection = connection.ok_or_else(|| Status::unavailable("the agent is not connected to etcd"))?;
        if connection.cluster().to_string() != cluster {
            return Err(Status::failed_precondition("etcd's cluster ID differs from that of the backup"));
        }

        let others = connection.other_clients().await;
        let hash =
            Box::pin(ClusterHash::of_members(connection.client(), &others, Revision(revision), &etcd_version)).await;
        Ok(Response::new(match hash.map_err(|error| Status::unavailable(chain(&error)))? {
            ClusterHash::Keys(digest) => HashReply { keys_digest: digest.0.to_vec(), ..HashReply::default() },
            ClusterHash::Native { hash, .. } => {
                HashReply { hash: hash.hash, compacted: hash.compacted.0, ..HashReply::default() }
            }
        }))
    }
}

/// Asks the agent for etcd's hash at a revision, in a form that a drill with `etcd_version` can compare.
pub async fn fetch_hash(
    socket: &Utf8Path,
    cluster: ClusterId,
    revision: Revision,
    etcd_version: String,
) -> Result<ClusterHash, String> {
    let channel = connect_endpoint(socket, Endpoint::from(Uri::from_static("http://e2d"))).await;
    let mut client = DrillsClient::new(channel.map_err(|_| "the agent is not running".to_owned())?);

    let request =
        HashRequest { cluster: cluster.to_string(), revision: revision.0, etcd_version: etcd_version.clone() };
    let reply = client.hash(request).await.map_err(|status| match status.code() {
        tonic::Code::Unimplemented => "the agent is of an older release".to_owned(),
        _ => status.message().to_owned(),
    })?;

    let HashReply { keys_digest, hash, compacted } = reply.into_inner();
    if let Ok(digest) = keys_digest.try_into() {
        return Ok(ClusterHash::Keys(Digest(digest)));
    }
    let hash = KvHash { hash, compacted: Revision(compacted), hashed: revision, revision };
    Ok(ClusterHash::Native { version: etcd_version, hash })
}
