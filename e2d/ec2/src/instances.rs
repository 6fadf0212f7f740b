//! `ec2:DescribeInstances`.
//!
//! During a zone outage, a request fails unless it names instance ids, all of them in other zones. A filter by id does
//! not count as naming them.

use crate::{Client, Error};
use aws_config::retry::RetryConfig;
use aws_config::timeout::TimeoutConfig;
use aws_sdk_ec2::types::{self, Filter, InstanceStateName};
use e2d_core::protocol::cloud::InstanceState;
use e2d_core::state::lineage::LaunchInfo;
use futures_util::future::join_all;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::time::Duration;

const ACTION: &str = "ec2:DescribeInstances";
/// EC2's limit on filter values in one request.
const MAX_FILTER_VALUES: usize = 200;
/// The maximum number of single-instance requests in flight at once.
const CONCURRENT_LOOKUPS: usize = 10;
/// Short, because the instances of an impaired zone delay the result for the others.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(8);

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Instance {
    pub id: String,
    pub state: InstanceState,
    /// The private IPv4 and the IPv6 address of the primary network interface.
    pub addresses: Vec<IpAddr>,
    pub zone: Option<String>,
    /// The instance's account, region and launch time.
    pub launch: Option<LaunchInfo>,
}

/// The result of [`Client::lookup`]. An ID that is in neither field is unknown to EC2.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Lookup {
    /// The instances that EC2 listed, in any state.
    pub found: Vec<Instance>,
    /// The instance IDs that could not be described, each with the cause.
    pub unresolved: BTreeMap<String, Error>,
}

impl Client {
    /// Like [`Self::instances`], but returns the instances of the other zones during a zone outage.
    ///
    /// Fails if no instance can be described.
    pub async fn lookup(&self, ids: &[String]) -> Result<Lookup, Error> {
        match self.instances(ids).await {
            Ok(found) => Ok(Lookup { found, unresolved: BTreeMap::new() }),
            Err(error) if error.may_be_zonal() => {
                let lookup = self.lookup_each(ids).await;
                if lookup.found.is_empty() { Err(error) } else { Ok(lookup) }
            }
            Err(error) => Err(error),
        }
    }

    /// Describes each instance in its own request.
    ///
    /// An id that EC2 does not know is unresolved too: AWS does not document which error an impaired zone causes.
    pub async fn lookup_each(&self, ids: &[String]) -> Lookup {
        let mut lookup = Lookup::default();
        for ids in ids.chunks(CONCURRENT_LOOKUPS) {
            let requests: Vec<_> = ids.iter().map(|id| Box::pin(self.describe_one(id))).collect();
            let results = join_all(requests).await;
            for (id, result) in ids.iter().zip(results) {
                match result {
                    Ok(instance) => lookup.found.push(instance),
                    Err(error) => drop(lookup.unresolved.insert(id.clone(), error)),
                }
            }
        }
        lookup
    }

    async fn describe_one(&self, id: &str) -> Result<Instance, Error> {
        let retries = self.ec2.config().retry_config().cloned().unwrap_or_else(RetryConfig::standard);
        let attempts = retries.max_attempts().min(2);
        let config = aws_sdk_ec2::Config::builder()
            .retry_config(retries.with_max_attempts(attempts))
            .timeout_config(TimeoutConfig::builder().operation_timeout(LOOKUP_TIMEOUT).build());
        let request = self.ec2.describe_instances().instance_ids(id).customize().config_override(config);
        let response = request.send().await.map_err(|error| Error::of(ACTION, &error))?;
        let found = self.convert_all(response.reservations()).into_iter().find(|instance| instance.id == id);
        found.ok_or_else(|| Error::Failed { action: ACTION, cause: format!("{id} is not listed") })
    }

    /// Lists the ids of the instances that have all of `tags`, in any state, with `ec2:DescribeTags`.
    pub async fn tagged_ids(&self, tags: &[(String, String)]) -> Result<BTreeSet<String>, Error> {
        let mut common: Option<BTreeSet<String>> = None;
        for (key, value) in tags {
            let filters = [("resource-type", "instance"), ("key", key), ("value", value)];
            let filters = filters.map(|(name, value)| Filter::builder().name(name).values(value).build());
            let pages = self.ec2.describe_tags().set_filters(Some(filters.into())).into_paginator().page_size(1000);
            let found = pages.items().send().try_collect().await;
            let found = found.map_err(|error| Error::of("ec2:DescribeTags", &error))?;
            let ids = found.into_iter().filter_map(|tag| tag.resource_id);
            common = Some(ids.filter(|id| common.as_ref().is_none_or(|common| common.contains(id))).collect());
        }
        Ok(common.unwrap_or_default())
    }

    /// Lists instances in any state. Unknown ids are omitted.
    pub async fn instances(&self, ids: &[String]) -> Result<Vec<Instance>, Error> {
        let mut found = Vec::new();
        for ids in ids.chunks(MAX_FILTER_VALUES) {
            // With the InstanceIds parameter, one unknown id would fail the whole call.
            let filter = Filter::builder().name("instance-id").set_values(Some(ids.to_vec())).build();
            found.extend(self.describe(vec![filter]).await?);
        }
        Ok(found)
    }

    /// Lists the running instances that have all of `tags`.
    pub async fn tagged(&self, tags: &[(String, String)]) -> Result<Vec<Instance>, Error> {
        let tags = tags.iter().map(|(key, value)| Filter::builder().name(format!("tag:{key}")).values(value).build());
        let running = Filter::builder().name("instance-state-name").values("running").build();
        self.describe(tags.chain([running]).collect()).await
    }

    async fn describe(&self, filters: Vec<Filter>) -> Result<Vec<Instance>, Error> {
        let request = self.ec2.describe_instances().set_filters(Some(filters));
        let mut pages = request.into_paginator().page_size(100).send();
        let mut found = Vec::new();
        while let Some(page) = pages.try_next().await.map_err(|error| Error::of(ACTION, &error))? {
            found.extend(self.convert_all(page.reservations()));
        }
        Ok(found)
    }

    fn convert_all(&self, reservations: &[types::Reservation]) -> Vec<Instance> {
        let mut found = Vec::new();
        for reservation in reservations {
            let instances = reservation.instances().iter();
            found.extend(instances.filter_map(|instance| self.convert(instance, reservation.owner_id())));
        }
        found
    }

    fn convert(&self, instance: &types::Instance, account: Option<&str>) -> Option<Instance> {
        let addresses = instance.private_ip_address().into_iter().chain(instance.ipv6_address());
        Some(Instance {
            id: instance.instance_id()?.to_owned(),
            state: match instance.state().and_then(types::InstanceState::name) {
                Some(InstanceStateName::Running) => InstanceState::Running,
                Some(InstanceStateName::Terminated) => InstanceState::Terminated,
                other => {
                    InstanceState::Other(other.map_or("in an unknown state", InstanceStateName::as_str).to_owned())
                }
            },
            addresses: addresses.filter_map(|address| address.parse().ok()).collect(),
            zone: instance.placement().and_then(|placement| placement.availability_zone.clone()),
            launch: account.zip(instance.launch_time()).map(|(account, time)| LaunchInfo {
                account: account.to_owned(),
                region: self.region.clone(),
                time: time.secs(),
            }),
        })
    }
}
