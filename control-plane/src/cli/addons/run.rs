//! Runs the `addons` subcommands, and maps their errors to exit codes and hints.

use super::{AddonsArgs, Changes, Command, print};
use crate::cli::boot::pick;
use crate::cli::config::refused;
use crate::cluster;
use addons::{Api, Code, Conflicts, Connection, Error, Facts, Helm, Input, Observed, Plan, Scope};
use camino::Utf8Path;
use e2d_terminal::exit::{Exit, Failure};
use std::io::{BufReader, Read};
use std::time::Duration;

const MAX_FACTS_BYTES: u64 = 1024 * 1024;
/// The helm timeout of commands that have no `--timeout`.
const HELM_TIMEOUT: Duration = Duration::from_mins(5);

impl AddonsArgs {
    pub(in crate::cli) fn carry_out(self) -> Result<(), Failure> {
        let file = cluster::read(&self.file).map_err(refused)?;
        let (_, cluster) = pick(&self.file, &file, self.cluster.as_deref())?;
        let facts = self.facts.as_deref().map(read_facts).transpose().map_err(failure)?;
        let input = file.addons(cluster, facts.unwrap_or_default());
        let connection = Connection { kubeconfig: self.kubeconfig, context: self.context };
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(Failure::failed)?;
        runtime.block_on(run(self.command, input, connection))
    }
}

async fn run(command: Command, input: Input, connection: Connection) -> Result<(), Failure> {
    // Lazy: the offline commands never await it.
    let connect = async { Api::new(connection).await.map_err(failure) };
    match command {
        Command::List(output) => print::list(&addons::catalog(&input.settings).map_err(failure)?, output.format),
        Command::Render { kubernetes_version, show_secrets } => {
            print::manifests(addons::render(&Input { kubernetes_version, ..input }).map_err(failure)?, show_secrets)
        }
        Command::Plan { changes, output } => {
            let api = connect.await?;
            let helm = Helm::new(changes.helm.clone(), &api, HELM_TIMEOUT);
            print::plan(&prepare(&api, &helm, &input, changes.mode()).await?.1, output.format)
        }
        Command::Apply { changes, no_wait, timeout } => {
            let api = connect.await?;
            let helm = Helm::new(changes.helm.clone(), &api, timeout);
            let (observed, plan) = prepare(&api, &helm, &input, changes.mode()).await?;
            execute(&api, &helm, &plan).await?;
            if !no_wait {
                addons::wait(&api, &observed.desired().objects, timeout, &|state| print::progress(state))
                    .await
                    .map_err(failure)?;
                print::progress("all add-ons are ready");
            }
            Ok(())
        }
        Command::Prune { delete_data, yes, helm } => {
            let api = connect.await?;
            let helm = Helm::new(helm, &api, HELM_TIMEOUT);
            let scope = if delete_data { Scope::PruneData } else { Scope::Prune };
            let (_, plan) = prepare(&api, &helm, &input, (scope, Conflicts::Fail)).await?;
            if !yes && plan.writes() > 0 {
                print::changes(&plan)?;
                return Err(failure(Error::new(Code::AddonPruneUnconfirmed, "nothing was deleted")));
            }
            execute(&api, &helm, &plan).await
        }
        Command::Status(output) => {
            let states = addons::status(&connect.await?, &input).await.map_err(failure)?;
            print::status(&states, output.format)?;
            match states.iter().filter(|state| state.waiting.is_some()).count() {
                0 => Ok(()),
                count => Err(failure(Error::new(
                    Code::AddonNotReady,
                    format!("{count} of {} objects are not ready", states.len()),
                ))),
            }
        }
    }
}

impl Changes {
    fn mode(&self) -> (Scope, Conflicts) {
        let scope = if self.no_prune { Scope::Apply } else { Scope::ApplyAndPrune };
        (scope, if self.force_conflicts { Conflicts::Force } else { Conflicts::Fail })
    }
}

async fn prepare(
    api: &Api,
    helm: &Helm,
    input: &Input,
    (scope, conflicts): (Scope, Conflicts),
) -> Result<(Observed, Plan), Failure> {
    let observed = addons::observe(api, helm, input, scope, conflicts).await.map_err(failure)?;
    let plan = addons::plan(&observed).map_err(failure)?;
    Ok((observed, plan))
}

async fn execute(api: &Api, helm: &Helm, plan: &Plan) -> Result<(), Failure> {
    addons::apply(api, helm, plan, &|change| print::progress(change)).await.map_err(failure)?;
    print::summary(plan, "changed")
}

fn read_facts(path: &Utf8Path) -> Result<Facts, Error> {
    let read = || -> std::io::Result<Facts> {
        Ok(serde_json::from_reader(BufReader::new(std::fs::File::open(path)?.take(MAX_FACTS_BYTES)))?)
    };
    read().map_err(|error| Error::new(Code::AddonConfigInvalid, format!("failed to read facts file {path}: {error}")))
}

pub(super) fn failure(error: Error) -> Failure {
    let code = error.code;
    let (exit, hint) = match code {
        Code::AddonConfigInvalid => (Exit::BadConfiguration, "fix the cluster file or facts file; nothing was changed"),
        Code::AddonAccessDenied => {
            (Exit::Failed, "pass an admin kubeconfig with --kubeconfig; `control-plane kubeconfig` writes one")
        }
        Code::AddonApiUnreachable => (Exit::TryAgain, "check `kubectl get --raw /readyz`, then run the command again"),
        Code::AddonObjectRejected => {
            (Exit::Failed, "fix the value or patch; to change an immutable field, delete the object first")
        }
        Code::AddonConflict => {
            (Exit::Failed, "--force-conflicts takes ownership; to keep a changed field, add it to `addons.patches`")
        }
        Code::AddonInventoryMismatch => {
            (Exit::BadConfiguration, "check that --cluster, --kubeconfig and --context select the same cluster")
        }
        Code::AddonNotReady => (
            Exit::TryAgain,
            "check `kubectl -n kube-system get pods`; `control-plane addons apply` installs missing objects",
        ),
        Code::AddonPruneUnconfirmed => (Exit::Usage, "add --yes to make the changes listed above"),
        Code::AddonCertificateFailed => (Exit::Failed, "run the command again; nothing was changed"),
        Code::HelmUnavailable => (Exit::BadConfiguration, "install helm 3.13+ or 4, or pass its path with --helm"),
        Code::HelmFailed => {
            (Exit::Failed, "check the chart's entry in `extra_helm_charts`, then run the command again")
        }
        Code::HelmReleaseBusy => {
            (Exit::TryAgain, "if no helm is running, clear it with `helm rollback`, or `helm uninstall` for revision 1")
        }
    };
    Failure::with_hint(exit, error, hint).reason(code)
}
