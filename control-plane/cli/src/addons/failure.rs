//! Maps add-on errors to exit codes and hints.

use addons::{Code, Error};
use e2d_terminal::exit::{Exit, Failure};

/// Converts an add-on error to a CLI failure, with the exit status and the hint for its reason code.
pub(crate) fn failure(error: Error) -> Failure {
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
