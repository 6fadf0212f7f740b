//! Checks that etcd accepts the operator's extra arguments.

use super::{Program, VERSION_CHECK_TIMEOUT, transient_failure};
use crate::launch::{Extra, LaunchError};
use camino::Utf8PathBuf;
use std::process::Stdio;

/// An extra argument that etcd would reject. No etcd server was started.
#[derive(Debug, thiserror::Error)]
pub enum ArgumentError {
    /// e2d knows that this version does not support the flag.
    #[error(transparent)]
    Unknown(#[from] LaunchError),
    /// The etcd binary rejected the argument.
    #[error("{path} rejected an argument: {said}")]
    Refused {
        path: Utf8PathBuf,
        /// etcd's error message, truncated to 200 characters.
        said: String,
    },
}

impl Program {
    /// Checks that the binary accepts these arguments, without starting a server: etcd parses all flags before it
    /// handles `--version` (`parse` in etcd's `etcdmain/config.go`). If the check cannot run, it passes, and any error
    /// surfaces when etcd starts.
    pub async fn check_arguments(&self, extra: &Extra) -> Result<(), ArgumentError> {
        let args = extra.args(self.version)?;
        if args.is_empty() {
            return Ok(());
        }
        let mut command = tokio::process::Command::new(&self.path);
        command.args(args).arg("--version").env_clear().stdin(Stdio::null()).kill_on_drop(true);
        let Ok(Ok(output)) = tokio::time::timeout(VERSION_CHECK_TIMEOUT, command.output()).await else { return Ok(()) };
        if output.status.success() || transient_failure(&output).is_some() {
            return Ok(());
        }
        let stderr = String::from_utf8_lossy(&output.stderr);
        let stderr = crate::output::cause(&stderr)
            .map_or_else(|| output.status.to_string(), |cause| cause.chars().take(200).collect());
        Err(ArgumentError::Refused { path: self.path.clone(), said: stderr })
    }
}
