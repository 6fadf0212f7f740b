//! Lends the agent's etcd connection, and so its credentials, to the `Keys` service on its socket.

use crate::admin::{LentConnection, with_reason};
use crate::agent::source::Connection;
use crate::code::Code;
use crate::proto::KeyAccess;
use e2d_etcd::client::Client;
use tokio::sync::watch;
use tonic::Status;

pub(super) struct AgentKeys {
    pub(super) connection: watch::Receiver<Option<Connection>>,
    pub(super) allow_writes: bool,
}

impl LentConnection for AgentKeys {
    fn allows_writes(&self) -> bool {
        self.allow_writes
    }

    fn client(&self, access: &KeyAccess) -> Result<Client, Box<Status>> {
        let refusal = match &*self.connection.borrow() {
            // The caller expects that user's permissions to limit the command.
            _ if !access.passwords.is_empty() => {
                Status::failed_precondition("the agent uses its own etcd credentials; omit --etcd-password-file")
            }
            Some(connection) if connection.cluster().to_string() == access.cluster => {
                return Ok(connection.client().clone());
            }
            Some(_) => Status::failed_precondition("etcd's cluster ID differs from that of the backups"),
            None => Status::unavailable("the agent is not connected to etcd"),
        };
        Err(Box::new(with_reason(refusal, Code::KeyRequestFailed)))
    }
}
