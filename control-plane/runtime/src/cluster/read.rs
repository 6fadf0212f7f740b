//! Reads and validates a cluster file. Parse errors give the line and a spelling suggestion, without quoting the line.

use super::check::{Problem, problems};
use super::{Cluster, ClusterFile, common, pulumi, sections, suspicious};
use crate::support::input::load;
use crate::support::input::yaml::{self, Node};
use camino::{Utf8Path, Utf8PathBuf};
use serde_json::{Map, Value};
use std::collections::BTreeSet;
use std::io;

/// Why a cluster file could not be loaded.
#[derive(Debug, thiserror::Error)]
pub enum FileError {
    /// The file cannot be read.
    #[error("cannot read cluster file {path}")]
    Read { path: Utf8PathBuf, source: io::Error },
    /// The file is too large, is not valid YAML, or does not match the schema.
    #[error("cannot parse {path}: {why}")]
    Form {
        path: Utf8PathBuf,
        /// The location and the problem, with a spelling suggestion if there is one.
        why: String,
    },
    /// The file parses, but has invalid values.
    #[error("{path} has invalid values:{}", list(.problems))]
    Problems { path: Utf8PathBuf, problems: Vec<Problem> },
}

fn list(problems: &[Problem]) -> String {
    problems.iter().fold(String::new(), |list, problem| format!("{list}\n  {problem}"))
}

/// Reads and validates a cluster file, or a stack file of the Pulumi module.
pub fn read(path: &Utf8Path) -> Result<ClusterFile, FileError> {
    read_with_warnings(path).map(|(file, _)| file)
}

/// Like [`read`], and also returns warnings about values that are accepted but are probably mistakes.
pub fn read_with_warnings(path: &Utf8Path) -> Result<(ClusterFile, Vec<String>), FileError> {
    let text = load(path).map_err(|source| match source.kind() {
        io::ErrorKind::FileTooLarge => FileError::Form { path: path.into(), why: source.to_string() },
        _ => FileError::Read { path: path.into(), source },
    })?;
    from_text(&text, path)
}

/// Parses and validates the content of the file at `path`, and returns it with its warnings.
pub fn from_text(text: &str, path: &Utf8Path) -> Result<(ClusterFile, Vec<String>), FileError> {
    let mut warnings = Vec::new();
    let file = parse(text, path, &mut warnings).map_err(|why| FileError::Form { path: path.into(), why })?;
    let problems = problems(&file);
    if !problems.is_empty() {
        return Err(FileError::Problems { path: path.into(), problems });
    }
    // Each alias repeats the warnings of its anchor.
    let mut seen = BTreeSet::new();
    warnings.retain(|warning| seen.insert(warning.clone()));
    warnings.extend(suspicious::warnings(&file));
    Ok((file, warnings))
}

fn parse(text: &str, path: &Utf8Path, warnings: &mut Vec<String>) -> Result<ClusterFile, String> {
    let root = Node::parse(text)?;
    let (mut file, clusters) = if let Some(Value::Object(stack)) = pulumi::convert(root.to_settings()?)? {
        (parse_stack(stack, path)?, root.get("config").and_then(|config| config.get("k8s-controllers:clusters")))
    } else {
        let parsed = yaml::parse_sectioned(text, sections::explain_field);
        (parsed.map_err(|why| sections::nested_item(&root).unwrap_or(why))?, root.get("clusters"))
    };
    for (cluster, node) in file.clusters.iter_mut().zip(items(clusters)) {
        read_untyped_fields(cluster, node, warnings)?;
    }
    Ok(file)
}

fn parse_stack(stack: Map<String, Value>, path: &Utf8Path) -> Result<ClusterFile, String> {
    // A stack file with its own domain is self-contained: inheriting more could rename a running cluster.
    let mut fields = if stack.contains_key("public_base_domain") { Map::new() } else { common::settings(path)? };
    fields.extend(stack);
    let file: ClusterFile =
        yaml::parse_generated(&serde_saphyr::to_string(&fields).map_err(|error| error.to_string())?)?;
    // The API endpoint and the issuer of existing tokens depend on the domain.
    if file.public_base_domain.is_none() {
        return Err("`k8s-controllers:public_base_domain` is not set; add it here, or add `public_base_domain` to \
                    `Thunder.common.yaml`"
            .into());
    }
    Ok(file)
}

/// Replaces Helm values and patches with what helm and kubectl would read from the same text.
fn read_untyped_fields(cluster: &mut Cluster, node: &Node, warnings: &mut Vec<String>) -> Result<(), String> {
    cluster.components.keep_spelling(node)?;
    let mut field = |parent: &Node, name| parent.get(name).map_or(Ok(Value::Null), |node| node.to_json(warnings));
    for (chart, node) in cluster.extra_helm_charts.iter_mut().zip(items(node.get("extra_helm_charts"))) {
        if let Value::Object(values) = field(node, "values")? {
            chart.values = values.into_iter().collect();
        }
    }
    let patches = items(node.get("addons").and_then(|addons| addons.get("patches")));
    for (patch, node) in cluster.addons.patches.iter_mut().zip(patches) {
        if let Value::Object(merge) = field(node, "merge")? {
            patch.merge = merge;
        }
    }
    Ok(())
}

fn items(list: Option<&Node>) -> &[Node] {
    list.map_or(&[], Node::items)
}
