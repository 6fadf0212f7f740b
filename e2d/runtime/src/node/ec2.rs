//! This node's access to EC2, shared by the daemon and `e2d doctor`.

use crate::config::discovery::Discovery;
use e2d_aws::{AwsOptions, Settings};
use e2d_core::protocol::cloud::InstanceState;
use e2d_ec2::{Client, Error, GroupMembership, Identity, Imds, Instance, Lookup};
use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use tokio::sync::{Mutex, OnceCell};

/// The number of attempts per IMDS request. It is low because every caller polls anyway.
const IMDS_ATTEMPTS: u32 = 2;

/// The IMDS and EC2 clients. They connect on first use, so that startup never depends on AWS (S17).
pub(crate) struct Session {
    imds: OnceCell<Imds>,
    login: AwsOptions,
    identity: OnceCell<Identity>,
    client: OnceCell<Client>,
    /// The instance IDs from the last complete discovery by tags.
    last_tagged: Mutex<BTreeSet<String>>,
}

/// The result of one discovery.
#[derive(Debug, Default)]
pub(crate) struct Discovered {
    /// The running instances, normally including this one.
    pub(crate) instances: Vec<Instance>,
    /// Signs of a wrong `--peer-discovery`. For a new instance they can be transient.
    pub(crate) problems: Vec<String>,
    /// Matching instances that EC2 could not describe, as during an outage of their zone.
    pub(crate) unresolved: BTreeMap<String, Error>,
}

impl Discovered {
    fn of(Lookup { mut found, unresolved }: Lookup) -> Self {
        found.retain(|instance| instance.state == InstanceState::Running);
        Self { instances: found, problems: vec![], unresolved }
    }

    /// Returns each instance's address with the family and port of `own`.
    pub(crate) fn addresses(&self, own: SocketAddr) -> impl Iterator<Item = SocketAddr> {
        let addresses = self.instances.iter().flat_map(|instance| &instance.addresses);
        addresses.filter(move |ip| ip.is_ipv4() == own.is_ipv4()).map(move |ip| SocketAddr::new(*ip, own.port()))
    }
}

impl Session {
    pub(crate) fn new(login: &AwsOptions) -> Self {
        // `--aws-access-key` is for the backup store, which may be in another account or outside AWS.
        let login = AwsOptions { session: login.session.clone(), ..AwsOptions::default() };
        Self {
            imds: OnceCell::new(),
            login,
            identity: OnceCell::new(),
            client: OnceCell::new(),
            last_tagged: Mutex::default(),
        }
    }

    pub(crate) async fn imds(&self) -> &Imds {
        self.imds.get_or_init(async || Imds::with_client(Settings::load().await.imds_client(IMDS_ATTEMPTS))).await
    }

    pub(crate) async fn identity(&self) -> Result<&Identity, Error> {
        let imds = self.imds().await;
        self.identity.get_or_try_init(|| imds.identity()).await
    }

    /// Returns the client for this instance's region. `AWS_REGION` may name the bucket's region instead.
    pub(crate) async fn client(&self) -> Result<&Client, Error> {
        let region = &self.identity().await?.region;
        let connect = async || {
            let config = Box::pin(e2d_aws::sdk_config(&self.login, region)).await;
            Client::with_services(|service| e2d_aws::for_service(&config, service), e2d_aws::max_attempts(&config))
        };
        Ok(self.client.get_or_init(connect).await)
    }

    pub(crate) async fn membership(&self) -> Result<Option<GroupMembership>, Error> {
        self.client().await?.membership(&self.identity().await?.instance_id).await
    }

    pub(crate) async fn discover(&self, discovery: &Discovery) -> Result<Discovered, Error> {
        let Identity { instance_id, account_id, region, .. } = self.identity().await?;
        let own = format!("this instance ({instance_id}, account {account_id}, region {region})");
        let mut found = match discovery {
            Discovery::Tags(tags) => Box::pin(self.with_tags(tags)).await?,
            Discovery::Groups(names) => self.in_groups(names).await?,
            Discovery::OwnGroup => match self.membership().await? {
                Some(member) => self.in_groups(&[member.group]).await?,
                None => Discovered {
                    problems: vec![format!("{own} is not listed in any Auto Scaling group")],
                    ..Discovered::default()
                },
            },
        };
        let matches = found.unresolved.contains_key(instance_id)
            || found.instances.iter().any(|instance| instance.id == *instance_id);
        if found.problems.is_empty() && !matches {
            found.problems.push(format!("{own} is not listed among those that match --peer-discovery"));
        }
        Ok(found)
    }

    /// Discovers instances by tags. That search fails during a zone outage; the instance IDs then come from
    /// `ec2:DescribeTags`, or else from the last successful search.
    async fn with_tags(&self, tags: &[(String, String)]) -> Result<Discovered, Error> {
        let client = self.client().await?;
        let error = match client.tagged(tags).await {
            Ok(instances) => {
                *self.last_tagged.lock().await = instances.iter().map(|instance| instance.id.clone()).collect();
                return Ok(Discovered { instances, ..Discovered::default() });
            }
            Err(error) if error.may_be_zonal() => error,
            Err(error) => return Err(error),
        };
        let ids = match client.tagged_ids(tags).await {
            Ok(ids) => ids,
            Err(_) => self.last_tagged.lock().await.clone(),
        };
        let ids: Vec<String> = ids.into_iter().collect();
        let lookup = client.lookup_each(&ids).await;
        if lookup.found.is_empty() { Err(error) } else { Ok(Discovered::of(lookup)) }
    }

    async fn in_groups(&self, names: &[String]) -> Result<Discovered, Error> {
        let client = self.client().await?;
        let groups = client.groups(names).await?;
        let missing = names.iter().filter(|name| !groups.contains_key(*name));
        let problems =
            missing.map(|name| format!("Auto Scaling group {name:?} does not exist in this account and region"));
        let problems = problems.collect();
        let ids: Vec<String> = groups.into_values().flatten().collect();
        Ok(Discovered { problems, ..Discovered::of(client.lookup(&ids).await?) })
    }
}
