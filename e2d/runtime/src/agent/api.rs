//! What the agent adds to the admin API on its socket.

mod drills;
mod keys;

pub use drills::fetch_hash;

use crate::admin::Additions;
use crate::agent::source::Connection;
use keys::AgentKeys;
use tokio::sync::watch;
use tonic::service::Routes;

pub(super) fn additions(connection: watch::Receiver<Option<Connection>>, allow_writes: bool) -> Additions {
    Additions {
        services: Routes::new(drills::server(connection.clone())),
        connection: Some(Box::new(AgentKeys { connection, allow_writes })),
    }
}
