//! The state that the emulator keeps beside moto's.

use crate::eni::Eni;
use crate::fleet::Fleet;
use crate::ip_targets::IpTargets;
use crate::network::Interface;
use crate::refresh::Refresh;
use crate::resource::{ADDRESS, ASSOCIATION};
use crate::{Call, Hold, Instance, InstanceState, Resource};
use anyhow::{Context as _, Result};
use jiff::Timestamp;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

/// moto's default account.
pub(crate) const ACCOUNT: &str = "123456789012";
/// Region of the bucket and of everything in moto.
pub(crate) const REGION: &str = "us-east-1";

pub(crate) fn arn(service: &str, resource: &str) -> String {
    format!("arn:aws:{service}:{REGION}:{ACCOUNT}:{resource}")
}

/// Faults injected into the operator's requests, which are those that do not come from an instance.
#[derive(Clone, Debug, Default)]
pub struct OperatorFaults {
    /// IAM action that is denied.
    pub denied_action: Option<String>,
    /// Reject every request, as if the session token had expired.
    pub expired: bool,
    /// Request whose response is withheld.
    pub hold: Option<Hold>,
}

/// Injected faults and settings. Request faults outside `operator` apply only to requests from instances.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent faults")]
pub struct Conditions {
    /// Services whose requests hang: `ec2`, `autoscaling`, `s3` or `imds`.
    pub outages: Vec<&'static str>,
    /// Zone with a service disruption. For every caller, `DescribeInstances` fails unless it names only instances elsewhere.
    pub impaired_zone: Option<String>,
    /// Reject `DescribeNetworkInterfaces` without pagination or an indexed filter, as EC2 does in a large account.
    pub many_interfaces: bool,
    /// Number of reads, by any caller, that miss a new parameter, key, bucket, change set, group or capacity.
    pub stale_reads: u32,
    /// Throttle every nth EC2 or Auto Scaling request of each instance.
    pub throttle_every: Option<u64>,
    /// Limit the rate of every caller's EC2 and Auto Scaling requests.
    pub limits_rates: bool,
    /// Maximum number of items in a `Describe` response.
    pub page_size: Option<usize>,
    /// IAM policy of the instance role; `None` allows everything.
    pub policy: Option<Value>,
    /// IAM action that is denied regardless of the policy.
    pub denied_action: Option<String>,
    /// Message of a `ValidationError` with which every completion and heartbeat of a lifecycle action fails.
    pub hook_rejection: Option<&'static str>,
    /// Cut the power instead of sending SIGTERM.
    pub skip_os_shutdown: bool,
    /// Leave new instances out of `Describe` responses.
    pub launch_unlisted: bool,
    /// Offset added to the launch time of new instances.
    pub launch_time_offset: Duration,
    /// Account of new instances, if not the default.
    pub account: Option<&'static str>,
    /// Region of new instances, if not the default.
    pub region: Option<&'static str>,
    /// Region that fails every caller's requests.
    pub lost_region: Option<String>,
    /// Heartbeat timeout of terminations that start from now on, instead of the hook's own. It also limits their
    /// deregistration delay.
    pub hook_timeout: Option<Duration>,
    /// Type or logical id of the resources that CloudFormation fails to create, update or delete, except in a rollback.
    pub failing_resource: Option<String>,
    /// The message with which `failing_resource` fails, instead of an exceeded limit.
    pub failure_reason: Option<&'static str>,
    /// The error of every launch that CloudFormation waits for. Auto Scaling's later attempts succeed.
    pub stack_launch_failure: Option<&'static str>,
    /// Logical id of a resource that fails early validation in every change set that changes it.
    pub invalid_resource: Option<String>,
    /// ID of the VPC that is reported as the region's default VPC.
    pub default_vpc: Option<String>,
    /// `FREE` or `PAID`. An account that is older than the plans has none.
    pub account_plan: Option<&'static str>,
    /// Values that replace the account's service quotas, by quota code.
    pub quotas: BTreeMap<String, u32>,
    /// Faults of the operator's requests.
    pub operator: OperatorFaults,
}

impl Conditions {
    pub(crate) fn scope(&self) -> Scope {
        Scope { account: self.account.unwrap_or(ACCOUNT).into(), region: self.region.unwrap_or(REGION).into() }
    }

    pub(crate) fn launch_time(&self) -> Timestamp {
        Timestamp::now() + self.launch_time_offset
    }
}

/// Statistics of the requests from instances.
#[derive(Clone, Debug, Default)]
pub struct Requests {
    /// Requests by `service:Operation`.
    pub counts: BTreeMap<String, u64>,
    /// Denied requests, as `action on resource`.
    pub denied: BTreeSet<String>,
    /// Throttled requests, including the operator's.
    pub throttled: u64,
    /// Requests for a page after the first.
    pub paged: u64,
}

/// Account and region of a request.
pub(crate) struct Scope {
    pub(crate) account: String,
    pub(crate) region: String,
}

#[derive(Default)]
pub(crate) struct State {
    /// In launch order; never removed.
    pub(crate) instances: Vec<Instance>,
    pub(crate) refreshes: Vec<Refresh>,
    pub(crate) conditions: Conditions,
    pub(crate) requests: Requests,
    /// Throttleable requests by instance id.
    pub(crate) calls: BTreeMap<String, u64>,
    /// Reads since the last write, by subject, while `stale_reads` is set.
    pub(crate) reads: BTreeMap<String, u32>,
    /// When each action's token bucket will have refilled.
    pub(crate) buckets_full_at: BTreeMap<String, Instant>,
    /// The simulated groups by name.
    pub(crate) fleets: BTreeMap<String, Fleet>,
    pub(crate) log: Vec<Call>,
    /// Resources that CloudFormation or the load balancer API has created and not deleted.
    pub(crate) resources: Vec<Resource>,
    /// Properties of the stacks' Auto Scaling groups by name. Unlike `resources`, they change before moto's group does.
    pub(crate) groups: BTreeMap<String, Value>,
    /// IDs of the interfaces that are deleted with their instance.
    pub(crate) transient_interfaces: Vec<String>,
    /// The interfaces that instances have created, by ID.
    pub(crate) enis: BTreeMap<String, Eni>,
    /// By the ARN of their target group.
    pub(crate) ip_targets: BTreeMap<String, IpTargets>,
    /// The security group rules that clients have added, in CloudFormation's format. The firewall copies them from moto.
    pub(crate) added_rules: Vec<Resource>,
    serial: u64,
    pub(crate) is_vpc_enforced: bool,
    /// ARNs of the STS sessions.
    pub(crate) sessions: Vec<String>,
    /// Groups that cannot launch, each with the interface that is still in use.
    pub(crate) blocked: BTreeMap<String, String>,
    /// First failure of a background thread.
    pub(crate) failure: Option<String>,
    pub(crate) closed: bool,
}

impl State {
    pub(crate) fn instance(&mut self, id: &str) -> Result<&mut Instance> {
        self.instances.iter_mut().find(|instance| instance.id == id).with_context(|| format!("no instance {id}"))
    }

    /// Returns the instance to which an interface is attached. A primary interface is released only by termination.
    pub(crate) fn holder(&self, interface: &str) -> Option<&Instance> {
        let mut live = self.instances.iter().filter(|instance| instance.state != InstanceState::Terminated);
        let attached_to = self.enis.get(interface).and_then(|eni| eni.instance.as_ref());
        live.find(|one| attached_to == Some(&one.id) || one.primary.as_ref().is_some_and(|eni| eni.id == interface))
    }

    /// Returns whether an interface is attached to an instance or belongs to a load balancer.
    pub(crate) fn is_in_use(&self, interface: &str) -> bool {
        let owners = self.resources.iter().filter(|resource| resource.id != interface);
        self.holder(interface).is_some() || owners.flat_map(|owner| &owner.interfaces).any(|one| one.id == interface)
    }

    /// Finds a stack's resource by its physical ID.
    pub(crate) fn resource(&self, id: &str) -> Option<&Resource> {
        self.resources.iter().rfind(|resource| resource.id == id)
    }

    /// Returns a stack's interface, with its Elastic IP.
    pub(crate) fn interface(&self, id: &str) -> Option<Interface> {
        let find = |kind: &str, matches: &dyn Fn(&Resource) -> bool| {
            self.resources.iter().find(|resource| resource.kind == kind && matches(resource))
        };
        let public_address = find(ASSOCIATION, &|association| association.text("NetworkInterfaceId") == id)
            .and_then(|found| find(ADDRESS, &|address| address.attribute("AllocationId") == found.text("AllocationId")))
            .and_then(|address| address.id.parse().ok());
        Some(Interface { public_address, ..self.resource(id)?.interfaces.first()?.clone() })
    }

    /// Returns a number for a generated name.
    pub(crate) fn next_serial(&mut self) -> u64 {
        self.serial += 1;
        self.serial
    }

    pub(crate) fn visible(&self, scope: &Scope) -> impl Iterator<Item = &Instance> {
        self.instances.iter().filter(|i| i.listed && i.account == scope.account && i.region == scope.region)
    }
}
