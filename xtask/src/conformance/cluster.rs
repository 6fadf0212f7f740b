//! The cluster under test: the user's own, or a new one in the test cloud.

use crate::out;
use crate::parts::Part;
use crate::program::read;
use crate::up::aws::test_cloud;
use crate::workspace::Workspace;
use anyhow::{Context, Result, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use serde_json::Value;
use std::io::{BufRead, BufReader, Write};
use std::process::{Child, Command, Stdio};

pub(super) struct Cluster {
    kubeconfig: Utf8PathBuf,
    /// The directory with `e2e.test` and `kubectl`.
    binaries: Utf8PathBuf,
    /// The test cloud's process and directory. The process exits when its standard input closes.
    cloud: Option<(Child, Utf8PathBuf)>,
}

/// Identifies the cluster of a kubeconfig file, for the report.
pub(super) fn describe(kubeconfig: &Utf8Path) -> Result<String> {
    Ok(fs_err::canonicalize(kubeconfig).context("cannot read --kubeconfig")?.display().to_string())
}

/// Returns the Kubernetes release of an existing cluster, without a distribution's suffix.
pub(super) fn version_of(kubeconfig: &Utf8Path) -> Result<String> {
    let version = server_version(Command::new("kubectl").arg(format!("--kubeconfig={kubeconfig}")))?;
    let release = version.trim_start_matches('v').split(['-', '+']).next().unwrap_or_default();
    ensure!(
        release.split('.').map(|number| number.parse::<u16>().is_ok()).eq([true; 3]),
        "unknown version {version:?}"
    );
    Ok(release.into())
}

fn server_version(kubectl: &mut Command) -> Result<String> {
    let text = read(kubectl.args(["get", "--raw=/version", "--request-timeout=30s"]));
    let version: Value = serde_json::from_str(&text.context("cannot reach the cluster")?)?;
    Ok(version["gitVersion"].as_str().context("the API server reports no version")?.into())
}

impl Cluster {
    pub(super) fn existing(kubeconfig: &Utf8Path, binaries: &Utf8Path) -> Self {
        Self { kubeconfig: kubeconfig.into(), binaries: binaries.into(), cloud: None }
    }

    /// Creates a cluster with one controller and two workers in the test cloud.
    pub(super) fn start(workspace: &Workspace, binaries: &Utf8Path, after_pause: bool) -> Result<Self> {
        let parts = [Part::Dnsmasq, Part::Kubernetes, Part::Images];
        let mut command = test_cloud(workspace, "control-plane-test-cloud", &["e2d", "control-plane"], &parts)?;
        out::note("creating a cluster in the test cloud (a few minutes)");
        command.arg("--conformance").args(after_pause.then_some("--after-pause"));
        let mut child =
            command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().context("cannot start the test cloud")?;
        let mut line = String::new();
        BufReader::new(child.stdout.take().context("the test cloud has no output")?).read_line(&mut line)?;
        let kubeconfig = Utf8PathBuf::from(line.trim_end());
        let directory = kubeconfig.parent().map(Utf8Path::to_owned);
        let cluster =
            Self { kubeconfig, binaries: binaries.into(), cloud: Some((child, directory.unwrap_or_default())) };
        ensure!(!line.is_empty(), "the test cloud could not create the cluster");
        Ok(cluster)
    }

    fn command(&self, binary: &str) -> Command {
        let binary = self.binaries.join(binary);
        let mut command =
            Command::new(self.cloud.as_ref().map_or(binary.clone(), |(_, directory)| directory.join("run")));
        command.args(self.cloud.is_some().then_some(binary)).arg(format!("--kubeconfig={}", self.kubeconfig));
        command
    }

    /// Returns a command for `e2e.test` on this cluster.
    pub(super) fn suite(&self) -> Command {
        let mut command = self.command("e2e.test");
        command.arg("--provider=skeleton").arg(format!("--kubectl-path={}", self.binaries.join("kubectl")));
        // The suite waits for every Node that has another taint. `legacy_master_taint` adds the second one.
        command.arg("--non-blocking-taints=node-role.kubernetes.io/control-plane,node-role.kubernetes.io/master");
        command
    }

    /// Fails if the API server is gone, so that the remaining specs do not each wait for their timeout.
    pub(super) fn check_reachable(&self) -> Result<()> {
        server_version(&mut self.command("kubectl"))
            .map(drop)
            .context("the run is incomplete; continue it with --resume")
    }

    /// Deletes the test cloud. Its logs are kept unless every spec passed.
    pub(super) fn stop(mut self, has_passed: bool) -> Result<()> {
        let input = self.cloud.as_mut().and_then(|(child, _)| child.stdin.as_mut());
        input.filter(|_| has_passed).map_or(Ok(()), |input| Ok(writeln!(input, "passed")?))
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        if let Some((child, _)) = &mut self.cloud {
            // `wait` closes the child's standard input first.
            let _ = child.wait();
        }
    }
}
