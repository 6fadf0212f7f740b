//! Arguments shared by `history`, `browse` and `undo`, which also work on a cluster without a cluster file.

use super::site::SiteArgs;
use anyhow::Result;
use clap::Args;
use control_plane_runtime::deploy::history::source::{AnySource, Settings, Source, Standalone, is_controller};
use control_plane_undo::Commands;
use e2d_terminal::exit::Failure;

#[derive(Debug, Args)]
pub(super) struct SourceArgs {
    #[command(flatten)]
    site: SiteArgs,
    #[command(flatten)]
    settings: Settings,
}

impl SourceArgs {
    /// Returns how suggested commands select the same cluster.
    pub(super) fn commands(&self) -> Commands {
        Commands {
            source_flags: [self.site.flags(), self.settings.flags()].concat(),
            kubectl_flags: self.settings.kubectl_flags(),
            epoch: self.settings.earlier_epoch(),
            is_plugin: self.settings.is_plugin(),
        }
    }

    fn is_standalone(&self) -> bool {
        self.settings.is_given() || (!self.site.selects_cluster() && is_controller())
    }
}

/// A command that works on any cluster whose etcd is run by e2d.
pub(super) trait SourceCommand {
    /// The command's name, for hints.
    const NAME: &str;

    fn source(&self) -> &SourceArgs;

    async fn run_on(&self, source: &impl Source) -> Result<()>;

    fn run(&self) -> Result<(), Failure> {
        let args = self.source();
        if !args.is_standalone() {
            let mut outcome = args.site.run(
                Self::NAME,
                async |site| Box::pin(self.run_on(&AnySource::Local(site))).await,
                async |site| Box::pin(self.run_on(&AnySource::Aws(site))).await,
            );
            if let Err(failure) = &mut outcome
                && !args.site.selects_cluster()
            {
                suggest_other_clusters(failure, Self::NAME);
            }
            return outcome;
        }

        args.site.target.configure_progress();
        let cluster = Standalone::open(args.settings.clone()).map_err(super::failed)?;
        let runtime = super::runtime()?;
        let outcome = runtime.block_on(Box::pin(self.run_on(&AnySource::Standalone(&cluster))));
        // Dropping the runtime would wait for a stuck DNS lookup.
        runtime.shutdown_background();
        outcome.map_err(super::failed)
    }
}

/// Without a cluster file, the operator may well have a cluster that `control-plane` did not create.
fn suggest_other_clusters(failure: &mut Failure, command: &str) {
    let Failure::Other { complaints, .. } = failure else { return };
    let Some(report) = complaints.last_mut() else { return };

    let mut hint =
        "for a cluster that `e2d agent` backs up, such as kubeadm's, run this on its node with --kubeconfig and \
                    --e2d-data-dir"
            .to_owned();
    if command != "browse" {
        hint = format!("{hint}, or run `kubectl e2d {command}` (see docs/kubernetes/undo-any-cluster.md)");
    }
    report.hint = Some(format!("{hint}; otherwise, {}", report.hint.as_deref().unwrap_or("pass --file")));
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::{Command, FromArgMatches as _};

    fn parse(line: &str) -> Result<SourceArgs, clap::Error> {
        let command = SourceArgs::augment_args(Command::new("undo").no_binary_name(true));
        SourceArgs::from_arg_matches(&command.try_get_matches_from(line.split(' '))?)
    }

    #[test]
    fn suggested_commands_repeat_the_settings() {
        let line = "--kubeconfig a --context b --e2d-config c --e2d-data-dir d --snapshot-url e --encryption-config f \
                    --etcd-prefix /g/";
        let args = parse(line).unwrap();
        assert!(args.is_standalone());
        assert_eq!(args.commands().source_flags.join(" "), line);
    }

    #[test]
    fn the_plugins_commands_repeat_the_operators_kubectl_flags() {
        let commands =
            parse("--plugin --plugin-flag --context --plugin-flag prod --etcd-prefix /g/").unwrap().commands();

        assert!(commands.is_plugin);
        assert_eq!(commands.source_flags.join(" "), "--context prod --etcd-prefix /g/");
        assert_eq!(commands.kubectl_flags.join(" "), "--context prod");
    }

    #[test]
    fn a_cluster_is_selected_in_only_one_way() {
        for site in ["--local", "--file a", "--cluster a"] {
            assert!(!parse(site).unwrap().is_standalone());
            assert!(parse(&format!("{site} --kubeconfig b")).is_err(), "{site}");
        }
    }
}
