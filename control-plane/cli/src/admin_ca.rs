//! `control-plane follow-admin-ca`: the command behind `kube-admin-ca.service`.

use clap::Args;
use control_plane_aws::Aws;
use control_plane_runtime::daemons::admin_ca;
use e2d_terminal::exit::Failure;

/// Arguments of `follow-admin-ca`.
#[derive(Debug, Args)]
pub struct FollowAdminCaArgs {
    /// Path of the cluster's secrets in Parameter Store
    #[arg(long, value_name = "PATH")]
    parameter_path: String,
    /// AWS region of the cluster
    #[arg(long, value_name = "REGION")]
    region: String,
}

impl FollowAdminCaArgs {
    pub(super) fn run(self) -> Result<(), Failure> {
        super::runtime()?.block_on(async {
            let store = Aws::connect(Some(&self.region)).await.secret_store(&self.parameter_path);
            admin_ca::run(&store).await;
        });
        Ok(())
    }
}
