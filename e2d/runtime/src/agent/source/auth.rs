//! Reads etcd's auth state, which no watch shows. `AuthStatus` would add a Raft entry (S27), and etcd 3.4 lacks it.

use super::{Connection, metrics, transport};
use crate::config::agent::{Endpoint, SourceConfig};
use anyhow::{Context as _, Result};
use e2d_core::state::auth::AuthState;
use http::uri::PathAndQuery;
use hyper_util::rt::TokioIo;
use std::time::Duration;
use tokio::time::{Instant, timeout};
use tonic::metadata::MetadataValue;

/// The auth revision of a cluster that never had a user. `auth enable` needs one.
const INITIAL_REVISION: u64 = 1;
/// How long authentication is taken to stay enabled at one revision. `auth disable` increments the revision.
const RECHECK_INTERVAL: Duration = Duration::from_mins(5);
/// How long it is taken to stay off without a revision. etcd can log each check.
const OFF_RECHECK_INTERVAL: Duration = Duration::from_mins(1);

#[derive(Default)]
pub(crate) struct AuthReader {
    /// The revision and time at which authentication was last found enabled.
    enabled_at: Option<(u64, Instant)>,
    /// When authentication was last found off on a member without metrics.
    disabled_at: Option<Instant>,
}

impl AuthReader {
    pub(crate) async fn read(&mut self, config: &SourceConfig, connection: &Connection) -> Result<AuthState, String> {
        let limit = config.dial_timeout + config.command_timeout;
        match timeout(limit, Box::pin(self.query(config, connection))).await {
            Ok(state) => state.map_err(|error| format!("{error:#}")),
            Err(_) => Err(format!("{} did not answer within {limit:?}", connection.endpoint())),
        }
    }

    /// Reads the revision first, so that the result is never ahead of etcd.
    async fn query(&mut self, config: &SourceConfig, connection: &Connection) -> Result<AuthState> {
        let endpoint = config.endpoints.iter().find(|endpoint| endpoint.to_string() == connection.endpoint());
        let endpoint = endpoint.context("the connected endpoint is not configured")?;

        let revision = match metrics::read(config, endpoint, "etcd_debugging_auth_revision").await {
            Ok(revision) => revision,
            // Users and roles matter only while authentication is on.
            Err(_) if self.is_off(config, connection, endpoint).await => return Ok(AuthState::default()),
            Err(error) => return Err(error.context(format!("cannot read the auth revision from {endpoint}/metrics"))),
        };
        if revision <= INITIAL_REVISION {
            return Ok(AuthState { revision, enabled: false });
        }
        if self.enabled_at.is_some_and(|(known, at)| known == revision && at.elapsed() < RECHECK_INTERVAL) {
            return Ok(AuthState { revision, enabled: true });
        }

        let enabled = is_enabled(config, connection, endpoint).await?;
        self.enabled_at = enabled.then(|| (revision, Instant::now()));
        Ok(AuthState { revision, enabled })
    }

    async fn is_off(&mut self, config: &SourceConfig, connection: &Connection, endpoint: &Endpoint) -> bool {
        if self.disabled_at.is_none_or(|at| at.elapsed() >= OFF_RECHECK_INTERVAL) {
            let is_off = is_enabled(config, connection, endpoint).await.is_ok_and(|is_enabled| !is_enabled);
            self.disabled_at = is_off.then(Instant::now);
        }
        self.disabled_at.is_some()
    }
}

async fn is_enabled(config: &SourceConfig, connection: &Connection, endpoint: &Endpoint) -> Result<bool> {
    if connection.client().is_auth_enabled().await? {
        return Ok(true);
    }
    if config.client.is_some() { requires_user(config, endpoint).await } else { Ok(false) }
}

/// The fields of etcd's message that [`requires_user`] sets.
#[derive(prost::Message)]
struct RangeRequest {
    #[prost(string, tag = "1")]
    key: String,
    #[prost(bool, tag = "9")]
    count_only: bool,
}

/// Returns whether etcd rejects a read without a user, although the client certificate's common name would be one.
async fn requires_user(config: &SourceConfig, endpoint: &Endpoint) -> Result<bool> {
    let mut stream = Some(TokioIo::new(transport::dial(config, endpoint).await?));
    let connector = tower::service_fn(move |_: http::Uri| {
        std::future::ready(stream.take().ok_or_else(|| std::io::Error::other("the connection was closed")))
    });
    let channel = tonic::transport::Endpoint::from_static("http://etcd").connect_with_connector_lazy(connector);
    let mut client = tonic::client::Grpc::new(channel);
    client.ready().await?;

    // With this header, etcd ignores the common name, and logs that (`AuthInfoFromTLS` in `server/auth/store.go`).
    let mut request = tonic::Request::new(RangeRequest { key: "health".to_owned(), count_only: true });
    request.metadata_mut().insert("grpcgateway-accept", MetadataValue::from_static("*/*"));

    let path = PathAndQuery::from_static("/etcdserverpb.KV/Range");
    match client.unary(request, path, tonic_prost::ProstCodec::<RangeRequest, ()>::default()).await {
        Ok(_) => Ok(false),
        Err(status) if status.message().contains("user name is empty") => Ok(true),
        Err(status) => Err(status.into()),
    }
}
