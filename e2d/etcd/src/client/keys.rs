//! Reads and writes clients' keys on an operator's request, which is the one exception to S8.

use super::{CallError, Client};
use etcd_client::{GetOptions, GetResponse, Txn, TxnResponse};

impl Client {
    /// Reads keys. Returns `None` if the response would exceed `limit_bytes`.
    pub async fn range(
        &self,
        key: &[u8],
        options: GetOptions,
        limit_bytes: usize,
    ) -> Result<Option<GetResponse>, CallError> {
        let request = || async {
            let mut client = self.raw.kv_client().max_decoding_message_size(limit_bytes);
            match client.get(key, Some(options.clone())).await {
                // etcd's own errors with this code, such as for a compacted revision, start with its name.
                Err(etcd_client::Error::GRpcStatus(status))
                    if status.code() == tonic::Code::OutOfRange && !status.message().starts_with("etcdserver") =>
                {
                    Ok(None)
                }
                response => response.map(Some),
            }
        };
        self.send(self.read_call("read keys"), request).await
    }

    pub async fn transaction(&self, transaction: Txn) -> Result<TxnResponse, CallError> {
        let request = || async { self.raw.kv_client().txn(transaction.clone()).await };
        self.send(self.write_call("write keys"), request).await
    }
}
