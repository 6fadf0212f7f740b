//! The Pod limit of an EC2 worker. Above it, Pods would be scheduled and then wait forever for a VPC address.

use crate::code::Code;
use anyhow::{Context, Result};
use control_plane_aws::Aws;

const KUBELET_DEFAULT: u16 = 110;
/// aws-node and kube-proxy count as Pods but need no address.
const HOST_NETWORK_PODS: i32 = 2;

/// Looks up how many Pods the VPC CNI can run on an instance type.
pub async fn max_pods(region: &str, instance_type: &str) -> Result<u16> {
    let unknown = || {
        let error = Code::AwsRequestFailed.error(format!("cannot look up the ENI limits of {instance_type}"));
        error.hint("allow ec2:DescribeInstanceTypes, or pass --max-pods")
    };
    let limits = Aws::connect(Some(region)).await.interface_limits(instance_type).await;
    let (interfaces, addresses) = limits.with_context(unknown)?.with_context(unknown)?;
    // With custom networking, Pods use neither the primary ENI nor an ENI's primary address.
    let pods = (interfaces - 1) * (addresses - 1) + HOST_NETWORK_PODS;
    Ok(u16::try_from(pods).with_context(unknown)?.min(KUBELET_DEFAULT))
}
