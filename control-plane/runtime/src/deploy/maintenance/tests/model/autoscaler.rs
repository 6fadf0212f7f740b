//! The cluster autoscaler's view of one node group.
//!
//! It reads the group's sizes once a minute. To scale up, it writes the size that it remembers plus what it needs,
//! whatever the group's size is by then.

use super::Model;
use control_plane_aws::Size;

/// A minute, at the driver's interval of two seconds.
pub(crate) const CACHE_TICKS: i64 = 30;

#[derive(Clone)]
pub(crate) struct Autoscaler {
    group: String,
    cached: Size,
    refreshed_at: i64,
}

impl Model {
    /// Starts an autoscaler that read the group `age` ticks ago.
    pub(crate) fn start_autoscaler(&mut self, group: &str, age: i64) {
        let cached = self.group(group).size;
        self.autoscaler = Some(Autoscaler { group: group.into(), cached, refreshed_at: self.now - age });
    }

    /// Asks for `more` workers. Returns the size that Auto Scaling accepted, if any.
    pub(crate) fn scale_up(&mut self, more: i32) -> Option<i32> {
        let Autoscaler { group, cached, .. } = self.autoscaler.clone().unwrap();
        let desired = cached.desired + more;

        let size = &mut self.group(&group).size;
        let is_accepted = desired <= cached.max && (size.min..=size.max).contains(&desired);
        if !is_accepted {
            return None;
        }

        size.desired = desired;
        self.autoscaler.as_mut().unwrap().cached.desired = desired;
        self.tick();
        Some(desired)
    }

    pub(super) fn tick_autoscaler(&mut self) {
        let expired = self.autoscaler.take_if(|autoscaler| self.now - autoscaler.refreshed_at >= CACHE_TICKS);
        if let Some(Autoscaler { group, .. }) = expired {
            self.start_autoscaler(&group, 0);
        }
    }

    /// Lists the workers that a scale-in took although they could have had Pods.
    pub(crate) fn undrained_losses(&self) -> &[String] {
        &self.fleet.undrained_losses
    }
}
