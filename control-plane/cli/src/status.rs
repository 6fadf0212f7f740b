//! `control-plane status`.

use super::target::{FormatArgs, TargetArgs};
use clap::Args;
use control_plane_runtime::code::Code;
use control_plane_runtime::deploy::deployed::Deployed;
use control_plane_runtime::deploy::disks;
use control_plane_runtime::deploy::maintenance::Clients;
use control_plane_runtime::deploy::rotation::{RotationStatus, admin_ca_problems};
use control_plane_runtime::deploy::status::{Status, Summary};
use e2d_terminal::exit::{Exit, Failure};
use e2d_terminal::output;

/// Arguments of `status`.
#[derive(Debug, Args)]
#[command(after_help = "The state is healthy, degraded, unavailable, rolling, pausing, paused or resuming. \
    A degraded or unavailable cluster is shown as booting if new controllers are the only cause.\n\n\
    Examples:\n  control-plane status\n  control-plane status --output json --check")]
pub struct StatusArgs {
    #[command(flatten)]
    target: TargetArgs,
    #[command(flatten)]
    format: FormatArgs,
    /// Exit with 1 unless the cluster is healthy
    #[arg(long)]
    check: bool,
}

impl StatusArgs {
    pub(super) fn run(self) -> Result<(), Failure> {
        let status = self.target.run(async |target| {
            let deployed = Deployed::load(&target).await?;
            let clients = Clients::new(&deployed).await?;
            let world = clients.observe().await?;
            let state = target.operations().read().await?;

            let is_api_ready = world.controllers.iter().any(|controller| controller.api.is_ok());
            let released_disks =
                if is_api_ready { disks::try_list(&target, disks::Caller::Status).await } else { None };

            let summary = Summary {
                cluster: target.name,
                endpoint: format!("https://{}:{}", deployed.outputs.endpoint, deployed.outputs.api_port),
                stack_status: deployed.stack.status,
                locked_by: state.holder.filter(|holder| !holder.has_exited()),
                released_disks,
                rotation: RotationStatus::new(state.record.rotation.as_ref(), &clients.secrets),
                admin_ca_problems: Box::pin(admin_ca_problems(&clients, &world)).await,
                outputs: deployed.features,
            };
            Ok(Status::new(summary, &world, &state.record))
        })?;
        output::print(&if self.format.is_json() { output::json(&status)? } else { status.to_string() })?;

        if !self.check || status.state == "healthy" {
            return Ok(());
        }
        let code = status.problems.first().map_or(Code::ClusterPaused, |problem| problem.failure);
        Err(Failure::boxed(Exit::Failed, format!("the cluster is {}", status.state).into(), None).reason(code))
    }
}
