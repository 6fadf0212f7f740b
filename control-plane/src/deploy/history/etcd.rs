//! Reads and conditionally writes the running cluster's etcd keys, through e2d's admin API.

use crate::code::Code;
use crate::support::e2d_api::admin_client::AdminClient;
use crate::support::e2d_api::keys_client::KeysClient;
use crate::support::e2d_api::{
    KeyAccess, KeyWrite, ReadKeysReply, ReadKeysRequest, StatusRequest, StoredKey, WriteKeysRequest,
};
use anyhow::Result;
use camino::Utf8PathBuf;
use e2d_terminal::exit::Exit;
use hyper_util::rt::TokioIo;
use std::time::Duration;
use tonic::Status;
use tonic::transport::{Channel, Endpoint};

const TIMEOUT: Duration = Duration::from_mins(1);
const MAX_MESSAGE_BYTES: usize = 16 << 20;
const PAGE_KEYS: u32 = 250;

pub(super) struct Etcd {
    client: KeysClient<Channel>,
    access: Option<KeyAccess>,
}

impl Etcd {
    pub(super) async fn connect(socket: Utf8PathBuf) -> Result<Self> {
        let connector = tower::service_fn(move |_| {
            let socket = socket.clone();
            async move { e2d_etcd::socket::connect(&socket).await.map(TokioIo::new) }
        });
        let channel = Endpoint::from_static("http://e2d").timeout(TIMEOUT).connect_with_connector_lazy(connector);
        let status =
            AdminClient::new(channel.clone()).status(StatusRequest {}).await.map_err(|status| failed(&status))?;
        let access =
            KeyAccess { cluster: status.into_inner().lineage.unwrap_or_default().cluster, ..KeyAccess::default() };
        Ok(Self { client: KeysClient::new(channel).max_decoding_message_size(MAX_MESSAGE_BYTES), access: Some(access) })
    }

    pub(super) async fn revision(&self) -> Result<i64> {
        Ok(self.read(super::name::PREFIX.into(), Vec::new()).await?.revision)
    }

    pub(super) async fn get(&self, key: &str) -> Result<Option<StoredKey>> {
        Ok(self.read(key.into(), Vec::new()).await?.keys.pop())
    }

    /// Calls `each` with the keys from `first` to `last`, inclusive.
    pub(super) async fn scan(&self, first: &str, last: &str, mut each: impl FnMut(&StoredKey)) -> Result<()> {
        let mut start = first.as_bytes().to_vec();
        loop {
            let page = self.read(start, format!("{last}\0").into()).await?;
            page.keys.iter().for_each(&mut each);
            let Some(last) = page.keys.last().filter(|_| page.more) else { return Ok(()) };
            start = [&last.key[..], &[0]].concat();
        }
    }

    /// Applies all writes, or none. Returns the keys that were not at their expected revision.
    pub(super) async fn write(&self, writes: Vec<KeyWrite>) -> Result<Vec<String>> {
        let keys: Vec<String> = writes.iter().map(|write| String::from_utf8_lossy(&write.key).into()).collect();
        let reply = self.client.clone().write(WriteKeysRequest { access: self.access.clone(), writes }).await;
        let conflicts = reply.map_err(|status| failed(&status))?.into_inner().conflicts;
        Ok(conflicts.into_iter().map(|index| keys.get(index as usize).cloned().unwrap_or_default()).collect())
    }

    async fn read(&self, key: Vec<u8>, range_end: Vec<u8>) -> Result<ReadKeysReply> {
        let request = ReadKeysRequest { access: self.access.clone(), key, range_end, revision: 0, limit: PAGE_KEYS };
        Ok(self.client.clone().read(request).await.map_err(|status| failed(&status))?.into_inner())
    }
}

fn failed(status: &Status) -> anyhow::Error {
    if status.code() == tonic::Code::Unimplemented {
        let error = Code::UndoRefused.error("the controllers' e2d is too old for an undo");
        return error.hint("upgrade it with `control-plane up` and `control-plane roll`").into();
    }
    let error = Code::UndoIncomplete.error(format!("a request to e2d failed: {}", status.message()));
    error.hint("run the command again to finish").exit(Exit::TryAgain).into()
}
