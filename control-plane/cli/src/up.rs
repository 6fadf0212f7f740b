//! `control-plane plan` and `control-plane up`.

use super::addons::install;
use super::cluster_file::{read_cluster_file, select_cluster};
use super::target::{Confirm, TargetArgs, timeout};
use anyhow::Result;
use camino::{Utf8Path, Utf8PathBuf};
use clap::Args;
use control_plane_runtime::code::Code;
use control_plane_runtime::deploy::deployed::{Admin, Deployed, Target};
use control_plane_runtime::deploy::discovery;
use control_plane_runtime::deploy::operation::{Activity, Lock};
use control_plane_runtime::deploy::up::{self, Options, Request};
use control_plane_runtime::error::{Coded, Reported};
use control_plane_runtime::support::progress;
use control_plane_stack::{IssuerPhase, Names};
use e2d_terminal::conventions::Flags as _;
use e2d_terminal::exit::{Exit, Failure};
use e2d_terminal::output::{self, Format};
use std::time::Duration;

/// Arguments of `plan`, which `up` also accepts.
#[derive(Debug, Args)]
#[command(after_help = "Covers AWS resources and secrets; `control-plane addons plan` covers the add-ons.\n\n\
    Examples:\n  control-plane plan --offline\n  control-plane plan")]
#[expect(clippy::struct_excessive_bools, reason = "independent flags")]
pub(super) struct PlanArgs {
    #[command(flatten)]
    pub(super) target: TargetArgs,
    /// Directory with the e2d and control-plane binaries to install, or with amd64/ and arm64/ that have them
    /// [default: this binary's directory]
    #[arg(long, value_name = "DIR")]
    package: Option<Utf8PathBuf>,
    /// Use the newest matching AMI instead of keeping the current one
    #[arg(long)]
    update_image: bool,
    /// Change the Kubernetes minor version without checking version skew
    #[arg(long)]
    skip_version_check: bool,
    /// Deploy a Kubernetes minor version that is newer than this release supports
    #[arg(long)]
    allow_untested_version: bool,
    /// Leave the controllers of a new cluster stopped, for example to import a snapshot first
    #[arg(long)]
    no_start: bool,
    /// Build a new cluster from the `backup_replica` of the cluster in this other cluster file
    #[arg(long, value_name = "FILE")]
    restore_from: Option<Utf8PathBuf>,
    /// Time limit for each wait: a stack operation, the API servers, the add-ons, the workers
    #[arg(long, value_name = "DURATION", default_value = "20m", value_parser = timeout)]
    timeout: Duration,
}

/// Arguments of `up`.
#[derive(Debug, Args)]
#[command(after_help = "Safe to interrupt and run again. Never replaces a running machine or resumes a paused \
    cluster; see `roll` and `resume`.\n\nExample:\n  control-plane up --yes")]
#[expect(clippy::struct_excessive_bools, reason = "independent flags")]
pub struct UpArgs {
    #[command(flatten)]
    plan: PlanArgs,
    #[command(flatten)]
    kubeconfigs: KubeconfigPaths,
    /// Do not wait for the API servers or apply the add-ons
    #[arg(long)]
    no_wait: bool,
    /// Apply the add-ons without waiting for them or the workers to become ready
    #[arg(long)]
    no_wait_addons: bool,
    /// Do not apply the add-ons
    #[arg(long)]
    skip_addons: bool,
    #[command(flatten)]
    confirm: Confirm,
    /// Print the changes without applying them, like `control-plane plan`
    #[arg(dry_run_flag())]
    dry_run: bool,
}

/// Where a command writes the cluster's kubeconfigs.
#[derive(Debug, Args)]
pub(super) struct KubeconfigPaths {
    /// File to write or merge the admin kubeconfig into [default: NAME-admin.kubeconfig]
    #[arg(long, value_name = "FILE")]
    kubeconfig: Option<Utf8PathBuf>,
    /// File to write or merge the IAM kubeconfig into [default: NAME-iam.kubeconfig]
    #[arg(long, value_name = "FILE")]
    iam_kubeconfig: Option<Utf8PathBuf>,
}

impl KubeconfigPaths {
    /// Returns the paths of the admin and the IAM kubeconfig.
    pub(super) fn of(&self, target: &Target) -> (Utf8PathBuf, Utf8PathBuf) {
        let default_path = |user| format!("{}-{user}.kubeconfig", target.name).into();
        let admin_path = self.kubeconfig.clone().unwrap_or_else(|| default_path("admin"));
        let iam_path = self.iam_kubeconfig.clone().unwrap_or_else(|| default_path("iam"));
        (admin_path, iam_path)
    }
}

impl PlanArgs {
    pub(super) fn run(self, format: Format) -> Result<(), Failure> {
        let preview = self.target.run(async |target| {
            let options = self.options(&target)?;
            let request = Request::new(target, options).await?;
            up::validate_addons(&request.target)?;
            up::preview(&request, format).await
        })?;
        output::print(&preview)
    }

    fn options(&self, target: &Target) -> Result<Options> {
        for problem in super::e2d_settings::problems(&target.cluster) {
            output::note(&format!("warning: {}: {problem}", Code::SuspiciousValue));
        }

        if let Some(note) = region_note(&target.names.region, |name| std::env::var(name).ok()) {
            output::note(&note);
        }

        Ok(Options {
            package: self.package.clone(),
            update_image: self.update_image,
            check_version: !self.skip_version_check,
            allow_untested_version: self.allow_untested_version,
            start: !self.no_start,
            applies_addons: true,
            timeout: self.timeout,
            restore_from: self.restore_from.as_deref().map(|path| replica_names(path, &target.name)).transpose()?,
        })
    }
}

/// Says that the file's region wins, if the AWS CLI would take another from the environment.
fn region_note(region: &str, variable: impl Fn(&str) -> Option<String>) -> Option<String> {
    let (name, other) = ["AWS_REGION", "AWS_DEFAULT_REGION"]
        .into_iter()
        .find_map(|name| Some((name, variable(name).filter(|value| !value.is_empty())?)))?;
    (other != region).then(|| format!("{name} is {other:?}, but `region` in the cluster file decides: {region}"))
}

/// Returns the names of the replica of a file's only cluster, or else of its cluster `name`.
fn replica_names(path: &Utf8Path, name: &str) -> Result<Names> {
    let file = read_cluster_file(path).map_err(Reported)?;
    let (name, cluster) = select_cluster(path, &file, (file.clusters.len() > 1).then_some(name)).map_err(Reported)?;
    let replica = cluster.backup_replica.as_ref().ok_or_else(|| {
        let error = Coded::new(Code::RestoreSourceRefused, format!("cluster {name} in {path} has no `backup_replica`"));
        error.hint("pass the unchanged cluster file of the lost cluster").exit(Exit::BadConfiguration)
    })?;
    Ok(file.names(cluster)?.replica(&replica.region))
}

impl UpArgs {
    pub(super) fn run(self) -> Result<(), Failure> {
        let report = self.plan.target.run(async |target| {
            let options = Options { applies_addons: !self.skip_addons && !self.no_wait, ..self.plan.options(&target)? };
            let request = Request::new(target, options).await?;
            if !self.skip_addons {
                up::validate_addons(&request.target)?;
            }
            if self.dry_run {
                return Box::pin(up::preview(&request, Format::Table)).await;
            }

            let changes = Box::pin(up::prepare(&request, |question| self.confirm.ask(question))).await?;
            let store = request.target.operations();
            store.locked("up", async |lock| Box::pin(self.deploy(&request, lock, changes)).await).await
        })?;
        output::print(&report)
    }

    /// Runs the part of `up` that needs the cluster's operation lock: deploys the stacks, waits for the API, writes the
    /// kubeconfigs and applies the add-ons. Returns the report to print.
    ///
    /// `changes` counts the changes made before the lock was taken. With `--no-wait`, or if the cluster is not running,
    /// the steps that need the API are skipped.
    async fn deploy(&self, request: &Request, lock: &Lock, mut changes: usize) -> Result<String> {
        changes += Box::pin(up::converge(request, lock)).await?;

        let target = &request.target;
        let record = lock.record();
        let deployed = Deployed::load(target).await?;
        let groups = deployed.groups().await?;
        let secrets = target.secrets().await?;
        let admin = Admin::new(&deployed.outputs, &secrets).await?;

        let mut api_socket = None;
        if !self.no_wait && record.activity(&groups) == Activity::Running {
            let address = up::wait_for_api(&deployed, &admin, self.plan.timeout).await?;
            api_socket = Some(admin.socket(address));
            // A backup restored from another region contains Nodes that the node controller cannot look up.
            changes += Box::pin(up::delete_source_nodes(request, &admin)).await?;
        }

        let wait = api_socket.is_some().then_some(self.plan.timeout);
        let api_load_balancer = Box::pin(up::api_load_balancer::converge(&deployed, &admin, &groups, wait)).await?;
        changes += api_load_balancer.changes;

        let (admin_path, iam_path) = self.kubeconfigs.of(target);
        up::write_kubeconfigs(&deployed, &admin, &secrets, api_socket, &admin_path, &iam_path).await?;

        if api_socket.is_some() && !self.skip_addons {
            changes += Box::pin(self.install_addons(&deployed, &admin, admin_path.clone())).await?;
        }

        let headline = if changes == 0 { "No changes.".into() } else { format!("Deployed {}.", target.describe()) };
        let mut lines = vec![headline];
        if api_socket.is_some() {
            lines.push(format!("The API is ready: kubectl --kubeconfig {admin_path} get nodes"));
        }
        lines.extend(api_load_balancer.report);
        lines.extend(deployed.features.load_balancer.iter().map(|one| format!("Ingresses are served at {}", one.url)));

        lines.extend(up::next_steps(&record, &groups));
        lines.extend(up::worker_steps(&record, &groups, &deployed.node_groups().await?));
        if api_socket.is_none() && request.options.restore_from.is_some() {
            lines.push("Run `control-plane up` again to finish the restore; it deletes the source's Nodes.".into());
        }
        lines.extend(issuer_step(&deployed));
        Ok(lines.join("\n") + "\n")
    }

    /// Applies the add-ons, and returns the number of changes. Asks before deleting objects, unless `--yes` is given.
    /// Waits for the add-ons and then the workers to be ready, unless `no_wait_addons` is set.
    async fn install_addons(&self, deployed: &Deployed, admin: &Admin, kubeconfig: Utf8PathBuf) -> Result<usize> {
        // kube-proxy gets the version of whichever API server answers, and must not be newer than the oldest.
        if up::has_mixed_versions(deployed, admin).await? {
            output::note("skipping the add-ons until `control-plane roll` has upgraded all API servers");
            return Ok(0);
        }

        progress::line("==> apply the add-ons");
        let target = &deployed.target;
        let spec = target.file.addon_spec(&target.cluster, discovery::addon_facts(deployed).await?);
        up::check_addon_credentials(&spec)?;
        let connection = addons::Connection { kubeconfig: Some(kubeconfig), context: Some(target.name.clone()) };

        if !self.confirm.yes {
            let deletions = Box::pin(up::addon_deletions(&spec, connection.clone(), self.plan.timeout)).await?;
            if !deletions.is_empty() {
                progress::line(&deletions.join("\n"));
                // The prompt blocks, and this thread has to keep renewing the operation lock.
                let confirm = self.confirm;
                tokio::task::spawn_blocking(move || confirm.ask("Delete these add-on objects?")).await??;
            }
        }

        let timeout = if self.no_wait_addons { None } else { Some(self.plan.timeout) };
        let changes = Box::pin(install(target, &spec, connection, timeout)).await.map_err(Reported)?;

        // Workers authenticate through one add-on, and become ready through another.
        if let Some(timeout) = timeout {
            Box::pin(up::wait_for_workers(deployed, admin, timeout)).await?;
        }
        Ok(changes)
    }
}

/// Says how to continue the move to web identity on an existing cluster.
fn issuer_step(deployed: &Deployed) -> Option<String> {
    let step = match deployed.features.issuer_phase.filter(|_| deployed.target.cluster.workload_identity)? {
        IssuerPhase::Accepted => "1 of 3: new controllers accept the issuer",
        IssuerPhase::Signing => "2 of 3: new controllers sign with the issuer",
        IssuerPhase::Active => return None,
    };
    Some(format!("Web identity is at step {step}. Next: `control-plane roll`, then `control-plane up` again"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_another_region_in_the_environment_is_noted() {
        for (region, default_region, is_noted) in
            [("", "", false), ("eu-west-1", "", true), ("", "eu-west-1", true), ("us-east-1", "eu-west-1", false)]
        {
            let note = region_note("us-east-1", |name| {
                Some(String::from(if name == "AWS_REGION" { region } else { default_region }))
            });

            assert_eq!(note.is_some(), is_noted, "{region:?} and {default_region:?}: {note:?}");
        }
    }
}
