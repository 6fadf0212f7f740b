//! Eventual consistency: after a write, a number of reads still return the previous state.

use crate::Element;
use crate::autoscaling::GROUP_NAME;
use crate::iam::Access;
use crate::query::{ApiError, Query};
use crate::state::State;

/// Counts a read of `subject`, and returns whether it is among the first `stale_reads` reads since the last write.
fn is_stale(state: &mut State, subject: &str) -> bool {
    let reads = state.reads.entry(subject.into()).or_default();
    *reads += 1;
    *reads <= state.conditions.stale_reads
}

/// Fails a request for a resource that is not visible yet.
pub(crate) fn admit(state: &mut State, query: &Query, access: &Access) -> Result<(), ApiError> {
    if state.conditions.stale_reads == 0 {
        return Ok(());
    }
    let exists = |kind: &str| state.resources.iter().any(|resource| resource.kind == kind);
    let (subject, status, code) = match access.action.as_str() {
        "ssm:PutParameter" => {
            state.reads.remove(&access.resource);
            ("the key, in Parameter Store", 400, "InvalidKeyId")
        }
        "ssm:GetParameter" => (access.resource.as_str(), 400, "ParameterNotFound"),
        "cloudformation:DescribeChangeSet" => (query.get("ChangeSetName"), 404, "ChangeSetNotFound"),
        "kms:DescribeKey" if exists("AWS::KMS::Alias") => ("the key", 400, "NotFoundException"),
        _ if query.service == "s3" && exists("AWS::S3::Bucket") => ("the bucket", 404, "NoSuchBucket"),
        _ => return Ok(()),
    };
    if is_stale(state, subject) {
        return Err(ApiError::new(&query.service, status, code, "The resource does not exist."));
    }
    Ok(())
}

/// Makes the first reads omit a new Auto Scaling group, and the first reads after it scales up report a capacity of 0.
pub(crate) fn apply_stale_reads(state: &mut State, query: &Query, response: &mut Element) {
    if state.conditions.stale_reads == 0 || query.get("Action") != "DescribeAutoScalingGroups" {
        return;
    }
    let groups = &mut response.entry("DescribeAutoScalingGroupsResult/AutoScalingGroups").children;
    groups.retain(|group| !is_stale(state, group.text(GROUP_NAME)));
    for group in groups {
        if group.text("DesiredCapacity") != "0" && is_stale(state, &format!("capacity of {}", group.text(GROUP_NAME))) {
            group.set("DesiredCapacity", "0");
        }
    }
}
