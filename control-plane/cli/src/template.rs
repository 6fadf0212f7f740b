//! `control-plane template`: prints a CloudFormation template without contacting AWS.

use super::cluster_file::{read_cluster_file, select_cluster};
use super::facts::OtherFacts;
use super::installer::published_downloads;
use camino::{Utf8Path, Utf8PathBuf};
use clap::{Args, ValueEnum};
use control_plane_runtime::cluster::{Cluster, ClusterFile, Platform};
use control_plane_runtime::code::Code;
use control_plane_runtime::deploy::releases;
use control_plane_stack::components::Architecture;
use control_plane_stack::{Config, Error, Facts, Features, cluster_template_with};
use e2d_terminal::conventions::Flags as _;
use e2d_terminal::exit::{Exit, Failure};
use e2d_terminal::output;

/// Arguments of `template`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  control-plane template --placeholders > template.json\n  \
    control-plane template --facts facts.json > template.json")]
pub struct TemplateArgs {
    /// Path to the cluster file
    #[arg(file_flag(), default_value = "clusters.yaml")]
    file: Utf8PathBuf,
    /// Cluster name; required if the file has several
    #[arg(long, value_name = "NAME")]
    cluster: Option<String>,
    /// JSON file with the AWS account, VPC, subnets and AMI
    #[arg(long, value_name = "FILE")]
    facts: Option<Utf8PathBuf>,
    /// Use placeholder IDs instead of a facts file; the result is for review, not for deployment
    #[arg(long, conflicts_with = "facts")]
    placeholders: bool,
    /// Stack to print
    #[arg(long, value_enum, default_value = "cluster")]
    stack: Stack,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Stack {
    /// Controllers, workers, the load balancer, IAM roles, security groups and DNS
    Cluster,
    /// The cluster's KMS key
    Key,
    /// The environment's backup bucket
    Backups,
    /// The public service account issuer of `workload_identity`
    Issuer,
    /// The KMS key in the region of `backup_replica`
    ReplicaKey,
    /// The bucket in the region of `backup_replica`
    ReplicaBackups,
}

impl TemplateArgs {
    pub(super) fn run(self) -> Result<(), Failure> {
        // clap's own error would name only one of the two flags.
        if self.facts.is_none() && !self.placeholders {
            return Err(super::usage(
                "pass --placeholders to review the template, or --facts FILE to render it for an account; \
                 docs/reference/facts.json is an example",
            ));
        }

        let file = read_cluster_file(&self.file)?;
        let (_, cluster) = select_cluster(&self.file, &file, self.cluster.as_deref())?;
        let (mut config, mut features) = self.settings(&file, cluster).map_err(failure)?;
        let facts = match &self.facts {
            Some(path) => {
                let (facts, other) = read_facts(path, features.architectures.of(&cluster.instance_type))?;
                features.other_image = other.image;
                features.other_package = other.package;
                with_overrides(facts, &file).map_err(failure)?
            }
            None => file.placeholder_stack_facts(&config),
        };

        facts.check(&config).map_err(failure)?;
        config.cluster_file = file.for_boot_in(&facts.account_id, cluster, &features, &[]);
        if self.placeholders {
            releases::add_placeholders(&mut config);
        } else if matches!(self.stack, Stack::Cluster) {
            for Platform { architecture, role, .. } in cluster.platforms(&features.architectures) {
                config.downloads.extend(published_downloads(&file, cluster, architecture, role)?);
            }
        }

        if matches!(self.stack, Stack::ReplicaKey | Stack::ReplicaBackups) {
            let Some(names) = &features.replica else {
                return Err(failure(Error::Invalid("this stack exists only with `backup_replica`".into())));
            };
            config.names = names.clone();
        }

        let template = match self.stack {
            Stack::Cluster => cluster_template_with(&config, &facts, &features).map_err(failure)?,
            Stack::Key | Stack::ReplicaKey => cluster.key_template(&config, &facts.account_id),
            Stack::Backups | Stack::ReplicaBackups => file.backups_template(&config, &facts.account_id),
            Stack::Issuer => cluster.issuer_template(&config.names, &facts.account_id),
        };
        output::print(&output::json(&template)?)
    }

    fn settings(&self, file: &ClusterFile, cluster: &Cluster) -> Result<(Config, Features), Error> {
        if self.placeholders || !matches!(self.stack, Stack::Cluster) {
            return file.placeholder_stack(cluster);
        }
        let config = file.stack(cluster)?;
        if cluster.workload_identity {
            return Err(Error::Invalid(
                "with `workload_identity`, the template depends on an issuer that only `control-plane up` creates; pass \
                 --placeholders to review it"
                    .into(),
            ));
        }
        let features = file.features(cluster, &config)?;
        Ok((config, features))
    }
}

fn read_facts(path: &Utf8Path, controllers: Architecture) -> Result<(Facts, OtherFacts), Failure> {
    super::facts::for_stack(path, controllers).map_err(|problem| {
        Failure::with_hint(Exit::BadConfiguration, Error::Invalid(problem), "docs/reference/facts.json is an example")
            .reason(Code::InvalidFactsFile)
    })
}

/// Applies the IDs in the cluster file, as discovery does for `up`.
fn with_overrides(mut facts: Facts, file: &ClusterFile) -> Result<Facts, Error> {
    if let Some(vpc) = file.vpc_id.as_ref().filter(|vpc| **vpc != facts.vpc_id && *vpc != "default") {
        return Err(Error::Invalid(format!("vpc_id is {vpc}, but the facts file describes {}", facts.vpc_id)));
    }
    if let Some(id) = file.subnet_ids.iter().find(|id| !facts.subnets.iter().any(|subnet| subnet.id == **id)) {
        return Err(Error::Invalid(format!("subnet_ids lists {id}, but `stack.subnets` in the facts file does not")));
    }
    facts.subnets.retain(|subnet| file.subnet_ids.is_empty() || file.subnet_ids.contains(&subnet.id));
    facts.hosted_zone_id = file.hosted_zone_id.clone().or(facts.hosted_zone_id);
    facts.image.id = file.ami_id.clone().unwrap_or(facts.image.id);
    Ok(facts)
}

pub(super) fn failure(error: Error) -> Failure {
    super::failed(error.into())
}
