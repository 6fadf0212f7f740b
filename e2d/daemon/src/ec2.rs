//! This node's access to EC2, shared by the daemon and `e2d doctor`.

use crate::config::discovery::Discovery;
use e2d_aws::Login;
use e2d_core::cloud::InstanceState;
use e2d_ec2::{Client, Error, Identity, Imds, Instance, Membership};
use std::net::SocketAddr;
use tokio::sync::OnceCell;

/// Clients that connect on first use, so that AWS is never in the start path (S17).
pub(crate) struct Session {
    pub(crate) imds: Imds,
    login: Login,
    identity: OnceCell<Identity>,
    client: OnceCell<Client>,
}

/// The result of one discovery.
#[derive(Debug, Default)]
pub(crate) struct Discovered {
    /// The running instances, normally including this one.
    pub(crate) instances: Vec<Instance>,
    /// Signs of a wrong `--peer-discovery`. For a new instance they can be transient.
    pub(crate) problems: Vec<String>,
}

impl Discovered {
    /// Returns each instance's address with the family and port of `own`.
    pub(crate) fn addresses(&self, own: SocketAddr) -> impl Iterator<Item = SocketAddr> {
        let addresses = self.instances.iter().flat_map(|instance| &instance.addresses);
        addresses.filter(move |ip| ip.is_ipv4() == own.is_ipv4()).map(move |ip| SocketAddr::new(*ip, own.port()))
    }
}

impl Session {
    pub(crate) fn new(login: &Login) -> Self {
        // `--aws-access-key` is for the backup store, which may be in another account or outside AWS.
        let login = Login { session: login.session.clone(), ..Login::default() };
        Self {
            imds: Imds::new(e2d_aws::direct_http_client()),
            login,
            identity: OnceCell::new(),
            client: OnceCell::new(),
        }
    }

    pub(crate) async fn identity(&self) -> Result<&Identity, Error> {
        self.identity.get_or_try_init(|| self.imds.identity()).await
    }

    /// Returns the client for this instance's region. `AWS_REGION` may name the bucket's region instead.
    pub(crate) async fn client(&self) -> Result<&Client, Error> {
        let region = &self.identity().await?.region;
        let connect = async || Client::new(&Box::pin(e2d_aws::sdk_config(&self.login, region)).await);
        Ok(self.client.get_or_init(connect).await)
    }

    pub(crate) async fn membership(&self) -> Result<Option<Membership>, Error> {
        self.client().await?.membership(&self.identity().await?.instance_id).await
    }

    pub(crate) async fn discover(&self, discovery: &Discovery) -> Result<Discovered, Error> {
        let Identity { instance_id, account_id, region, .. } = self.identity().await?;
        let own = format!("this instance ({instance_id}, account {account_id}, region {region})");
        let mut found = match discovery {
            Discovery::Tags(tags) => {
                Discovered { instances: self.client().await?.tagged(tags).await?, problems: vec![] }
            }
            Discovery::Groups(names) => self.in_groups(names).await?,
            Discovery::OwnGroup => match self.membership().await? {
                Some(member) => self.in_groups(&[member.group]).await?,
                None => Discovered {
                    instances: vec![],
                    problems: vec![format!("{own} is not listed in any Auto Scaling group")],
                },
            },
        };
        if found.problems.is_empty() && !found.instances.iter().any(|instance| instance.id == *instance_id) {
            found.problems.push(format!("{own} is not listed among those that match --peer-discovery"));
        }
        Ok(found)
    }

    async fn in_groups(&self, names: &[String]) -> Result<Discovered, Error> {
        let client = self.client().await?;
        let groups = client.groups(names).await?;
        let missing = names.iter().filter(|name| !groups.contains_key(*name));
        let problems =
            missing.map(|name| format!("Auto Scaling group {name:?} does not exist in this account and region"));
        let problems = problems.collect();
        let ids: Vec<String> = groups.into_values().flatten().collect();
        let mut instances = client.instances(&ids).await?;
        instances.retain(|instance| instance.state == InstanceState::Running);
        Ok(Discovered { instances, problems })
    }
}
