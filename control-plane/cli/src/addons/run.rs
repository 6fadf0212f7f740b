//! Runs the `addons` subcommands.

use super::apply::{Detail, HELM_TIMEOUT, execute, prepare, wait};
use super::failure::failure;
use super::local::Local;
use super::{AddonsArgs, Changes, Command, facts, print};
use crate::cluster_file::{read_cluster_file, select_cluster};
use crate::failed;
use addons::{Api, Code, Conflicts, Connection, Error, Helm, Scope, Spec};
use camino::Utf8Path;
use control_plane_runtime::cluster::{AddonFacts, Cluster, ClusterFile};
use control_plane_runtime::deploy::addon_record;
use control_plane_runtime::deploy::deployed::Target;
use control_plane_runtime::support::progress::{self, Mode};
use e2d_terminal::exit::Failure;
use e2d_terminal::output::{Format, note};

const DEFAULT_FILE: &str = "clusters.yaml";

impl AddonsArgs {
    /// Runs `control-plane addons`: selects the cluster, gathers its AWS facts (such as role ARNs), and runs the
    /// subcommand.
    ///
    /// The target may be a control plane from `control-plane local up`, which needs no cluster file. The facts come
    /// from `--facts`, else from the deployed stack if the subcommand contacts the cluster, else from `--placeholders`.
    /// Otherwise they are empty.
    pub(crate) fn execute(mut self) -> Result<(), Failure> {
        progress::configure(self.verbose);
        let mut connection = Connection { kubeconfig: self.kubeconfig.take(), context: self.context.take() };
        let is_online = !matches!(self.command, Command::List(_) | Command::Render { .. });
        let has_file = self.file.is_some() || Utf8Path::new(DEFAULT_FILE).exists();

        // A local control plane is recognized by the selected kubeconfig. Given a cluster file, don't look for one in
        // offline commands, whose output must not depend on KUBECONFIG, or with `--facts`, which implies AWS.
        let may_be_local = !has_file || (is_online && self.facts.is_none());
        let defaults_to_local = !has_file;
        let local = if may_be_local { Local::find(&connection, defaults_to_local) } else { None };

        // A cluster file takes precedence over the configuration that the local control plane was started with.
        let local_config = if has_file { None } else { local.as_ref() };
        let (file, mut cluster) = self.read_cluster(local_config)?;

        if let Some(local) = &local {
            note(&format!(
                "using the local control plane in {}; it has no AWS account and runs no Pods",
                local.state_dir.0
            ));
            local.adapt(&mut cluster);
            connection.kubeconfig = Some(local.state_dir.kubeconfig());
            // Without Pods, the add-ons would never become ready.
            if let Command::Apply { no_wait, .. } = &mut self.command {
                *no_wait = true;
            }
        }

        let cluster = &cluster;
        let runtime = crate::runtime()?;
        let mut on_aws = None;
        let facts = match &self.facts {
            Some(path) => facts::from_file(path).map_err(failure)?,
            None if is_online && cluster.addons.aws => {
                let (target, facts) = runtime.block_on(facts::from_stack(&file, cluster)).map_err(failed)?;
                on_aws = Some(target);
                facts
            }
            None if matches!(self.command, Command::Render { placeholders: true, .. }) && cluster.addons.aws => {
                let names = file.names(cluster).map_err(|error| failed(error.into()))?;
                file.placeholder_addon_facts(cluster, &names, None)
            }
            None => AddonFacts::default(),
        };

        runtime.block_on(run(self.command, file.addon_spec(cluster, facts), connection, on_aws.as_ref()))
    }

    /// Reads the selected cluster, or else the one that `local` runs.
    fn read_cluster(&self, local: Option<&Local>) -> Result<(ClusterFile, Cluster), Failure> {
        let path = local.map_or(self.file.as_deref(), |local| local.setting.file.as_deref());
        let file = match (path, local) {
            (None, Some(local)) => ClusterFile::local(local.setting.port),
            _ => read_cluster_file(path.unwrap_or(DEFAULT_FILE.into()))?,
        };
        // `local up` runs the first cluster of its file.
        let first = file.clusters.first().filter(|_| local.is_some()).and_then(|cluster| file.name(cluster));
        let name = self.cluster.as_deref().or(first.as_deref());
        let source = if local.is_some() { "the local control plane" } else { DEFAULT_FILE };
        let cluster = select_cluster(path.unwrap_or(source.into()), &file, name)?.1.clone();
        Ok((file, cluster))
    }
}

/// Runs one `addons` subcommand and prints its result. `list` and `render` do not contact the cluster.
///
/// Without `--yes`, a `prune` that would change something prints the changes and fails. `status` fails if any object is
/// not ready. Changes to a cluster `on_aws` are recorded for `restore`.
async fn run(command: Command, mut spec: Spec, connection: Connection, on_aws: Option<&Target>) -> Result<(), Failure> {
    let catalog = addons::catalog(&spec.input.settings).map_err(failure)?;
    if let Err(problem) = spec.check_credentials() {
        note(&problem.to_string());
    }

    // Lazy: the offline commands never await it.
    let connect = async { Api::new(connection).await.map_err(failure) };
    let detail = if progress::mode() == Mode::Live { Detail::Addons } else { Detail::Objects };

    match command {
        Command::List(output) => print::list(&catalog, output.format),
        Command::Render { kubernetes_version, show_secrets, .. } => {
            if let Some(version) = kubernetes_version {
                spec.input.kubernetes_version = version;
            }
            print::manifests(spec.render().map_err(failure)?, show_secrets)
        }
        Command::Plan { changes, output } => {
            let api = connect.await?;
            let helm = Helm::new(changes.helm.clone(), &api, HELM_TIMEOUT);
            let (_, plan) = prepare(&api, &helm, &spec, changes.mode()).await?;
            print::plan(&plan, output.format)
        }
        Command::Apply { changes, no_wait, dry_run, timeout } => {
            let api = connect.await?;
            let helm = Helm::new(changes.helm.clone(), &api, timeout);
            let (observed, plan) = prepare(&api, &helm, &spec, changes.mode()).await?;
            if dry_run {
                return print::plan(&plan, Format::Table);
            }

            execute(&api, &helm, &plan, detail).await?;
            if let Some(target) = on_aws {
                addon_record::save(target, &observed).await;
            }

            print::summary(&plan, "changed")?;
            if !no_wait {
                wait(&api, &observed, timeout).await?;
            }
            Ok(())
        }
        Command::Prune { delete_data, yes, dry_run, helm } => {
            let api = connect.await?;
            let helm = Helm::new(helm, &api, HELM_TIMEOUT);
            let scope = if delete_data { Scope::PruneData } else { Scope::Prune };
            let (_, plan) = prepare(&api, &helm, &spec, (scope, Conflicts::Fail)).await?;
            if dry_run {
                return print::plan(&plan, Format::Table);
            }

            if !yes && plan.writes() > 0 {
                print::changes(&plan)?;
                return Err(failure(Error::new(Code::AddonPruneUnconfirmed, "nothing was deleted")));
            }
            execute(&api, &helm, &plan, detail).await?;
            if let Some(target) = on_aws {
                addon_record::remove_pruned(target, &plan).await;
            }
            print::summary(&plan, "changed")
        }
        Command::Status(output) => {
            let states = spec.status(&connect.await?).await.map_err(failure)?;
            print::status(&states, output.format)?;

            let unready = states.iter().filter(|state| state.waiting.is_some()).count();
            if unready == 0 {
                return Ok(());
            }
            let message = format!("{unready} of {} objects are not ready", states.len());
            Err(failure(Error::new(Code::AddonNotReady, message)))
        }
    }
}

impl Changes {
    fn mode(&self) -> (Scope, Conflicts) {
        let scope = if self.no_prune { Scope::Apply } else { Scope::ApplyAndPrune };
        (scope, if self.force_conflicts { Conflicts::Force } else { Conflicts::Fail })
    }
}
