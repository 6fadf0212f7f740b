//! Checks that etcd accepts the operator's extra arguments.

use super::{ANSWER_WITHIN, Program, cut_short};
use crate::launch::{Extra, LaunchError};
use camino::Utf8PathBuf;
use std::process::Stdio;

/// Why an etcd would not start with these arguments. None was started.
#[derive(Debug, thiserror::Error)]
pub enum ArgumentError {
    /// This version has no such flag, as e2d knows.
    #[error(transparent)]
    Unknown(#[from] LaunchError),
    /// The program says so itself.
    #[error("{path} rejected an argument: {said}")]
    Refused {
        /// The program.
        path: Utf8PathBuf,
        /// Its words, cut to 200 characters.
        said: String,
    },
}

impl Program {
    /// Asks the program whether it takes these arguments, without starting a server: etcd reads all of them before it says
    /// its version (`parse` in etcd's `etcdmain/config.go`). One that cannot be asked now is asked by its start.
    pub async fn takes(&self, extra: &Extra) -> Result<(), ArgumentError> {
        let args = extra.args(self.version)?;
        if args.is_empty() {
            return Ok(());
        }
        let mut command = tokio::process::Command::new(&self.path);
        command.args(args).arg("--version").env_clear().stdin(Stdio::null()).kill_on_drop(true);
        let Ok(Ok(output)) = tokio::time::timeout(ANSWER_WITHIN, command.output()).await else { return Ok(()) };
        if output.status.success() || cut_short(&output).is_some() {
            return Ok(());
        }
        let said = String::from_utf8_lossy(&output.stderr);
        let said = crate::output::cause(&said)
            .map_or_else(|| output.status.to_string(), |cause| cause.chars().take(200).collect());
        Err(ArgumentError::Refused { path: self.path.clone(), said })
    }
}
