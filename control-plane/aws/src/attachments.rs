//! Reads the controllers' network interfaces and the instances attached to them.
//!
//! IDs are passed as filters, because a single unknown ID would fail the whole request. During a zone outage, EC2 fails
//! such requests, and answers only those that name resources in other zones.

use crate::client::Aws;
use crate::error::{Action as _, AwsError, ErrorKind};
use crate::network::PAGE_SIZE;
use aws_sdk_ec2::types::{Filter, HttpTokensState, NetworkInterface, NetworkInterfaceStatus, Reservation};
use futures_util::future::join_all;
use std::collections::BTreeMap;
use std::time::Duration;

const INSTANCES: &str = "ec2:DescribeInstances";
const INTERFACES: &str = "ec2:DescribeNetworkInterfaces";
/// Bounds each step of a lookup, so that an impaired zone does not use up all retries and timeouts.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(10);

/// The result of describing resources, some of which may be in an impaired zone.
#[derive(Clone, Debug)]
pub struct Partial<T> {
    /// The resources that EC2 described.
    pub found: Vec<T>,
    /// The IDs about which nothing is known, each with the cause. An ID that is in neither field does not exist.
    pub unresolved: BTreeMap<String, AwsError>,
}

/// The attachment state of a network interface.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Interface {
    pub id: String,
    /// Whether a new instance can use the interface.
    pub available: bool,
    /// ID of the attached instance.
    pub instance: Option<String>,
    /// Whether EC2 drops packets that the instance forwards.
    pub source_dest_check: bool,
}

/// How an instance was launched.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Launch {
    pub instance: String,
    /// Launch time, as Unix time in seconds.
    pub time: i64,
    pub instance_type: String,
    /// Whether the metadata service requires session tokens.
    pub requires_imds_v2: bool,
}

impl Aws {
    /// Describes network interfaces. Missing ones are omitted.
    pub async fn interfaces(&self, ids: &[String]) -> Result<Vec<Interface>, AwsError> {
        let Some(filter) = any_of("network-interface-id", ids) else { return Ok(Vec::new()) };
        let pages = self.ec2().describe_network_interfaces().filters(filter).into_paginator().page_size(PAGE_SIZE);
        Ok(interfaces(pages.items().send().try_collect().await.action(INTERFACES)?))
    }

    /// Requests the reboot of an instance, which EC2 performs later.
    pub async fn reboot(&self, instance: &str) -> Result<(), AwsError> {
        self.ec2().reboot_instances().instance_ids(instance).send().await.action("ec2:RebootInstances").map(drop)
    }

    /// Describes instances. Missing ones are omitted.
    pub async fn launches(&self, ids: &[String]) -> Result<Vec<Launch>, AwsError> {
        let Some(filter) = any_of("instance-id", ids) else { return Ok(Vec::new()) };
        let pages = self.ec2().describe_instances().filters(filter).into_paginator().page_size(PAGE_SIZE);
        Ok(launches(pages.items().send().try_collect().await.action(INSTANCES)?))
    }

    /// Like [`Self::interfaces`], but tolerates an outage of EC2 in some or all zones.
    pub async fn lookup_interfaces(&self, ids: &[String]) -> Result<Partial<Interface>, AwsError> {
        let one = |id| async move {
            let request = self.ec2().describe_network_interfaces().network_interface_ids(id);
            Ok(interfaces(request.send().await.action(INTERFACES)?.network_interfaces.unwrap_or_default()))
        };
        lookup(INTERFACES, ids, self.interfaces(ids), one).await
    }

    /// Like [`Self::launches`], but tolerates an outage of EC2 in some or all zones.
    pub async fn lookup_launches(&self, ids: &[String]) -> Result<Partial<Launch>, AwsError> {
        let one = |id| async move {
            let request = self.ec2().describe_instances().instance_ids(id);
            Ok(launches(request.send().await.action(INSTANCES)?.reservations.unwrap_or_default()))
        };
        lookup(INSTANCES, ids, self.launches(ids), one).await
    }
}

/// Awaits `all`. If EC2 is unavailable for it, describes each ID with `one`.
async fn lookup<T, F: Future<Output = Result<Vec<T>, AwsError>>>(
    action: &'static str,
    ids: &[String],
    all: impl Future<Output = Result<Vec<T>, AwsError>>,
    one: impl Fn(String) -> F,
) -> Result<Partial<T>, AwsError> {
    let mut partial = Partial { found: Vec::new(), unresolved: BTreeMap::new() };
    match with_timeout(action, Box::pin(all)).await {
        Err(error) if matches!(error.kind, ErrorKind::Unreachable | ErrorKind::Other) => {}
        complete => return Ok(Partial { found: complete?, ..partial }),
    }
    let requests: Vec<_> = ids.iter().map(|id| with_timeout(action, Box::pin(one(id.clone())))).collect();
    for (id, result) in ids.iter().zip(join_all(requests).await) {
        match result {
            Ok(found) => partial.found.extend(found),
            Err(error) => drop(partial.unresolved.insert(id.clone(), error)),
        }
    }
    Ok(partial)
}

async fn with_timeout<T>(
    action: &'static str,
    request: impl Future<Output = Result<T, AwsError>>,
) -> Result<T, AwsError> {
    tokio::time::timeout(LOOKUP_TIMEOUT, request).await.unwrap_or_else(|_| {
        let message = format!("no attempt succeeded within {}s", LOOKUP_TIMEOUT.as_secs());
        Err(AwsError { kind: ErrorKind::Unreachable, ..AwsError::other(action, message) })
    })
}

fn interfaces(found: Vec<NetworkInterface>) -> Vec<Interface> {
    let interfaces = found.into_iter().map(|interface| Interface {
        id: interface.network_interface_id.unwrap_or_default(),
        available: interface.status == Some(NetworkInterfaceStatus::Available),
        instance: interface.attachment.and_then(|attachment| attachment.instance_id),
        source_dest_check: interface.source_dest_check.unwrap_or(true),
    });
    interfaces.collect()
}

fn launches(reservations: Vec<Reservation>) -> Vec<Launch> {
    let instances = reservations.into_iter().filter_map(|one| one.instances).flatten();
    let launches = instances.map(|instance| Launch {
        instance: instance.instance_id.unwrap_or_default(),
        time: instance.launch_time.map_or(0, |time| time.secs()),
        instance_type: instance.instance_type.map_or_default(|kind| kind.as_str().to_owned()),
        requires_imds_v2: instance.metadata_options.and_then(|imds| imds.http_tokens)
            == Some(HttpTokensState::Required),
    });
    launches.collect()
}

/// Returns a filter for any of `values`, or `None` if there are none.
pub(crate) fn any_of(name: &str, values: &[String]) -> Option<Filter> {
    (!values.is_empty()).then(|| Filter::builder().name(name).set_values(Some(values.to_vec())).build())
}
