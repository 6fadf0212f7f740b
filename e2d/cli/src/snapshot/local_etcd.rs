//! The etcd that `e2d run` supervises on this machine.

use e2d_etcd::client::{CallError, Client, MemberAddress};
use e2d_etcd::{datadir, socket};
use e2d_runtime::config::SiteConfig;
use e2d_runtime::engine::yielding::Job;
use e2d_runtime::node::auth::password_session;
use e2d_runtime::store::agent_store;

pub(super) async fn client(site: &SiteConfig) -> Result<Client, CallError> {
    let address = MemberAddress::Unix(datadir::state_dir(&site.data_dir).join(socket::CLIENT));
    Client::new(address, None, None).await?.with_session(password_session(&site.etcd_auth)).await
}

/// Runs `work` so that it yields to an etcd that serves on this machine. An operator who has none waits for no one.
pub(super) async fn beside_local_etcd<T>(job: Job, site: &SiteConfig, work: impl Future<Output = T>) -> T {
    // Only the agent has the credentials for its etcd.
    if agent_store::is_data_dir(&site.data_dir) {
        return job.run(None, work).await;
    }

    let has_etcd = datadir::state_dir(&site.data_dir).join(socket::CLIENT).exists();
    if has_etcd { job.run(client(site).await.ok(), work).await } else { work.await }
}
