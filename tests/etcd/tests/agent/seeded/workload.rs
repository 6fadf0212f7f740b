//! Makes random changes to a few keys: puts, deletes, transactions and lease revocations.

use crate::oracle::request;
use anyhow::Result;
use e2d_testkit::wait_for;
use e2d_tests_etcd::{PlainCluster, WAIT_TIMEOUT};
use etcd_client::{DeleteOptions, PutOptions, Txn, TxnOp};
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

/// Longer than the test, so that no key changes unless the test changes it.
const LEASE_SECONDS: i64 = 86_400;

pub(super) struct Workload(ChaCha8Rng);

impl Workload {
    pub(super) fn new(seed: u64) -> Self {
        Self(ChaCha8Rng::seed_from_u64(seed))
    }

    pub(super) fn write(&mut self, cluster: &PlainCluster, member: u8) -> Result<()> {
        (0..self.0.random_range(3..8)).try_for_each(|_| self.write_once(cluster, member))
    }

    fn write_once(&mut self, cluster: &PlainCluster, member: u8) -> Result<()> {
        let kind = self.0.random_range(0..8);
        let prefix = format!("/{}/", self.0.random_range(0..4));
        let key = format!("{prefix}{}", self.0.random_range(0..3));
        let value = format!("{:016x}", self.0.random::<u64>());
        let put = |key: &str, options| TxnOp::put(key, value.as_str(), options);

        // A write fails during an election, and may commit anyway. The oracle asks etcd which ones did.
        wait_for(WAIT_TIMEOUT, "etcd to accept a write", || {
            request(cluster, &cluster.endpoint(member), async |mut client| {
                let operations = match kind {
                    0 => vec![TxnOp::delete(key.as_str(), None)],
                    1 => vec![TxnOp::delete(prefix.as_str(), Some(DeleteOptions::new().with_prefix()))],
                    2 => vec![put(&prefix, None), TxnOp::delete(key.as_str(), None), put("/txn", None)],
                    3 => {
                        for lease in client.leases().await?.leases() {
                            client.lease_revoke(lease.id()).await?;
                        }
                        let lease = client.lease_grant(LEASE_SECONDS, None).await?;
                        let options = PutOptions::new().with_lease(lease.id());
                        vec![put(&key, Some(options.clone())), put(&prefix, Some(options))]
                    }
                    _ => vec![put(&key, None)],
                };
                client.txn(Txn::new().and_then(operations)).await?;
                Ok(())
            })
        })
    }
}
