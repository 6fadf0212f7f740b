//! Scales a group up as the cluster autoscaler does: from a cached size, with an absolute value.

use crate::Cloud;
use crate::autoscaling::GROUP_NAME;
use anyhow::{Context as _, Result};

/// The cluster autoscaler's view of one group. The real one reads the group again once a minute.
pub struct Autoscaler<'a> {
    cloud: &'a Cloud,
    group: String,
    cached_size: usize,
}

impl Cloud {
    /// Returns an autoscaler that has just read the group's size.
    pub fn autoscaler(&self, group: &str) -> Result<Autoscaler<'_>> {
        let response =
            self.call("autoscaling:DescribeAutoScalingGroups", &[("AutoScalingGroupNames.member.1", group)])?;
        let groups = response.list("DescribeAutoScalingGroupsResult/AutoScalingGroups");
        let found = groups.iter().find(|one| one.text(GROUP_NAME) == group).context("no such group")?;

        Ok(Autoscaler { cloud: self, group: group.into(), cached_size: found.text("DesiredCapacity").parse()? })
    }
}

impl Autoscaler<'_> {
    /// Asks for `more` instances. This shrinks a group that has meanwhile grown by more than that.
    pub fn scale_up(&mut self, more: usize) -> Result<()> {
        self.cloud.set_capacity(&self.group, self.cached_size + more)?;
        self.cached_size += more;
        Ok(())
    }
}
