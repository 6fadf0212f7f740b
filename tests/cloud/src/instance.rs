//! An instance's EC2 state and Auto Scaling lifecycle.

use crate::launch::Launch;
use crate::network::Interface;
use crate::state::Scope;
use crate::{Conditions, Host};
use jiff::Timestamp;
use std::net::Ipv4Addr;
use std::process::ExitStatus;
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

/// EC2 instance state, with EC2's codes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum InstanceState {
    /// Powered on.
    Running = 16,
    /// Terminating; processes may still run.
    ShuttingDown = 32,
    /// Every process is dead.
    Terminated = 48,
    /// Stopping; processes may still run.
    Stopping = 64,
    /// Powered off, with disk and address kept.
    Stopped = 80,
}

impl InstanceState {
    /// Name in the EC2 API.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Running => "running",
            Self::ShuttingDown => "shutting-down",
            Self::Terminated => "terminated",
            Self::Stopping => "stopping",
            Self::Stopped => "stopped",
        }
    }
}

/// Auto Scaling lifecycle state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Lifecycle {
    /// Waiting for launch hooks.
    PendingWait,
    /// Launched.
    InService,
    /// Waiting for the load balancer's deregistration delay.
    Terminating,
    /// Waiting for termination hooks.
    TerminatingWait,
    /// Past the termination hooks.
    TerminatingProceed,
    /// Waiting for termination hooks before a root volume replacement.
    ReplacingRootVolumeWait,
    /// Past those hooks.
    ReplacingRootVolumeProceed,
    /// Rebooted, but the launch hooks have not started.
    RootVolumeReplaced,
}

impl Lifecycle {
    /// Name in the Auto Scaling API.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::PendingWait => "Pending:Wait",
            Self::InService => "InService",
            Self::Terminating => "Terminating",
            Self::TerminatingWait => "Terminating:Wait",
            Self::TerminatingProceed => "Terminating:Proceed",
            Self::ReplacingRootVolumeWait => "ReplacingRootVolume:Wait",
            Self::ReplacingRootVolumeProceed => "ReplacingRootVolume:Proceed",
            Self::RootVolumeReplaced => "RootVolumeReplaced",
        }
    }

    pub(crate) fn is_terminating(self) -> bool {
        matches!(self, Self::Terminating | Self::TerminatingWait | Self::TerminatingProceed)
    }
}

/// Outcome of a lifecycle action.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HookResult {
    /// Completed with `CONTINUE`.
    Continue,
    /// Completed with `ABANDON`.
    Abandon,
    /// The heartbeat timeout expired.
    TimedOut,
}

/// A lifecycle action that an instance is waiting for.
#[derive(Clone, Debug)]
pub(crate) struct Action {
    pub(crate) hook: String,
    pub(crate) timeout: Duration,
    pub(crate) heartbeat: Instant,
    pub(crate) abandons_on_timeout: bool,
    /// Whether the action has been sent to `EventBridge`.
    pub(crate) is_published: bool,
}

/// An EC2 instance.
#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "independent states")]
pub struct Instance {
    /// Instance id.
    pub id: String,
    /// Auto Scaling group; empty for a standalone instance.
    pub group: String,
    /// Private IP address.
    pub address: Ipv4Addr,
    /// Availability zone.
    pub zone: String,
    /// EC2 state.
    pub state: InstanceState,
    /// Auto Scaling state.
    pub lifecycle: Lifecycle,
    /// Finished lifecycle actions, by hook name.
    pub hook_results: Vec<(String, HookResult)>,
    /// Start time of the main process, while the instance is powered on.
    pub booted: Option<Instant>,
    /// Exit status of the main process, unless it is running or was killed by a power-off.
    pub exit: Option<ExitStatus>,
    /// Decoded user data.
    pub user_data: Vec<u8>,
    pub(crate) account: String,
    pub(crate) region: String,
    pub(crate) launch_time: Timestamp,
    pub(crate) launch: Option<Arc<Launch>>,
    /// The primary network interface, if the instance belongs to a stack.
    pub(crate) primary: Option<Interface>,
    pub(crate) passes_health_check: bool,
    /// End of the deregistration delay.
    pub(crate) drained_at: Option<Instant>,
    pub(crate) kind: String,
    pub(crate) listed: bool,
    pub(crate) abandoned: bool,
    /// Whether a reboot was requested, and the machine has yet to shut down. EC2 reports it as running throughout.
    pub(crate) is_rebooting: bool,
    pub(crate) skip_os_shutdown: bool,
    pub(crate) interruption: Option<Timestamp>,
    pub(crate) actions: Vec<Action>,
    pub(crate) host: Weak<Host>,
    /// Whether the instance has no machine.
    pub(crate) is_simulated: bool,
}

impl Instance {
    pub(crate) fn new(id: &str, group: &str, address: Ipv4Addr, conditions: &Conditions) -> Self {
        let Scope { account, region } = conditions.scope();
        Self {
            id: id.into(),
            group: group.into(),
            address,
            zone: String::new(),
            state: InstanceState::Running,
            lifecycle: Lifecycle::PendingWait,
            hook_results: Vec::new(),
            booted: None,
            exit: None,
            user_data: Vec::new(),
            account,
            region,
            launch_time: conditions.launch_time(),
            launch: None,
            primary: None,
            passes_health_check: false,
            drained_at: None,
            kind: String::new(),
            listed: !conditions.launch_unlisted,
            abandoned: false,
            is_rebooting: false,
            skip_os_shutdown: false,
            interruption: None,
            actions: Vec::new(),
            host: Weak::new(),
            is_simulated: false,
        }
    }

    /// Id of the network interface, if the launch template names one.
    #[must_use]
    pub fn interface(&self) -> Option<&str> {
        self.launch.as_ref()?.fixed_interface()
    }

    /// Public IP address.
    #[must_use]
    pub fn public_address(&self) -> Option<Ipv4Addr> {
        self.primary.as_ref()?.public_address
    }

    /// Launch template version, if the instance belongs to a stack.
    #[must_use]
    pub fn template_version(&self) -> Option<&str> {
        self.launch.as_ref().map(|launch| launch.version.as_str())
    }

    #[must_use]
    pub fn dns_name(&self) -> String {
        format!("ip-{}.ec2.internal", self.address.to_string().replace('.', "-"))
    }

    /// Whether termination has not begun.
    pub(crate) fn is_active(&self) -> bool {
        !self.lifecycle.is_terminating()
            && !matches!(self.state, InstanceState::ShuttingDown | InstanceState::Terminated)
    }

    pub(crate) fn shut_down(&mut self) {
        if self.state != InstanceState::Terminated {
            self.state = if self.is_simulated { InstanceState::Terminated } else { InstanceState::ShuttingDown };
        }
        self.actions.clear();
    }

    pub(crate) fn finish_action(&mut self, index: usize, result: HookResult) {
        let action = self.actions.remove(index);
        if result == HookResult::Abandon || (result == HookResult::TimedOut && action.abandons_on_timeout) {
            self.abandoned = true;
            self.actions.clear();
        }
        self.hook_results.push((action.hook, result));
        self.advance();
    }

    /// Expires lifecycle actions, and leaves a wait state once none is left.
    pub(crate) fn advance(&mut self) {
        if self.lifecycle == Lifecycle::Terminating {
            if self.drained_at.is_some_and(|at| at > Instant::now()) {
                return;
            }
            self.lifecycle = Lifecycle::TerminatingWait;
            self.actions.iter_mut().for_each(|action| action.heartbeat = Instant::now());
        }
        if let Some(index) = self.actions.iter().position(|action| action.heartbeat.elapsed() > action.timeout) {
            self.finish_action(index, HookResult::TimedOut);
        } else if self.actions.is_empty() {
            if self.lifecycle == Lifecycle::PendingWait && !self.abandoned {
                self.lifecycle = Lifecycle::InService;
            } else if self.lifecycle == Lifecycle::TerminatingWait {
                self.lifecycle = Lifecycle::TerminatingProceed;
                self.shut_down();
            } else if self.lifecycle == Lifecycle::ReplacingRootVolumeWait {
                self.lifecycle = Lifecycle::ReplacingRootVolumeProceed;
            }
        }
    }
}
