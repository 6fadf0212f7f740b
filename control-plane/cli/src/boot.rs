//! `control-plane boot`: resolves the inputs, runs each step and prints its changes.

use super::cluster_file::{read_cluster_file, select_cluster};
use super::secret_store::SecretStoreLocation;
use camino::{Utf8Path, Utf8PathBuf};
use clap::Args;
use control_plane_aws::{Identity, IdentityError, Metadata};
use control_plane_runtime::cluster::ClusterFile;
use control_plane_runtime::cluster::machine::Machine;
use control_plane_runtime::code::Code;
use control_plane_runtime::node::boot::{Boot, BootError, Change, Step};
use control_plane_runtime::node::controller::{AwsResources, Controller};
use control_plane_runtime::node::datadog::{self, Spec};
use control_plane_runtime::node::host_dns;
use control_plane_runtime::node::tree::Owners;
use control_plane_runtime::support::input::{self, yaml};
use e2d_pki::cluster::Component;
use e2d_pki::{Host, Owner};
use e2d_terminal::conventions::Flags as _;
use e2d_terminal::exit::{Exit, Failure};
use e2d_terminal::{output, stray};
use jiff::Timestamp;
use nix::unistd::User;
use std::collections::BTreeMap;
use std::io;
use std::net::IpAddr;

/// Arguments of `boot`.
#[derive(Debug, Args)]
#[command(
    after_help = "Boot is idempotent: rerun it after an interruption or a configuration change. Restarts of etcd \
    and the control plane components roll through the controllers one at a time.\n\n\
    Examples:\n  control-plane boot --secrets ./secrets --controllers 10.0.0.1,10.0.0.2,10.0.0.3 --dry-run\n  \
    control-plane boot --secrets ./secrets --controllers 10.0.0.1 --file clusters.yaml \\\n    \
    --machine machine.yaml --root image"
)]
pub struct BootArgs {
    /// Path to the cluster file
    #[arg(file_flag(), default_value = "/etc/kubernetes/clusters.yaml")]
    pub file: Utf8PathBuf,
    /// Cluster name; required if the file defines several
    #[arg(long, value_name = "NAME")]
    pub cluster: Option<String>,
    /// File with this machine's node name, address, zone and region [default: /etc/kubernetes/machine.yaml if it
    /// exists, otherwise EC2 instance metadata]
    #[arg(long, value_name = "FILE")]
    pub machine: Option<Utf8PathBuf>,
    /// IP addresses of all controllers, including this one
    #[arg(long, value_name = "ADDRESS,...", value_delimiter = ',', required = true)]
    pub controllers: Vec<IpAddr>,
    /// Secret store: a directory, or `ssm:/PATH` for AWS Systems Manager Parameter Store
    #[arg(long, value_name = "STORE")]
    pub secrets: SecretStoreLocation,
    /// Backup store URL for e2d, such as `s3://BUCKET/PREFIX/`
    #[arg(long, value_name = "URL")]
    pub backups: Option<String>,
    /// DNS name or IP address for the API server's certificate, in addition to `api_sans`; repeatable
    #[arg(long = "api-san", value_name = "NAME")]
    api_sans: Vec<Host>,
    /// Root directory to write under; unless it is /, boot only writes files and does not set their owners
    #[arg(long, value_name = "DIR", default_value = "/")]
    pub root: Utf8PathBuf,
    /// Start at this step and skip the earlier ones
    #[arg(long, value_name = "STEP", value_enum)]
    pub from: Option<Step>,
    /// Print the changes without applying them
    #[arg(dry_run_flag(), alias = "plan")]
    pub plan: bool,
    #[command(flatten)]
    pub aws: AwsResources,
}

/// The default machine file.
pub(super) const DEFAULT_MACHINE_FILE: &str = "/etc/kubernetes/machine.yaml";

/// A failed preflight check. Nothing was changed.
#[derive(Debug, thiserror::Error)]
enum PreflightError {
    #[error("cannot load machine file {path}")]
    InvalidMachineFile { path: Utf8PathBuf, source: Box<dyn std::error::Error + Send + Sync> },
    #[error("invalid controller configuration: {}", .0.join("; "))]
    InvalidController(Vec<String>),
    #[error("cannot find system user {0}")]
    UserNotFound(&'static str, #[source] Option<io::Error>),
}

impl BootArgs {
    /// Runs `control-plane boot`: builds this controller's configuration from the cluster file, the machine's identity
    /// and the secret store, validates it, and runs the boot steps.
    pub(super) fn execute(self) -> Result<(), Failure> {
        let file = read_cluster_file(&self.file)?;
        let (name, cluster) = select_cluster(&self.file, &file, self.cluster.as_deref())?;
        if let Some(stray) = self.backups.as_deref().and_then(stray::find) {
            output::note(&format!("warning: {}: --backups {stray}; {}", Code::SuspiciousValue, stray.fix()));
        }

        let runtime = super::runtime()?;
        let machine = runtime.block_on(machine(self.machine.as_deref(), &file))?;
        let mut cluster = cluster.clone();
        cluster.api_sans.extend(self.api_sans.iter().map(Host::to_string));
        let uses_ec2_metadata = machine_file(self.machine.as_deref()).is_none();
        if uses_ec2_metadata {
            // Clients outside the VPC connect to the Elastic IP.
            let public = runtime.block_on(Metadata::default().public_address()).map_err(metadata_failure)?;
            cluster.api_sans.extend(public.map(|address| address.to_string()));
        }

        let secrets = runtime.block_on(self.secrets.read_for_boot(&self.root))?;
        let controller = Controller {
            domain: cluster.cluster_domain.clone().unwrap_or_else(|| format!("{name}.{}", file.tag_namespace)),
            tag_namespace: file.tag_namespace.clone(),
            endpoint: file.endpoint(&cluster),
            name,
            cluster,
            machine,
            controllers: self.controllers.iter().copied().collect(),
            secrets,
            backups: self.backups.clone(),
            retention_days: file.e2d_snapshot_retention_time,
            aws: self.aws.clone(),
            // `--root` changes where files are written, not the paths inside them.
            root: "/".into(),
        };

        let problems = controller.problems();
        if !problems.is_empty() {
            let hint = "check --controllers, the machine file and the cluster file; nothing was changed";
            let failure = Failure::with_hint(Exit::BadConfiguration, PreflightError::InvalidController(problems), hint);
            return Err(failure.reason(Code::InvalidControllerConfig));
        }

        let users = if self.root == "/" { Users::look_up()? } else { Users::default() };
        let boot = Boot { controller: &controller, root: &self.root, owners: &users };
        let datadog_agent = Spec::controller(&file, &controller);
        runtime.block_on(self.run(&boot, datadog_agent.as_ref()))
    }

    /// Runs the boot steps in order, starting at `--from`, or only previews them if `self.plan` is set. Under a root
    /// other than `/`, runs only the steps that write files.
    ///
    /// Prints each step's changes as soon as it finishes, since a step can take minutes.
    async fn run(&self, boot: &Boot<'_>, datadog_agent: Option<&Spec>) -> Result<(), Failure> {
        let steps = if self.root == "/" { &Step::ALL[..] } else { &Step::DISK };
        let print_row = |step: &str, what: &str| output::print(&format!("{step:<14}{what}\n"));
        print_row("STEP", if self.plan { "WOULD CHANGE" } else { "CHANGED" })?;

        let mut has_earlier_changes = false;
        for step in steps.iter().filter(|step| self.from.is_none_or(|from| **step >= from)) {
            let name = step.to_string();
            let now = Timestamp::now();
            let outcome = if self.plan { boot.preview(*step, now).await } else { boot.run(*step, now).await };
            let changes = match outcome {
                Ok(changes) => changes.iter().map(Change::to_string).collect(),
                // A preview applies nothing, so this step may lack what an earlier one would have created.
                Err(_) if self.plan && has_earlier_changes => vec!["unknown until earlier steps are applied".into()],
                Err(error) => return Err(boot_failure(error)),
            };
            has_earlier_changes |= !changes.is_empty();

            if changes.is_empty() {
                print_row(&name, "nothing")?;
            }
            for change in changes {
                print_row(&name, &change)?;
            }

            // Before the components start, so that a controller that is stuck booting is monitored too.
            if *step == Step::Files {
                for change in datadog::setup(datadog_agent, &self.root, self.plan).await {
                    print_row("datadog", &change)?;
                }
            }
        }

        if self.root == "/" {
            host_dns::warn_if_bypassed().await;
        }
        Ok(())
    }
}

/// Returns the given machine file, or the default one if it exists.
fn machine_file(given: Option<&Utf8Path>) -> Option<&Utf8Path> {
    given.or_else(|| Some(Utf8Path::new(DEFAULT_MACHINE_FILE)).filter(|path| path.exists()))
}

fn metadata_failure(error: IdentityError) -> Failure {
    let hint = format!("outside EC2, create {DEFAULT_MACHINE_FILE} with node, address, zone and region");
    Failure::failed_with_hint(error, hint).reason(Code::InstanceIdentityUnavailable)
}

/// Reads the machine file, or EC2 instance metadata if there is none.
pub(super) async fn machine(given: Option<&Utf8Path>, file: &ClusterFile) -> Result<Machine, Failure> {
    let Some(path) = machine_file(given) else {
        let identity = Identity::fetch().await.map_err(metadata_failure)?;
        return Ok(Machine::from_ec2(identity, &file.tag_namespace, &file.tag_separator));
    };
    let invalid = |source| PreflightError::InvalidMachineFile { path: path.into(), source };
    let text = input::load(path).map_err(|error| invalid(error.into()));
    let machine = text.and_then(|text| yaml::parse(&text).map_err(|error| invalid(error.into())));
    machine.map_err(|error| {
        let hint = "the file must set node, address, zone and region";
        Failure::with_hint(Exit::BadConfiguration, error, hint).reason(Code::InvalidMachineFile)
    })
}

fn boot_failure(error: BootError) -> Failure {
    let code = error.source.code();
    Failure::failed_with_hint(error, "later steps were skipped; fix the cause and rerun `control-plane boot`")
        .reason(code)
}

/// The UID and GID of each component's system user.
#[derive(Default)]
struct Users(BTreeMap<Component, Owner>);

impl Users {
    fn look_up() -> Result<Self, Failure> {
        let programs = [
            Component::E2d,
            Component::ApiServer,
            Component::ControllerManager,
            Component::Scheduler,
            Component::Authenticator,
            Component::Kubelet,
            Component::Monitoring,
            Component::Lifecycle,
            Component::Dns,
        ];
        let look_up_user = |program: Component| {
            let name = program.user();
            let found =
                User::from_name(name).map_err(|error| PreflightError::UserNotFound(name, Some(error.into())))?;
            let user = found.ok_or(PreflightError::UserNotFound(name, None))?;
            Ok((program, Owner { uid: user.uid.as_raw(), gid: user.gid.as_raw() }))
        };
        let users: Result<_, PreflightError> = programs.into_iter().map(look_up_user).collect();
        users.map(Self).map_err(|error| {
            Failure::failed_with_hint(error, "create it with `systemd-sysusers`").reason(Code::SystemUserNotFound)
        })
    }
}

impl Owners for Users {
    fn of(&self, program: Component) -> Option<Owner> {
        self.0.get(&program).copied()
    }
}
