//! The steps of an instance refresh with the strategy `ReplaceRootVolume`, for one instance.

use crate::autoscaling::{self, LAUNCHING, TERMINATING};
use crate::{Cloud, Instance, Lifecycle, lock};
use anyhow::Result;

impl Cloud {
    /// Runs the termination hooks, and then reboots the instance with an empty disk. IMDS reports none of these steps.
    pub fn replace_root_volume(&self, instance: &Instance) -> Result<()> {
        let instances = std::slice::from_ref(instance);
        self.start_hooks(instance, TERMINATING, Lifecycle::ReplacingRootVolumeWait)?;
        self.wait_until(instances, "the hooks", |now| now.lifecycle == Lifecycle::ReplacingRootVolumeProceed)?;
        self.stop(instances)?;
        let host = self.host(&instance.id)?;
        fs_err::remove_dir_all(&host.disk)?;
        fs_err::create_dir(&host.disk)?;
        lock(&self.api.state).instance(&instance.id)?.lifecycle = Lifecycle::RootVolumeReplaced;
        self.restart(instances)
    }

    /// Starts the launch hooks that follow [`Cloud::replace_root_volume`].
    pub fn finish_root_volume_replacement(&self, instance: &Instance) -> Result<()> {
        self.start_hooks(instance, LAUNCHING, Lifecycle::PendingWait)
    }

    fn start_hooks(&self, instance: &Instance, transition: &str, lifecycle: Lifecycle) -> Result<()> {
        let actions = autoscaling::actions(&mut lock(&self.api.moto), &instance.group, transition)?;
        let mut state = lock(&self.api.state);
        let instance = state.instance(&instance.id)?;
        (instance.lifecycle, instance.actions) = (lifecycle, actions);
        Ok(())
    }
}
