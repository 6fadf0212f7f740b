//! Reads the cluster file of `--file`, and selects the cluster of `--cluster`.

use camino::{Utf8Path, Utf8PathBuf};
use control_plane_runtime::cluster::{self, Cluster, ClusterFile, FileError};
use control_plane_runtime::code::Code;
use e2d_terminal::exit::{Exit, Failure};
use e2d_terminal::output;

#[derive(Debug, thiserror::Error)]
enum SelectionError {
    #[error("{0} defines more than one cluster")]
    MultipleClusters(Utf8PathBuf),
    #[error("{file} has no cluster named {name:?}")]
    UnknownCluster { file: Utf8PathBuf, name: String },
}

/// Reads a cluster file and prints its warnings. They never stop a command, because a deployed stack may have the value.
pub(super) fn read_cluster_file(path: &Utf8Path) -> Result<ClusterFile, Failure> {
    let (file, warnings) = cluster::read_with_warnings(path).map_err(cluster_file_failure)?;
    warn(path, &warnings);
    Ok(file)
}

pub(super) fn warn(path: &Utf8Path, warnings: &[String]) {
    for warning in warnings {
        output::note(&format!("warning: {}: {path}: {warning}", Code::SuspiciousValue));
    }
}

/// Converts a cluster file error to a failure with exit code 78, because a retry cannot fix it.
pub(super) fn cluster_file_failure(error: FileError) -> Failure {
    let hint = match &error {
        FileError::Form { path, .. } if is_kubernetes_manifest(path) => {
            "this is a manifest of Kubernetes, eksctl or kops, but --file names a cluster file, which `control-plane \
             init` writes"
        }
        FileError::Read { .. } => {
            "pass the path of your cluster file (see --help), or create one with `control-plane init`"
        }
        FileError::Form { .. } | FileError::Problems { .. } => "`control-plane config schema` describes every field",
    };
    Failure::with_hint(Exit::BadConfiguration, error, hint).reason(Code::InvalidClusterFile)
}

fn is_kubernetes_manifest(path: &Utf8Path) -> bool {
    let text = e2d_support::input::read_to_string(path).unwrap_or_default();
    text.lines().any(|line| line.starts_with("apiVersion:"))
}

pub(super) fn select_cluster<'a>(
    path: &Utf8Path,
    file: &'a ClusterFile,
    name: Option<&str>,
) -> Result<(String, &'a Cluster), Failure> {
    let named = || file.clusters.iter().filter_map(|cluster| Some((file.name(cluster)?, cluster)));
    let found = match (name, &file.clusters[..]) {
        (None, [_]) => named().next().ok_or_else(|| SelectionError::MultipleClusters(path.into())),
        (None, _) => Err(SelectionError::MultipleClusters(path.into())),
        (Some(name), _) => named()
            .find(|(known, _)| known == name)
            .ok_or_else(|| SelectionError::UnknownCluster { file: path.into(), name: name.into() }),
    };
    found.map_err(|error| {
        let known: Vec<String> = named().map(|(name, _)| name).collect();
        Failure::with_hint(Exit::BadConfiguration, error, format!("pass --cluster with one of: {}", known.join(", ")))
            .reason(Code::ClusterNotSelected)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_cluster_file_suggests_init() {
        let Err(Failure::Other { exit, complaints }) = read_cluster_file("/nowhere/clusters.yaml".into()) else {
            panic!()
        };
        assert_eq!(exit, Exit::BadConfiguration);
        assert!(complaints[0].hint.as_deref().unwrap().contains("`control-plane init`"));
    }
}
