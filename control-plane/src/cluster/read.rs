//! Reads and validates a cluster file. Parse errors give the line and a spelling suggestion, without quoting the line.

use super::check::{Problem, problems};
use super::{ClusterFile, old};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_terminal::spelling::nearest;
use serde_json::Value;
use serde_saphyr::Error;
use std::io::{self, Read};

/// The largest cluster file that is read, in bytes.
const LARGEST_BYTES: u64 = 1024 * 1024;

/// Why a cluster file is of no use.
#[derive(Debug, thiserror::Error)]
pub enum FileError {
    /// It cannot be read.
    #[error("cannot read cluster file {path}")]
    Read {
        /// The file.
        path: Utf8PathBuf,
        /// What the system said.
        source: io::Error,
    },
    /// It is not what a cluster file is.
    #[error("cannot parse {path}: {why}")]
    Form {
        /// The file.
        path: Utf8PathBuf,
        /// Where, and what is wrong, with what was perhaps meant.
        why: String,
    },
    /// It can be understood, and says what cannot be.
    #[error("{path} has invalid values:{}", list(.problems))]
    Problems {
        /// The file.
        path: Utf8PathBuf,
        /// All that is wrong.
        problems: Vec<Problem>,
    },
}

fn list(problems: &[Problem]) -> String {
    problems.iter().fold(String::new(), |list, problem| format!("{list}\n  {problem}"))
}

/// Reads a cluster file, of today's form or of that before, and checks what it says.
pub fn read(path: &Utf8Path) -> Result<ClusterFile, FileError> {
    let failed = |source| FileError::Read { path: path.into(), source };
    let mut text = String::new();
    let file = std::fs::File::open(path).map_err(failed)?;
    file.take(LARGEST_BYTES + 1).read_to_string(&mut text).map_err(failed)?;
    if text.len() as u64 > LARGEST_BYTES {
        return Err(FileError::Form { path: path.into(), why: format!("file is larger than {LARGEST_BYTES} bytes") });
    }
    let file = parse(&text).map_err(|why| FileError::Form { path: path.into(), why })?;
    let problems = problems(&file);
    if problems.is_empty() { Ok(file) } else { Err(FileError::Problems { path: path.into(), problems }) }
}

/// Understands the text of a cluster file; does not check what it says.
pub(super) fn parse(text: &str) -> Result<ClusterFile, String> {
    let tree: Value = serde_saphyr::from_str(text).map_err(|error| explain(&error, Some(text)))?;
    match old::convert(tree)? {
        None => serde_saphyr::from_str(text).map_err(|error| explain(&error, Some(text))),
        Some(tree) => {
            // The lines of what it was converted to say nothing to anybody.
            let text = serde_saphyr::to_string(&tree).map_err(|error| error.to_string())?;
            let file: ClusterFile = serde_saphyr::from_str(&text).map_err(|error| explain(&error, None))?;
            // Clients know the API by a name in it, and old tokens the issuer.
            if file.public_base_domain.is_none() {
                return Err(
                    "`k8s-controllers:public_base_domain` is not set; copy it from `Thunder.common.yaml`".into()
                );
            }
            Ok(file)
        }
    }
}

/// What is wrong, where, and what was perhaps meant. Of a line only the key is repeated, since values may be secret.
fn explain(error: &Error, text: Option<&str>) -> String {
    let error = error.without_snippet();
    let place = text.zip(error.location()).map(|(text, at)| {
        let line = usize::try_from(at.line()).ok().and_then(|line| text.lines().nth(line.checked_sub(1)?));
        let key = line.and_then(|line| line.split_once(':')).map_or("", |(key, _)| key);
        format!("line {} ({}): ", at.line(), key.trim_start_matches([' ', '-']))
    });
    let place = place.unwrap_or_default();
    let (kind, word, known) = match error {
        Error::SerdeUnknownField { field, expected, .. } => ("field", field, expected),
        Error::SerdeUnknownVariant { variant, expected, .. } => ("value", variant, expected),
        other => {
            let what = other.to_string();
            return format!("{place}{}", what.split_once(" at line ").map_or(what.as_str(), |(what, _)| what));
        }
    };
    match nearest(word, known.iter().copied()) {
        Some(meant) => format!("{place}unknown {kind} `{word}`; did you mean `{meant}`?"),
        None => format!("{place}unknown {kind} `{word}`; expected one of: {}", known.join(", ")),
    }
}
