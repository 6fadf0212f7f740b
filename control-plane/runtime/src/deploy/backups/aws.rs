//! The backups of a cluster on AWS. `e2d` reads the bucket with the operator's credentials, and reaches a controller
//! through a forwarded admin socket.

use super::e2d::{E2dCli, installed_binary};
use super::repair::{self, Repair};
use super::{LINEAGE_OBJECT, NextSteps, RECORD, Site, Waits, refused};
use crate::code::Code;
use crate::deploy::deployed::{Deployed, Target};
use crate::deploy::maintenance::{Clients, Controller, EtcdState};
use crate::deploy::operation::{self, Activity, Lock};
use crate::node::controller::SharedSecrets;
use anyhow::{Context as _, Result, anyhow, bail};
use camino::Utf8PathBuf;
use e2d_terminal::exit::Exit;
use jiff::Timestamp;

pub struct AwsSite {
    clients: Clients,
    kms_key_arn: String,
}

impl AwsSite {
    /// Returns whether an EBS volume exists and is not being deleted.
    pub(crate) async fn has_ebs_volume(&self, id: &str) -> Result<bool> {
        // In this order, a volume that is detached between the two requests is still found.
        for status in ["in-use", "available"] {
            if !Box::pin(self.target().aws.volume_ids(&[("volume-id", id), ("status", status)])).await?.is_empty() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    pub async fn load(target: &Target) -> Result<Self> {
        let clients = Clients::new(&Deployed::load(target).await?).await?;
        let name = target.names.key_stack();
        let kms_key_arn = target.aws.stack(&name).await?.and_then(|mut stack| stack.outputs.remove("KeyArn"));
        let kms_key_arn = kms_key_arn.with_context(|| {
            let error = Code::StackNotFound.error(format!("stack {name}, which has the backups' KMS key, is missing"));
            error.hint("check --cluster and AWS_PROFILE")
        })?;
        Ok(Self { clients, kms_key_arn })
    }

    fn target(&self) -> &Target {
        &self.clients.deployed.target
    }

    fn record_key(&self) -> String {
        format!("{}{RECORD}", operation::prefix(&self.target().name))
    }

    async fn read(&self, key: &str) -> Result<Option<Vec<u8>>> {
        let target = self.target();
        Ok(target.aws.get_with_etag(&target.bucket(), key).await?.map(|(content, _)| content))
    }
}

impl Site for AwsSite {
    fn command(verb: &str) -> String {
        format!("control-plane {verb}")
    }

    fn describe(&self) -> String {
        self.target().describe()
    }

    fn e2d(&self) -> Result<E2dCli> {
        let e2d = E2dCli::new(installed_binary()?, &self.clients.deployed.outputs.backup_url, Self::command);
        Ok(e2d.with_kms_key(&self.kms_key_arn, &self.target().names.region))
    }

    async fn connect(&self) -> Result<E2dCli> {
        let world = Box::pin(self.clients.observe()).await?;
        let reachable = world.controllers.iter().filter(|controller| controller.etcd.is_ok());
        let Some(controller) = reachable.min_by_key(|controller| *controller.state() != EtcdState::Serving) else {
            let causes: Vec<String> = world.controllers.iter().filter_map(problem).collect();
            let error = Code::ControllerUnhealthy.error(format!("no controller is reachable: {}", causes.join("; ")));
            let hint = if world.is_scaled_to_zero() {
                "run `control-plane resume` first"
            } else {
                "check that this machine is in `api_access_cidrs`, then run `control-plane status`"
            };
            bail!(error.hint(hint).exit(Exit::TryAgain));
        };
        self.e2d()?.with_forwarded_socket(|listener| self.clients.forward_to_e2d(listener, controller.address))
    }

    async fn api(&self) -> Result<kube::Client> {
        self.clients.admin.client().await
    }

    async fn secrets(&self) -> Result<SharedSecrets> {
        self.target().secrets().await
    }

    fn bin_dirs(&self) -> Result<Vec<Utf8PathBuf>> {
        Ok(Vec::new())
    }

    async fn read_lineage(&self) -> Result<Option<Vec<u8>>> {
        self.read(&format!("{}{LINEAGE_OBJECT}", self.target().names.backup_prefix())).await
    }

    async fn read_record(&self) -> Result<Option<Vec<u8>>> {
        self.read(&self.record_key()).await
    }

    async fn write_record(&self, record: &serde_json::Value) -> Result<()> {
        let target = self.target();
        Ok(target.aws.upload_text(&target.bucket(), &self.record_key(), &record.to_string()).await?)
    }

    async fn check_running(&self) -> Result<()> {
        // The lock's previous holder may have left a stack update running.
        let deployed = Deployed::load(self.target()).await?;
        let record = self.target().operations().read().await?.record;
        let activity = record.activity(&deployed.groups().await?);
        let (state, next) = if activity == Activity::Paused {
            ("is paused", "run `control-plane resume` first")
        } else if activity == Activity::Rolling {
            ("has an unfinished roll", "let `control-plane roll` finish first, or run it again")
        } else if deployed.stack.status.ends_with("_IN_PROGRESS") {
            ("has a stack operation in progress", "let `control-plane up` or `down` finish first, or run it again")
        } else {
            return Ok(());
        };
        Err(refused(format!("{} {state}", self.describe()), next))
    }

    async fn locked(&self, work: impl AsyncFnOnce(Option<&Lock>) -> Result<()>) -> Result<()> {
        Box::pin(self.target().operations().locked("restore", async |lock: &Lock| work(Some(lock)).await)).await
    }

    async fn check_serving(&self) -> Result<()> {
        let world = Box::pin(self.clients.observe()).await?;
        world.controllers.iter().find_map(problem).map_or(Ok(()), |cause| Err(anyhow!(cause)))
    }

    async fn preview_repair(&self) -> Vec<String> {
        repair::preview(self.target()).await
    }

    async fn repair(&self, lock: Option<&Lock>, requested_at: Timestamp, waits: Waits) -> Result<NextSteps> {
        let repair = Repair { clients: &self.clients, lock, requested_at, waits };
        Box::pin(repair.run()).await
    }
}

/// Returns why a controller's etcd or API server does not serve.
fn problem(controller: &Controller) -> Option<String> {
    let cause = match (&controller.etcd, &controller.api) {
        (Err(cause), _) => cause.clone(),
        (Ok(etcd), _) if etcd.state != EtcdState::Serving => match &etcd.condition {
            Some((reason, message)) => format!("{reason}: {message}"),
            None => "etcd is not serving".into(),
        },
        (Ok(_), Err(cause)) => format!("the API server is not ready: {cause}"),
        (Ok(_), Ok(_)) => return None,
    };
    Some(format!("{controller}: {cause}"))
}
