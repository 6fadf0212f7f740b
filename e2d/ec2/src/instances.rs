//! `ec2:DescribeInstances`.

use crate::{Client, Error};
use aws_sdk_ec2::types::{self, Filter, InstanceStateName};
use e2d_core::cloud::InstanceState;
use e2d_core::lineage::LaunchInfo;
use std::net::IpAddr;

const ACTION: &str = "ec2:DescribeInstances";
/// EC2's limit on filter values in one request.
const MAX_FILTER_VALUES: usize = 200;

/// One EC2 instance.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Instance {
    /// The instance id.
    pub id: String,
    /// Its state.
    pub state: InstanceState,
    /// The private IPv4 and the IPv6 address of its primary interface.
    pub addresses: Vec<IpAddr>,
    /// Its availability zone.
    pub zone: Option<String>,
    /// Where and when it was launched.
    pub launch: Option<LaunchInfo>,
}

impl Client {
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
            for reservation in page.reservations() {
                let instances = reservation.instances().iter();
                found.extend(instances.filter_map(|instance| self.convert(instance, reservation.owner_id())));
            }
        }
        Ok(found)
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
