//! Runs the helm binary. There is no shell, and values go through standard input, never arguments or files.

use crate::error::Result;
use crate::redact::redact;
use crate::{Api, Chart, Code, Conflicts, Connection, Error, Id, release, syntax, text};
use camino::Utf8PathBuf;
use jiff::Timestamp;
use serde_json::Value;
use std::process::Stdio;
use std::time::Duration;
use tokio::io::AsyncWriteExt;
use tokio::process::Command;
use tokio::sync::OnceCell;

/// The helm binary, pointed at the same cluster as an [`Api`].
#[derive(Debug)]
pub struct Helm {
    binary: Utf8PathBuf,
    connection: Connection,
    timeout: Duration,
    major: OnceCell<u32>,
}

impl Helm {
    /// `timeout` limits the wait for each release. The binary is not needed until a release changes.
    #[must_use]
    pub fn new(binary: Utf8PathBuf, api: &Api, timeout: Duration) -> Self {
        Self { binary, connection: api.connection.clone(), timeout, major: OnceCell::new() }
    }

    /// Returns the major version if it is supported. Release labels need 3.13.
    pub(crate) async fn check_version(&self) -> Result<u32> {
        let check = || async {
            let output = self.run(self.command().args(["version", "--template={{.Version}}"]), None).await?;
            // Source builds report only major.minor.
            match syntax::version(&output).or_else(|| syntax::version(&format!("{}.0", output.trim()))) {
                Some([3, minor, _]) if minor >= 13 => Ok(3),
                Some([4, _, _]) => Ok(4),
                _ => Err(Error::new(Code::HelmUnavailable, format!("unsupported helm version {:?}", output.trim()))),
            }
        };
        self.major.get_or_try_init(check).await.copied()
    }

    /// Installs or upgrades a release and waits for it. On failure, helm rolls back.
    pub(crate) async fn upgrade(&self, chart: &Chart, revision: u64, conflicts: Conflicts) -> Result<()> {
        let deadline = Timestamp::now().checked_add(self.process_timeout()).unwrap_or(Timestamp::MAX);
        let mut command = self.command();
        command.args(["upgrade", "--install", "--create-namespace", "--reset-values", "--values=-"]);
        command.args(match (self.check_version().await?, conflicts) {
            (3, _) => &["--atomic"][..],
            (_, Conflicts::Fail) => &["--rollback-on-failure"],
            (_, Conflicts::Force) => &["--rollback-on-failure", "--server-side=true", "--force-conflicts"],
        });
        command.args(chart.skip_crds.then_some("--skip-crds")).args([
            format!("--version={}", chart.version),
            format!("--timeout={}s", self.timeout.as_secs()),
            format!("--labels={}", release::labels(chart, revision, deadline)),
        ]);
        let reference = if chart.repo.starts_with("oci://") {
            format!("{}/{}", chart.repo.trim_end_matches('/'), chart.name)
        } else {
            command.arg(format!("--repo={}", chart.repo));
            chart.name.clone()
        };
        self.run(command.args(release_args(&chart.id())).arg(reference), Some(&chart.values)).await.map(drop)
    }

    pub(crate) async fn uninstall(&self, release: &Id) -> Result<()> {
        let timeout = format!("--timeout={}s", self.timeout.as_secs());
        self.run(self.command().args(["uninstall", "--ignore-not-found", &timeout]).args(release_args(release)), None)
            .await
            .map(drop)
    }

    /// Returns whether uninstalling the release could destroy user data. Returns `true` if its manifest cannot be
    /// parsed.
    pub(crate) async fn may_hold_data(&self, release: &Id) -> Result<bool> {
        let manifest = self.run(self.command().args(["get", "manifest"]).args(release_args(release)), None).await?;
        let Ok(objects) = serde_saphyr::from_multiple::<Value>(&manifest) else { return Ok(true) };
        Ok(objects.iter().any(|body| !body.is_null() && Id::of(body).may_hold_data()))
    }

    /// Returns the timeout for a whole helm process. Helm applies its own timeout separately to hooks, the rollout and
    /// a rollback.
    fn process_timeout(&self) -> Duration {
        self.timeout.saturating_mul(4).saturating_add(Duration::from_mins(1))
    }

    fn command(&self) -> Command {
        let mut command = Command::new(&self.binary);
        // These would override the kubeconfig and point helm at another cluster.
        for (name, _) in std::env::vars_os().filter(|(name, _)| name.to_string_lossy().starts_with("HELM_KUBE")) {
            command.env_remove(name);
        }
        command.env("HELM_DRIVER", "secret").env_remove("HELM_DEBUG");
        command.args(self.connection.kubeconfig.iter().map(|path| format!("--kubeconfig={path}")));
        command.args(self.connection.context.iter().map(|name| format!("--kube-context={name}")));
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).kill_on_drop(true);
        command
    }

    async fn run(&self, command: &mut Command, values: Option<&Value>) -> Result<String> {
        let unavailable = |error| Error::new(Code::HelmUnavailable, format!("failed to run {}: {error}", self.binary));
        let mut child = command.spawn().map_err(unavailable)?;
        let stdin = child.stdin.take();
        let feed = async {
            if let (Some(mut stdin), Some(values)) = (stdin, values) {
                // A write fails only if helm exited early, and then its own message is the useful one.
                let _ = stdin.write_all(text::json_for_yaml(values).as_bytes()).await;
            }
        };
        let finished =
            tokio::time::timeout(self.process_timeout(), async { tokio::join!(feed, child.wait_with_output()).1 });
        let output =
            finished.await.map_err(|_| Error::new(Code::HelmFailed, "helm timed out"))?.map_err(unavailable)?;
        if output.status.success() {
            return Ok(String::from_utf8_lossy(&output.stdout).into_owned());
        }
        let message = redact(error_message(&String::from_utf8_lossy(&output.stderr)), values.unwrap_or(&Value::Null));
        Err(Error::new(Code::HelmFailed, format!("helm failed ({}): {message}", output.status)))
    }
}

/// Returns the helm arguments that name a release. They include `--`, so no flag may follow them.
fn release_args(release: &Id) -> [String; 3] {
    [format!("--namespace={}", release.namespace.as_deref().unwrap_or_default()), "--".into(), release.name.clone()]
}

/// Drops the warnings and progress messages that precede helm's error.
fn error_message(stderr: &str) -> &str {
    let start = stderr.match_indices("Error: ").map(|(at, _)| at).find(|at| *at == 0 || stderr[..*at].ends_with('\n'));
    stderr[start.unwrap_or_default()..].trim()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn warnings_before_the_error_are_dropped() {
        let error = "Error: UPGRADE FAILED: invalid values:\n- replicas: Error: not a number";
        assert_eq!(error_message(&format!("level=WARN msg=\"Error: retrying\"\nPulled: web\n{error}\n")), error);
        assert_eq!(error_message("Segmentation fault\n"), "Segmentation fault");
    }
}
